namespace ConsulPets.Operations;

/// <summary>
/// A precondition, which stops an operation until it is met. The model check proves that each one is needed.
/// </summary>
internal enum PreconditionKind
{
    /// <summary>Nobody else has changed the set since the operation's last write. (OperationPlanner)</summary>
    Edits,

    /// <summary>The controller has processed the latest write. (OperationPlanner)</summary>
    Controller,

    /// <summary>The rollout is paused before the template is written. (OperationStart)</summary>
    Freeze,

    /// <summary>
    /// The partition is raised again if another precondition fails before the controller replaces the Pod.
    /// (PodReplacement)
    /// </summary>
    Withdraw,

    /// <summary>The operation stops after the canary. (CanaryPlanner)</summary>
    Canary,

    /// <summary>Only volumes that the user named are deleted. (ResizePlanner)</summary>
    NamedVolume,

    /// <summary>
    /// Removed servers are proven dead, and neither Raft nor gossip contains them. (DeadServerPrecondition)
    /// </summary>
    DeadServer,

    /// <summary>Kubernetes accepts the Pod that replaces a stopped one.</summary>
    Admission,

    /// <summary>A server that starts without data has the gossip key of the others.</summary>
    GossipKey,

    /// <summary>Raft has a leader, and Consul reports everything.</summary>
    KnownState,

    /// <summary>All Pods are ready, and no other Pod is stopping.</summary>
    Pods,

    /// <summary>Servers that restart inside their Pods report that they are back.</summary>
    InPlace,

    /// <summary>All servers are healthy voters.</summary>
    Voters,

    /// <summary>All voters have been healthy for Autopilot's ServerStabilizationTime.</summary>
    Stable,

    /// <summary>The other servers have quorum.</summary>
    Quorum,

    /// <summary>Autopilot's MinQuorum is low enough for a smaller set.</summary>
    MinQuorum,

    /// <summary>The server is not the leader, or it is the last one.</summary>
    Leader,

    /// <summary>The servers hold the same data (DataPrecondition), or none (HealthPreconditions).</summary>
    Data,

    /// <summary>No server has rejected the change. (FailedSteps)</summary>
    Rejection,

    /// <summary>
    /// The servers that have the change still answer ordinary reads, and accept writes. (ServingPrecondition)
    /// </summary>
    Serving,

    /// <summary>No other server has a part of the change, whose effect is still unknown. (ServerOrder)</summary>
    PartialChange,

    /// <summary>
    /// A server has left the Services for applications before it restarts in place. (ServiceMembership)
    /// </summary>
    Service,

    /// <summary>Each temporary setting that the operation no longer needs is restored. (TemporarySettings)</summary>
    TemporarySetting,
}

/// <summary>What an operation is about to do.</summary>
[Flags]
internal enum ServerChange
{
    /// <summary>Start, add a server, stop at the canary, or finish.</summary>
    Continue = 1,

    /// <summary>Replace a healthy server.</summary>
    Replace = 2,

    /// <summary>
    /// Replace an unhealthy server. That can repair the set, so the other servers need not be healthy.
    /// </summary>
    ReplaceUnhealthy = 4,

    /// <summary>
    /// Replace a server that cannot start and does not vote. Without a leader no Pod is ready, so the others can depend
    /// on it.
    /// </summary>
    ReplaceStuck = 8,

    /// <summary>
    /// Restart a server that the user named. The other servers need not be healthy, because this is how a user repairs
    /// a set.
    /// </summary>
    RestartNamed = 16,

    /// <summary>Restart a server that the user named and that cannot start.</summary>
    RestartNamedStuck = 32,

    /// <summary>Start to make the set smaller.</summary>
    StartRemoval = 64,

    /// <summary>Remove the last server.</summary>
    Remove = 128,

    /// <summary>Change the resources of a running server.</summary>
    SetResources = 256,

    /// <summary>Lower the memory limit of a running server, which can end it.</summary>
    LimitMemory = 512,

    /// <summary>Make a server leave the cluster and restart, because its data differs.</summary>
    Rejoin = 1024,

    /// <summary>Replace a server before the first election, which can depend on the change.</summary>
    ReplaceEmpty = 2048,
}
