using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>The log of a container of Consul, with the oldest line first.</summary>
internal sealed record ContainerLines(string Pod, IReadOnlyList<(DateTimeOffset Time, string Text)> Lines)
{
    /// <summary>Whether this run has ended with an error, so that its last line matters.</summary>
    public bool HasFailed { get; init; }

    /// <summary>Whether the Pod does not work, so that an old error can still be the cause.</summary>
    public bool IsPodFaulty { get; init; }
}

/// <summary>Reduces logs to their distinct errors. It knows no message.</summary>
internal static partial class LogDigest
{
    private const int MaxKinds = 40;
    private const int MaxBannerLines = 40;
    private const int MaxContinuedLines = 4;
    private const int MaxShapeLength = 800;

    // A longer line has its reason, which its stack trace would push off the page.
    private const int MaxContinuedLength = 250;
    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    private static readonly TimeSpan RecentWindow = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Returns one line for each kind of error. The first, the newest, and the rarest ones take turns, because the
    /// symptoms of a cause are later and more frequent.
    /// </summary>
    /// <param name="logs">The logs of the same container in several Pods or runs.</param>
    public static IEnumerable<(string Text, FactPriority Priority)> FindErrors(
        IReadOnlyList<ContainerLines> logs,
        DateTimeOffset now
    )
    {
        Entry[][] kinds =
        [
            .. logs.SelectMany(FindEntries)
                .OrderBy(static entry => entry.Time)
                .GroupBy(static entry => GetShape(entry.Text))
                .Select(static group => group.ToArray()),
        ];
        bool hasSeveralPods = logs.DistinctBy(static log => log.Pod).Count() > 1;
        foreach (var group in kinds.GroupBy(kind => GetPriority(kind[^1], now)).OrderBy(static group => group.Key))
        {
            foreach (Entry[] kind in Interleave([.. group]).Take(MaxKinds))
            {
                yield return (Describe(kind, hasSeveralPods, now), group.Key);
            }

            if (group.Count() > MaxKinds)
            {
                yield return ($"(Left out: {group.Count() - MaxKinds} more kinds)", FactPriority.High);
            }
        }
    }

    /// <summary>Returns the settings that Consul prints at its start, without those that tell nothing.</summary>
    public static IEnumerable<PodFact> FindBanner(ContainerLines log) =>
        log
            .Lines.SkipWhile(static line => !line.Text.Contains("Starting Consul agent", StringComparison.Ordinal))
            .Take(MaxBannerLines)
            .Select(static line => BannerPattern().Match(ParseLine(line.Text).Message))
            .Where(static match => match.Success)
            .Select(static match => new PodFact(match.Groups["name"].Value, match.Groups["value"].Value)
            {
                IsDetail = match.Groups["detail"].Success,
            });

    /// <summary>
    /// Returns whether a proxy has written a line about itself. Its access log and its debug output show the requests
    /// of applications.
    /// </summary>
    public static bool IsProxyMessage(string line) => ProxyMessagePattern().IsMatch(line);

    // A line without a time continues the one before it, as a stack trace or a list of errors does.
    private static List<Entry> FindEntries(ContainerLines log)
    {
        var entries = new List<Entry>();
        int linesToContinue = 0;
        (DateTimeOffset Time, string Text)[] lines = [.. SkipHelp(log.Lines)];
        bool isInEntry = false;
        foreach ((DateTimeOffset time, string text) in lines)
        {
            bool continuesEntry = isInEntry && !LineStartPattern().IsMatch(text);
            if (!continuesEntry)
            {
                isInEntry = IsError(text);
                linesToContinue = text.Length < MaxContinuedLength ? MaxContinuedLines : 0;

                // The control plane follows each error with a stack trace.
                linesToContinue = text.Contains("\tERROR\t", StringComparison.Ordinal) ? -1 : linesToContinue;
                if (isInEntry)
                {
                    entries.Add(new Entry(log, time, text));
                }
            }
            else if (linesToContinue >= 0)
            {
                string continuation = linesToContinue-- > 0 ? text : "...";
                entries[^1] = entries[^1] with { Text = $"{entries[^1].Text}\n{continuation}" };
            }
        }

        if (log.HasFailed && !isInEntry && lines is [.., var lastLine])
        {
            entries.Add(new Entry(log, lastLine.Time, $"{lastLine.Text}\n(the last line)"));
        }

        return entries;
    }

    // A program that rejects its arguments prints the reason, and then its help, which can name errors too.
    private static IEnumerable<(DateTimeOffset Time, string Text)> SkipHelp(
        IEnumerable<(DateTimeOffset Time, string Text)> lines
    )
    {
        bool isInHelp = false;
        foreach ((DateTimeOffset time, string text) in lines)
        {
            isInHelp = isInHelp ? !LineStartPattern().IsMatch(text) : UsagePattern().IsMatch(text);
            if (!isInHelp && !string.IsNullOrWhiteSpace(text))
            {
                yield return (time, text);
            }
        }
    }

    // Consul reports some failures, such as that of a member, as information.
    private static bool IsError(string line) => ErrorPattern().IsMatch(line) && !DebugPattern().IsMatch(line);

