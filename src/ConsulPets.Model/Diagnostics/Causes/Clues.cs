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
    public DateTimeOffset Now => set.Taken;

    /// <summary>Whether a volume is being expanded.</summary>
    public bool IsGrowing => set.Claims.Any(static claim => claim.IsGrowing);

    /// <summary>The servers that have run for a minute, and have not been healthy for as long.</summary>
    public ObservedPod[] Troubled => [.. set.Pods.Where(IsPersistentlyUnhealthy)];

    public static string[] Names(IEnumerable<ObservedPod> pods) => [.. pods.Select(static pod => pod.Name)];

    public static string List(IEnumerable<ObservedPod> pods) => Phrases.List(Names(pods));

    public bool IsOld(DateTimeOffset? time) =>
        time is not null && set.Taken - time.Value >= LeaderDiagnosis.LongestElection;

    public LogEnd LogOf(ObservedPod pod, string? container = null)
    {
        container ??= pod.Container;
        LogEnd? log = evidence.Logs.FirstOrDefault(log => log.Pod == pod.Name && log.Container == container);
        return log ?? new LogEnd(pod.Name, pod.Container, []);
    }

    public ObservedWarning? WarningOf(string? objectName, Func<ObservedWarning, bool>? filter = null) =>
        evidence.Warnings.FirstOrDefault(warning =>
            warning.Subject == objectName
            && warning is { IsNormal: false, IsHarmless: false }
            && (filter is null || filter(warning))
        );

    /// <summary>
    /// Returns the last warning about an object, or else its last Event. What an object waits for is often a normal
    /// Event.
    /// </summary>
    public ObservedWarning? EventOf(string? objectName) =>
        evidence.Warnings.FirstOrDefault(warning => warning.Subject == objectName);

    /// <summary>Returns whether Consul reports that a server does not work. False if that is unknown.</summary>
    public bool IsUnhealthy(ObservedPod pod) =>
        set.Consul is { HasLeader: false }
        || (set.Consul is { Health: not null, FilteredByAcls: false } && HealthOf(pod) is not { Healthy: true });

    /// <summary>Returns the Pods of a cause. Those are all Pods if it names none.</summary>
    public ObservedPod[] Affected(Cause cause) =>
        [.. set.Pods.Where(pod => cause.Servers.Count == 0 || cause.Servers.Contains(pod.Name))];

    /// <summary>Returns the servers that work, and that a cause does not name.</summary>
    public ObservedPod[] Healthy(Cause cause) =>
        [.. set.Pods.Where(pod => HasLeader && pod.Ready && !IsUnhealthy(pod) && !cause.Servers.Contains(pod.Name))];

    public ObservedMember? MemberOf(ObservedPod pod) => matcher.Member(pod);

    public ObservedServerHealth? HealthOf(ObservedPod pod) => matcher.Health(matcher.IdOf(pod));

    /// <summary>Returns what a server reports about itself. Null if it did not respond.</summary>
    public ObservedServer? ServerOf(ObservedPod pod) => set.Servers.FirstOrDefault(server => server.Pod == pod.Name);

    private bool IsPersistentlyUnhealthy(ObservedPod pod)
    {
        if (
            pod is not { Running: true, Deleting: false }
            || !IsOld(pod.RunningSince)
            || PetSetHealth.LacksOnlyVote(set, pod)
        )
        {
            return false;
        }

        if (!pod.Ready)
        {
            bool hasJustRecovered =
                HealthOf(pod) is { Healthy: true, StableSince: { } healthySince }
                && set.Taken - healthySince < MaxProbePeriod;
            return IsOld(pod.ReadyChanged) && !hasJustRecovered;
        }

        if (HasLeader)
        {
            DateTimeOffset? lastHealthChange = HealthOf(pod)?.StableSince;
            return IsUnhealthy(pod) && (lastHealthChange is null || IsOld(lastHealthChange));
        }

        // A server that grants a vote counts that as a contact with a leader, so only its log shows how long the
        // elections have failed.
        return set is { Consul: null, ConsulRefusal: null }
            || LeaderDiagnosis.LacksLeaderForLong(set, pod)
            || LogOf(pod).Count("election timeout reached") >= 4;
    }
}
