using ConsulPets.Backups;
using ConsulPets.Manifests;
using ConsulPets.Mesh;
using ConsulPets.Security;

namespace ConsulPets.Diagnostics;

/// <summary>
/// The keys of what the checks of a set read besides the <see cref="PetSetObservation"/>. The tables in the Engine's
/// <c>SetReaders</c> and <c>TrialReaders</c> decide when each of them applies.
/// </summary>
internal static class SetEvidence
{
    public static readonly EvidenceKey<ObservedUpdate> Update = new("the update strategy");
    public static readonly EvidenceKey<ObservedPlacement> Placement = new("the rules for placing Pods");
    public static readonly EvidenceKey<ObservedLimits> Limits = new("the resources of the servers");
    public static readonly EvidenceKey<ObservedBootstrap> Bootstrap = new("bootstrap_expect");
    public static readonly EvidenceKey<IReadOnlyList<ObservedNode>> Nodes = new("the nodes");
    public static readonly EvidenceKey<ObservedBudgets> Budgets = new("the disruption budgets");
    public static readonly EvidenceKey<ObservedProbeAccess> Probe = new("the token of the readiness probe");
    public static readonly EvidenceKey<IReadOnlyList<ObservedBackups>> Backups = new("the backups");
    public static readonly EvidenceKey<ObservedComponents> Components = new("the other parts of Consul");

    public static readonly EvidenceKey<ObservedRelease> Release = new("the Helm release");
    public static readonly EvidenceKey<SourceDifferences> Source = new("the source");
    public static readonly EvidenceKey<GitOpsController> Controller = new("the GitOps controller");
    public static readonly EvidenceKey<ConfigMapChange> Settings = new("changes of the ConfigMaps");

    public static readonly EvidenceKey<AutopilotConfiguration> Autopilot = new("Autopilot's configuration");
    public static readonly EvidenceKey<IReadOnlyList<CatalogNode>> Catalog = new("Consul's catalog");
    public static readonly EvidenceKey<ObservedWan> Wan = new("the WAN pool");
    public static readonly EvidenceKey<ObservedReplication> Replication = new("the replication of ACLs");
    public static readonly EvidenceKey<IReadOnlyList<ObservedPeering>> Peerings = new("the peerings");
    public static readonly EvidenceKey<ObservedMeshCA> MeshCA = new("the mesh CA");
    public static readonly EvidenceKey<ObservedServing> Serving = new("how the servers respond");
    public static readonly EvidenceKey<ServerResults<ObservedDisk>> Disks = new("the free space");
    public static readonly EvidenceKey<ServerResults<ObservedLoad>> Loads = new("the metrics");

    /// <summary>The metrics of the next ten seconds. Only read if writes were slow or stalled.</summary>
    public static readonly EvidenceKey<ServerResults<ObservedLoad>> LaterLoads = new("the later metrics");

    /// <summary>The lines of the last hour that concern elections. Empty if the servers report too few.</summary>
    public static readonly EvidenceKey<ServerResults<LogTail>> ElectionLogs = new("the elections in the logs");

    /// <summary>The mesh gateways that the peerings use, if none of them is healthy.</summary>
    public static readonly EvidenceKey<string[]> DeadGateways = new("the mesh gateways");

    public static readonly EvidenceKey<IReadOnlyList<ObservedCertificate>> Certificates = new("the certificates");
    public static readonly EvidenceKey<IReadOnlyList<ObservedCertificate>> CACertificates = new("the CA");
    public static readonly EvidenceKey<GossipKeyUse> GossipKeys = new("the gossip keys");
    public static readonly EvidenceKey<UnfinishedRotations> Rotations = new("the rotations");
    public static readonly EvidenceKey<ObservedServerTokens> ServerTokens = new("the tokens of the servers");

    /// <summary>What the revisions make the servers run, with the newest one last.</summary>
    public static readonly EvidenceKey<IReadOnlyList<ServerSetup>> Setups = new("the revisions");

    /// <summary>What was read to find the cause. It is empty for a healthy set.</summary>
    public static readonly EvidenceKey<Evidence> CauseFacts = new("the symptoms");

    /// <summary>The comparison of the config entries, which replaces <see cref="Data"/> without -Deep.</summary>
    public static readonly EvidenceKey<DataSurvey> Entries = new("the config entries");

    /// <summary>The custom resources of the chart, which replace <see cref="Mesh"/> without -Deep.</summary>
    public static readonly EvidenceKey<IReadOnlyList<MeshResource>> Resources = new("the custom resources");

    public static readonly EvidenceKey<ObservedStart> ColdStart = new("what a new Pod needs");
    public static readonly EvidenceKey<ObservedApplications> Applications = new("how applications reach Consul");
    public static readonly EvidenceKey<DataSurvey> Data = new("the data of the servers");
    public static readonly EvidenceKey<ObservedDiscovery> Discovery = new("the services and sessions");
    public static readonly EvidenceKey<MeshFaults> Mesh = new("the service mesh");
    public static readonly EvidenceKey<SigningTrial> Signing = new("whether the CA signs");

    /// <summary>The key, folder, or service of a recent write, if its kind is the most frequent one.</summary>
    public static readonly EvidenceKey<string> LastWritten = new("the last write");

    /// <summary>The test writes, by the name of each server.</summary>
    public static readonly EvidenceKey<IReadOnlyDictionary<string, WriteProbeResult>> WriteProbes = new("test writes");
}

/// <param name="AreBeta">
/// Whether the cluster has only <c>policy/v1beta1</c> (before Kubernetes 1.21), which current kubectl versions cannot
/// create.
/// </param>
internal sealed record ObservedBudgets(IReadOnlyList<ObservedBudget> Items, bool AreBeta = false);

internal sealed record ObservedProbeAccess(ProbeAccess Access);
