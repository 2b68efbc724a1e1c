namespace ConsulPets.Diagnostics;

/// <summary>Turns the results of checks into facts.</summary>
internal static class FindingFacts
{
    /// <summary>Returns one line for all checks that share a reason, and quotes no application.</summary>
    /// <param name="command">The command that has returned the results.</param>
    public static IEnumerable<Fact> Describe(string command, IReadOnlyList<ConsulPetSetCheck> checks)
    {
        string subject = $"{command}: {checks.Count(static check => check.Result == CheckResult.Passed)} passed";
        if (checks.All(static check => check.Result == CheckResult.Passed))
        {
            yield return new Fact(PageSection.Findings, null, subject, FactPriority.High);
        }

        var groups = checks
            .Where(static check => check.Result != CheckResult.Passed)
            .GroupBy(static check => (check.Result, Detail: check.ReportDetail));
        foreach (var group in groups)
        {
            FactPriority priority = group.Key.Result switch
            {
                CheckResult.Failed or CheckResult.Warning => FactPriority.High,
                CheckResult.Unknown => FactPriority.Normal,
                _ => FactPriority.Low,
            };
            string names = string.Join(", ", group.Select(static check => check.Name));
            yield return new Fact(
                PageSection.Findings,
                subject,
                $"{group.Key.Result} ({names}): {group.Key.Detail}",
                priority
            );
        }
    }
}
