using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>
/// What shows a cause, besides the observation. It is read only if something is wrong. A part that cannot be read is
/// empty.
/// </summary>
internal sealed record Evidence
{
    public IReadOnlyList<LogTail> Logs { get; init; } = [];

    /// <summary>
    /// The Events of the workload, and of Pods and claims that are not ready. Warnings come first, and the newest of
    /// those first.
    /// </summary>
    public IReadOnlyList<ObservedWarning> Warnings { get; init; } = [];

    public IReadOnlyList<ObservedNode> Nodes { get; init; } = [];

    public IReadOnlyList<ObservedCertificate> Certificates { get; init; } = [];

    public IReadOnlyList<CatalogCopy> Catalogs { get; init; } = [];

    /// <summary>Read for each set with a leader, because such a set looks healthy.</summary>
    public DataLoss? Loss { get; init; }

    /// <inheritdoc cref="DataIdentity.Find"/>
    public string? Identity { get; init; }

    public IReadOnlyList<ObservedDisk> Disks { get; init; } = [];

    public ObservedLimits Limits { get; init; } = new();

    public IReadOnlyList<ObservedThrottling> Throttling { get; init; } = [];

    /// <summary>Whether the StorageClass is known to refuse larger volumes.</summary>
    public bool CannotExpand { get; init; }

    /// <summary>
    /// A label for the gossip keys of each server. Servers that share a key have the same label. Only read if a server
    /// has not joined.
    /// </summary>
    public IReadOnlyDictionary<string, string> GossipKeys { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// What a request to its own API returns inside a Pod. Only read for servers that run and do not respond.
    /// </summary>
    public IReadOnlyDictionary<string, string> LocalApiResponses { get; init; } = new Dictionary<string, string>();

    /// <summary>The last change of each object that the servers depend on.</summary>
    public IReadOnlyList<ObservedChange> Changes { get; init; } = [];

    public ObservedStart? Start { get; init; }
}

/// <summary>The last change of the Pod template, or of a ConfigMap, a Secret, a Service, or a NetworkPolicy.</summary>
/// <param name="Kind">Null for the Pod template.</param>
/// <param name="Manager">The name under which the API server has recorded the client. Null if unknown.</param>
internal sealed record ObservedChange(string? Kind, string Name, DateTimeOffset Time, string? Manager)
{
    /// <summary>What has changed in the template, or in the chart and the values of Helm.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];

    /// <summary>
    /// The revision to return to: of the Helm release if Helm made the change, otherwise of the set. Null if there is
    /// none.
    /// </summary>
    public long? PreviousRevision { get; init; }

    /// <summary>Whether a server reads it only when it starts.</summary>
    public bool IsFile => Kind is "ConfigMap" or "Secret";

    public bool IsByHelm => Manager == "helm";
}

/// <summary>A Kubernetes Event.</summary>
/// <param name="Subject">The name of the object.</param>
internal sealed record ObservedWarning(string Subject, string Reason, string Message, bool IsNormal = false)
{
    public DateTimeOffset? FirstTime { get; init; }

    public DateTimeOffset? LastTime { get; init; }

    /// <summary>Whether it reports a step that has succeeded, or a flaw with which a Pod works.</summary>
    public bool IsHarmless =>
        IsNormal
            ? Reason
                is not (
                    "Pulling"
                    or "Provisioning"
                    or "ExternalProvisioning"
                    or "FailedBinding"
                    or "WaitForFirstConsumer"
                    or "WaitForPodScheduled"
                    or "TriggeredScaleUp"
                    or "NotTriggerScaleUp"
                )
            : Reason is "DNSConfigForming" or "FailedToRetrieveImagePullSecret" or "ProbeWarning";

    /// <summary>Whether it reports an obstacle that a running container has overcome.</summary>
    public bool IsAboutStart =>
        Reason is "Failed" or "FailedMount" or "FailedAttachVolume" or "FailedCreatePodSandBox" or "NetworkNotReady";

    /// <summary>Returns whether it reports that the kubelet stops a container because of a probe.</summary>
    public bool IsKillByProbe(string container) =>
        Reason == "Killing" && Message.StartsWith($"Container {container} failed ", StringComparison.Ordinal);
}

internal sealed partial record LogLine(ConsulLogLevel Level, string Text, DateTimeOffset Time = default)
{
    /// <summary>The part of Consul that has written it, for example <c>agent.http</c>.</summary>
    public string Component { get; init; } = string.Empty;

