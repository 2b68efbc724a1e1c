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
    public static string Sanitize(string text)
    {
        if (IsHarmlessAscii(text))
        {
            return text;
        }

        string visibleText = InvisiblePattern().Replace(text, " ");
        return LoggingCommandPattern().Replace(visibleText, "$0 ");
    }

    /// <summary>
    /// Returns whether the text can control a terminal or a pipeline. Tabs and line ends do not count.
    /// </summary>
    public static bool HasControlSequences(string text) =>
        LoggingCommandPattern().IsMatch(text)
        || InvisiblePattern().Matches(text).Any(static match => match.Value is not ("\t" or "\r"));

    /// <summary>
    /// Returns equivalent JSON or YAML with escaped control characters and logging commands. Each string that contains
    /// them must be in double quotation marks.
    /// </summary>
    public static string Escape(string code)
    {
        string visibleCode = InvisiblePattern().Replace(code, EscapeLastCharacter);
        return LoggingCommandPattern().Replace(visibleCode, EscapeLastCharacter);
    }

    // The first regular expression of this assembly prepares the others too, which would slow down the first command.
    private static bool IsHarmlessAscii(string text) =>
        !text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        && !text.Contains("##", StringComparison.Ordinal)
        && !text.Contains("::", StringComparison.Ordinal);

    private static string EscapeLastCharacter(Match match) =>
        FormattableString.Invariant($"{match.Value[..^1]}\\u{(int)match.Value[^1]:X4}");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\n]]", RegexOptions.CultureInvariant)]
    private static partial Regex InvisiblePattern();

    // Runners find "##vso[" and "##[" anywhere in a line. "::error::" must start one, but any word can do so after a
    // line has been wrapped.
    [GeneratedRegex(
        @"##(?=(vso)?\[)|:(?=:(error|warning|notice|debug|echo|(end)?group|add-(mask|path|matcher)"
            + "|remove-matcher|set-|save-state|stop-commands))",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex LoggingCommandPattern();
}
