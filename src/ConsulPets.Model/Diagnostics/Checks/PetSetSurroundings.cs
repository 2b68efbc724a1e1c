using ConsulPets.Backups;
using ConsulPets.Manifests;
using ConsulPets.Security;

namespace ConsulPets.Diagnostics;

/// <summary>
/// What Test-ConsulPetSet checks besides the <see cref="PetSetObservation"/>. Each part can be unreadable.
/// </summary>
internal sealed record PetSetSurroundings
{
    public required ObservedUpdate Update { get; init; }

    public required ObservedPlacement Placement { get; init; }

    public required Result<IReadOnlyList<ObservedNode>> Nodes { get; init; }

    public required Result<IReadOnlyList<ObservedBudget>> Budgets { get; init; }

    /// <summary>
    /// Whether the cluster has only <c>policy/v1beta1</c> (before Kubernetes 1.21), which current kubectl versions
    /// cannot create.
    /// </summary>
    public bool BudgetsAreBeta { get; init; }

    public required Result<AutopilotConfiguration> Autopilot { get; init; }

    public required Result<ObservedBootstrap> Bootstrap { get; init; }

    /// <summary>The scheduled backups of the set. Empty if they were never enabled.</summary>
    public Result<IReadOnlyList<ObservedBackups>> Backups { get; init; } = new([]);

    /// <summary>What was read to find the cause. Empty for a healthy set.</summary>
    public Evidence Evidence { get; init; } = new();

    /// <summary>Null unless the user asks for the check 'ColdStart'.</summary>
    public ObservedStart? ColdStart { get; init; }

    /// <summary>The comparison of the config entries. Null with -Deep, or if no server can have dropped one.</summary>
    public DataSurvey? Entries { get; init; }

    /// <summary>Null without -Deep.</summary>
    public ObservedDeep? Deep { get; init; }

    /// <summary>The test writes of -Deep, by the name of each server.</summary>
    public IReadOnlyDictionary<string, WriteProbeResult> WriteProbes { get; init; } =
        new Dictionary<string, WriteProbeResult>();

    /// <summary>
    /// The gossip keys that decide whether a new server can join. Null if the servers read none from a Secret.
    /// </summary>
    public Result<GossipKeyUse>? GossipKeys { get; init; }

    /// <summary>
    /// What the revisions make the servers run, with the newest one last. Only read if the module has secured the set.
    /// </summary>
    public Result<IReadOnlyList<ServerSetup>> Setups { get; init; } = new([]);

    /// <summary>Only read if another tool applies the set.</summary>
    public Result<SourceDifferences> Source { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Null unless Helm has installed the set.</summary>
    public ObservedRelease? Release { get; init; }

    /// <summary>The controller that applies the set from Git.</summary>
    public Result<GitOpsController> Controller { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Applies only if a controller has changed the settings of a set with the strategy OnDelete.</summary>
    public Result<ConfigMapChange> Settings { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The other datacenters. Only read if a server responds.</summary>
    public Result<ObservedWan> Wan { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Consul's nodes. Only read if the set has ACLs.</summary>
    public Result<IReadOnlyList<CatalogNode>> Catalog { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Applies only if the servers copy ACLs from a primary datacenter.</summary>
    public Result<ObservedReplication> Replication { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Only read if there is a leader.</summary>
    public Result<ObservedComponents> Components { get; init; } = new(ObservedFailure.NotApplicable);

    public ObservedServing Serving { get; init; } = new();

    public ObservedActivity Activity { get; init; } = new();

    /// <summary>Only read if a probe of the Pods waits for the vote.</summary>
    public ProbeAccess ProbeAccess { get; init; }

    public ObservedLimits Limits { get; init; } = new();

    /// <summary>The file systems of the servers that reported them.</summary>
    public ServerResults<ObservedDisk> Disks { get; init; } = new([]);

    /// <summary>The metrics of the servers that reported them.</summary>
    public ServerResults<ObservedLoad> Loads { get; init; } = new([]);

    /// <summary>Only read if there is a leader, and if the service mesh is on.</summary>
    public Result<ObservedMeshCA> MeshCA { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The requests for a mesh certificate. Null without -Deep, or if the service mesh is off.</summary>
    public SigningTrial? Signing { get; init; }

    public UnfinishedRotations Rotations { get; init; } = new();

    public Result<ObservedServerTokens> ServerTokens { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The certificates that the servers use.</summary>
    public Result<IReadOnlyList<ObservedCertificate>> Certificates { get; init; } = new([]);

    /// <summary>The CA certificates that clients trust.</summary>
    public Result<IReadOnlyList<ObservedCertificate>> CACertificates { get; init; } = new([]);
}
