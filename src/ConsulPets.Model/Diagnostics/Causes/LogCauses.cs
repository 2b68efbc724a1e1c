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
        ObservedPod[] pods = clues.Set.FindPods(pod => clues.HasTrouble(pod) && RefusesOldData(pod));
        if (pods.Length == 0)
        {
            return null;
        }

        var restart = new Suggestion.Restart(pods.GetNames());
        bool canRestartNow = SuggestionRules.FindRefusal(restart, clues.Set) is null;
        string detail =
            $"{pods.FormatNames()} cannot start, because the data is older than 'server_rejoin_age_max', "
            + "which is 7 days by default.";
        string? laterStep = canRestartNow
            ? null
            : $" When Consul has exited, which takes a minute, run: {restart.ToCommandText(clues.Workload)}";
        return new Cause(CauseKind.DataTooOld, "Pods", detail, pods.GetNames())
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
        if (knownLine.ComparedSetting is not { } setting || clues.PersistentlyUnhealthyPods is not [_, ..] suspects)
        {
            return null;
        }

        var suspectedCause = new Cause(knownLine.Kind, knownLine.Check, string.Empty, suspects.GetNames());
        SetupDifference? difference = new ServerComparison(clues, suspectedCause).FindDifference(setting);
        if (difference is null)
        {
            return null;
        }

        ObservedPod[] pods = clues.Set.FindPods(pod => difference.Servers.Contains(pod.Name));
        string proof =
            setting == ServerComparison.GossipKey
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
                knownLine.Kind == CauseKind.VolumeFull ? !pod.Deleting : clues.HasTrouble(pod)
            );
        ObservedPod[] pods = [.. suspects.Where(pod => FindLine(pod) is not null && !knownLine.IsRuledOut(clues, pod))];
        if (pods is not [var firstPod, ..])
        {
            return null;
        }

        DateTimeOffset lastOccurrence =
            knownLine.Kind == CauseKind.DataDamaged ? clues.Now : pods.Max(pod => FindLine(pod)!.Time);
        LogLine line = FindLine(firstPod)!;
        bool canResolveItself =
            knownLine.CanBeTransient || (clues.IsVolumeExpanding && knownLine.Kind != CauseKind.DataDamaged);
        return CreateCause(clues, knownLine, pods, $"{firstPod.Name} logs: {LogTail.Quote(line.Text)}") with
        {
            Occurrence = canResolveItself ? null : lastOccurrence,
            IsVague = knownLine.CanBeTransient,
        };

        LogLine? FindLine(ObservedPod pod) => knownLine.FindLastMatch(clues.GetLog(pod));
    }

    private static Cause CreateCause(Clues clues, KnownLine knownLine, ObservedPod[] pods, string proof)
    {
        (string remedy, Suggestion? fix) = knownLine.SuggestRemedy(clues, pods);
        string detail = $"{pods.FormatNames()} {knownLine.Problem}. {proof}";
        return new(knownLine.Kind, knownLine.Check, detail, pods.GetNames())
        {
            Remedy = remedy,
            Fix = fix ?? PodChecks.SuggestLogs(clues.Workload, pods[0]),
            CanFollowChange = knownLine.CanFollowChange,
        };
    }
}
