using System.Text.RegularExpressions;

namespace ConsulPets.Snapshots;

/// <summary>
/// The name of a key with the wildcards * and ?, which a backtick escapes. It is stricter than PowerShell's patterns:
/// case matters, and the name <c>a[1]</c> never selects the key <c>a1</c>.
/// </summary>
internal sealed partial class KeyPattern(string text)
{
    private readonly Regex expression = new($@"\A{SymbolPattern().Replace(text, ToRegex)}\z", RegexOptions.Singleline);

    public string Text => text;

    public bool HasWildcard => SymbolPattern().Matches(text).Any(static symbol => symbol.Value is "*" or "?");

    /// <summary>The text before the first wildcard, without its escapes.</summary>
    public string Prefix =>
        string.Concat(
            SymbolPattern()
                .Matches(text)
                .TakeWhile(static symbol => symbol.Value is not ("*" or "?"))
                .Select(static symbol => symbol.Value[^1])
        );

    /// <summary>
    /// Whether the pattern names a folder, or all keys with a prefix. An empty segment is a likely mistake.
    /// </summary>
    public bool IsWholePrefix =>
        !$"/{text}".Contains("//", StringComparison.Ordinal)
        && (HasWildcard ? text == $"{Escape(Prefix)}*" : text.EndsWith('/'));

    /// <summary>Returns the pattern that matches only this name.</summary>
    public static string Escape(string name) =>
        string.Concat(
            name.Select(static character => character is '*' or '?' or '`' ? $"`{character}" : $"{character}")
        );

    public bool Matches(string name) => expression.IsMatch(name);

    private static string ToRegex(Match symbol) =>
        symbol.Value switch
        {
            "*" => ".*",
            "?" => ".",
            var literal => Regex.Escape(literal[^1..]),
        };

    [GeneratedRegex(@"`[`*?\[\]]|.", RegexOptions.Singleline)]
    private static partial Regex SymbolPattern();
}
