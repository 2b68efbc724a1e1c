using System.Management.Automation.Host;
using ConsulPets.Reports;

namespace ConsulPets.Formatting;

/// <summary>Shows the first findings and the verdict below the table of checks, whose top scrolls away.</summary>
internal static class CheckSummary
{
    // With these limits, the summary fits a terminal of 100 columns and 30 lines.
    private const int MaxFindings = 3;
    private const int MaxDetailLines = 5;

    private const string Indent = "        ";

    /// <summary>Returns the lines. Sets with findings come last, so that healthy sets do not push them away.</summary>
    public static List<string> Format(PSHost host, IEnumerable<ReportedSet> sets)
    {
        ILookup<bool, ReportedSet> setsByHealth = sets.ToLookup(static set => !set.Findings.Any());
        List<string> lines = [];
        foreach (ReportedSet set in setsByHealth[true].Concat(setsByHealth[false]))
        {
            lines.Add(string.Empty);
            ConsulPetSetCheck[] findings = [.. set.Findings];
            foreach (ConsulPetSetCheck finding in findings.Take(MaxFindings))
            {
                lines.AddRange(FormatFinding(host, finding));
            }

            if (findings.Length > MaxFindings)
            {
                lines.Add(
                    $"{Indent}The table above has {Phrases.Count(findings.Length - MaxFindings, "more finding")}."
                );
            }

            lines.Add(TableCell.Rest(host, set.Verdict, indent: 0));
        }

        return lines;
    }

    private static IEnumerable<string> FormatFinding(PSHost host, ConsulPetSetCheck finding)
    {
        string[] detail = TableCell.Rest(host, $"{finding.Name}: {finding.Detail}", Indent.Length).Split('\n');
        if (detail.Length > MaxDetailLines)
        {
            // A detail starts with the problem, and ends with the remedy.
            const int KeptLines = MaxDetailLines / 2;
            detail = [.. detail[..KeptLines], "[see the table above]", .. detail[^KeptLines..]];
        }

        string result = finding.Result.ToString();
        string padding = Indent[result.Length..];
        yield return TableCell.State(host, result) + padding + string.Join($"\n{Indent}", detail);

        // Without line breaks, the user can copy the command.
        if (finding.Fix is not null)
        {
            yield return $"{Indent}> {TableCell.Text(finding.Fix)}";
        }
    }
}
