using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets;

/// <summary>Writes values as PowerShell reads them.</summary>
internal static partial class ShellText
{
    /// <summary>Returns an argument. Even in quotes, <c>--%</c> stops the parser.</summary>
    public static string FormatArgument(string text) => text == "--%" ? $"({Quote(text)})" : FormatValue(text);

    /// <summary>Returns a value, in quotes if PowerShell needs them.</summary>
    public static string FormatValue(string text) =>
        BareWordPattern().IsMatch(text) && PlainText.Sanitize(text) == text ? text : Quote(text);

    /// <summary>Returns an argument, for example <c>@{ log_level = 'DEBUG' }</c>.</summary>
    public static string FormatArgument(JsonNode? value) =>
        value?.GetValueKind() == JsonValueKind.String ? FormatArgument(value.GetValue<string>()) : FormatLiteral(value);

    private static string FormatLiteral(JsonNode? value) =>
        value switch
        {
            null => "$null",
            JsonObject { Count: 0 } => "@{}",
            JsonObject map => FormatHashtable(map),
            JsonArray list => $"@({string.Join(", ", list.Select(FormatLiteral))})",
            _ => value.GetValueKind() switch
            {
                JsonValueKind.True => "$true",
                JsonValueKind.False => "$false",
                JsonValueKind.String => Quote(value.GetValue<string>()),
                _ => value.ToJsonString(),
            },
        };

    private static string FormatHashtable(JsonObject map)
    {
        IEnumerable<string> entries = map.Select(static entry =>
            $"{FormatKey(entry.Key)} = {FormatLiteral(entry.Value)}"
        );
        return $"@{{ {string.Join("; ", entries)} }}";
    }

    private static string FormatKey(string key)
    {
        bool isIdentifier =
            key.Length > 0
            && !char.IsAsciiDigit(key[0])
            && key.All(static character => char.IsAsciiLetterOrDigit(character) || character == '_');
        return isIdentifier ? key : Quote(key);
    }

    // Text that would be sanitized for display is written as code points, so that the command keeps the exact value.
    private static string Quote(string text)
    {
        if (text.Contains('\n', StringComparison.Ordinal) || PlainText.Sanitize(text) != text)
        {
            return "\"" + string.Concat(text.Select(EscapeInDoubleQuotes)) + "\"";
        }

        return "'" + string.Concat(text.Select(EscapeInSingleQuotes)) + "'";
    }

    private static string EscapeInDoubleQuotes(char character)
    {
        bool isSafe = char.IsAsciiLetterOrDigit(character) || character is ' ' or '-' or '.';
        return isSafe ? $"{character}" : $"`u{{{(int)character:x}}}";
    }

    // Typographic quotation marks also end a string.
    private static string EscapeInSingleQuotes(char character)
    {
        bool isQuote = character is '\'' or (>= '\u2018' and <= '\u201b');
        return isQuote ? $"{character}{character}" : $"{character}";
    }

    // Not a parameter, and not a number such as 007, 1e3, 0x10, or 1kb.
    [GeneratedRegex(
        @"\A(?!-|(0x[\da-f]*|0b[01]*|(\d+(\.\d*)?|\.\d+)(e-?\d*)?)(u?[lsy]|[udn])?([kmgtp]b)?\z)[a-z0-9_./:=-]+\z",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex BareWordPattern();
}
