namespace ConsulPets;

/// <summary>A live key of a pet set.</summary>
public sealed class ConsulKey : ConsulKeyValue
{
    private readonly PetSetObservation set;

    internal ConsulKey(KeyEntry entry, PetSetObservation set)
        : base(entry) => this.set = set;

    /// <summary>The name of the pet set.</summary>
    public string PetSet => set.Workload.Name;

    /// <inheritdoc cref="ClusterObject.Namespace"/>
    public string Namespace => set.Workload.Namespace;

    /// <inheritdoc cref="ClusterObject.Context"/>
    public string? Context => set.Context;

    /// <inheritdoc cref="ClusterObject.KubeConfig"/>
    public string? KubeConfig => set.KubeConfig;
}
