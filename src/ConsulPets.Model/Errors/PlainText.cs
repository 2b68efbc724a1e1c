using System.Text.RegularExpressions;

namespace ConsulPets;

/// <summary>Makes text from outside, such as node names and logs, harmless for a terminal and for the log of a pipeline.</summary>
internal static partial class PlainText
{
    /// <summary>Returns the text with spaces for escape codes and invisible characters, and with a space inside logging commands. Line breaks stay.</summary>
    public static string Of(string text) => LoggingCommand().Replace(Invisible().Replace(text, " "), "$0 ");

    [GeneratedRegex(@"[\p{Cc}\p{Cf}\p{Zl}\p{Zp}-[\n]]", RegexOptions.CultureInvariant)]
    private static partial Regex Invisible();

    // Runners find "##vso[" and "##[" anywhere in a line. "::error::" must start one, but any word can do so after a line has been wrapped.
    [GeneratedRegex(
        @"##(?=(vso)?\[)|:(?=:(error|warning|notice|debug|echo|(end)?group|add-(mask|path|matcher)|remove-matcher|set-|save-state|stop-commands))",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase
    )]
    private static partial Regex LoggingCommand();
}
