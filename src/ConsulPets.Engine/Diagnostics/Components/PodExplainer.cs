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
        var events = cluster.ReadOptionalAsync(
            token => ReadEventsAsync(pod.Namespace, pod.Uid, token),
            cancellationToken
        );
        Result<IReadOnlyList<LogLine>> log = await cluster.ReadEvidenceAsync<IReadOnlyList<LogLine>>(
            async token => LogTail.Parse((await ReadLogAsync(pod, window: null, token)).Entries),
            cancellationToken
        );
        var explanation = PodExplanation.Create(pod, await events ?? [], log.IfRead() ?? [], set);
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
        IReadOnlyList<JsonElement> items = await ListEventsAsync(namespaceName, uid, cancellationToken);
        return
        [
            .. items
                .Select(ParseEvent)
                .OrderBy(static item => item.IsNormal)
                .ThenByDescending(static item => item.LastTime),
        ];
    }

    public Task<IReadOnlyList<JsonElement>> ListEventsAsync(
        string namespaceName,
        string uid,
        CancellationToken token
    ) => cluster.Api.ListAsync(KubernetesResource.Events, namespaceName, null, $"involvedObject.uid={uid}", token);

    public static DateTimeOffset? GetLastTime(JsonElement item) =>
        item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created();

    private static ObservedWarning ParseEvent(JsonElement item) =>
        new(
            item.Text("involvedObject", "name"),
            item.Text("reason"),
            SecretPatterns.Hide(StatusText.WithoutScripts(item.Text("message"))).Trim(),
            IsNormal: item.Text("type") != "Warning"
        )
        {
            FirstTime = item.Time("firstTimestamp") ?? item.Created(),
            LastTime = GetLastTime(item),
        };

    // The limit of bytes cuts off the newest lines, so a log with long lines is read again with fewer of them.
    private async Task<LogEnd> ReadLogAsync(PodState pod, TimeSpan? window, CancellationToken cancellationToken)
    {
        var request = new LogRequest(pod.Namespace, pod.Name, pod.Container, pod.HasRestarted, Since: window);
        LogEnd log = await ReadAsync(RepeatedLine.MaxLines);
        return log.Bytes >= MaxBytes * 0.9 ? await ReadAsync(Math.Max(1, log.LineCount / 4)) : log;

        Task<LogEnd> ReadAsync(int maxLines) =>
            LogEnd.ReadAsync(cluster.Api, request with { MaxLines = maxLines, MaxBytes = MaxBytes }, cancellationToken);
    }
}
