namespace ConsulPets.Reports;

internal enum CISystem
{
    None,
    GitHub,
    Azure,
}

/// <summary>The lines that a report adds to the log of a job.</summary>
internal static class JobLog
{
    // Both systems show 10 errors and 10 warnings of a step. One counts the rest, and the runner adds one for the exit
    // code.
    private const int MostAnnotations = 8;
    private const int LongestAnnotation = 4000;

    /// <summary>Returns a line for each finding, and one for each set. The worst findings are annotations.</summary>
    public static IEnumerable<string> Lines(Report report, CISystem system)
    {
        // The first finding of a set can cause its others, so each set gets an annotation before any gets a second one.
        (ReportedSet Set, ConsulPetSetCheck Check, int Rank)[] findings =
        [
            .. report.WorstFirst.SelectMany(static set => set.Findings.Select((check, rank) => (set, check, rank))),
        ];
        var levels = findings
            .OrderBy(static item => item.Check.Result != CheckResult.Failed)
            .ThenBy(static item => item.Rank)
            .Where(_ => system != CISystem.None)
            .ToLookup(item => report.Fails(item.Check));
        foreach ((ReportedSet set, ConsulPetSetCheck check, int rank) in findings)
        {
            string text = ReportText.Finding(set, check);
            bool isAnnotated = levels[report.Fails(check)].Take(MostAnnotations).Contains((set, check, rank));
            if (isAnnotated)
            {
                // A suggested command that is cut off could do something else.
                string shown =
                    text.Length <= LongestAnnotation
                        ? text
                        : ReportText.Finding(set, check with { Detail = "See the log.", Fix = null });
                yield return Annotation(system, report.Fails(check), $"Consul check {check.Name}", shown);
            }

            if (!isAnnotated || text.Length > LongestAnnotation)
            {
                yield return text;
            }
        }

        foreach (
            bool isError in levels
                .Where(static level => level.Count() > MostAnnotations)
                .Select(static level => level.Key)
        )
        {
            string rest = Phrases.Count(levels[isError].Count() - MostAnnotations, "more finding");
            yield return Annotation(system, isError, "Consul checks", $"The log and the summary have {rest}.");
        }

        foreach (ReportedSet set in report.Sets)
        {
            yield return ReportText.Line($"Checks of {set.Name}: {set.Counts}.");
        }
    }

    /// <summary>Returns the command that adds a file to the summary of a run in Azure DevOps.</summary>
    public static string UploadSummary(string path) => $"##vso[task.uploadsummary]{EscapeForAzure(path)}";

    private static string Annotation(CISystem system, bool isError, string title, string text)
    {
        string level = isError ? "error" : "warning";
        return system == CISystem.GitHub
            ? $"::{level} title={title}::{text.Replace("%", "%25", StringComparison.Ordinal)}"
            : $"##vso[task.logissue type={level};]{EscapeForAzure(text)}";
    }

    private static string EscapeForAzure(string line) => line.Replace("%", "%AZP25", StringComparison.Ordinal);
}
