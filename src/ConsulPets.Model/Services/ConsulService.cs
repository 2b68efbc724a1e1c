namespace ConsulPets;

/// <summary>A service in Consul's catalog, with the health of its instances.</summary>
public sealed record ConsulService : ClusterObject
{
    /// <summary>The name of the service.</summary>
    public required string Name { get; init; }

    /// <summary>The worst status of an instance: Passing, Warning, or Critical.</summary>
    public required ConsulServiceStatus Status { get; init; }

    /// <summary>The number of instances whose checks all pass.</summary>
    public required int Passing { get; init; }

    /// <summary>The number of instances whose worst check warns.</summary>
    public required int Warning { get; init; }

    /// <summary>The number of instances with a critical check, or with only half of their registration.</summary>
    public required int Critical { get; init; }

    /// <summary>The tags of all instances.</summary>
    public required TextList Tags { get; init; }

    /// <summary>The name of the pet set. Null if the service was read with -Address.</summary>
    public required string? PetSet { get; init; }

    /// <summary>The value of -Address with which the service was read. Null for a pet set.</summary>
    public string? ConsulAddress { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>An instance of a service. Its status includes the checks of its node and of its sidecar.</summary>
public sealed record ConsulServiceInstance : ClusterObject
{
    /// <summary>The name of the service.</summary>
    public required string Name { get; init; }

    /// <summary>The ID of the instance, which is unique on its node.</summary>
    public required string Id { get; init; }

    /// <summary>The worst status of a check: Passing, Warning, or Critical.</summary>
    public required ConsulServiceStatus Status { get; init; }

    /// <summary>The address of the instance, or else that of its node.</summary>
    public required string Address { get; init; }

    /// <summary>The port. 0 if the instance has none.</summary>
    public required int Port { get; init; }

    /// <summary>The node in Consul's catalog.</summary>
    public required string Node { get; init; }

    /// <summary>A line with the name and the output of each check that does not pass. Null if all pass.</summary>
    public string? Output { get; init; }

    /// <summary>The tags of the instance.</summary>
    public TextList Tags { get; init; } = [];

    /// <summary>The name of the pet set. Null if the instance was read with -Address.</summary>
    public required string? PetSet { get; init; }

    /// <summary>The value of -Address with which the instance was read. Null for a pet set.</summary>
    public string? ConsulAddress { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Id;
}
