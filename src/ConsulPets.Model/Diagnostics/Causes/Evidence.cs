namespace ConsulPets.Diagnostics;

/// <summary>What shows a cause, besides the observation. It is read only if something is wrong. A part that cannot be read is empty.</summary>
internal sealed record Evidence
{
    public IReadOnlyList<LogEnd> Logs { get; init; } = [];

    /// <summary>The warnings about the workload, and about Pods and claims that are not ready, with the newest one first.</summary>
    public IReadOnlyList<ObservedWarning> Warnings { get; init; } = [];

    public IReadOnlyList<ObservedNode> Nodes { get; init; } = [];

    public IReadOnlyList<ObservedCertificate> Certificates { get; init; } = [];

    public IReadOnlyList<CatalogCopy> Catalogs { get; init; } = [];

    public IReadOnlyList<ObservedDisk> Disks { get; init; } = [];

    public ObservedLimits Limits { get; init; } = new();

    /// <summary>Whether the StorageClass is known to refuse larger volumes.</summary>
    public bool CannotExpand { get; init; }
}

/// <summary>A Kubernetes Event.</summary>
/// <param name="Subject">The name of the object.</param>
internal sealed record ObservedWarning(string Subject, string Reason, string Message);

internal sealed record LogLine(ConsulLogLevel Level, string Text, DateTimeOffset Time = default);

/// <summary>The last lines of a container: of the run that has failed, or else of the last seconds.</summary>
internal sealed record LogEnd(string Pod, string Container, IReadOnlyList<LogLine> Lines)
{
    /// <summary>How far back the log of a running container counts. By default, a server repeats a failed join after 30 seconds.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromSeconds(45);

    private const int LongestLine = 300;
    private const ConsulLogLevel NoLevel = (ConsulLogLevel)(-1);

    /// <summary>The first lines, for a server that has not joined. If its Service lists its own address, it joins itself, and does not try again.</summary>
    public IReadOnlyList<LogLine> Start { get; init; } = [];

    /// <summary>Returns the lines without secrets. An error that spans several lines becomes one.</summary>
    public static IReadOnlyList<LogLine> Parse(IEnumerable<(DateTimeOffset Time, string Text)> log)
    {
        var lines = new List<LogLine>();
        var start = new ConsulPetLogEntry
        {
            PetSet = string.Empty,
            Pet = string.Empty,
            Container = string.Empty,
            Severity = NoLevel,
        };
        foreach ((DateTimeOffset time, string line) in log)
        {
            ConsulPetLogEntry entry = LogParser.Parse(start, line, time);
            string text = string.Join(
                ' ',
                entry.Message.Replace("\\t", " ", StringComparison.Ordinal).Split([' ', '\t', '\n', '|'], StringSplitOptions.RemoveEmptyEntries)
            );
            if (entry.Severity == NoLevel && lines is [.., { Level: >= ConsulLogLevel.Warning } last])
            {
                lines[^1] = last with { Text = last.Text.Length > 4 * LongestLine ? last.Text : $"{last.Text} {text}".TrimEnd() };
            }
            else if (text.Length > 0)
            {
                lines.Add(new(entry.Severity == NoLevel ? ConsulLogLevel.Info : entry.Severity, text, time));
            }
        }

        return lines;
    }

    /// <summary>Returns text from outside as a quotation that ends a sentence.</summary>
    public static string Quote(string text) =>
        $"\"{(text.Length > LongestLine ? text[..LongestLine] + "..." : text).Replace("\\\"", "'", StringComparison.Ordinal).Replace('"', '\'')}\".";

    /// <summary>Returns the error, or else the warning, that most often repeats with other numbers. The lack of a leader explains nothing.</summary>
    public static string? MostFrequent(IEnumerable<LogLine> lines) =>
        lines
            .Where(static line => line.Level >= ConsulLogLevel.Warning)
            .GroupBy(static line => (line.Level, Form: string.Concat(line.Text.Where(static one => !char.IsAsciiHexDigit(one)))))
            .MaxBy(static same => (!same.First().Text.Contains("No cluster leader", StringComparison.Ordinal), same.Key.Level, same.Count()))
            ?.Last()
            .Text;
}
