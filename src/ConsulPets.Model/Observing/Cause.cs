namespace ConsulPets.Observing;

/// <summary>The values of <c>ConsulPetSetCheck.Cause</c>. docs/checks.md describes each.</summary>
internal enum CauseKind
{
    MergedClusters,
    TwoClusters,
    MajorityLost,
    NotConnected,
    DuplicateNodeId,
    DuplicateNodeName,
    CertificateExpired,
    NodeNotReady,
    PodRejected,
    VolumeOnOtherNode,
    Unschedulable,
    ImageMissing,
    PodCannotStart,
    OutOfMemory,
    Crash,
    VolumeFull,
    VolumeNotWritable,
    DataDamaged,
    DataTooOld,
    PeersFileInvalid,
    GossipKeyDiffers,
    DatacenterDiffers,
    CertificateNotTrusted,
    JoinFails,
    RaftPortBlocked,
    ProbeFails,
    NotKnown,
    ShutdownHangs,
    OrderedStart,
    FallsBehind,
    StalePeers,
    FileNotUsable,
    ApiNotReachable,
    BootstrapIncomplete,
    VotersScaledAway,
    EntryPointNeedsRoot,
    CpuThrottled,
    PodCannotEnd,
    ReportedAsLeaving,
    DataLost,
    EmptyStart,
}

/// <summary>Why a set is not healthy. Checks, status messages, waits, and refusals all report the same one.</summary>
/// <param name="Check">The check that reports it.</param>
/// <param name="Detail">What happened, with the evidence, in full sentences.</param>
/// <param name="Servers">The affected servers. Empty if the whole set is affected.</param>
internal sealed record Cause(CauseKind Kind, string Check, string Detail, IReadOnlyList<string> Servers)
{
    /// <summary>
    /// What helps, in full sentences. Unless <see cref="Fix"/> changes something, a person must do it.
    /// </summary>
    public string Remedy { get; init; } = string.Empty;

    public Suggestion? Fix { get; init; }

    /// <summary>When a persistent cause last occurred. Null if the cause can be transient.</summary>
    public DateTimeOffset? Occurrence { get; init; }

    /// <summary>How the affected servers differ from the others, and what changed last, in full sentences.</summary>
    public IReadOnlyList<string> Facts { get; init; } = [];

    /// <summary>Whether the detail leaves open why it happens, so that the servers are compared.</summary>
    public bool IsVague { get; init; }

    /// <summary>Whether a change of the Pod template, of a file, or of the network can lead to it.</summary>
    public bool CanFollowChange { get; init; }

    /// <summary>
    /// The Secret or ConfigMap that the Pods wait for. Providing it keeps the change that needs it, so that comes
    /// before a rollback.
    /// </summary>
    public string? MissingFile { get; init; }

    /// <summary>
    /// Whether a person must revert a change at its source. Then neither a rollback nor the rest of an operation helps.
    /// </summary>
    public bool NeedsRevertAtSource { get; init; }

    /// <summary>Whether Consul's own health report is wrong, so that no other command is safe.</summary>
    public bool HasTwoClusters => Kind is CauseKind.MergedClusters or CauseKind.TwoClusters;

    /// <summary>Whether the set has the wrong data, although Consul can report that it is healthy.</summary>
    public bool HidesBehindLeader => HasTwoClusters || Kind is CauseKind.DataLost or CauseKind.EmptyStart;

    /// <summary>What another container in the Pod of a server logs. Only the explanation quotes it.</summary>
    public IReadOnlyList<LogQuote> Logs { get; init; } = [];

    public string Explanation => string.Join(' ', [Detail, .. Logs.Select(static log => log.Text), .. Facts]);

    public string Text => string.Join(' ', [Detail, .. Facts, Remedy]).TrimEnd();

    /// <summary>
    /// Returns whether the cause has occurred again since an earlier diagnosis. The first one proves little: a server
    /// that crashed can already have a new configuration, and only wait for its next start.
    /// </summary>
    public bool HasRecurredSince(Cause? earlier)
    {
        if (earlier?.Occurrence is not { } earlierTime || Occurrence is not { } time)
        {
            return false;
        }

        return earlier.Kind == Kind && time > earlierTime;
    }

    public Advice CreateAdvice(ObservedWorkload workload)
    {
        if (Fix is null)
        {
            return Remedy;
        }

        string purpose = "see more";
        if (Fix.MakesChanges)
        {
            purpose = HidesBehindLeader ? "start" : "fix it";
        }

        return Advice.Run($"{Remedy} To {purpose}".TrimStart(), Fix.ToCommand(workload));
    }
}
