using System.Text.RegularExpressions;

namespace ConsulPets.Diagnostics;

/// <summary>Recognizes secrets in logs, scripts, JSON, HCL, and YAML: by the name of their setting, or by their form.</summary>
internal static partial class SecretPatterns
{
    public const string Hidden = "[hidden]";

    private const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.Multiline;

    // The name of a variable can go on, as in ACL_TOKEN_AGENT, unless it then describes where or how the secret is stored.
    private const string Name =
        "(_KEY|(TOKEN|PASSWORD|SECRET)(_(?!FILE|PATH|DIR|NAME|URL|TTL|TYPE)[A-Z0-9]+){1,4}|"
        + "(?i:encrypt|token|password|passwd|passphrase|_pass|_pwd|secret([_-]?id)?|license|credentials?|authorization|http[_-]auth"
        + "|(access|account|api|encrypt|encryption|gossip|license|private|secret)[_-]?key))";

    // JSON inside a string has backslashes before its quotation marks.
    private const string Quoted = """(\\{1,16}"(?<value>.*?)\\{1,16}"|"(?<value>(\\.|[^"\\\n])*)"|'(?<value>[^'\n]*)')""";
    private const string Bare = """((Bearer|Basic) )?(?<value>[^\s"'\\{\[][^\s"'\\]*)""";

    /// <summary>Returns whether a variable, option, or field with this name holds a secret.</summary>
    public static bool IsSecretName(string name) => SecretName().IsMatch(name);

    /// <summary>Returns whether a value is only a switch, or refers to a variable or a file.</summary>
    public static bool IsHarmless(string value) => Harmless().IsMatch(value);

    /// <param name="onFound">Receives each secret.</param>
    public static string Hide(string text, Action<string>? onFound = null)
    {
        string replace(Match match)
        {
            Group value = match.Groups["value"];
            if (IsHarmless(value.Value))
            {
                return match.Value;
            }

            onFound?.Invoke(value.Value);
            int start = value.Index - match.Index;
            return match.Value[..start] + Hidden + match.Value[(start + value.Length)..];
        }

        text = Form().Replace(Colors().Replace(text, string.Empty), replace);
        text = Tokens().Replace(text, block => Assignment().Replace(block.Value, replace));
        return Setting().Replace(text, replace);
    }

    // Loggers color the name of a field, which separates it from its value.
    [GeneratedRegex(@"\e\[[0-9;]*m", Options)]
    private static partial Regex Colors();

    [GeneratedRegex($"{Name}$", Options)]
    private static partial Regex SecretName();

    // A label can follow a label, as in "Encrypt: Gossip: true" and "GossipKey: Passed: ...".
    [GeneratedRegex(@"\A(|(true|false|null),?|[A-Z][a-z]+:|[<\[]?hidden[>\]]?|\$(\(.*|\{\w+\}|[A-Z_]+)|(/[a-z0-9._-]+){2,})\z", Options)]
    private static partial Regex Harmless();

    // Each look behind has a bound or a cheap check before it, so that the time is linear in the length of a line.
    // In a sentence such as "failed to resolve token: ACL not found", a word follows the colon. It counts only at the start of a line, or with a digit.
    [GeneratedRegex(
        $$"""{{Name}}(\\*["']?[ \t]*[=:]\s*(\[\s*)?{{Quoted}}|(=|[ \t]+=[ \t]*|:-){{Bare}}|(?= )(?<=(^|\s)-[\w-]+) +(?!-)({{Quoted}}|{{Bare}})"""
            + $$"""|(?=[\\"'])(?<=["']-[\w-]+)\\*["'],\s*(?!\\*["']-){{Quoted}}"""
            + $$"""|(?=:)(?<=^(\S{1,40}Z)?[ \t-]{0,128}[\w.-]{0,128}pass(word|phrase)): +(?<value>\w[^\r\n]*)"""
            + $$"""|(?=:)(?<=(^(\S{1,40}Z)?[ \t>-]{0,128}|X-)[\w.-]{1,128}): *([|>]-?\s+)?{{Bare}}|: *(?=Bearer |Basic |\S{0,256}\d){{Bare}})""",
        Options
    )]
    private static partial Regex Setting();

    // The short names of tokens, such as "agent", are secrets only inside acl.tokens.
    [GeneratedRegex("""tokens\\*"?(?>\s*)[=:]?[\s\[]*\{(\{[^{}]*\}|[^{}])*\}""", Options)]
    private static partial Regex Tokens();

    [GeneratedRegex($@"[=:]\s*{Quoted}", Options)]
    private static partial Regex Assignment();

    // Private keys, passwords in URLs and for curl, JSON Web Tokens, Vault's tokens, gossip keys, and long Base64 such as a license.
    [GeneratedRegex(
        @"(?<value>-----BEGIN [A-Z ]*PRIVATE KEY-----((?!-----BEGIN)[\s\S])*?-----END [A-Z ]*-----)|://[^\s/:@]*:(?<value>[^\s/]+)@"
            + """| (-u |--user[ =])["']?[\w.-]+:(?<value>[^\s"']+)|\b(?<value>eyJ((?!-eyJ)[\w-])+\.[\w-]+\.[\w-]+|hv[sb]\.[\w-]{20,})"""
            + "|(?<![A-Za-z0-9+/])(?=[a-z0-9+/]*[A-Z])(?<value>[A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{43}=|[A-Za-z0-9+/]{64,}=*)",
        Options
    )]
    private static partial Regex Form();
}
