namespace ConsulPets.Diagnostics;

/// <summary>The sections of the page of Get-ConsulDiagnostic, in their order.</summary>
internal enum PageSection
{
    Versions,
    Findings,
    Application,
    Values,
    Settings,
    EffectiveSettings,
    Anonymous,
    Workloads,
    Objects,
    Network,
    Resources,
    Start,
    Events,
    Logs,
    Unread,
}

/// <summary>Decides which facts stay if the page is full.</summary>
internal enum FactPriority
{
    /// <summary>Something that is wrong, or that the reader needs to understand the rest.</summary>
    High,

    Normal,

    /// <summary>A detail of something that works.</summary>
    Low,
}

/// <summary>One line of the page. Its text can still contain secrets.</summary>
/// <param name="Subject">The line under which it is indented, such as a workload. Null for none.</param>
internal sealed record Fact(PageSection Section, string? Subject, string Text, FactPriority Priority)
{
    private const int ItemsPerLine = 6;

    public static Fact Unread(string part, string reason) =>
        new(PageSection.Unread, null, $"{part}: {reason}", FactPriority.High);

    /// <summary>Returns a list as short lines, so that a page can have a part of it.</summary>
    public static IEnumerable<string> Wrap(IEnumerable<string> items) =>
        items.Chunk(ItemsPerLine).Select(static line => string.Join(' ', line));

    public static string FormatAge(TimeSpan age)
    {
        (double number, string unit) = age switch
        {
            { TotalMinutes: < 2 } => (age.TotalSeconds, "s"),
            { TotalHours: < 2 } => (age.TotalMinutes, "m"),
            { TotalDays: < 2 } => (age.TotalHours, "h"),
            _ => (age.TotalDays, "d"),
        };
        return FormattableString.Invariant($"{Math.Max(0, (int)number)}{unit}");
    }
}
