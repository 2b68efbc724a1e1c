using ConsulPets.Diagnostics;

namespace ConsulPets.Reports;

/// <summary>The results of one command for all its pet sets.</summary>
internal sealed record Report(
    IReadOnlyList<ReportedSet> Sets,
    DateTimeOffset Started,
    TimeSpan Duration,
    bool WarningAsError
)
{
    public IEnumerable<ConsulPetSetCheck> Checks => Sets.SelectMany(static set => set.Checks);

    public string Time => FormattableString.Invariant($"{Started.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");

    /// <summary>The sets, with the failed ones first.</summary>
    public IEnumerable<ReportedSet> WorstFirst => Sets.Where(HasFailure).Concat(Sets.Where(set => !HasFailure(set)));

    /// <summary>The names of the checks whose findings do not fail the report.</summary>
    public IReadOnlyList<string> AcceptedChecks { get; private init; } = [];

    public bool IsFailure(ConsulPetSetCheck check)
    {
        if (AcceptedChecks.Contains(check.Name))
        {
            return false;
        }

        return !PetSetChecks.IsSuccess([check]) || (WarningAsError && check.Result == CheckResult.Warning);
    }

    /// <summary>
    /// Returns the report in which the findings of some checks keep their results, but say that they are accepted.
    /// </summary>
    public Report Accept(IReadOnlyList<string> names) =>
        this with
        {
            AcceptedChecks = names,
            Sets = [.. Sets.Select(set => MarkAccepted(set, names))],
        };

    /// <summary>Returns Failed, Warning, or Passed.</summary>
    public CheckResult GetResult(ReportedSet set)
    {
        if (HasFailure(set))
        {
            return CheckResult.Failed;
        }

        return set.Findings.Any() ? CheckResult.Warning : CheckResult.Passed;
    }

    /// <summary>
    /// Returns the error that fails a step, or null. PowerShell wraps its message, so it has no free text that could
    /// begin a line.
    /// </summary>
    public ConsulPetsException? FindError()
    {
        ConsulPetSetCheck[] failedChecks = [.. Checks.Where(IsFailure)];
        if (failedChecks.Length == 0)
        {
            return null;
        }

        string[] sets = [.. Sets.Where(HasFailure).Select(DescribeFailures)];
        return new ConsulPetsException(
            ErrorId.PetSetCheckFailed,
            ReportText.Sanitize($"{Phrases.Count(failedChecks.Length, "check")} did not pass: {Phrases.List(sets)}."),
            "Start with the first finding above, because it can cause the others.",
            failedChecks
        );
    }

    private bool HasFailure(ReportedSet set) => set.Checks.Any(IsFailure);

    private string DescribeFailures(ReportedSet set) =>
        $"{set.Name} ({Phrases.List(set.Checks.Where(IsFailure).GetNames())})";

    private static ReportedSet MarkAccepted(ReportedSet set, IReadOnlyList<string> names)
    {
        return set with { Checks = [.. set.Checks.Select(Mark)] };

        ConsulPetSetCheck Mark(ConsulPetSetCheck check)
        {
            bool isAccepted = names.Contains(check.Name) && set.Findings.Contains(check);
            return isAccepted ? check with { Detail = $"Accepted with -Except. {check.Detail}" } : check;
        }
    }
}
