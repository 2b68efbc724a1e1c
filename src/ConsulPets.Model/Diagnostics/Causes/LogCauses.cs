using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Causes that a line in the log shows. Where the servers report the same fact, that comes first.</summary>
internal static class LogCauses
{
    /// <summary>Without its log, a server shows it by the time after which it exits.</summary>
    public static Cause? OldData(Clues clues)
    {
        ObservedPod[] pods =
        [
            .. clues.Set.Pods.Where(pod =>
                pod is { Deleting: false } && (!pod.Ready || clues.IsUnhealthy(pod)) && Refuses(pod)
            ),
        ];
        if (pods.Length == 0)
        {
            return null;
        }

        var restart = new Suggestion.Restart(Clues.Names(pods));
        bool runsNow = SuggestionRules.Refusal(restart, clues.Set) is null;
        string detail =
            $"{Clues.List(pods)} cannot start, because the data is older than 'server_rejoin_age_max', "
            + "which is 7 days by default.";
        return new(CauseKind.DataTooOld, "Pods", detail, Clues.Names(pods))
        {
            Remedy =
                "Do not delete the data, although the log advises it. "
                + "Restart-ConsulPet makes Consul accept the old data. A restart by Kubernetes does not."
                + (
                    runsNow
                        ? null
                        : $" When Consul has exited, which takes a minute, run: {restart.Text(clues.Workload)}"
                ),
            Fix = runsNow ? restart : null,
            Occurrence = pods.Max(pod => clues.LogOf(pod).Lines.LastOrDefault()?.Time),
        };

        // A server that has just started again has logged no error yet.
        bool Refuses(ObservedPod pod) =>
            clues.LogOf(pod).Count("refusing to rejoin cluster") > 0
            || (
                StoppedVolumes.AreRefused(pod)
                && clues.LogOf(pod).Lines.All(static line => line.Level < ConsulLogLevel.Error)
                && clues.ServerOf(pod) is null
            );
    }

    public static Cause? KnownLine(Clues clues) =>
        KnownLines
            .All.Select(known => ByFact(clues, known) ?? ByLine(clues, known))
            .FirstOrDefault(static cause => cause is not null);

    private static Cause? ByFact(Clues clues, KnownLine known)
    {
        var suspicion = new Cause(known.Kind, known.Check, string.Empty, Clues.Names(clues.Troubled));
        if (
            known.Fact is null
            || clues.Troubled.Length == 0
            || new ServerComparison(clues, suspicion).Of(known.Fact) is not { } difference
        )
        {
            return null;
        }

        ObservedPod[] pods = [.. clues.Set.Pods.Where(pod => difference.Servers.Contains(pod.Name))];
        string proof =
            known.Fact == ServerComparison.GossipKey
                ? "A comparison of the keyrings confirms this."
                : $"{pods[0].Name} reports that its {difference.Contrast()}.";
        return Found(clues, known, pods, proof) with { Occurrence = clues.Now };
    }

    private static Cause? ByLine(Clues clues, KnownLine known)
    {
        // With full volumes, leaders come and go, and each server looks healthy at times.
        IEnumerable<ObservedPod> suspects = known.CanPass
            ? clues.Troubled
            : clues.Set.Pods.Where(pod =>
                !pod.Deleting && (!pod.Ready || clues.IsUnhealthy(pod) || known.Kind == CauseKind.VolumeFull)
            );
        ObservedPod[] pods = [.. suspects.Where(pod => known.LastIn(clues.LogOf(pod)) is not null)];
        if (pods is not [var first, ..])
        {
            return null;
        }

        DateTimeOffset last =
            known.Kind == CauseKind.DataDamaged ? clues.Now : pods.Max(pod => known.LastIn(clues.LogOf(pod))!.Time);
        return Found(
            clues,
            known,
            pods,
            $"{first.Name} logs: {LogEnd.Quote(known.LastIn(clues.LogOf(first))!.Text)}"
        ) with
        {
            Occurrence = known.CanPass || (clues.IsGrowing && known.Kind != CauseKind.DataDamaged) ? null : last,
            IsVague = known.CanPass,
        };
    }

    private static Cause Found(Clues clues, KnownLine known, ObservedPod[] pods, string proof)
    {
        (string remedy, Suggestion? fix) = known.Cure(clues, pods);
        return new(known.Kind, known.Check, $"{Clues.List(pods)} {known.Problem}. {proof}", Clues.Names(pods))
        {
            Remedy = remedy,
            Fix = fix ?? PodChecks.Logs(clues.Workload, pods[0]),
            CanFollowChange = known.CanFollowChange,
        };
    }
}
