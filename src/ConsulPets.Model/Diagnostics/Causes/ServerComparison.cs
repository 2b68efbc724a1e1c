using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Compares the servers of a cause with the healthy ones. If none is healthy, it looks for a server that differs from
/// most others. No list names the settings that each server has for itself, because the others do not agree on those.
/// </summary>
internal sealed partial class ServerComparison(Clues clues, Cause cause)
{
    public static readonly SetupKey Datacenter = new("datacenter");
    public static readonly SetupKey GossipKey = new("gossip", "key");

    private static readonly SetupKey Template = new("Pod template");

    private const int MostDifferences = 4;
    private const int MostLines = 2;

    private readonly ObservedPod[] healthy = clues.Healthy(cause);
    private readonly ObservedPod[] affected = [.. clues.Affected(cause).Except(clues.Healthy(cause))];
    private readonly Dictionary<string, Dictionary<SetupKey, string>> views = clues.Set.Pods.ToDictionary(
        static pod => pod.Name,
        pod => ViewOf(clues, pod)
    );

    /// <summary>Returns what sets the servers apart, in sentences.</summary>
    public IEnumerable<string> Facts() =>
        new[] { Differences(), Lag(), InsideAnswer(), OwnLines(), LineOfOthers(), Event() }.OfType<string>();

    /// <summary>
    /// Returns the usual value, and the value of the first server that has another one. Null if no server stands out.
    /// </summary>
    public SetupDifference? Of(SetupKey key)
    {
        ObservedPod[] known = [.. clues.Set.Pods.Where(pod => views[pod.Name].ContainsKey(key))];
        ILookup<string, ObservedPod> groups = known.ToLookup(pod => views[pod.Name][key]);
        IGrouping<string, ObservedPod>? usual =
            healthy.Length > 0
                ? groups.FirstOrDefault(same =>
                    same.Intersect(healthy).Any() && healthy.Intersect(known).All(same.Contains)
                )
                : groups.FirstOrDefault(same => same.Count() > known.Length / 2);
        if (
            usual is null
            || known.Except(usual).Except(healthy).FirstOrDefault(pod => healthy.Length == 0 || affected.Contains(pod))
                is not { } odd
        )
        {
            return null;
        }

        string value = views[odd.Name][key];
        bool canBeOwn = key.Group == SetupKey.Configuration && usual.Count() < 2 && groups[value].Count() < 2;
        return canBeOwn ? null : new(key, usual.Key, value) { Servers = Clues.Names(groups[value]) };
    }

    private static Dictionary<SetupKey, string> ViewOf(Clues clues, ObservedPod pod)
    {
        ObservedServer? server = clues.ServerOf(pod);
        IEnumerable<(SetupKey Key, string? Value)> facts =
        [
            // The last change says more about a template than its revision does.
            (Template, clues.Evidence.Changes.Any(static change => change.Kind is null) ? null : pod.CompleteRevision),
            (SetupKey.Image, pod.Image),
            (new("Consul version"), server?.Member?.Build),
            (Datacenter, server?.Member?.Datacenter),
            (GossipKey, clues.Evidence.GossipKeys.GetValueOrDefault(pod.Name)),
            (
                new("CA"),
                clues.Evidence.Certificates.FirstOrDefault(certificate => certificate.Owner == pod.Name)?.Issuer
            ),
            (
                new("number of live servers in gossip"),
                server?.Alive is null ? null : $"{server.Members.Count(IsLiveServer)}"
            ),
            .. from setting in server?.Settings ?? new Dictionary<string, string>()
            where setting.Key is not ("Datacenter" or "Version")
            select (new SetupKey(SetupKey.Configuration, setting.Key), setting.Value),
        ];
        return facts
            .Where(static fact => fact.Value is not null)
            .ToDictionary(static fact => fact.Key, static fact => fact.Value!);

        static bool IsLiveServer(ObservedMember member) =>
            member is { IsServer: true, Status: ConsulMemberStatus.Alive };
    }

    // The most telling first: errors before warnings, and what repeats before what does not. The lack of a leader
    // explains nothing.
    private static IEnumerable<(ObservedPod Pod, LogLine Line)> Ranked(
        IEnumerable<(ObservedPod Pod, LogLine Line)> lines
    ) =>
        lines
            .Where(static one => one.Line.Level >= ConsulLogLevel.Warning && !Symptom().IsMatch(one.Line.Text))
            .GroupBy(static one => one.Line.Form)
            .OrderByDescending(static same => (same.First().Line.Level, same.Count()))
            .Select(static same => same.Last());

