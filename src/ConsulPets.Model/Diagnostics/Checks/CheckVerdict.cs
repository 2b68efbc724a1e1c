namespace ConsulPets.Diagnostics;

/// <param name="Target">The names of the affected objects. Empty if the whole pet set is affected.</param>
internal sealed record CheckVerdict(CheckResult Result, string Detail, Suggestion? Fix, IReadOnlyList<string> Target)
{
    /// <summary>The length to which a finding shortens its quotations.</summary>
    public const int MaxWords = 60;

    /// <summary>Why the command of the check is not suggested. Null if it is, or if the check has none.</summary>
    public string? WithheldFixReason { get; init; }

    /// <summary>
    /// Whether the check passes with a detail that can explain why an application fails. It then comes before the
    /// others that pass.
    /// </summary>
    public bool IsNotable { get; init; }

    /// <summary>
    /// Whether a warning is less urgent than those that its check usually has. It then comes after the others.
    /// </summary>
    public bool IsMinor { get; init; }

    /// <summary>Whether it explains the stopped component that should register a service.</summary>
    public bool ExplainsRegistrar { get; init; }

    /// <summary>Whether the cause is not known, and the finding does not suggest the page of facts yet.</summary>
    public bool LacksCause { get; init; }

    /// <summary>Whether the check could not decide, because the account or the token lacks a permission.</summary>
    public bool IsUnread { get; init; }

    /// <summary>Whether the warning fails a gate, because the user has asked for what production needs.</summary>
    public bool FailsGate { get; private init; }

    public IReadOnlyList<LogQuote> Logs { get; init; } = [];

    /// <summary>The failed reads that the detail names.</summary>
    public IReadOnlyList<ObservedFailure> NamedFailures { get; private init; } = [];

    /// <summary>What the check has thrown instead of returning a verdict.</summary>
    public Exception? Defect { get; private init; }

    public bool IsFinding => Result is not (CheckResult.Passed or CheckResult.Skipped);

    private bool NamesUnreadPart { get; init; }

    private bool HasAdvice { get; init; }

    private Suggestion? AdviceFix { get; init; }

    public CheckVerdict Append(string? sentences) => this with { Detail = $"{Detail} {sentences}".TrimEnd() };

    /// <summary>Appends sentences that make the verdict <see cref="IsNotable">notable</see>.</summary>
    public CheckVerdict AddNote(string? note) => note is null or "" ? this : Append(note) with { IsNotable = true };

    public CheckVerdict AddUnknownCause() => Append("The cause is not known.") with { LacksCause = true };

    public CheckVerdict SkipIfPassed() =>
        Result == CheckResult.Passed ? this with { Result = CheckResult.Skipped } : this;

    /// <summary>Adds what a working set lacks for production.</summary>
    /// <param name="advice">The sentences for the detail. Empty if the detail has them already.</param>
    /// <param name="fix">The command that only <see cref="ForProduction"/> suggests.</param>
    public CheckVerdict Advise(string advice, Suggestion? fix = null) =>
        Append(advice) with
        {
            HasAdvice = true,
            AdviceFix = AdviceFix ?? fix,
        };

    /// <summary>Returns the verdict for -Production: advice is a warning, and a warning fails a gate.</summary>
    public CheckVerdict ForProduction()
    {
        if (Result is CheckResult.Failed or CheckResult.Unknown)
        {
            return this;
        }

        if (HasAdvice || this is { Result: CheckResult.Warning, IsMinor: false })
        {
            return this with { Result = CheckResult.Warning, Fix = Fix ?? AdviceFix, FailsGate = true };
        }

        return IsUnread ? this with { Result = CheckResult.Unknown } : this;
    }

    public string DescribeWithLogs() => string.Join(' ', Logs.Select(static log => log.Text).Prepend(Detail));

    public string DescribeWithoutLogs(ObservedWorkload workload)
    {
        string[] commands = [.. Logs.Select(log => log.Command.ToCommandText(workload))];
        return commands.Length == 0 ? Detail : $"{Detail} To see the log, run: {string.Join("; ", commands)}";
    }

