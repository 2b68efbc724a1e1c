using System.Text.Json.Serialization;

namespace ConsulPets.Observing;

/// <summary>A kind of change to a running set.</summary>
internal enum OperationKind
{
    /// <summary>Restarts all servers, or those that the user named.</summary>
    Restart,

    /// <summary>
    /// Replaces the volumes of servers that the user named with empty ones. Raft copies the data from the other
    /// servers.
    /// </summary>
    Reset,

    /// <summary>Rolls out a new Pod template.</summary>
    Update,

    /// <summary>Rolls back to the Pod template of an earlier revision.</summary>
    Undo,

    /// <summary>Changes the number of servers.</summary>
    Resize,

    /// <summary>Stops all servers and records the size.</summary>
    Suspend,

    /// <summary>Starts the servers of a suspended set.</summary>
    Resume,
}

/// <summary>Why an operation runs.</summary>
internal enum RunPurpose
{
    /// <summary>The user has asked for it.</summary>
    Command,

    /// <summary>It is a stage of Protect-ConsulPetSet, which holds the Lease and cannot be rolled back.</summary>
    Protection,

    /// <summary>An automatic rollback: a command reverts its own change, because the change has failed.</summary>
    TakeBack,
}

/// <summary>What happens to the volumes of removed servers.</summary>
public enum VolumePolicy
{
    /// <summary>Keeps the volumes.</summary>
    Retain,

    /// <summary>Deletes the volumes of the servers that this operation removes.</summary>
    Delete,
}

/// <summary>
/// The part of a workload's specification that an operation writes. A difference from the last write means that another
/// client changed the set.
/// </summary>
/// <param name="Replicas">0 for a DaemonSet.</param>
/// <param name="Partition">
/// The number of Pods, from the first ordinal, that keep the old template. 0 with <paramref name="OnDelete"/>.
/// </param>
/// <param name="OnDelete">Whether the update strategy is OnDelete.</param>
internal sealed record WorkloadShape(int Replicas, int Partition, bool OnDelete, string TemplateHash)
{
    public int FirstOrdinal { get; init; }
}

/// <summary>The previous values of the settings that an operation changes for a while.</summary>
/// <param name="OnDelete">Whether the update strategy was OnDelete.</param>
/// <param name="Partition">The partition with which another tool, such as Helm, had paused the rollout.</param>
/// <param name="CleanupDeadServers">Whether this setting of Autopilot was on before servers restarted in place.</param>
/// <param name="UpgradeMigration">Whether this feature of Autopilot was on before the version changed.</param>
internal sealed record OriginalSettings(
    bool OnDelete = false,
    int Partition = 0,
    bool CleanupDeadServers = false,
    bool UpgradeMigration = false
);

/// <summary>What a server has on its volume before an operation.</summary>
/// <param name="Claim">The UID of the claim.</param>
/// <param name="NodeId">Null if it does not identify the data.</param>
/// <param name="Index">The last index in the Raft log of an only server.</param>
internal sealed record DataBaseline(string Server, string Claim, string? NodeId, long? Index);

/// <summary>
/// The state of an operation. It is an annotation of the workload, and the request that changes the workload also
/// writes it. So the two never disagree, and anybody can continue an interrupted operation.
/// </summary>
internal sealed record OperationState
{
    public const string AnnotationName = "consulpets.io/operation";

    public required OperationKind Kind { get; init; }

    public RunPurpose Purpose { get; init; }

    /// <summary>The command run that started the operation.</summary>
    public required string Run { get; init; }

    /// <summary>The operation's last write.</summary>
    [JsonPropertyName("written")]
    public required WorkloadShape WrittenShape { get; init; }

    /// <summary>The requested template. Null if the template does not change.</summary>
    public string? TemplateHash { get; init; }

    /// <summary>
    /// The size before the operation. A suspended set returns to it. For a resize, the largest size from which it
    /// removes servers.
    /// </summary>
    public int FromReplicas { get; init; }

    public int TargetReplicas { get; init; }

    public VolumePolicy Volumes { get; init; }

    [JsonPropertyName("borrowed")]
    public OriginalSettings OriginalSettings { get; init; } = new();

    /// <summary>The progress of each server whose rollout has begun. The last entry is the current one.</summary>
    [JsonPropertyName("turns")]
    public IReadOnlyList<ServerProgress> ServerRollouts { get; init; } = [];

    /// <summary>Null if no server's rollout has begun.</summary>
    [JsonIgnore]
    public ServerProgress? CurrentServerRollout => ServerRollouts.Count == 0 ? null : ServerRollouts[^1];

    /// <summary>The servers that the replaced operations have harmed.</summary>
    [JsonPropertyName("harmed")]
    public IReadOnlyList<HarmedServer> HarmedServers { get; init; } = [];

    /// <summary>Whether the user asked for new Pods although the template may differ only in its image.</summary>
    public bool ReplacesPods { get; init; }

    /// <summary>Whether the user asked for a restart, which is an update because it adds the start guard.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRestart { get; init; }

