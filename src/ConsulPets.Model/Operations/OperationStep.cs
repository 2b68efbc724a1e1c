namespace ConsulPets.Operations;

/// <summary>Everything that an operation writes. Each step can be repeated after a crash.</summary>
internal enum OperationStepKind
{
    /// <summary>Writes only the operation's annotation, when the operation starts or stops at its canary.</summary>
    AnnotateOperation,

    /// <summary>Sets the partition so that the controller replaces no Pod.</summary>
    FreezePartition,

    /// <summary>Writes the Pod template.</summary>
    WriteTemplate,

    /// <summary>
    /// Sets the strategy RollingUpdate with the partition <see cref="OperationStep.Number"/>, so that the controller
    /// replaces the next Pod or the rollout ends. A DaemonSet gets only the strategy.
    /// </summary>
    SetPartition,

    /// <summary>
    /// Lowers the partition to a Pod that has the new revision already, so that the controller replaces none.
    /// </summary>
    LowerPartition,

    /// <summary>
    /// Sets the strategy OnDelete. The controller then replaces only deleted Pods, and always with the new template.
    /// </summary>
    SetOnDelete,

    /// <summary>
    /// Deletes the Pod <see cref="OperationStep.Target"/> if its UID is still <see cref="OperationStep.Uid"/>.
    /// </summary>
    DeletePod,

    /// <summary>
    /// Stops Consul in the Pod <see cref="OperationStep.Target"/>, and gives the Pod the image and the revision of the
    /// template.
    /// </summary>
    RestartInPlace,

    /// <summary>Turns Autopilot's CleanupDeadServers off.</summary>
    PauseCleanup,

    /// <summary>Turns Autopilot's CleanupDeadServers on again.</summary>
    ResumeCleanup,

    /// <summary>
    /// Turns Autopilot's upgrade migration off if <see cref="OperationStep.Number"/> is 0, and on otherwise.
    /// </summary>
    SetUpgradeMigration,

    /// <summary>Transfers leadership to the server <see cref="OperationStep.Id"/>.</summary>
    TransferLeadership,

    /// <summary>Sets the number of servers to <see cref="OperationStep.Number"/>.</summary>
    SetReplicas,

    /// <summary>
    /// Removes the time from the data on stopped volumes, so that Consul does not refuse them, and records it.
    /// </summary>
    AcceptVolumes,

    /// <summary>Sets Autopilot's MinQuorum to <see cref="OperationStep.Number"/>.</summary>
    SetMinQuorum,

    /// <summary>
    /// Sets <c>bootstrap_expect</c> to <see cref="OperationStep.Number"/> in the servers' configuration, without a
    /// restart.
    /// </summary>
    SetBootstrapExpect,

    /// <summary>
    /// Makes the server <see cref="OperationStep.Target"/> join gossip again, because another agent keeps reporting it
    /// as leaving.
    /// </summary>
    JoinGossip,

    /// <summary>Removes the dead member <see cref="OperationStep.Target"/> from gossip.</summary>
    ForceLeave,

    /// <summary>Removes the dead peer <see cref="OperationStep.Id"/> from the Raft configuration.</summary>
    RemoveRaftPeer,

    /// <summary>
    /// Deletes the PersistentVolumeClaim <see cref="OperationStep.Target"/> if its UID is still
    /// <see cref="OperationStep.Uid"/>.
    /// </summary>
    DeleteClaim,

    /// <summary>Removes the operation's annotation. The operation is then complete.</summary>
    ReleaseOperation,

    /// <summary>
    /// Gives the Pod <see cref="OperationStep.Target"/> its new files, resources, and revision, and makes Consul reload
    /// if necessary.
    /// </summary>
    UpdateRunning,

    /// <summary>
    /// Gives the Pod <see cref="OperationStep.Target"/> its new files and resources, before Consul restarts in it.
    /// </summary>
    PrepareRestart,

    /// <summary>
    /// Makes the server <see cref="OperationStep.Target"/> leave the cluster and end, so that it restarts in its Pod
    /// and applies its log again.
    /// </summary>
    Rejoin,

    /// <summary>Takes the Pod <see cref="OperationStep.Target"/> out of the Services for applications.</summary>
    LeaveService,

    /// <summary>Puts the Pod <see cref="OperationStep.Target"/> back into these Services.</summary>
    ReturnToService,

    /// <summary>
    /// Removes the <see cref="TemporarySelector"/> of the Service <see cref="OperationStep.Target"/> if no Pod is
    /// outside anymore.
    /// </summary>
    RestoreSelector,

    /// <summary>Gives the Pod <see cref="OperationStep.Target"/> its <see cref="CpuLoan"/>.</summary>
    LendCpu,

    /// <summary>Ends the <see cref="CpuLoan"/> of the Pod <see cref="OperationStep.Target"/>.</summary>
    RestoreCpu,
}

/// <summary>One write.</summary>
/// <param name="Target">The affected server, member, claim, or set.</param>
/// <param name="Action">What happens to the target, for example <c>restart</c>.</param>
internal sealed record OperationStep(OperationStepKind Kind, string Target, string Action)
{
    /// <summary>What the step does. It completes "cannot".</summary>
    public string Description { get; init; } = $"{Action} {Target}";

    /// <summary>The text that users see while the step runs. It says what the write means for the servers.</summary>
    public string ProgressText =>
        Kind switch
        {
            OperationStepKind.AnnotateOperation => "record the state of the servers",
            OperationStepKind.FreezePartition => "keep Kubernetes from replacing servers",
            OperationStepKind.WriteTemplate => "prepare the change for the servers",
            OperationStepKind.LowerPartition => "record which servers have the update",
            OperationStepKind.PauseCleanup => "keep Autopilot from removing servers that restart",
            OperationStepKind.ResumeCleanup => "let Autopilot remove dead servers again",
            OperationStepKind.SetUpgradeMigration when Number == 0 => "let updated servers keep their votes",
            OperationStepKind.SetUpgradeMigration => "let Autopilot choose voters by version again",
            _ => Description,
        };

    /// <summary>The reason that a plan shows, if it is not the order of the servers.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// The annotation that the step writes: in the same request if it changes the workload, and otherwise first. That
    /// request names the resource version that was observed, so that it cannot overwrite another client's edit.
    /// </summary>
    public OperationState? State { get; init; }

    public int? Number { get; init; }

    public string? Uid { get; init; }

    /// <summary>The server's Raft ID.</summary>
    public string? Id { get; init; }

    /// <summary>The annotation that a change inside a Pod writes.</summary>
    public InPlaceChange? Change { get; init; }

    /// <summary>The only server to which a Service leads while another one is outside. Null for all others.</summary>
    public string? OnlyServer { get; init; }

    /// <summary>
    /// How long a change of a running server needs to show its effect. It is complete only after this time.
    /// </summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The earliest time at which a restart in place stops its server. Null for at once.</summary>
    public DateTimeOffset? EarliestStop { get; init; }

    public bool IgnoresDisruptionBudget { get; init; }

    public TimeSpan GetTimeUntilStop(DateTimeOffset now) =>
        EarliestStop is { } stop && stop > now ? stop - now : TimeSpan.Zero;

    /// <summary>The servers that take a snapshot just before the step, if the token allows it.</summary>
    public IReadOnlyList<string> SnapshotsFirst { get; init; } = [];
}
