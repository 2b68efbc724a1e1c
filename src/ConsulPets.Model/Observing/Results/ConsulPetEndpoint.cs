namespace ConsulPets;

/// <summary>An address of the headless Service of a pet set.</summary>
public sealed record ConsulPetEndpoint : ClusterObject
{
    /// <summary>The name of the Pod. Null if the address does not belong to a Pod.</summary>
    public string? Name { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The name of the headless Service.</summary>
    public required string Service { get; init; }

    /// <summary>
    /// The DNS name inside the cluster, without the cluster domain. Null if the Pod has no host name.
    /// </summary>
    public string? DnsName { get; init; }

    /// <summary>The IP address.</summary>
    public required string IP { get; init; }

    /// <summary>The ports of the Service, as <c>name:number</c>.</summary>
    public required TextList Ports { get; init; }

    /// <summary>
    /// Whether the Pod is ready. Services of pet sets usually publish addresses that are not ready too.
    /// </summary>
    public required bool Ready { get; init; }

    /// <summary>The Kubernetes node.</summary>
    public string? Node { get; init; }
}
