using ConsulPets.Security;

namespace ConsulPets.Operations;

/// <summary>Everything that determines the next step of an operation.</summary>
internal sealed record OperationObservation
{
    public required PetSetObservation Set { get; init; }

    /// <summary>An earlier observation. Both must agree that a server is dead.</summary>
    public PetSetObservation? EarlierSet { get; init; }

    public required string TemplateHash { get; init; }

    /// <summary>Whether the update strategy is OnDelete.</summary>
    public bool OnDelete { get; init; }

    /// <summary>Null unless the update strategy is that of a <see cref="PausedRollout"/>.</summary>
    public int? PartitionBeforePause { get; init; }

    /// <summary>Null if it cannot be read.</summary>
    public AutopilotSettings? Autopilot { get; init; }

    /// <summary>The <c>bootstrap_expect</c> of the servers. Only a resize needs it.</summary>
    public ObservedBootstrap Bootstrap { get; init; } = new([], null);

    /// <summary>
    /// Why Kubernetes would reject the next Pod. Null if it accepts the Pod, or if the account is not allowed to ask.
    /// </summary>
    public PlanRefusal? PodRefusal { get; init; }

    /// <summary>The scheduling rules of the next Pod.</summary>
    public ObservedPlacement Placement { get; init; } = new();

    /// <summary>
    /// The gossip keys that decide whether a server without data can join. Null if there are none, or if no server
    /// starts without data.
    /// </summary>
    public Result<GossipKeyUse>? GossipKeys { get; init; }

    /// <summary>
    /// What each server that has responded needs, by the UID of its Pod. Null if all servers get new Pods.
    /// </summary>
    public IReadOnlyDictionary<string, ServerUpdate>? Updates { get; init; }

    /// <summary>The steps that this run has written, and those whose failure the planner handles.</summary>
    public IReadOnlyList<StepOutcome> Outcomes { get; init; } = [];

    /// <summary>
    /// How each running server responds to ordinary reads, by the UID of its Pod. Null if the servers were not asked.
    /// </summary>
    public IReadOnlyDictionary<string, ObservedReads>? Reads { get; init; }

    /// <summary>How the servers respond to writes, by the UID of each Pod. Null if no write is tried.</summary>
    public IReadOnlyDictionary<string, WriteProbeResult>? WriteProbes { get; init; }

    /// <summary>Null if they are unknown, or if no server restarts in place.</summary>
    public ObservedServices? Services { get; init; }

    /// <summary>Null if the Services have their normal selectors, as far as the command knows.</summary>
    public TemporarySelector? Selector { get; init; }

    /// <summary>
    /// The names of the servers that report themselves that they keep up with the leader. Only read for restarts in
    /// place.
    /// </summary>
    public IReadOnlyCollection<string> CaughtUpServers { get; init; } = [];

    /// <summary>Null if no server runs a version that can drop data, or if the operation stops no server.</summary>
    public DataComparison? DataComparison { get; init; }

    /// <summary>The number of Pods that a StatefulSet's controller counts as updated. Null if unknown.</summary>
    public int? CountedAsUpdated { get; init; }

    /// <summary>The unfinished operation from the workload's annotation.</summary>
    public OperationState? State { get; init; }

    /// <summary>
    /// Whether the servers leave Raft when they stop: <c>leave_on_terminate</c>, with a sufficient grace period. Null
    /// if unknown.
    /// </summary>
    public bool? LeavesOnTerminate { get; init; }

    /// <summary>
    /// The edited ConfigMap that makes <see cref="LeavesOnTerminate"/> unknown, because servers can have reloaded it.
    /// </summary>
    public string? ReloadedConfigMap { get; init; }

    /// <summary>False if Consul has refused to transfer leadership. Null to decide by the servers' version.</summary>
    public bool? CanTransferLeadership { get; init; }

    /// <summary>The part of the specification that an operation writes.</summary>
    public WorkloadShape Shape
    {
        get
        {
            ObservedWorkload workload = Set.Workload;
            int replicas = workload.Kind == PetSetKind.StatefulSet ? workload.Replicas : 0;
            int partition = OnDelete || workload.Kind == PetSetKind.DaemonSet ? 0 : workload.Partition;
            return new WorkloadShape(replicas, partition, OnDelete, TemplateHash)
            {
                FirstOrdinal = workload.FirstOrdinal,
            };
        }
    }
}
