using System.Globalization;
using System.Text;
using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the Events and the end of the log of a Pod.</summary>
internal sealed class PodExplainer(ClusterConnection cluster)
{
    private const int MaxBytes = 1_000_000;

    public async Task<PodExplanation> ExplainAsync(
        PodState pod,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        var events = cluster.ReadOptionalAsync<IReadOnlyList<ObservedWarning>>(
            async token => await ReadEventsAsync(pod.Namespace, pod.Uid, token),
            cancellationToken
        );
        Result<IReadOnlyList<LogLine>> log = await cluster.ReadEvidenceAsync<IReadOnlyList<LogLine>>(
            async token => LogTail.Parse((await ReadLogAsync(pod, window: null, token)).Entries),
            cancellationToken
        );
        log.TryGet(out IReadOnlyList<LogLine>? lines, out _);
        var explanation = PodExplanation.Create(pod, await events ?? [], lines ?? [], set);
        return explanation with { IsLogUnreachable = log.Failure is { IsDenied: false } };
    }

    /// <summary>Returns the warnings and errors that a working Pod has logged in the last minutes.</summary>
    public async Task<LogTail> ReadRecentErrorsAsync(PodState pod, CancellationToken cancellationToken)
    {
        PodState currentRun = pod with { Container = pod.MainContainer, HasRestarted = false };
        LogEnd log = await ReadLogAsync(currentRun, RepeatedLine.LongWindow, cancellationToken);
        IReadOnlyList<LogLine> lines = LogTail.Parse(
            log.Entries.Where(static entry => RepeatedLine.IsWorthParsing(entry.Text))
        );
        return new LogTail(pod.Name, currentRun.Container, lines)
        {
            IsFlooded =
                log is { IsCut: true, Entries: [var first, .., var last] }
                && last.Time - first.Time < RepeatedLine.MaxRetryTime,
        };
    }

    /// <summary>Returns the Events of an object. Warnings come first, and the newest of those first.</summary>
    public async Task<IReadOnlyList<ObservedWarning>> ReadEventsAsync(
        string namespaceName,
        string uid,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> items = await cluster.Api.ListAsync(
            KubernetesResource.Events,
            namespaceName,
            null,
            $"involvedObject.uid={uid}",
            cancellationToken
        );
        ObservedWarning[] events = [.. items.Select(ParseEvent).OrderByDescending(static item => item.LastTime)];
        IEnumerable<ObservedWarning> warnings = events.Where(static item => !item.IsNormal);
        IEnumerable<ObservedWarning> normalEvents = events.Where(static item => item.IsNormal);
        return [.. warnings, .. normalEvents];
    }

    private static ObservedWarning ParseEvent(JsonElement item) =>
        new(
            item.Text("involvedObject", "name"),
            item.Text("reason"),
            SecretPatterns.Hide(StatusText.WithoutScripts(item.Text("message"))).Trim(),
            IsNormal: item.Text("type") != "Warning"
        )
        {
            FirstTime = item.Time("firstTimestamp") ?? item.Created(),
            LastTime = item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created(),
        };

    // The limit of bytes cuts off the newest lines, so a log with long lines is read again with fewer of them.
    private async Task<LogEnd> ReadLogAsync(PodState pod, TimeSpan? window, CancellationToken cancellationToken)
    {
        int maxLines = RepeatedLine.MaxLines;
        List<string> lines = await ReadLinesAsync(pod, window, maxLines, cancellationToken);
        int bytes = lines.Sum(static line => Encoding.UTF8.GetByteCount(line) + 1);
        if (bytes >= MaxBytes * 0.9)
        {
            maxLines = Math.Max(1, lines.Count / 4);
            lines = await ReadLinesAsync(pod, window, maxLines, cancellationToken);
        }

        var entries = new List<(DateTimeOffset, string)>();
        foreach (string line in lines)
        {
            if (line.Split(' ', 2) is [var timestamp, var text] && LogParser.ParseTime(timestamp) is { } time)
            {
                entries.Add((time, text));
            }
        }

        return new LogEnd(entries, IsCut: lines.Count >= maxLines);
    }

    // For a container that waits for its next start, the node returns the run that has ended.
    private async Task<List<string>> ReadLinesAsync(
        PodState pod,
        TimeSpan? window,
        int maxLines,
        CancellationToken cancellationToken
    )
    {
        (string, string?)[] options =
        [
            ("container", pod.Container),
            ("previous", pod.HasRestarted ? "true" : null),
            ("timestamps", "true"),
            ("sinceSeconds", window?.TotalSeconds.ToString(CultureInfo.InvariantCulture)),
            ("tailLines", maxLines.ToString(CultureInfo.InvariantCulture)),
            ("limitBytes", MaxBytes.ToString(CultureInfo.InvariantCulture)),
        ];
        var lines = new List<string>();
        await foreach (string line in cluster.Api.ReadLogAsync(pod.Namespace, pod.Name, options, cancellationToken))
        {
            lines.Add(line);
        }

        return lines;
    }

    /// <param name="IsCut">Whether the limit of lines has left out older ones.</param>
    private sealed record LogEnd(List<(DateTimeOffset Time, string Text)> Entries, bool IsCut);
}
