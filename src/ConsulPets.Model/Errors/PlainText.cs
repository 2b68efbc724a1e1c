using System.Text.RegularExpressions;

namespace ConsulPets;

/// <summary>
/// Makes text from outside, such as node names and logs, harmless for a terminal and for the log of a pipeline.
/// </summary>
internal static partial class PlainText
{
    /// <summary>
    /// Returns the text with spaces for escape codes and invisible characters, and with a space inside logging
    /// commands. Line breaks stay.
    /// </summary>
    public static string Of(string text) =>
        IsOrdinary(text) ? text : LoggingCommand().Replace(Invisible().Replace(text, " "), "$0 ");

    /// <summary>Returns whether the text can act. Tabs and line ends cannot.</summary>
    public static bool CanAct(string text) =>
        LoggingCommand().IsMatch(text)
        || Invisible().Matches(text).Any(static found => found.Value is not ("\t" or "\r"));

    /// <summary>
    /// Returns JSON or YAML with the same values that cannot act. Each string that can act must be in double quotation
    /// marks.
    /// </summary>
    public static string Escape(string code) =>
        LoggingCommand().Replace(Invisible().Replace(code, EscapeLast), EscapeLast);

    // The first regular expression of this assembly prepares the others too, which would slow down the first command.
    private static bool IsOrdinary(string text) =>
        !text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        && !text.Contains("##", StringComparison.Ordinal)
        && !text.Contains("::", StringComparison.Ordinal);

    private static string EscapeLast(Match found) =>
        FormattableString.Invariant($"{found.Value[..^1]}\\u{(int)found.Value[^1]:X4}");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\n]]", RegexOptions.CultureInvariant)]
    private static partial Regex Invisible();

    // Runners find "##vso[" and "##[" anywhere in a line. "::error::" must start one, but any word can do so after a
    // line has been wrapped.
    [GeneratedRegex(
        @"##(?=(vso)?\[)|:(?=:(error|warning|notice|debug|echo|(end)?group|add-(mask|path|matcher)|remove-matcher|set-|save-state|stop-commands))",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex LoggingCommand();
}
