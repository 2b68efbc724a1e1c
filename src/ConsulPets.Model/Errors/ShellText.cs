using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets;

/// <summary>Writes values as PowerShell reads them.</summary>
internal static partial class ShellText
{
    /// <summary>Returns an argument. Even in quotes, <c>--%</c> stops the parser.</summary>
    public static string Argument(string text) => text == "--%" ? $"({Quoted(text)})" : Value(text);

    /// <summary>Returns a value, in quotes if PowerShell needs them.</summary>
    public static string Value(string text) =>
        BareWord().IsMatch(text) && PlainText.Of(text) == text ? text : Quoted(text);

    /// <summary>Returns an argument, for example <c>@{ log_level = 'DEBUG' }</c>.</summary>
    public static string Argument(JsonNode? value) =>
        value?.GetValueKind() == JsonValueKind.String ? Argument(value.GetValue<string>()) : Literal(value);

    private static string Literal(JsonNode? value) =>
        value switch
        {
            null => "$null",
            JsonObject { Count: 0 } => "@{}",
            JsonObject map =>
                $"@{{ {string.Join("; ", map.Select(static entry => $"{Key(entry.Key)} = {Literal(entry.Value)}"))} }}",
            JsonArray list => $"@({string.Join(", ", list.Select(Literal))})",
            _ => value.GetValueKind() switch
            {
                JsonValueKind.True => "$true",
                JsonValueKind.False => "$false",
                JsonValueKind.String => Quoted(value.GetValue<string>()),
                _ => value.ToJsonString(),
            },
        };

    private static string Key(string key) =>
        key.Length > 0
        && !char.IsAsciiDigit(key[0])
        && key.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter == '_')
            ? key
            : Quoted(key);

    // Typographic quotation marks also end a string. What a view would change is written as code points, so that the
    // command still has the exact value.
    private static string Quoted(string text) =>
        text.Contains('\n', StringComparison.Ordinal) || PlainText.Of(text) != text
            ? $"\"{string.Concat(text.Select(static one => char.IsAsciiLetterOrDigit(one) || one is ' ' or '-' or '.' ? $"{one}" : $"`u{{{(int)one:x}}}"))}\""
            : $"'{string.Concat(text.Select(static one => one is '\'' or (>= '\u2018' and <= '\u201b') ? $"{one}{one}" : $"{one}"))}'";

    // Not a parameter, and not a number such as 007, 1e3, 0x10, or 1kb.
    [GeneratedRegex(
        @"\A(?!-|(0x[\da-f]*|0b[01]*|(\d+(\.\d*)?|\.\d+)(e-?\d*)?)(u?[lsy]|[udn])?([kmgtp]b)?\z)[a-z0-9_./:=-]+\z",
        RegexOptions.CultureInvariant | RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex BareWord();
}
