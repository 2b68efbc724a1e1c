using System.Text.RegularExpressions;

namespace ConsulPets.Reports;

/// <summary>A report for tickets and job summaries.</summary>
internal static partial class MarkdownReport
{
    public static string Render(Report report) =>
        string.Concat(report.WorstFirst.SelectMany(set => Blocks(report, set)).Select(static block => $"{block}\n\n"));

    private static IEnumerable<string> Blocks(Report report, ReportedSet set)
    {
        yield return $"## {Icon(report.ResultOf(set))} {Text(set.Name)}: {set.Status}";
        yield return "Checks at "
            + $"{report.Time}{(set.State?.Context is { } context ? $" in context {Text(context)}" : null)}: "
            + $"{set.Counts}.";
        foreach (ConsulPetSetCheck check in set.Findings)
        {
            yield return $"{Icon(check.Result)} **{check.Name}** ({check.Result}): {Text(check.Detail)}";
            if (check.Fix is { } fix)
            {
                // Unlike a fence, an indented block has no end that its text could contain.
                yield return $"    {ReportText.Line(fix)}";
            }
        }

        if (set.State is not { } state)
        {
            yield break;
        }

        yield return Table(
            [.. set.Facts.Select(static fact => fact.Name)],
            [set.Facts.Select(static fact => fact.Value)]
        );
        if (state.Servers.Count > 0)
        {
            yield return Table(
                ["Server", "Role", "Health", "Raft log", "Version", "Node", "Volume"],
                state.Servers.Select(Cells)
            );
        }

        foreach (
            IGrouping<string, ConsulPetSetCheck> same in set
                .Checks.Except(set.Findings)
                .GroupBy(static check => check.Result)
        )
        {
            yield return $"{same.Key}: {string.Join(", ", same.Select(static check => check.Name))}.";
        }
    }

    private static string?[] Cells(ConsulPetState server) =>
        [
            server.Name,
            ReportText.Role(server),
            ReportText.Health(server),
            ReportText.Lag(server),
            server.Version,
            server.Node,
            server.Volume,
        ];

    private static string Table(string[] header, IEnumerable<IEnumerable<string?>> rows) =>
        string.Join(
            '\n',
            rows.Prepend(header.Select(static _ => "---"))
                .Prepend(header)
                .Select(static row => $"| {string.Join(" | ", row.Select(Text))} |")
        );

    private static string Icon(string result) =>
        result switch
        {
            CheckResult.Passed => "✅",
            CheckResult.Warning => "⚠️",
            CheckResult.Unknown or CheckResult.Skipped => "❓",
            _ => "❌",
        };

    // Dialects differ in what a backslash escapes, but all read character references.
    private static string Text(string? text) =>
        Markup()
            .Replace(ReportText.Line(text ?? string.Empty), static match =>
                FormattableString.Invariant($"&#{(int)match.Value[0]};")
            );

    [GeneratedRegex(
        @"[\\`*\[\]<>&|~$#@]|(?<![a-z0-9])_|_(?![a-z0-9])|:(?=//)|(?<=www)\.",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex Markup();
}