    /// <summary>Whether the rollout has stopped no server so far. Then it does not wait for a healthy set.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StopsNoServer { get; init; }

    /// <summary>Whether the servers leave Raft when they stop. Stopped servers cannot be asked.</summary>
    public bool LeavesOnTerminate { get; init; }

    /// <summary>
    /// Whether a resize has started a server again that stopped before it left Raft. It tries this once.
    /// </summary>
    public bool StartedAgain { get; init; }

    /// <summary>When the first server was suspended. Null if unknown: earlier versions did not record it.</summary>
    public DateTimeOffset? StoppedAt { get; init; }

    /// <summary>The UIDs of the claims on which Consul starts, however old their data is.</summary>
    [JsonPropertyName("accepted")]
    public IReadOnlyList<string> AcceptedClaims { get; init; } = [];

    /// <summary>
    /// The UIDs of the Pods to be replaced. Creation times are not precise enough, and the clocks of the API server and
    /// of this machine can differ. Empty if the revision shows which Pods are outdated.
    /// </summary>
    public IReadOnlyList<string> InitialPods { get; init; } = [];

    /// <summary>
    /// The UIDs of the Pods at the start of an update or a rollback, without those that a replaced operation has
    /// restarted. Null if they were not recorded.
    /// </summary>
    public IReadOnlyList<string>? ExistingPods { get; init; }

    /// <summary>The UIDs of the claims to be replaced.</summary>
    public IReadOnlyList<string> InitialClaims { get; init; } = [];

    /// <summary>The servers that the user named. Null for all.</summary>
    [JsonPropertyName("pets")]
    public IReadOnlyList<string>? NamedServers { get; init; }

    /// <summary>
    /// The node IDs of the set's servers before their rollouts. The operation removes only these from Raft.
    /// </summary>
    public IReadOnlyList<string> InitialServers { get; init; } = [];

    /// <summary>
    /// The servers that restart because their data differs: how often each had restarted before, by the UID of its Pod.
    /// Null if there are none.
    /// </summary>
    public IReadOnlyDictionary<string, int>? Rejoins { get; init; }

    /// <summary>The data with which the servers must return. Null if the operation does not check that.</summary>
    [JsonPropertyName("kept")]
    public IReadOnlyList<DataBaseline>? DataBaselines { get; init; }

    /// <summary>When every server last showed that it has no data. Null if they never did.</summary>
    public DateTimeOffset? EmptyAt { get; init; }

    /// <summary>The <see cref="DataComparison.EntriesIndex"/> before the operation.</summary>
    public long? EntriesIndex { get; init; }

    /// <summary>
    /// The servers that must answer ordinary reads after their change. In a DaemonSet, their nodes. Null if no server
    /// was asked.
    /// </summary>
    [JsonPropertyName("serving")]
    public IReadOnlyList<string>? MustServe { get; init; }

    /// <summary>
    /// The endpoints that each server blocked before its change, by the names in <see cref="MustServe"/>.
    /// </summary>
    [JsonPropertyName("blocked")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? BlockedEndpoints { get; init; }

    /// <summary>The endpoints at which each server accepted writes before its change, by the same names.</summary>
    [JsonPropertyName("writable")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? WritableEndpoints { get; init; }

    /// <summary>
    /// The unfinished update or restart that a reset has replaced. It can continue when the reset is complete.
    /// </summary>
    [JsonPropertyName("replaced")]
    public OperationState? ReplacedOperation { get; init; }

    /// <summary>The server for which the update strategy is temporarily OnDelete.</summary>
    [JsonPropertyName("window")]
    public string? OnDeleteServer { get; init; }

    /// <summary>The canary after which a run stopped.</summary>
    public string? StoppedAfter { get; init; }

    /// <summary>The run that stopped after the canary. The next run continues.</summary>
    public string? StoppedBy { get; init; }

    /// <summary>The server that the planner has chosen for -Canary.</summary>
    public string? Canary { get; init; }

    /// <summary>The run that continued after the pause.</summary>
    public string? ContinuedBy { get; init; }

    /// <summary>
    /// The server after which the operation waits for the user. Null if it is running, or was interrupted.
    /// </summary>
    [JsonIgnore]
    public string? PausedAfter => ContinuedBy is null ? StoppedAfter : null;

    /// <summary>
    /// Returns whether a server was told to leave the cluster and restart, and has not restarted yet.
    /// </summary>
    public bool IsRejoining(ObservedPod pod) =>
        Rejoins is not null && Rejoins.TryGetValue(pod.Uid, out int restarts) && restarts == pod.Restarts;

    public OperationState WithPartition(int partition) =>
        this with
        {
            WrittenShape = WrittenShape with { Partition = partition, OnDelete = false },
        };

    public OperationState WithReplicas(int replicas) =>
        this with
        {
            WrittenShape = WrittenShape with { Replicas = replicas },
        };

    public OperationState WithOnDelete() =>
        this with
        {
            WrittenShape = WrittenShape with { Partition = 0, OnDelete = true },
        };
}
