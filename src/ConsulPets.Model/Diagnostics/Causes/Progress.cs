using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Finds what has advanced lately. Waiting helps only if something has.</summary>
internal static class Progress
{
    /// <summary>Returns the latest advance, in a sentence. Null if there is none.</summary>
    /// <param name="includeConsul">
    /// Whether elections and Autopilot's reports count. They also go on in a set that never recovers.
    /// </param>
    public static string? DescribeLatest(PetSetObservation set, bool includeConsul = true)
    {
        ObservedPod? stoppingPod = set.Pods.FirstOrDefault(pod =>
            pod.Deleting && !IsDeletionOverdue(pod, set.ObservedAt)
        );
        if (stoppingPod is not null)
        {
            return $"{stoppingPod.Name} is stopping.";
        }

        (DateTimeOffset? time, string description) = ListProgressEvents(set, includeConsul)
            .MaxBy(static progress => progress.Time);
        if (set.ObservedAt - time is { } age && age < PetSetHealth.MaxStartTime)
        {
            return $"{description} {FormatAge(age)}.";
        }

        if (set.Workload is { ControllerIsCurrent: false, ChangedAt: null })
        {
            return "The specification has just changed.";
        }

        bool isElecting =
            set.Consul is { HasLeader: false }
            && !LeaderDiagnosis.IsElectionOverdue(set)
            && LeaderDiagnosis.Diagnose(set)?.Loss is null or LeaderLoss.Election;
        return includeConsul && isElecting ? "The servers had a leader less than a minute ago." : null;
    }

    /// <summary>Returns an age such as <c>12 seconds ago</c>.</summary>
    public static string FormatAge(TimeSpan age) =>
        age switch
        {
            { TotalSeconds: < 120 } => Invariant($"{Phrases.Count(Math.Max(0, (int)age.TotalSeconds), "second")} ago"),
            { TotalMinutes: < 120 } => Invariant($"{(int)age.TotalMinutes} minutes ago"),
            { TotalHours: < 48 } => Invariant($"{(int)age.TotalHours} hours ago"),
            _ => Invariant($"{(int)age.TotalDays} days ago"),
        };

    private static bool IsDeletionOverdue(ObservedPod pod, DateTimeOffset now) =>
        pod.DeletionDue is { } dueTime && now - dueTime >= LeaderDiagnosis.MaxElectionTime;

    private static IEnumerable<(DateTimeOffset? Time, string Description)> ListProgressEvents(
        PetSetObservation set,
        bool includeConsul
    )
    {
        var matcher = new ServerMatcher(set);
        yield return (set.Workload.ChangedAt ?? set.Workload.Created, "The specification changed");
        foreach (ObservedPod pod in set.Pods)
        {
            yield return (pod.Created, $"The Pod {pod.Name} was created");
            yield return (pod.LastInPlaceRestart?.Time, $"{pod.Name} restarted");
            yield return (pod.RunningSince, $"{pod.Name} started");
            if (includeConsul)
            {
                yield return (pod.Ready ? pod.ReadyChanged : null, $"{pod.Name} became ready");
                yield return (
                    matcher.FindHealth(matcher.FindRaftId(pod)) is { Healthy: true } health ? health.StableSince : null,
                    $"{pod.Name} became healthy"
                );
            }
        }
    }
}
