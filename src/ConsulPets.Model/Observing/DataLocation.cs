namespace ConsulPets.Observing;

/// <summary>The address or the pet set that has a key or a service. A part that is null has its default.</summary>
internal sealed record DataLocation
{
    public static readonly DataLocation Default = new();

    public string? Address { get; init; }

    public string? KubeConfig { get; init; }

    public string? Context { get; init; }

    public string? Namespace { get; init; }

    public string? PetSet { get; init; }

    /// <summary>The node IDs of the servers, which are the same on each connection. Empty if unknown.</summary>
    public IReadOnlyList<string> ServerIds { get; init; } = [];

    private (string?, string?, string?, string?, string?) Names => (Address, KubeConfig, Context, Namespace, PetSet);

    /// <summary>Returns whether both locations are known to lead to the same Consul cluster.</summary>
    public bool IsSameAs(DataLocation other) => Names == other.Names || ServerIds.Any(other.ServerIds.Contains);

    /// <summary>Returns whether both locations are known to lead to different clusters, whatever their names.</summary>
    public bool HasOtherServersThan(DataLocation other) =>
        ServerIds.Count > 0 && other.ServerIds.Count > 0 && !ServerIds.Any(other.ServerIds.Contains);

    /// <summary>
    /// Returns the target for a key from this location. If the parameters name another place, the key supplies only
    /// what surrounds that place. For example, another namespace is in the key's context, and has its own pet set.
    /// </summary>
    /// <param name="specified">The parts that the parameters of the command specify.</param>
    public DataLocation GetTarget(DataLocation specified)
    {
        DataLocation target = specified;
        if (Differs(specified.Address, Address) || Differs(specified.KubeConfig, KubeConfig))
        {
            return target;
        }

        target = target with { KubeConfig = KubeConfig };
        if (Differs(specified.Context, Context))
        {
            return target;
        }

        target = target with { Context = Context };
        if (Differs(specified.Namespace, Namespace))
        {
            return target;
        }

        target = target with { Namespace = Namespace };
        return Differs(specified.PetSet, PetSet) ? target : target with { PetSet = PetSet, Address = Address };
    }

    private static bool Differs(string? specified, string? own) => specified is not null && specified != own;
}
