namespace ConsulPets;

/// <summary>A live key of a pet set, or of the Consul cluster at an address.</summary>
public sealed class ConsulKey : ConsulKeyValue
{
    internal ConsulKey(KeyEntry entry, DataLocation location)
        : base(entry) => Location = location;

    /// <summary>The name of the pet set. Null if the key was read with -Address.</summary>
    public string? PetSet => Location.PetSet;

    /// <summary>The value of -Address with which the key was read. Null for a pet set.</summary>
    public string? Address => Location.Address;

    /// <inheritdoc cref="ClusterObject.Namespace"/>
    public string? Namespace => Location.Namespace;

    /// <inheritdoc cref="ClusterObject.Context"/>
    public string? Context => Location.Context;

    /// <inheritdoc cref="ClusterObject.KubeConfig"/>
    public string? KubeConfig => Location.KubeConfig;

    internal DataLocation Location { get; }
}
