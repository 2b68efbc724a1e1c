using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// Compares the servers of a cause with the healthy ones. If none is healthy, it looks for a server that differs from
/// most others. Settings that are unique to each server, such as its address, need no exclusion list, because the other
/// servers do not agree on them either.
/// </summary>
internal sealed partial class ServerComparison(Clues clues, Cause cause)
{
    public static readonly SetupKey Datacenter = new("datacenter");
    public static readonly SetupKey GossipKey = new("gossip", "key");

    private static readonly SetupKey Template = new("Pod template");

    private const int MaxDifferences = 4;
    private const int MaxLines = 2;

    private readonly ObservedPod[] healthyPods = clues.GetHealthyPods(cause);
    private readonly ObservedPod[] affectedPods = [.. clues.GetAffectedPods(cause).Except(clues.GetHealthyPods(cause))];
    private readonly Dictionary<string, Dictionary<SetupKey, string>> valuesByPod = clues.Set.Pods.ToDictionary(
        static pod => pod.Name,
        pod => CollectValues(clues, pod)
    );

    /// <summary>Returns what sets the servers apart, in sentences.</summary>
    public IEnumerable<string> DescribeFindings() =>
        new[]
        {
            DescribeDifferences(),
            DescribeLag(),
            QuoteListeners(),
            QuoteLocalResponse(),
            QuoteAffectedLogs(),
            QuoteOtherLogs(),
            QuoteEvent(),
        }.OfType<string>();

    /// <summary>
    /// Returns the usual value, and the value of the first server that has another one. Null if no server stands out.
    /// </summary>
    public SetupDifference? FindDifference(SetupKey key)
    {
        ObservedPod[] podsWithValue = clues.Set.FindPods(pod => valuesByPod[pod.Name].ContainsKey(key));
        ILookup<string, ObservedPod> podsByValue = podsWithValue.ToLookup(pod => valuesByPod[pod.Name][key]);
        IGrouping<string, ObservedPod>? baseline = podsByValue.FirstOrDefault(IsBaseline);
        if (baseline is null)
        {
            return null;
        }

        ObservedPod? outlier = podsWithValue
            .Except(baseline)
            .Except(healthyPods)
            .FirstOrDefault(pod => healthyPods.Length == 0 || affectedPods.Contains(pod));
        if (outlier is null)
        {
            return null;
        }

        string value = valuesByPod[outlier.Name][key];
        bool canBePerServerSetting =
            key.Group == SetupKey.Configuration && baseline.Count() < 2 && podsByValue[value].Count() < 2;
        return canBePerServerSetting
            ? null
            : new SetupDifference(key, baseline.Key, value) { Servers = podsByValue[value].GetNames() };

        bool IsBaseline(IGrouping<string, ObservedPod> group)
        {
            if (healthyPods.Length == 0)
            {
                return group.Count() > podsWithValue.Length / 2;
            }

            return group.Intersect(healthyPods).Any() && healthyPods.Intersect(podsWithValue).All(group.Contains);
        }
    }

    private static Dictionary<SetupKey, string> CollectValues(Clues clues, ObservedPod pod)
    {
        ObservedServer? server = clues.FindServer(pod);
        IReadOnlyList<ObservedCertificate> certificates = clues.Evidence.Certificates;
        int? liveServers = server?.Members.Count(static member => member.IsLiveServer);
        IEnumerable<(SetupKey Key, string? Value)> facts =
        [
            // The last change says more about a template than its revision does.
            (Template, clues.Evidence.Changes.Any(static change => change.Kind is null) ? null : pod.CompleteRevision),
            (SetupKey.Image, pod.Image),
            (new("Consul version"), server?.Member?.Build),
            (Datacenter, server?.Member?.Datacenter),
            (GossipKey, clues.Evidence.GossipKeys.GetValueOrDefault(pod.Name)),
            (new("CA"), certificates.FirstOrDefault(certificate => certificate.Owner == pod.Name)?.Issuer),
            (new("number of live servers in gossip"), server?.AliveMemberIds is null ? null : $"{liveServers}"),
            .. from setting in server?.Settings ?? new Dictionary<string, string>()
            where setting.Key is not ("Datacenter" or "Version")
            select (new SetupKey(SetupKey.Configuration, setting.Key), setting.Value),
        ];
        return facts
            .Where(static fact => fact.Value is not null)
            .ToDictionary(static fact => fact.Key, static fact => fact.Value!);
    }

