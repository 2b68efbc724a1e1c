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
    public IEnumerable<ReportedSet> WorstFirst => Sets.OrderBy(set => !set.Checks.Any(Fails));

    /// <summary>The names of the checks whose findings do not fail the report.</summary>
    public IReadOnlyList<string> Accepted { get; private init; } = [];

    public bool Fails(ConsulPetSetCheck check) =>
        !Accepted.Contains(check.Name)
        && (!PetSetChecks.AllWell([check]) || (WarningAsError && check.Result == CheckResult.Warning));

    /// <summary>
    /// Returns the report in which the findings of some checks keep their results, but say that they are accepted.
    /// </summary>
    public Report Accept(IReadOnlyList<string> names) =>
        this with
        {
            Accepted = names,
            Sets =
            [
                .. Sets.Select(set =>
                    set with
                    {
                        Checks =
                        [
                            .. set.Checks.Select(check =>
                                names.Contains(check.Name) && set.Findings.Contains(check)
                                    ? check with
                                    {
                                        Detail = $"Accepted with -Except. {check.Detail}",
                                    }
                                    : check
                            ),
                        ],
                    }
                ),
            ],
        };

    /// <summary>Returns Failed, Warning, or Passed.</summary>
    public string ResultOf(ReportedSet set) =>
        set.Checks.Any(Fails) ? CheckResult.Failed
        : set.Findings.Any() ? CheckResult.Warning
        : CheckResult.Passed;

    /// <summary>
    /// Returns the error that fails a step, or null. PowerShell wraps its message, so it has no free text that could
    /// begin a line.
    /// </summary>
    public ConsulPetsException? Failure()
    {
        ConsulPetSetCheck[] failed = [.. Checks.Where(Fails)];
        string[] sets =
        [
            .. Sets.Where(set => set.Checks.Any(Fails))
                .Select(set =>
                    $"{set.Name} ({Phrases.List([.. set.Checks.Where(Fails).Select(static check => check.Name)])})"
                ),
        ];
        return failed.Length == 0
            ? null
            : new ConsulPetsException(
                ErrorId.PetSetCheckFailed,
                ReportText.Line($"{Phrases.Count(failed.Length, "check")} did not pass: {Phrases.List(sets)}."),
                "Start with the first finding above, because it can cause the others.",
                failed
            );
    }
}
