using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>A warning or an error that servers keep logging now.</summary>
/// <param name="Last">The newest line of this shape.</param>
internal sealed partial record RepeatedLine(LogLine Last, IReadOnlyList<string> Servers, double PerMinute)
{
    /// <summary>How much of each log is read. Consul repeats some attempts only every four minutes.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>The most lines that are read from each log.</summary>
    public const int MostLines = 1000;

    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ShortestSeries = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(10);

    // After one of these lines, the earlier errors are about a state that has ended.
    private static readonly string[] NewBeginnings =
    [
        "New leader elected",
        "Updated agent's ACL token",
        "Consul agent running",
    ];

    public string Text => $"{Last.Component}{(Last.Component.Length > 0 ? ": " : null)}{Last.Text}";

    public LineMeaning Meaning => LineMeanings.Of(this);

    /// <summary>The address of the client that has caused the newest line. Null if the line names none.</summary>
    public string? Sender => NetworkAddress.Parse(From().Match(Last.Text).Groups["address"].Value)?.Value.ToString();

    /// <summary>Returns whether a line of a log is worth parsing.</summary>
    public static bool Matters(string line) =>
        !Routine().IsMatch(line) || NewBeginnings.Any(text => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns the warnings and errors that are about the present state of a server.</summary>
    public static LogLine[] Current(LogEnd log) =>
        [
            .. log
                .Lines.Reverse()
                .TakeWhile(static line =>
                    !NewBeginnings.Any(text => line.Text.Contains(text, StringComparison.Ordinal))
                )
                .Where(static line => line.Level >= ConsulLogLevel.Warning)
                // Consul logs the trial write of a rollout if the ACLs deny it.
                .Where(static line => !line.Text.Contains(WriteTrial.Key, StringComparison.Ordinal))
                .Reverse(),
        ];

    /// <summary>
    /// Returns the lines that repeat: those that show harm, then errors, then warnings, and the most frequent first.
    /// </summary>
    public static IReadOnlyList<RepeatedLine> In(IEnumerable<LogEnd> logs, DateTimeOffset now) =>
        [
            .. from log in logs
            from series in Current(log).Where(line => now - line.Time < Recent).GroupBy(ShapeOf)
            let lines = series.ToArray()
            where Continues(lines, now)
            group (log.Pod, Lines: lines) by series.Key into same
            let repeated = new RepeatedLine(
                same.Select(static one => one.Lines[^1]).MaxBy(static line => line.Time)!,
                [.. same.Select(static one => one.Pod)],
                same.Sum(static one => RateOf(one.Lines))
            )
            where !repeated.Meaning.IsRoutine
            orderby repeated.Meaning.IsHarm descending, repeated.Last.Level descending, repeated.PerMinute descending
            select repeated,
        ];

    /// <summary>Returns the servers, the rate, the line, and what it means.</summary>
    /// <param name="pods">The names of Pods by their addresses.</param>
    public string Describe(IReadOnlyDictionary<string, string> pods)
    {
        string rate = FormattableString.Invariant($"{Math.Max(2, Math.Round(PerMinute))} times a minute");
        string? sender =
            Sender is { } address && pods.TryGetValue(address, out string? pod)
                ? $" The sender is the Pod '{pod}'."
                : null;
        return $"{Phrases.List(Servers)} {(Servers.Count == 1 ? "logs" : "log")} {rate}: {LogEnd.Quote(Text)}{sender} {Meaning.Text}".TrimEnd();
    }

    // The shape consists of the message and its error. The other fields, and all numbers and names in quotes, differ
    // from line to line.
    private static string ShapeOf(LogLine line)
    {
        string message = Fields().Replace(line.Text, string.Empty);
        string error = Error()
            .Match(line.Text)
            .Groups["text"]
            .Value.Replace("rpc error making call: ", string.Empty, StringComparison.Ordinal);
        return $"{line.Component} {Values().Replace($"{message} {error}", string.Empty)}";
    }

    // A flood fills the part of the log that is read in less time than a series needs.
    private static bool Continues(LogLine[] lines, DateTimeOffset now)
    {
        TimeSpan length = lines[^1].Time - lines[0].Time;
        if (lines.Length < 3 || (length < ShortestSeries && lines.Length < MostLines / 4))
        {
            return false;
        }

        TimeSpan longestGap = lines.Zip(lines.Skip(1), static (first, second) => second.Time - first.Time).Max();
        TimeSpan pause = now - lines[^1].Time;
        bool isRegular = longestGap < LogEnd.Recent || longestGap < 0.75 * length;
        return pause < ShortestPause || (isRegular && pause < 1.5 * longestGap);
    }

    private static double RateOf(LogLine[] lines) =>
        (lines.Length - 1) / Math.Max((lines[^1].Time - lines[0].Time).TotalMinutes, 0.01);

    [GeneratedRegex(
        """\[(INFO|DEBUG|TRACE)\]|"@level":"(info|debug|trace)" """,
        RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Routine();

    [GeneratedRegex(@"\bfrom=(?<address>[0-9a-fA-F.:\[\]]{7,})", RegexOptions.CultureInvariant)]
    private static partial Regex From();

    [GeneratedRegex(@" [\w-]+=.*", RegexOptions.CultureInvariant)]
    private static partial Regex Fields();

    [GeneratedRegex(""" err(or)?=("(?<text>(\\.|[^"\\])*)|(?<text>\S+))""", RegexOptions.CultureInvariant)]
    private static partial Regex Error();

    [GeneratedRegex("""\\?"[^"]*"|'[^']*'|\S*\d\S*""", RegexOptions.CultureInvariant)]
    private static partial Regex Values();
}
