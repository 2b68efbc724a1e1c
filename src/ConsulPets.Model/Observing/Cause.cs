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
}

/// <summary>Why a set is not healthy. Checks, status messages, waits, and refusals all report the same one.</summary>
/// <param name="Check">The check that reports it.</param>
/// <param name="Detail">What happened, with the evidence, in full sentences.</param>
/// <param name="Servers">The affected servers. Empty if the whole set is affected.</param>
internal sealed record Cause(CauseKind Kind, string Check, string Detail, IReadOnlyList<string> Servers)
{
    /// <summary>What helps, in full sentences. Unless <see cref="Fix"/> changes something, a person must do it.</summary>
    public string Remedy { get; init; } = string.Empty;

    public Suggestion? Fix { get; init; }

    /// <summary>When a cause that does not pass by itself last occurred. Null if it can pass.</summary>
    public DateTimeOffset? Occurrence { get; init; }

    public string Text => $"{Detail} {Remedy}".TrimEnd();

    /// <summary>
    /// Returns whether the cause has occurred again since an earlier diagnosis. The first one proves little: a server that crashed can already have a new
    /// configuration, and only wait for its next start.
    /// </summary>
    public bool Repeats(Cause? earlier) => earlier?.Kind == Kind && Occurrence > earlier.Occurrence;

    public Advice AdviceFor(ObservedWorkload workload)
    {
        string purpose =
            Fix is Suggestion.Show or Suggestion.Preview ? "see more"
            : Kind == CauseKind.MergedClusters ? "start"
            : "fix it";
        return Fix is null ? Remedy : $"{Remedy} To {purpose}, run: {Fix.Text(workload)}".TrimStart();
    }
}
