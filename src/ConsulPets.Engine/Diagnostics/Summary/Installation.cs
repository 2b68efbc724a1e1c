using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The objects that belong to one Consul. A part that cannot be read is empty.</summary>
internal sealed record Installation
{
    /// <summary>The servers first, and then those with a fault.</summary>
    public IReadOnlyList<InstalledWorkload> Workloads { get; init; } = [];

    public IReadOnlyList<JsonElement> Services { get; init; } = [];

    public IReadOnlyList<JsonElement> NetworkPolicies { get; init; } = [];

    public IReadOnlyList<JsonElement> ServerConfigMaps { get; init; } = [];

    public IReadOnlyList<JsonElement> Warnings { get; init; } = [];

    /// <summary>Only read if the release has an injector.</summary>
    public IReadOnlyList<MeshResource> UnsyncedResources { get; init; } = [];

    /// <summary>The claims of the namespace that no Pod mounts.</summary>
    public IReadOnlyList<JsonElement> UnusedClaims { get; init; } = [];

    public IEnumerable<InstalledPod> Pods => Workloads.SelectMany(static workload => workload.Pods);
}

/// <param name="Json">Undefined if only its Pods were read.</param>
internal sealed record InstalledWorkload(WorkloadId Id, JsonElement Json, IReadOnlyList<InstalledPod> Pods)
{
    public bool IsFaulty => Pods.Any(static pod => pod.Facts.IsFaulty);

    public HashSet<string> ConsulContainerNames => [.. Pods.SelectMany(static pod => pod.ConsulContainerNames)];

    /// <summary>Returns one Pod of each of the first groups of equal Pods.</summary>
    public IEnumerable<InstalledPod> SelectExamples(int count) =>
        PodFacts
            .Group(Pods.Select(static pod => pod.Facts))
            .Take(count)
            .Select(group => Pods.First(pod => ReferenceEquals(pod.Facts, group[0])));
}