    public string FullText => Component.Length > 0 ? $"{Component}: {Text}" : Text;

    /// <summary>
    /// The text without the digits of times, addresses, and IDs, which is the same for all lines of a kind.
    /// </summary>
    public string NormalizedText => Normalize(Text);

    /// <summary>Returns the text without the fields at its end, such as <c>error="timeout"</c>.</summary>
    public string GetMessage() => FieldsPattern().Replace(Text, string.Empty);

    public static string Normalize(string text) =>
        string.Concat(text.Where(static character => !char.IsAsciiHexDigit(character)));

    /// <summary>Returns the text without the stack trace that follows a panic, or an error of consul-k8s.</summary>
    public static string RemoveStack(string text) => StackPattern().Replace(text, string.Empty);

    [GeneratedRegex(@" (goroutine \d+ |\S+/\S+ \S+\.go:\d+( |$)).*")]
    private static partial Regex StackPattern();

    [GeneratedRegex(@" [\w-]+=.*")]
    private static partial Regex FieldsPattern();
}

/// <summary>The last lines of a container: of the run that has failed, or else of the last seconds.</summary>
internal sealed record LogTail(string Pod, string Container, IReadOnlyList<LogLine> Lines)
{
    /// <summary>
    /// How far back the log of a running container counts. By default, a server repeats a failed join after 30 seconds.
    /// </summary>
    public static readonly TimeSpan RecentWindow = TimeSpan.FromSeconds(45);

    public const int MaxLineLength = 300;

    // Long enough for the outer calls of a stack trace, which show what the server was doing.
    private const int MaxJoinedLength = 6000;
    private const ConsulLogLevel NoLevel = (ConsulLogLevel)(-1);

    /// <summary>
    /// The first lines, for a server that does not respond or has not joined. If a server can resolve only its own
    /// address, it joins itself, and does not try again.
    /// </summary>
    public IReadOnlyList<LogLine> Start { get; init; } = [];

    /// <summary>Whether the limit of the read has left only the lines of the last seconds.</summary>
    public bool IsFlooded { get; init; }

    /// <summary>Returns the lines without secrets. An error that spans several lines becomes one.</summary>
    public static IReadOnlyList<LogLine> Parse(IEnumerable<(DateTimeOffset Time, string Text)> log)
    {
        var lines = new List<LogLine>();
        var emptyEntry = new ConsulPetLogEntry
        {
            PetSet = string.Empty,
            Pet = string.Empty,
            Container = string.Empty,
            Level = NoLevel,
        };
        foreach ((DateTimeOffset time, string line) in log)
        {
            ConsulPetLogEntry entry = LogParser.Parse(emptyEntry, line, time);
            string message = entry.Message.Replace("\\t", " ", StringComparison.Ordinal);
            string[] words = message.Split([' ', '\t', '\n', '|'], StringSplitOptions.RemoveEmptyEntries);
            string text = string.Join(' ', words);
            if (entry.Level == NoLevel && lines is [.., { Level: >= ConsulLogLevel.Warning } previousLine])
            {
                if (previousLine.Text.Length <= MaxJoinedLength)
                {
                    lines[^1] = previousLine with { Text = $"{previousLine.Text} {text}".TrimEnd() };
                }
            }
            else if (text.Length > 0)
            {
                ConsulLogLevel level = entry.Level == NoLevel ? ConsulLogLevel.Info : entry.Level;
                lines.Add(new LogLine(level, text, time) { Component = entry.Component ?? string.Empty });
            }
        }

        return lines;
    }

    public LogTail Filter(Func<LogLine, bool> keeps) => this with { Lines = [.. Lines.Where(keeps)] };

    /// <summary>Returns text from outside as a quotation that ends a sentence.</summary>
    public static string Quote(string text)
    {
        text = LogLine.RemoveStack(text);
        string excerpt = text.Length > MaxLineLength ? text[..MaxLineLength] + "..." : text;
        excerpt = excerpt.Replace("\\\"", "'", StringComparison.Ordinal).Replace('"', '\'');
        return $"\"{excerpt}\".";
    }

    /// <summary>
    /// Returns the number of recent lines that contain a text. Versions of Consul differ in the case of its letters.
    /// </summary>
    public int Count(string text) => Lines.Count(line => line.Text.Contains(text, StringComparison.OrdinalIgnoreCase));
}