    /// <summary>Returns the finding with the command for the page of facts, unless its cause is known.</summary>
    /// <param name="pod">The <c>namespace/name</c> of an application's Pod.</param>
    public CheckVerdict SuggestFactsIfUnexplained(ObservedWorkload set, string? pod = null) =>
        LacksCause && IsFinding ? this with { Fix = Suggestion.ShowFacts(set.Name, pod), LacksCause = false } : this;

    /// <summary>Names a part that was not read, so that a result without a fault does not vouch for it.</summary>
    public CheckVerdict NameUnread(string part, bool isUnread)
    {
        if (!isUnread || IsFinding)
        {
            return this;
        }

        string detail = NamesUnreadPart ? $"{Detail[..^1]}; {part}." : $"{Detail} Not checked: {part}.";
        return this with { Detail = detail, NamesUnreadPart = true };
    }

    /// <summary>Names a part if its read has failed.</summary>
    public CheckVerdict NameUnread<T>(string part, Result<T> result)
        where T : class =>
        result.Failure is { } failure
            ? NameUnread(part, isUnread: true) with
            {
                NamedFailures = [.. NamedFailures, failure],
            }
            : this;

    /// <summary>Names the servers of which a part was not read.</summary>
    public CheckVerdict NameUnread(string part, IEnumerable<string> servers)
    {
        string[] names = [.. servers.Distinct().Order(PodNameComparer.Instance)];
        if (names.Length == 0)
        {
            return this;
        }

        // A missing permission concerns all servers, whose names would fill the detail.
        string owners = names.Length > 2 ? Phrases.Count(names.Length, "server") : Phrases.List(names);
        return NameUnread($"{part} of {owners}", isUnread: true);
    }

    public Cause ToCause(CauseKind kind, string check) => new(kind, check, Detail, Target) { Fix = Fix };

    public static CheckVerdict FromCause(Cause cause)
    {
        CheckResult result = cause.Kind == CauseKind.EmptyStart ? CheckResult.Unknown : CheckResult.Failed;
        return new(result, cause.Text, cause.Fix, cause.Servers) { Logs = cause.Logs };
    }

    public static CheckVerdict FromDefect(Exception exception)
    {
        string error = LogTail.Quote($"{exception.GetType().Name}: {exception.Message}");
        return Unknown($"The check has stopped at an error in ConsulPets: {error}") with { Defect = exception };
    }

    /// <summary>Returns Skipped if a permission is missing, and otherwise Unknown.</summary>
    public static CheckVerdict Unreadable(string dataName, ObservedFailure failure, ObservedWorkload set) =>
        failure.ErrorId switch
        {
            ErrorId.TokenSecretNotFound => Unknown(
                $"{Phrases.EndWithPeriod(failure.Message)} {Phrases.EndWithPeriod(failure.RecommendedAction)}",
                new Suggestion.Show($"Test-ConsulPetSet {set.Name} -Token (Read-Host -AsSecureString)")
            ),
            _ when failure.IsDenied => Denied(
                $"Cannot read {dataName}. {Phrases.EndWithPeriod(failure.RecommendedAction)}"
            ),
            _ => Unknown(
                $"Cannot read {dataName}. {Phrases.EndWithPeriod(failure.Message)}",
                new Suggestion.Show($"Test-ConsulPetSet {set.Name}")
            ),
        };

    public static CheckVerdict Passed(string detail) => new(CheckResult.Passed, detail, null, []);

    public static CheckVerdict Skipped(string detail) => new(CheckResult.Skipped, detail, null, []);

    /// <summary>Returns Skipped for a check that lacks a permission.</summary>
    public static CheckVerdict Denied(string detail) => Skipped(detail) with { IsUnread = true };

    public static CheckVerdict Warning(string detail, Suggestion? fix = null, params IReadOnlyList<string> target) =>
        new(CheckResult.Warning, detail, fix, target);

    public static CheckVerdict Failed(string detail, Suggestion? fix = null, params IReadOnlyList<string> target) =>
        new(CheckResult.Failed, detail, fix, target);

    /// <summary>Returns Failed or Warning.</summary>
    public static CheckVerdict Fault(bool fails, string detail, Suggestion? fix, params IReadOnlyList<string> target) =>
        new(fails ? CheckResult.Failed : CheckResult.Warning, detail, fix, target);

    public static CheckVerdict Unknown(string detail, Suggestion? fix = null) =>
        new(CheckResult.Unknown, detail, fix, []);
}
