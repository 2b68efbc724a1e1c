using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Describes Kubernetes Events.</summary>
internal static partial class EventFacts
{
    private static readonly TimeSpan RecentWindow = TimeSpan.FromMinutes(10);

    public static DateTimeOffset? GetTime(JsonElement item) =>
        item.Time("series", "lastObservedTime") ?? PodExplainer.GetLastTime(item);

    /// <summary>Returns the message, without what a probe or a hook of an application has printed.</summary>
    public static string GetMessage(JsonElement item, IEnumerable<InstalledPod> pods)
    {
        string message = StatusText.WithoutScripts(item.Text("message"));
        Match container = ContainerPattern().Match(item.Text("involvedObject", "fieldPath"));
        bool hasOutput =
            item.Text("reason") is "Unhealthy" or "ProbeWarning" or "FailedPostStartHook" or "FailedPreStopHook";
        InstalledPod? pod = pods.FirstOrDefault(pod => pod.State.Uid == item.Text("involvedObject", "uid"));
        if (!hasOutput || pod?.ConsulContainerNames.Contains(container.Value) is true)
        {
            return message;
        }

        return $"{message.Split([':', '('])[0].Trim()}: {KubeletErrorPattern().Match(message).Value}".TrimEnd(' ', ':');
    }

    /// <summary>Returns one line for each kind of Event, with the newest first.</summary>
    public static IEnumerable<Fact> Describe(
        IEnumerable<JsonElement> events,
        IReadOnlyList<InstalledPod> pods,
        DateTimeOffset now
    )
    {
        var kinds = events
            .OrderByDescending(GetTime)
            .Select(item => (Json: item, Message: GetMessage(item, pods)))
            .GroupBy(static item => (item.Json.Text("reason"), LogDigest.GetShape(item.Message)));
        foreach (var kind in kinds)
        {
            (JsonElement newest, string message) = kind.First();
            int others = kind.Select(static item => item.Json.Text("involvedObject", "name")).Distinct().Count() - 1;
            long count = kind.Sum(static item => item.Json.Number("series", "count") ?? item.Json.Number("count") ?? 1);
            TimeSpan age = now - (GetTime(newest) ?? now);
            string subject = $"{newest.Text("involvedObject", "kind")} {newest.Text("involvedObject", "name")}";
            string origin = others > 0 ? $"{subject}+{others}" : subject;
            yield return new Fact(
                PageSection.Events,
                null,
                $"({origin}, x{count}, {Fact.FormatAge(age)} ago) {newest.Text("reason")}: {message}",
                age < RecentWindow ? FactPriority.High : FactPriority.Normal
            );
        }
    }

    [GeneratedRegex(@"(?<=\{).+(?=\})", RegexOptions.CultureInvariant)]
    private static partial Regex ContainerPattern();

    [GeneratedRegex(
        @"statuscode: \d{3}|dial tcp [\da-f.:\[\]]+ (connect: )?(connection refused|i/o timeout)"
            + "|context deadline exceeded",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex KubeletErrorPattern();
}
