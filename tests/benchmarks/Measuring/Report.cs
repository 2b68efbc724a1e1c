using System.Globalization;

namespace ConsulPets.Benchmarks.Measuring;

/// <summary>A row of the table. The goal is the highest ratio of the two medians.</summary>
internal sealed record Row(
    string Command,
    string Reference,
    double? ReferenceMilliseconds,
    double Milliseconds,
    double? Goal
)
{
    /// <summary>The goal, if it is a time and not a ratio.</summary>
    public double? GoalMilliseconds { get; init; }

    public string Note { get; init; } = string.Empty;
}

/// <summary>Prints the table, as Markdown.</summary>
internal static class Report
{
    public static void PrintHeading(string text)
    {
        Console.WriteLine();
        Console.WriteLine($"## {text}");
        Console.WriteLine();
        Console.WriteLine("| command | compared with | its median, ms | module, ms | ratio | goal | reached |");
        Console.WriteLine("| --- | --- | ---: | ---: | ---: | --- | --- |");
    }

    public static void Print(Row row)
    {
        double? ratio = row.Milliseconds / row.ReferenceMilliseconds;
        string goal = "-";
        string verdict = "-";
        if (row.GoalMilliseconds is { } maxMilliseconds)
        {
            goal = string.Create(CultureInfo.InvariantCulture, $"{maxMilliseconds:0} ms");
            verdict = YesNo(row.Milliseconds <= maxMilliseconds);
        }
        else if (row.Goal is { } maxRatio)
        {
            goal = string.Create(CultureInfo.InvariantCulture, $"{maxRatio:0.0#}");
            verdict = YesNo(ratio is not null && ratio.Value <= maxRatio);
        }
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| {row.Command} | {row.Reference} | {row.ReferenceMilliseconds:0.0} | "
                    + $"{row.Milliseconds:0.0} | {ratio:0.00#} | {goal} | {verdict} |"
            )
        );
        if (row.Note.Length > 0)
        {
            Console.WriteLine($"| &nbsp;&nbsp;{row.Note} | | | | | | |");
        }
    }

    private static string YesNo(bool value) => value ? "yes" : "NO";
}