    // The most informative first: errors before warnings, and what repeats before what does not. The lack of a leader
    // explains nothing.
    private static IEnumerable<PodLine> RankLines(IEnumerable<PodLine> lines) =>
        lines
            .Where(static entry =>
                entry.Line.Level >= ConsulLogLevel.Warning && !SymptomPattern().IsMatch(entry.Line.Text)
            )
            .GroupBy(static entry => entry.Kind)
            .OrderByDescending(static group => (group.First().Line.Level, group.Count()))
            .Select(static group => group.Last());

    private string? DescribeDifferences()
    {
        SetupDifference[] differences =
        [
            .. valuesByPod
                .Values.SelectMany(static values => values.Keys)
                .Distinct()
                .Select(FindDifference)
                .OfType<SetupDifference>(),
        ];
        if (differences is not [{ Servers: [var server, ..] }, ..])
        {
            return null;
        }

        string[] descriptions = [.. differences.Where(item => item.Servers.Contains(server)).Select(Describe)];
        string? omittedNote =
            descriptions.Length > MaxDifferences
                ? $", and {descriptions.Length - MaxDifferences} more values differ"
                : null;
        string baseline = healthyPods.Length > 0 ? "healthy" : "other";
        return $"{server} differs from the {baseline} servers: "
            + $"{string.Join(", ", descriptions.Take(MaxDifferences))}{omittedNote}.";

        static string Describe(SetupDifference difference) =>
            difference.Key == Template ? "it has another Pod template" : $"its {difference.DescribeDeviation()}";
    }

    private string? DescribeLag() =>
        cause.Kind == CauseKind.FallsBehind
            ? null
            : affectedPods
                .Select(pod => RaftCauses.DescribeLag(clues.Set, pod.Name))
                .FirstOrDefault(static lag => lag is not null);

    private string? QuoteListeners() =>
        clues.Set.Consul is null && affectedPods is [var pod, ..] && clues.FindListeners(pod) is { } listeners
            ? $"At its start, {pod.Name} printed: {LogTail.Quote(listeners)}"
            : null;

    private string? QuoteLocalResponse() =>
        affectedPods.GetNames().FirstOrDefault(clues.Evidence.LocalApiResponses.ContainsKey) is { } pod
            ? $"A request to the API inside {pod} gets: {LogTail.Quote(clues.Evidence.LocalApiResponses[pod])}"
            : null;

    private string? QuoteAffectedLogs()
    {
        HashSet<string> healthyServerLines = [.. GetLines(healthyPods).Select(static entry => entry.Kind)];
        IEnumerable<PodLine> startupLines = affectedPods.SelectMany(pod =>
            clues.GetLog(pod).Start.Select(line => new PodLine(pod, line))
        );
        PodLine[] recent = [.. RankLines(GetLines(affectedPods)).Where(IsWorthQuoting)];
        IEnumerable<PodLine> onlyAtStart = RankLines(startupLines)
            .Where(static entry =>
                entry.Line.Level == ConsulLogLevel.Error || FailurePattern().IsMatch(entry.Line.Text)
            )
            .Where(entry => IsWorthQuoting(entry) && !recent.Any(other => other.Kind == entry.Kind));

        // The cause can be a single line of the start, which its symptoms must not displace.
        string? prefix = healthyPods.Length > 0 ? "Only " : null;
        string[] sentences =
        [
            .. recent
                .Take(1)
                .Concat(onlyAtStart)
                .Concat(recent.Skip(1))
                .Take(MaxLines)
                .Select(entry => $"{prefix}{entry.Pod.Name} logs: {LogTail.Quote(entry.Line.Text)}"),
        ];
        return sentences.Length > 0 ? string.Join(' ', sentences) : null;

        bool IsWorthQuoting(PodLine entry)
        {
            // The healthy servers had the same warnings when they started.
            bool isStartWarning = cause.Kind == CauseKind.Crash && entry.Line.Level < ConsulLogLevel.Error;
            return !isStartWarning && !healthyServerLines.Contains(entry.Kind) && IsNotQuotedYet(entry.Line.Text);
        }
    }

