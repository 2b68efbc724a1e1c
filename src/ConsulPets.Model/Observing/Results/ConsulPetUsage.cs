using System.Diagnostics.CodeAnalysis;

namespace ConsulPets;

/// <summary>A Consul server with the resources that it uses. An unknown usage or a missing limit is null.</summary>
public sealed record ConsulPetUsage : ConsulPet
{
    [SetsRequiredMembers]
    internal ConsulPetUsage(ConsulPet server)
        : base(server) { }

    /// <summary>The working set of the container in bytes, as <c>kubectl top</c> counts it.</summary>
    public long? Memory { get; init; }

    /// <summary>The memory limit of the container in bytes.</summary>
    public long? MemoryLimit { get; init; }

    /// <summary>The cores that the container has used during one second.</summary>
    public double? Cpu { get; init; }

    /// <summary>The CPU limit of the container in cores.</summary>
    public double? CpuLimit { get; init; }

    /// <summary>The bytes that are not available on the file system of the data folder.</summary>
    public long? Disk { get; init; }

    /// <summary>The size of that file system in bytes.</summary>
    public long? DiskLimit { get; init; }
}
