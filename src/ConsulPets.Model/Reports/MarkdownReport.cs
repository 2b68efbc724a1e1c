using System.Text.RegularExpressions;

namespace ConsulPets.Reports;

/// <summary>A report for tickets and job summaries.</summary>
internal static partial class MarkdownReport
{
    public static string Render(Report report) =>
        string.Concat(
            report.WorstFirst.SelectMany(set => RenderBlocks(report, set)).Select(static block => $"{block}\n\n")
        );

    private static IEnumerable<string> RenderBlocks(Report report, ReportedSet set)
    {
        yield return $"## {GetIcon(report.GetResult(set))} {Escape(set.Name)}: {set.Status}";
        string? contextSuffix = set.Context is { } context ? $" in context {Escape(context)}" : null;
        yield return $"Checks at {report.Time}{contextSuffix}: {set.Counts}.";
        foreach (ConsulPetSetCheck check in set.Findings)
        {
            yield return $"{GetIcon(check.Result)} **{check.Name}** ({check.Result}): {Escape(check.Detail)}";
            if (check.Fix is { } fix)
            {
                // Unlike a fence, an indented block has no end that its text could contain.
                yield return $"    {ReportText.Sanitize(fix)}";
            }
        }

        if (set.State is not null)
        {
            yield return RenderTable(
                [.. set.Facts.Select(static fact => fact.Name)],
                [set.Facts.Select(static fact => fact.Value)]
            );
        }

        if (set.State is { Servers.Count: > 0 } state)
        {
            yield return RenderTable(
                ["Server", "Role", "Health", "Raft log", "Version", "Node", "Volume"],
                state.Servers.Select(GetCells)
            );
        }

        IEnumerable<ConsulPetSetCheck> otherChecks = set.Checks.Except(set.Findings);
        foreach (IGrouping<CheckResult, ConsulPetSetCheck> group in otherChecks.GroupBy(static check => check.Result))
        {
            string names = string.Join(", ", group.Select(static check => check.Name));
            yield return $"{group.Key}: {names}.";
        }
    }

    private static string?[] GetCells(ConsulPetState server) =>
        [
            server.Name,
            ReportText.DescribeRole(server),
            ReportText.DescribeHealth(server),
            ReportText.DescribeLag(server),
            server.Version,
            server.Node,
            server.Volume,
        ];

    private static string RenderTable(string[] header, IEnumerable<IEnumerable<string?>> rows)
    {
        IEnumerable<string> separator = header.Select(static _ => "---");
        string[] lines = [RenderRow(header), RenderRow(separator), .. rows.Select(RenderRow)];
        return string.Join('\n', lines);
    }

    private static string RenderRow(IEnumerable<string?> cells) => $"| {string.Join(" | ", cells.Select(Escape))} |";

    private static string GetIcon(CheckResult result) =>
        result switch
        {
            CheckResult.Passed => "✅",
            CheckResult.Warning => "⚠️",
            CheckResult.Unknown or CheckResult.Skipped => "❓",
            _ => "❌",
        };

    // Dialects differ in what a backslash escapes, but all read character references.
    private static string Escape(string? text) =>
        MarkupPattern()
            .Replace(ReportText.Sanitize(text ?? string.Empty), static match =>
                FormattableString.Invariant($"&#{(int)match.Value[0]};")
            );

    [GeneratedRegex(
        @"[\\`*\[\]<>&|~$#@]|(?<![a-z0-9])_|_(?![a-z0-9])|:(?=//)|(?<=www)\.",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex MarkupPattern();
}
