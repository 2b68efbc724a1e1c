using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Services;

/// <summary>The keys of what the checks of one service read besides its <see cref="ServiceState"/>.</summary>
internal static class ServiceEvidence
{
    public static readonly EvidenceKey<AccessSettings> Settings = new("the settings of the servers");
    public static readonly EvidenceKey<MeshPod[]> Injectors = new("the Pods of the injector");
    public static readonly EvidenceKey<SourceAccess> Access = new("the access of the caller");
    public static readonly EvidenceKey<ServiceLogs> Logs = new("the logs");
    public static readonly EvidenceKey<ServiceLogins> Logins = new("the logins");
    public static readonly EvidenceKey<MeshNames> Names = new("the names in the mesh");
    public static readonly EvidenceKey<InjectionFacts> Injection = new("the injection");
    public static readonly EvidenceKey<TrafficResults> Traffic = new("the traffic");

    /// <summary>Empty, because it is a secret. Only read for a service that ACLs hide.</summary>
    public static readonly EvidenceKey<string> DnsToken = new("the servers' token for DNS");

    /// <summary>The names to suggest for a missing service. An empty list proves nothing.</summary>
    public static readonly EvidenceKey<string[]> CatalogNames = new("the names in the catalog");

    /// <summary>One result for each Deployment of the service.</summary>
    public static readonly EvidenceKey<Result<CreationFailure[]>[]> CreationFailures = new("the Deployments");

    /// <summary>Only read for <see cref="StandbyRules.FindWorkloadsToRead"/>.</summary>
    public static readonly EvidenceKey<Dictionary<WorkloadId, Result<RolloutStrategy>>> Strategies = new("rollouts");

    /// <summary>The custom resources for this service, and all those for intentions.</summary>
    public static readonly EvidenceKey<Dictionary<ResourceKind, Result<MeshResource[]>>> Resources = new("resources");
}

/// <summary>A service and its evidence. The checks see them through a <see cref="ServiceView"/>.</summary>
internal sealed record ServiceResults(ServiceState Service, CollectedEvidence Evidence)
{
    /// <summary>Null without -Deep and -FromPod.</summary>
    public TrafficResults? Traffic => Evidence.Find(ServiceEvidence.Traffic);
}

/// <summary>What explains why the injection of a Pod has failed. A part that was not read is empty.</summary>
/// <param name="Webhook">For <see cref="ServiceState.PodWithoutSidecar"/>.</param>
/// <param name="RegisteredNames">The services that the catalog has for <see cref="ServiceState.WaitingPod"/>.</param>
internal sealed record InjectionFacts(WebhookMatch? Webhook, IReadOnlyList<string> RegisteredNames);
