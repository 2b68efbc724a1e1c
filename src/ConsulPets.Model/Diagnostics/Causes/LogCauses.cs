using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that a line in the log shows. Where the servers report the same fact, that comes first.</summary>
internal static class LogCauses
{
    /// <summary>
    /// Finds servers that refuse data that is too old. Without a log, the time after which a server exits shows this
    /// cause.
    /// </summary>
    public static Cause? FindTooOldData(Clues clues)
    {
        ObservedPod[] pods =
        [
            .. clues.Set.Pods.Where(pod =>
                pod is { Deleting: false } && (!pod.Ready || clues.IsUnhealthy(pod)) && RefusesOldData(pod)
            ),
        ];
        if (pods.Length == 0)
        {
            return null;
        }

        var restart = new Suggestion.Restart(Clues.GetNames(pods));
        bool canRestartNow = SuggestionRules.FindRefusal(restart, clues.Set) is null;
        string detail =
            $"{Clues.FormatNames(pods)} cannot start, because the data is older than 'server_rejoin_age_max', "
            + "which is 7 days by default.";
        string? laterStep = canRestartNow
            ? null
            : $" When Consul has exited, which takes a minute, run: {restart.ToCommandText(clues.Workload)}";
        return new Cause(CauseKind.DataTooOld, "Pods", detail, Clues.GetNames(pods))
        {
            Remedy =
                "Do not delete the data, although the log advises it. "
                + "Restart-ConsulPet makes Consul accept the old data. A restart by Kubernetes does not."
                + laterStep,
            Fix = canRestartNow ? restart : null,
            Occurrence = pods.Max(pod => clues.GetLog(pod).Lines.LastOrDefault()?.Time),
        };

        bool RefusesOldData(ObservedPod pod)
        {
            LogTail log = clues.GetLog(pod);
            if (log.Count("refusing to rejoin cluster") > 0)
            {
                return true;
            }

            // A server that has just started again has logged no error yet.
            bool hasNoErrors = log.Lines.All(static line => line.Level < ConsulLogLevel.Error);
            return StoppedVolumes.IsRefusingOldData(pod) && hasNoErrors && clues.FindServer(pod) is null;
        }
    }

    public static Cause? FindKnownLine(Clues clues) =>
        KnownLines
            .All.Select(knownLine => FindByComparison(clues, knownLine) ?? FindInLogs(clues, knownLine))
            .FirstOrDefault(static cause => cause is not null);

    private static Cause? FindByComparison(Clues clues, KnownLine knownLine)
    {
        if (knownLine.ComparedSetting is null || clues.PersistentlyUnhealthyPods.Length == 0)
        {
            return null;
        }

        var suspectedCause = new Cause(
            knownLine.Kind,
            knownLine.Check,
            string.Empty,
            Clues.GetNames(clues.PersistentlyUnhealthyPods)
        );
        SetupDifference? difference = new ServerComparison(clues, suspectedCause).FindDifference(
            knownLine.ComparedSetting
        );
        if (difference is null)
        {
            return null;
        }

        ObservedPod[] pods = [.. clues.Set.Pods.Where(pod => difference.Servers.Contains(pod.Name))];
        string proof =
            knownLine.ComparedSetting == ServerComparison.GossipKey
                ? "A comparison of the keyrings confirms this."
                : $"{pods[0].Name} reports that its {difference.DescribeDeviation()}.";
        return CreateCause(clues, knownLine, pods, proof) with { Occurrence = clues.Now };
    }

    private static Cause? FindInLogs(Clues clues, KnownLine knownLine)
    {
        // With full volumes, leaders come and go, and each server looks healthy at times.
        IEnumerable<ObservedPod> suspects = knownLine.CanBeTransient
            ? clues.PersistentlyUnhealthyPods
            : clues.Set.Pods.Where(pod =>
                !pod.Deleting && (!pod.Ready || clues.IsUnhealthy(pod) || knownLine.Kind == CauseKind.VolumeFull)
            );
        ObservedPod[] pods =
        [
            .. suspects.Where(pod =>
                knownLine.FindLastMatch(clues.GetLog(pod)) is not null && !knownLine.IsRuledOut(clues, pod)
            ),
        ];
        if (pods is not [var firstPod, ..])
        {
            return null;
        }

        DateTimeOffset lastOccurrence =
            knownLine.Kind == CauseKind.DataDamaged
                ? clues.Now
                : pods.Max(pod => knownLine.FindLastMatch(clues.GetLog(pod))!.Time);
        LogLine line = knownLine.FindLastMatch(clues.GetLog(firstPod))!;
        bool canResolveItself =
            knownLine.CanBeTransient || (clues.IsVolumeExpanding && knownLine.Kind != CauseKind.DataDamaged);
        return CreateCause(clues, knownLine, pods, $"{firstPod.Name} logs: {LogTail.Quote(line.Text)}") with
        {
            Occurrence = canResolveItself ? null : lastOccurrence,
            IsVague = knownLine.CanBeTransient,
        };
    }

    private static Cause CreateCause(Clues clues, KnownLine knownLine, ObservedPod[] pods, string proof)
    {
        (string remedy, Suggestion? fix) = knownLine.SuggestRemedy(clues, pods);
        return new(
            knownLine.Kind,
            knownLine.Check,
            $"{Clues.FormatNames(pods)} {knownLine.Problem}. {proof}",
            Clues.GetNames(pods)
        )
        {
            Remedy = remedy,
            Fix = fix ?? PodChecks.SuggestLogs(clues.Workload, pods[0]),
            CanFollowChange = knownLine.CanFollowChange,
        };
    }
}
