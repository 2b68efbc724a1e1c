namespace ConsulPets.Diagnostics;

/// <summary>An observation with its evidence, and the questions that the rules for causes share.</summary>
internal sealed class Clues(PetSetObservation set, Evidence evidence)
{
    // A probe notices a recovery only at its next run.
    private static readonly TimeSpan MaxProbePeriod = TimeSpan.FromSeconds(30);

    private readonly ServerMatcher matcher = new(set);

    public PetSetObservation Set => set;

    public Evidence Evidence => evidence;

    public ObservedWorkload Workload => set.Workload;

    public bool HasLeader => set.Consul is { HasLeader: true };

    /// <summary>
    /// The time of the observation. A cause that uses it as its occurrence counts as repeated in each diagnosis.
    /// </summary>
    public DateTimeOffset Now => set.ObservedAt;

    /// <summary>Whether a volume is being expanded.</summary>
    public bool IsVolumeExpanding => set.Claims.Any(static claim => claim.IsGrowing);

    /// <summary>The servers that have run for a minute, and have not been healthy for as long.</summary>
    public ObservedPod[] PersistentlyUnhealthyPods => set.FindPods(IsPersistentlyUnhealthy);

    public bool HasRunForAMinute(ObservedPod pod) =>
        pod is { Running: true, Deleting: false } && IsAtLeastAMinuteAgo(pod.RunningSince);

    public bool IsAtLeastAMinuteAgo(DateTimeOffset? time) =>
        time is not null && set.ObservedAt - time.Value >= LeaderDiagnosis.MaxElectionTime;

    public LogTail GetLog(ObservedPod pod, string? container = null)
    {
        container ??= pod.Container;
        LogTail? log = evidence.Logs.FirstOrDefault(log => log.Pod == pod.Name && log.Container == container);
        return log ?? new LogTail(pod.Name, pod.Container, []);
    }

    /// <summary>Returns the line of Consul's start with the addresses and ports of its API. Null if not read.</summary>
    public string? FindListeners(ObservedPod pod) =>
        GetLog(pod)
            .Start.FirstOrDefault(static line => line.Text.StartsWith("Client Addr:", StringComparison.Ordinal))
            ?.Text;

    public ObservedWarning? FindWarning(string? objectName, Func<ObservedWarning, bool>? filter = null) =>
        evidence.Warnings.FirstOrDefault(warning =>
            warning.Subject == objectName
            && warning is { IsNormal: false, IsHarmless: false }
            && (filter is null || filter(warning))
        );

    /// <summary>
    /// Returns the last warning about an object, or else its last Event. What an object waits for is often a normal
    /// Event.
    /// </summary>
    public ObservedWarning? FindEvent(string? objectName) =>
        evidence.Warnings.FirstOrDefault(warning => warning.Subject == objectName);

    /// <summary>Returns whether Consul reports that a server does not work. False if that is unknown.</summary>
    public bool IsUnhealthy(ObservedPod pod) =>
        set.Consul is { HasLeader: false }
        || (set.Consul is { Health: not null, FilteredByAcls: false } && FindHealth(pod) is not { Healthy: true });

    /// <summary>Returns whether Kubernetes or Consul reports that a server does not work, while it should.</summary>
    public bool HasTrouble(ObservedPod pod) => !pod.Deleting && (!pod.Ready || IsUnhealthy(pod));

    /// <summary>Returns the Pods of a cause. Those are all Pods if it names none.</summary>
    public ObservedPod[] GetAffectedPods(Cause cause) =>
        set.FindPods(pod => cause.Servers.Count == 0 || cause.Servers.Contains(pod.Name));

    /// <summary>Returns the servers that work, and that a cause does not name.</summary>
    public ObservedPod[] GetHealthyPods(Cause cause) =>
        set.FindPods(pod => HasLeader && pod.Ready && !IsUnhealthy(pod) && !cause.Servers.Contains(pod.Name));

    public ObservedMember? FindMember(ObservedPod pod) => matcher.FindMember(pod);

    public ObservedServerHealth? FindHealth(ObservedPod pod) => matcher.FindHealth(matcher.FindRaftId(pod));

    /// <summary>Returns what a server reports about itself. Null if it did not respond.</summary>
    public ObservedServer? FindServer(ObservedPod pod) => set.Servers.FirstOrDefault(server => server.Pod == pod.Name);

    private bool IsPersistentlyUnhealthy(ObservedPod pod)
    {
        if (!HasRunForAMinute(pod) || PetSetHealth.LacksOnlyVote(set, pod))
        {
            return false;
        }

        if (!pod.Ready)
        {
            bool hasJustRecovered =
                FindHealth(pod) is { Healthy: true, StableSince: { } healthySince }
                && set.ObservedAt - healthySince < MaxProbePeriod;
            return IsAtLeastAMinuteAgo(pod.ReadyChanged) && !hasJustRecovered;
        }

        if (HasLeader)
        {
            // While Autopilot calls a server healthy, its time says nothing about the fault.
            return IsUnhealthy(pod)
                && FindHealth(pod) switch
                {
                    { Healthy: true } => false,
                    { StableSince: { } unhealthySince } => IsAtLeastAMinuteAgo(unhealthySince),
                    _ => true,
                };
        }

        // A server that grants a vote counts that as a contact with a leader, so only its log shows how long the
        // elections have failed.
        return set is { Consul: null, ConsulRefusal: null }
            || LeaderDiagnosis.LacksLeaderForLong(set, pod)
            || GetLog(pod).Count("election timeout reached") >= 4;
    }
}
