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

    [GeneratedRegex("""(?<text>"[^"\n]*")|(#|//).*|/\*[\s\S]*?\*/""", RegexOptions.CultureInvariant)]
    private static partial Regex CommentPattern();

    [GeneratedRegex("""\s*\{\s*policy\s*=\s*"(?<access>\w+)"\s*\}""", RegexOptions.CultureInvariant)]
    private static partial Regex SimpleRulePattern();
}
