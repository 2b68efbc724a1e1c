using System.Text.RegularExpressions;

namespace ConsulPets.Consul;

/// <summary>Writes the rules of an ACL policy in few words.</summary>
internal static partial class AclRuleText
{
    /// <summary>Returns, for example, <c>service "web":write</c>. Comments can be secret, and are left out.</summary>
    public static string Shorten(string rules)
    {
        string code = CommentPattern().Replace(rules, "${text}");
        return SimpleRulePattern().Replace(code, ":${access}").Trim();
    }

    /// <summary>Returns the short form of each rule.</summary>
    public static string[] Split(string rules)
    {
        string lines = BlockPattern()
            .Replace(Shorten(rules), static block => string.Join(' ', SplitLines(block.Value)));
        return SplitLines(lines);
    }

    private static string[] SplitLines(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    [GeneratedRegex(@"\{[^{}]*\}", RegexOptions.CultureInvariant)]
    private static partial Regex BlockPattern();

    [GeneratedRegex("""(?<text>"[^"\n]*")|(#|//).*|/\*[\s\S]*?\*/""", RegexOptions.CultureInvariant)]
    private static partial Regex CommentPattern();

    [GeneratedRegex("""\s*\{\s*policy\s*=\s*"(?<access>\w+)"\s*\}""", RegexOptions.CultureInvariant)]
    private static partial Regex SimpleRulePattern();
}
