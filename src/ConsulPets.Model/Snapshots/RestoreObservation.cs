using System.Collections.Immutable;

namespace ConsulPets.Snapshots;

/// <param name="Path">The full path of the snapshot file.</param>
/// <param name="PreviousPath">The full path of the file for the current data.</param>
/// <param name="Force">Whether the snapshot can be from another datacenter, or from after a loss.</param>
internal sealed record RestoreRequest(
    string Path,
    SnapshotContent Snapshot,
    string PreviousPath,
    bool Force,
    bool SkipTest
)
{
    /// <summary>The backup that the file is a copy of. Null if the user has specified a file.</summary>
    public ConsulBackup? Backup { get; init; }

    /// <summary>Whether servers without ACLs can get a snapshot with tokens.</summary>
    public bool AllowsNoAcl { get; init; }

    /// <summary>Whether the servers can use the external CA and the peerings of another cluster.</summary>
    public bool TakesOver { get; init; }

    /// <summary>When the snapshot was taken. Null if unknown.</summary>
    public DateTimeOffset? Time => Backup is null ? Snapshot.Time : Backup.Time;

    /// <summary>Identifies this run of the command.</summary>
    public string Run { get; init; } = Guid.NewGuid().ToString("n");

    /// <summary>
    /// How long the result of a request can be unknown. A leader that has received a snapshot verifies and restores it,
    /// even if the client has gone. Followers learn the restored tokens a moment later.
    /// </summary>
    public TimeSpan SettlingTime { get; init; } = TimeSpan.FromSeconds(30);

    public string File => System.IO.Path.GetFileName(Path);

    /// <summary>Returns whether the file is from the backup volume of a set with this name.</summary>
    public bool IsBackupOf(ObservedWorkload workload) =>
        Backup?.PetSet == workload.Name && Backup.Namespace == workload.Namespace;
}

/// <summary>Everything in the cluster that determines the next step of a restore.</summary>
internal sealed record RestoreObservation
{
    public required PetSetObservation Set { get; init; }

    /// <summary>
    /// The unfinished restore from the workload's annotation. Without it, the properties below are not read.
    /// </summary>
    public RestoreState? State { get; init; }

    /// <summary>
    /// The key <see cref="RestoreState.Marker"/>: its value, and the index of its last change. Null if it does not
    /// exist.
    /// </summary>
    public (string Run, long Index)? Marker { get; init; }

    /// <summary>Whether the restore has removed a management token that this run can replace.</summary>
    public bool NeedsManagementToken { get; init; }

    /// <summary>Whether the restored data can contain tokens that were revoked.</summary>
    public bool HasTokensToRevoke { get; init; }

    public AutopilotConfiguration? Autopilot { get; init; }

    public IReadOnlyList<CatalogNode> Nodes { get; init; } = [];
}

/// <summary>
/// What this run of the command knows. If it is interrupted, the next run needs only what is in the cluster.
/// </summary>
internal sealed record RestoreProgress
{
    /// <summary>
    /// The unfinished restore when the user agreed to the plan, then the one of the last observation.
    /// </summary>
    public RestoreState? KnownState { get; init; }

    /// <summary>The completed steps, and a restore that was sent.</summary>
    public ImmutableHashSet<RestoreStep> ExecutedSteps { get; init; } = [];

    /// <summary>The last step that was tried. Its response can be lost.</summary>
    public RestoreStep? LastStep { get; init; }

    /// <summary>Why Consul did not confirm the restore.</summary>
    public string? Failure { get; init; }

    /// <summary>The reason for waiting, and when it was first given.</summary>
    public (string Reason, DateTimeOffset Since)? Waiting { get; init; }

    /// <summary>Whether Consul has responded to the request of this run without an error.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Returns what has happened to the data so far, for a command that is stopped.</summary>
    public string Outcome =>
        this switch
        {
            { LastStep: RestoreStep.Record or RestoreStep.Cancel } =>
                "The data was not replaced. To clean up, run the command again.",
            { IsConfirmed: true } or { LastStep: > RestoreStep.Restore } =>
                "The data was replaced. To finish the restore, run the command again.",
            { LastStep: RestoreStep.Restore } or { LastStep: null, KnownState: not null } =>
                "The data may have been replaced. To find out and finish, run the command again.",
            _ => "The data was not replaced.",
        };

    /// <summary>
    /// Returns whether the run must end the interrupted restore of another snapshot before its own begins.
    /// </summary>
    public bool IsEndingOtherRestore(RestoreRequest request) =>
        KnownState is not null && KnownState.Run != request.Run && !KnownState.IsForSnapshot(request.Snapshot);

    /// <summary>
    /// Returns what the run knows before it carries out a decision. A refusal changes nothing, so a repeated decision
    /// is the same.
    /// </summary>
    public RestoreProgress WithDecision(RestoreObservation observation, Decision<RestoreStep> decision)
    {
        if (decision.Refusal is not null)
        {
            return this;
        }

        return this with
        {
            KnownState = observation.State,
            ExecutedSteps =
                decision.Step is RestoreStep.Restore ? ExecutedSteps.Add(RestoreStep.Restore) : ExecutedSteps,
            LastStep = decision.Step ?? LastStep,
            Waiting = StartOrContinueWait(decision.WaitReason, observation.Set.ObservedAt),
        };
    }

    private (string Reason, DateTimeOffset Since)? StartOrContinueWait(string? reason, DateTimeOffset now)
    {
        if (reason is null)
        {
            return null;
        }

        return Waiting?.Reason == reason ? Waiting : (reason, now);
    }
}
