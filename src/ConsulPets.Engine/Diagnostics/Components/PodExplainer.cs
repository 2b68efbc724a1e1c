using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads the Events and the end of the log of a Pod that does not work.</summary>
internal sealed class PodExplainer(ClusterConnection cluster)
{
    public async Task<PodExplanation> ExplainAsync(PodState pod, CancellationToken cancellationToken)
    {
        var events = cluster.ReadEvidenceAsync<IReadOnlyList<ObservedWarning>>(
            async token => await ReadEventsAsync(pod.Namespace, pod.Uid, token),
            cancellationToken
        );
        var log = cluster.ReadEvidenceAsync<IReadOnlyList<LogLine>>(
            async token => await ReadLogAsync(pod, token),
            cancellationToken
        );
        return new PodExplanation(pod, await events, await log);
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
        ObservedWarning[] events =
        [
            .. items
                .OrderByDescending(static item =>
                    item.Time("lastTimestamp") ?? item.Time("eventTime") ?? item.Created()
                )
                .Select(ParseEvent),
        ];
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
        );

    // For a container that waits for its next start, the node returns the run that has ended.
    private async Task<IReadOnlyList<LogLine>> ReadLogAsync(PodState pod, CancellationToken cancellationToken)
    {
        (string, string?)[] options =
        [
            ("container", pod.Container),
            ("timestamps", "true"),
            ("tailLines", "1000"),
            ("limitBytes", "1000000"),
        ];
        var lines = new List<(DateTimeOffset, string)>();
        await foreach (string line in cluster.Api.ReadLogAsync(pod.Namespace, pod.Name, options, cancellationToken))
        {
            if (line.Split(' ', 2) is [var timestamp, var text] && LogParser.ParseTime(timestamp) is { } time)
            {
                lines.Add((time, text));
            }
        }

        return LogTail.Parse(lines);
    }
}
