using ConsulPets.Leftovers;

namespace ConsulPets.Services;

/// <summary>An instance as clients find it, with its own checks and those of its node.</summary>
/// <param name="Address">That of the node, if the instance has none.</param>
internal sealed record CatalogInstance(string Id, string Node, string Address, int Port)
{
    /// <summary>
    /// The name as it was registered. The catalog ignores its case, but intentions and Kubernetes do not.
    /// </summary>
    public string? Service { get; init; }

    public NamedPod? Pod { get; init; }

    /// <summary>The Kubernetes Service for which the injector has registered it.</summary>
    public string? KubernetesService { get; init; }

    public bool UsesNodeAddress { get; init; }

    /// <summary>Empty for an application.</summary>
    public string Kind { get; init; } = string.Empty;

    public string? SidecarOf { get; init; }

    public bool IsTransparent { get; init; }

    public IReadOnlyList<(RouteTarget Target, int Port)> Upstreams { get; init; } = [];

    public IReadOnlyList<InstanceCheck> Checks { get; init; } = [];

    public bool IsGateway => Kind.EndsWith("-gateway", StringComparison.Ordinal);

    public bool IsCritical => Checks.Any(static check => check.IsCritical);

    public bool IsPassing => Checks.All(static check => check.IsPassing);
}

internal sealed record InstanceCheck(
    string Id,
    string Name,
    string Status,
    string Output,
    bool IsNodeCheck = false,
    string Type = ""
)
{
    public bool IsCritical => Status == "critical";

    public bool IsPassing => Status == "passing";
}