    private string? Differences()
    {
        SetupDifference[] all =
        [
            .. views.Values.SelectMany(static view => view.Keys).Distinct().Select(Of).OfType<SetupDifference>(),
        ];
        if (all is not [{ Servers: [var server, ..] }, ..])
        {
            return null;
        }

        string[] own = [.. all.Where(difference => difference.Servers.Contains(server)).Select(Contrast)];
        string? rest = own.Length > MostDifferences ? $", and {own.Length - MostDifferences} more values differ" : null;
        return $"{server} differs from the {(healthy.Length > 0 ? "healthy" : "other")} servers: "
            + $"{string.Join(", ", own.Take(MostDifferences))}{rest}.";

        static string Contrast(SetupDifference difference) =>
            difference.Key == Template ? "it has another Pod template" : $"its {difference.Contrast()}";
    }

    private string? Lag() =>
        cause.Kind == CauseKind.FallsBehind
            ? null
            : affected.Select(pod => RaftCauses.Lag(clues.Set, pod.Name)).FirstOrDefault(static lag => lag is not null);

    private string? InsideAnswer() =>
        affected.FirstOrDefault(pod => clues.Evidence.InsideAnswers.ContainsKey(pod.Name)) is { } silent
            ? $"A request to the API inside {silent.Name} gets: "
                + $"{LogEnd.Quote(clues.Evidence.InsideAnswers[silent.Name])}"
            : null;

    private string? OwnLines()
    {
        HashSet<string> usual = [.. LinesOf(healthy).Select(static one => one.Line.Form)];
        IEnumerable<(ObservedPod Pod, LogLine Line)> starts = affected.SelectMany(pod =>
            clues.LogOf(pod).Start.Select(line => (pod, line))
        );
        string[] sentences =
        [
            .. Ranked(LinesOf(affected))
                .Concat(Ranked(starts))
                .DistinctBy(static one => one.Line.Form)
                .Where(one => !usual.Contains(one.Line.Form) && IsNew(one.Line.Text))
                // The healthy servers had the same warnings when they started.
                .Where(one => cause.Kind != CauseKind.Crash || one.Line.Level >= ConsulLogLevel.Error)
                .Take(MostLines)
                .Select(one =>
                    $"{(healthy.Length > 0 ? "Only " : null)}{one.Pod.Name} logs: {LogEnd.Quote(one.Line.Text)}"
                ),
        ];
        return sentences.Length > 0 ? string.Join(' ', sentences) : null;
    }

    // That a server which does not run is unreachable explains nothing.
    private string? LineOfOthers() =>
        (
            from pod in affected
            where pod.Running
            let names = new[] { pod.Name, pod.PodIP, clues.MemberOf(pod)?.NodeId }.OfType<string>().Select(Regex.Escape)
            let mention = new Regex($@"\b({string.Join('|', names)})\b", RegexOptions.CultureInvariant)
            from other in Ranked(LinesOf(clues.Set.Pods.Except(affected)).Where(one => mention.IsMatch(one.Line.Text)))
            where IsNew(other.Line.Text)
            select $"{other.Pod.Name} logs about {pod.Name}: {LogEnd.Quote(other.Line.Text)}"
        ).FirstOrDefault();

    // A back-off and a probe without output only repeat that the server does not work. The last normal Event can say
    // what a Pod waits for.
    private string? Event() =>
        (
            from warning in clues.Evidence.Warnings
            let pod = affected.FirstOrDefault(pod =>
                pod.Name == warning.Subject || pod.Claims.Contains(warning.Subject)
            )
            where
                warning.IsNormal
                    ? pod is { Running: false, Restarts: 0 }
                    : pod is not null || warning.Subject == clues.Workload.Name
            where !warning.IsHarmless && !(warning.IsAboutStart && pod is { Running: true })
            where
                !warning.IsNormal
                || warning == clues.Evidence.Warnings.First(one => one.Subject == warning.Subject && one.IsNormal)
            where warning.Reason is not ("BackOff" or "FailedScheduling") && IsNew(warning.Message)
            where !(pod?.PhaseDetail is { } shown && warning.Message.Contains(shown, StringComparison.Ordinal))
            where
                !(
                    warning.Reason == "Unhealthy"
                    && (
                        warning.Message.EndsWith(':')
                        || pod is not { Running: true }
                        || Symptom().IsMatch(warning.Message)
                    )
                )
            select $"Kubernetes reports for {warning.Subject}: {LogEnd.Quote(warning.Message)}"
        ).FirstOrDefault();

    private bool IsNew(string text) =>
        !LogLine.FormOf(cause.Detail).Contains(LogLine.FormOf(LogEnd.Quote(text)), StringComparison.Ordinal);

    private IEnumerable<(ObservedPod Pod, LogLine Line)> LinesOf(IEnumerable<ObservedPod> pods) =>
        pods.SelectMany(pod => clues.LogOf(pod).Lines.Select(line => (pod, line)));

    // What each server without a leader logs, and the notices of each start.
    [GeneratedRegex(
        "no cluster leader|leader not found|election timeout|heartbeat timeout|aborting election|no known "
            + "consul servers|bootstrap_expect > 0|is deprecated|will have no effect|no leader is known",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Symptom();
}
