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
    // Both systems show 10 errors and 10 warnings of a step. Two are reserved: we report the number of remaining
    // findings, and the runner reports the exit code.
    private const int MaxAnnotations = 8;
    private const int MaxAnnotationLength = 4000;

    /// <summary>Returns a line for each finding, and one for each set. The worst findings are annotations.</summary>
    public static IEnumerable<string> RenderLines(Report report, CISystem system)
    {
        // The first finding of a set can cause its others, so each set gets an annotation before any gets a second one.
        (ReportedSet Set, ConsulPetSetCheck Check, int Rank)[] findings =
        [
            .. report.WorstFirst.SelectMany(static set => set.Findings.Select((check, rank) => (set, check, rank))),
        ];
        var candidates = system == CISystem.None ? [] : findings;
        var candidatesByLevel = candidates
            .OrderBy(static finding => GetPriority(finding.Check))
            .ThenBy(static finding => finding.Rank)
            .ToLookup(finding => report.IsFailure(finding.Check));
        foreach ((ReportedSet set, ConsulPetSetCheck check, int rank) in findings)
        {
            string text = ReportText.DescribeFinding(set, check);
            bool isError = report.IsFailure(check);
            bool isAnnotated = candidatesByLevel[isError].Take(MaxAnnotations).Contains((set, check, rank));
            if (isAnnotated)
            {
                // A suggested command that is cut off could do something else.
                string annotationText =
                    text.Length <= MaxAnnotationLength
                        ? text
                        : ReportText.DescribeFinding(set, check with { Detail = "See the log.", Fix = null });
                yield return FormatAnnotation(system, isError, $"Consul check {check.Name}", annotationText);
            }

            if (!isAnnotated || text.Length > MaxAnnotationLength)
            {
                yield return text;
            }
        }

        foreach (var level in candidatesByLevel)
        {
            int omittedCount = level.Count() - MaxAnnotations;
            if (omittedCount > 0)
            {
                string text = $"The log and the summary have {Phrases.Count(omittedCount, "more finding")}.";
                yield return FormatAnnotation(system, isError: level.Key, "Consul checks", text);
            }
        }

        foreach (ReportedSet set in report.Sets)
        {
            yield return ReportText.Sanitize($"Checks of {set.Name}: {set.Counts}.");
        }
    }

    /// <summary>Returns the command that adds a file to the summary of a run in Azure DevOps.</summary>
    public static string FormatUploadCommand(string path) => $"##vso[task.uploadsummary]{EscapeForAzure(path)}";

    private static int GetPriority(ConsulPetSetCheck check) => check.Result == CheckResult.Failed ? 0 : 1;

    private static string FormatAnnotation(CISystem system, bool isError, string title, string text)
    {
        string level = isError ? "error" : "warning";
        return system == CISystem.GitHub
            ? $"::{level} title={title}::{text.Replace("%", "%25", StringComparison.Ordinal)}"
            : $"##vso[task.logissue type={level};]{EscapeForAzure(text)}";
    }

    private static string EscapeForAzure(string line) => line.Replace("%", "%AZP25", StringComparison.Ordinal);
}