    // Other servers always log errors about a server that does not run, so only running servers count.
    private string? QuoteOtherLogs()
    {
        foreach (ObservedPod pod in affectedPods.Where(static pod => pod.Running))
        {
            string?[] identifiers = [pod.Name, pod.PodIP, clues.FindMember(pod)?.NodeId];
            string alternatives = string.Join('|', identifiers.OfType<string>().Select(Regex.Escape));
            var pattern = new Regex($@"\b({alternatives})\b", RegexOptions.CultureInvariant);
            IEnumerable<ObservedPod> otherPods = clues.Set.Pods.Except(affectedPods);
            var mentions = GetLines(otherPods).Where(entry => pattern.IsMatch(entry.Line.Text));
            foreach ((ObservedPod otherPod, LogLine line) in RankLines(mentions))
            {
                if (IsNotQuotedYet(line.Text))
                {
                    return $"{otherPod.Name} logs about {pod.Name}: {LogTail.Quote(line.Text)}";
                }
            }
        }

        return null;
    }

    // Quotes the first Kubernetes Event that adds something to the cause.
    private string? QuoteEvent()
    {
        foreach (ObservedWarning warning in clues.Evidence.Warnings)
        {
            ObservedPod? pod = affectedPods.FirstOrDefault(pod =>
                pod.Name == warning.Subject || pod.Claims.Contains(warning.Subject)
            );
            if (IsRelevant(warning, pod) && !IsRedundant(warning, pod))
            {
                return $"Kubernetes reports for {warning.Subject}: {LogTail.Quote(warning.Message)}";
            }
        }

        return null;
    }

    private bool IsRelevant(ObservedWarning warning, ObservedPod? pod)
    {
        bool isResolved = warning.IsAboutStart && pod is { Running: true };
        if (warning.IsHarmless || isResolved)
        {
            return false;
        }

        if (!warning.IsNormal)
        {
            return pod is not null || warning.Subject == clues.Workload.Name;
        }

        // The last normal Event can say what a Pod waits for.
        ObservedWarning lastNormalEvent = clues.Evidence.Warnings.First(candidate =>
            candidate.Subject == warning.Subject && candidate.IsNormal
        );
        return pod is { Running: false, Restarts: 0 } && warning == lastNormalEvent;
    }

    // A back-off and a probe without output only repeat that the server does not work.
    private bool IsRedundant(ObservedWarning warning, ObservedPod? pod)
    {
        if (warning.Reason is "BackOff" or "FailedScheduling" || !IsNotQuotedYet(warning.Message))
        {
            return true;
        }

        if (pod?.PhaseDetail is { } phaseDetail && warning.Message.Contains(phaseDetail, StringComparison.Ordinal))
        {
            return true;
        }

        if (warning.Reason != "Unhealthy")
        {
            return false;
        }

        bool lacksProbeOutput = warning.Message.EndsWith(':');
        return lacksProbeOutput || pod is not { Running: true } || SymptomPattern().IsMatch(warning.Message);
    }

    private bool IsNotQuotedYet(string text) =>
        !LogLine.Normalize(cause.Detail).Contains(LogLine.Normalize(LogTail.Quote(text)), StringComparison.Ordinal);

    private IEnumerable<PodLine> GetLines(IEnumerable<ObservedPod> pods) =>
        pods.SelectMany(pod => clues.GetLog(pod).Lines.Select(line => new PodLine(pod, line)));

    // Most warnings of a start are only notices about the configuration.
    [GeneratedRegex("fail|error|unable", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex FailurePattern();

    // What each server without a leader logs, and the notices of each start.
    [GeneratedRegex(
        "no cluster leader|leader not found|election timeout|heartbeat timeout|aborting election|no known "
            + "consul servers|bootstrap_expect > 0|is deprecated|will have no effect|no leader is known",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex SymptomPattern();

    private sealed record PodLine(ObservedPod Pod, LogLine Line)
    {
        public string Kind => Line.NormalizedText;
    }
}