    private static FactPriority GetPriority(Entry newest, DateTimeOffset now)
    {
        bool isInformation = InformationPattern().IsMatch(newest.Text) && !newest.Log.HasFailed;
        bool isCurrent = newest.Log.IsPodFaulty || now - newest.Time < RecentWindow;
        return (isInformation, isCurrent) switch
        {
            (false, true) => FactPriority.High,
            (true, false) => FactPriority.Low,
            _ => FactPriority.Normal,
        };
    }

    /// <summary>Returns a text that is equal for all messages of a kind.</summary>
    public static string GetShape(string text) =>
        NumberPattern().Replace(text[..Math.Min(text.Length, MaxShapeLength)], "#");

    private static IEnumerable<Entry[]> Interleave(Entry[][] kinds)
    {
        IEnumerable<Entry[]> newestFirst = kinds.OrderByDescending(static kind => kind[^1].Time);
        IEnumerable<Entry[]> rarestFirst = kinds.OrderBy(static kind => kind.Length);
        IEnumerable<Entry[]> errorsFirst = kinds.OrderBy(static kind => LevelPattern().IsMatch(kind[0].Text) ? 0 : 1);
        return errorsFirst
            .Zip(newestFirst, rarestFirst)
            .SelectMany(static turn => (Entry[][])[turn.First, turn.Second, turn.Third])
            .Distinct();
    }

    private static string Describe(Entry[] kind, bool namesPods, DateTimeOffset now)
    {
        string first = Fact.FormatAge(now - kind[0].Time);
        string last = Fact.FormatAge(now - kind[^1].Time);
        string times = first == last ? last : $"{first}-{last}";
        string? count = kind.Length > 1 ? $"x{kind.Length}, " : null;

        // The text is that of the newest line, so its Pod comes first.
        string[] pods = [.. Enumerable.Reverse(kind).Select(static entry => entry.Log.Pod).Distinct()];
        string? otherPods = pods.Length > 1 ? $"+{pods.Length - 1}" : null;
        string? origin = namesPods ? $"{pods[0]}{otherPods}, " : null;
        return $"({origin}{count}{times} ago) {string.Join('\n', kind[^1].Text.Split('\n').Select(Shorten))}";
    }

    private static string Shorten(string line)
    {
        ConsulPetLogEntry entry = ParseLine(line);
        string message = NoisePattern().Replace(entry.Message, string.Empty);
        return string.IsNullOrEmpty(entry.Component) ? message : $"{entry.Component}: {message}";
    }

    private static ConsulPetLogEntry ParseLine(string line)
    {
        var emptyEntry = new ConsulPetLogEntry
        {
            PetSet = string.Empty,
            Pet = string.Empty,
            Container = string.Empty,
        };
        return LogParser.Parse(emptyEntry, line, null);
    }

    [GeneratedRegex(
        @"\[(WARN|ERR|critical)|\b(error|warn|warning|fatal|panic|failed|unable|cannot|denied|refused|invalid)\b"
            + "|^==> (?!Starting|Consul agent running|Log data|Joining|Found address|Newer|Caught|Gracefully)"
            + "|not (defined|found|permitted)",
        Options | RegexOptions.IgnoreCase
    )]
    private static partial Regex ErrorPattern();

    [GeneratedRegex(@"^.{0,48}(\[ERR|\tERROR\t|level"":""error)|^(panic|fatal|==>)", Options | RegexOptions.IgnoreCase)]
    private static partial Regex LevelPattern();

    [GeneratedRegex(@"^.{0,48}(\[|\t|level"":"")(debug|trace)\b", Options | RegexOptions.IgnoreCase)]
    private static partial Regex DebugPattern();

    [GeneratedRegex(@"^.{0,48}(\[|\t|level"":"")info\b", Options | RegexOptions.IgnoreCase)]
    private static partial Regex InformationPattern();

    [GeneratedRegex(@"^(\s*\[?\d{4}[-/]\d\d|[IWEF]\d{4} |\{|==> |panic: |fatal error: )", Options)]
    private static partial Regex LineStartPattern();

    [GeneratedRegex(@"^\d{4}[-/]\d\d[-/]\d\d[T ]\S+\s+|,\s?""stacktrace"":.*", Options)]
    private static partial Regex NoisePattern();

    // The random parts of IDs and of the names of Pods have digits too. Consul logs each flaw of its settings twice.
    [GeneratedRegex(
        @"agent(\.auto_config)?:|" + @"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\b(?=[a-zµ]{0,64}\d)[\wµ.]+",
        Options
    )]
    private static partial Regex NumberPattern();

    [GeneratedRegex(@"^[Uu]sage( of \S*)?:", Options)]
    private static partial Regex UsagePattern();

    [GeneratedRegex(
        @"^\s*(?<name>Version|Datacenter|Server|Client Addr|Cluster Addr|Encrypt|Gossip Encryption|ACL [\w ]+"
            + @"|(?<detail>Node name|[\w -]*TLS)): (?<value>.+)",
        Options
    )]
    private static partial Regex BannerPattern();

    [GeneratedRegex(
        @"^((\S+ +\[|\{(""@timestamp"":""[^""]*"",""@module"":""[^""]*"",)?""@level"":"")(info|warn|error|critical)"
            + @"|\d{4}/\d\d/\d\d |panic: )",
        Options | RegexOptions.IgnoreCase
    )]
    private static partial Regex ProxyMessagePattern();

    private sealed record Entry(ContainerLines Log, DateTimeOffset Time, string Text);
}
