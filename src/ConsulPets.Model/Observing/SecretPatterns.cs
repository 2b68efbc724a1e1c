using System.Text.RegularExpressions;

namespace ConsulPets.Observing;

/// <param name="Name">
/// Its setting, variable, or option. Null if only its form shows it, as for a password in a URL.
/// </param>
internal sealed record FoundSecret(string? Name, string Value)
{
    /// <summary>Whether it is only Base64, which can also be a certificate or a checksum.</summary>
    public bool IsGuess { get; init; }

    public override string ToString() => Name is null ? "a password or a key" : $"the secret '{Name}'";
}

/// <summary>
/// The module's only definition of a secret: by the name of its setting, or by its form. It works on logs, scripts,
/// JSON, HCL, and YAML. <see cref="Hide"/> also applies the guesses of <see cref="LoggedSecrets"/>.
/// </summary>
internal static partial class SecretPatterns
{
    public const string Hidden = "[hidden]";

    private const RegexOptions Options =
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.Multiline;

    // The name of a variable can go on, as in ACL_TOKEN_AGENT, unless it then describes where or how the secret is
    // stored.
    private const string Name =
        "(_KEY|(TOKEN|PASSWORD|SECRET)(_(?!FILE|PATH|DIR|NAME|URL|TTL|TYPE)[A-Z0-9]+){1,4}|"
        + "(?i:encrypt|token|password|passwd|passphrase|_pass|_pwd|secret([_-]?id)?|license|credentials?"
        + "|authorization|(http|x)[_-]auth"
        + "|(access|account|api|encrypt|encryption|gossip|license|private|secret)[_-]?key))";

    // JSON inside a string has backslashes before its quotation marks.
    private const string Quoted =
        """(\\{1,16}"(?<value>.*?)\\{1,16}"|"(?<value>(\\.|[^"\\\n])*)"|'(?<value>[^'\n]*)')""";
    private const string Bare = """(?!Some\(\\?"|b')((Bearer|Basic) )?(?<value>[^\s"'\\{\[][^\s"'\\]*)""";

    /// <summary>Returns whether a variable, option, or field with this name holds a secret.</summary>
    public static bool IsSecretName(string name) => SecretNamePattern().IsMatch(name);

    /// <summary>
    /// Returns whether a name is also usual for something else, such as the name of a Secret or of a label.
    /// </summary>
    public static bool IsAmbiguous(string? name) => name is not null && AmbiguousNamePattern().IsMatch(name);

    /// <summary>Returns whether a value is only a switch, or refers to a variable or a file.</summary>
    public static bool IsHarmless(string value) => HarmlessValuePattern().IsMatch(value);

    /// <summary>Returns whether a value only says where a program gets the secret.</summary>
    public static bool IsReference(string value) => ReferencePattern().IsMatch(value);

    /// <summary>
    /// Returns whether a setting can be secret. This errs on the side of caution, for places that can do without the
    /// value.
    /// </summary>
    public static bool CanBeSecret(string path, string value) =>
        SuspiciousNamePattern().IsMatch(path) || IsSecretName(path) || HasSecret(value);

    /// <summary>Returns whether the value of a setting contains a secret, or Base64 that can be one.</summary>
    public static bool HasSecret(string value) => Replace(value, static _ => Hidden) != value;

    /// <summary>Returns the secrets that a text surely contains.</summary>
    public static IReadOnlyList<FoundSecret> Find(string text)
    {
        var secrets = new List<FoundSecret>();
        Replace(text, secret =>
        {
            if (IsCertainSecret(secret) && !IsAmbiguous(secret.Name))
            {
                secrets.Add(secret);
            }
            return secret.Value;
        });
        return secrets;
    }

    /// <summary>Replaces the secrets of a text with a value that Consul accepts in their place.</summary>
    public static string Substitute(string text) =>
        Replace(text, static secret => IsCertainSecret(secret) ? "hidden00" : secret.Value);

    /// <param name="onFound">Receives each secret.</param>
    public static string Hide(string text, Action<string>? onFound = null)
    {
        text = Replace(ColorCodePattern().Replace(text, string.Empty), secret => HideValue(secret.Value));
        return LoggedSecrets.Replace(text, match => ReplaceUnlessHarmless(match, HideValue));

        string HideValue(string value)
        {
            onFound?.Invoke(value);
            return Hidden;
        }
    }

    private static bool IsCertainSecret(FoundSecret secret) => !secret.IsGuess && !IsReference(secret.Value);

    private static string Replace(string text, Func<FoundSecret, string> replacement)
    {
        text = SecretFormatPattern().Replace(text, match => ReplaceValue(match, name: null));
        text = TokensBlockPattern().Replace(text, ReplaceTokensBlock);
        return SettingPattern().Replace(text, ReplaceSetting);

        string ReplaceTokensBlock(Match block) =>
            AssignmentPattern().Replace(block.Value, match => ReplaceValue(match, "tokens"));

        string ReplaceSetting(Match match)
        {
            // The pattern matches only the end of a name, such as TOKEN in CONSUL_HTTP_TOKEN.
            Group suffix = match.Groups["name"];
            int nameStart = suffix.Index;
            while (nameStart > 0 && (char.IsAsciiLetterOrDigit(text[nameStart - 1]) || text[nameStart - 1] == '_'))
            {
                nameStart--;
            }

            string name = text[nameStart..(suffix.Index + suffix.Length)];
            return ReplaceValue(match, name);
        }

        string ReplaceValue(Match match, string? name)
        {
            bool isGuess = match.Groups["guess"].Success;
            return ReplaceUnlessHarmless(match, value => replacement(new(name, value) { IsGuess = isGuess }));
        }
    }

    private static string ReplaceUnlessHarmless(Match match, Func<string, string> replacement)
    {
        Group value = match.Groups["value"];
        if (IsHarmless(value.Value))
        {
            return match.Value;
        }

        int start = value.Index - match.Index;
        return match.Value[..start] + replacement(value.Value) + match.Value[(start + value.Length)..];
    }

    [GeneratedRegex("token|secret|password|key|header|encrypt|webhook", Options | RegexOptions.IgnoreCase)]
    private static partial Regex SuspiciousNamePattern();

    [GeneratedRegex(
        "((?<!(access|account|api|encrypt|encryption|gossip|license|private|secret)[_-]?)key"
            + "|license|credentials?|(?<!client_)secret)$",
        Options | RegexOptions.IgnoreCase
    )]
    private static partial Regex AmbiguousNamePattern();

    // Loggers color the name of a field, which separates it from its value.
    [GeneratedRegex(@"\e\[[0-9;]*m", Options)]
    private static partial Regex ColorCodePattern();

    [GeneratedRegex($"{Name}$", Options)]
    private static partial Regex SecretNamePattern();

    // A label can follow a label, as in "Encrypt: Gossip: true" and "GossipKey: Passed: ...". Advice can
    // say "Use -Token to specify".
    [GeneratedRegex(
        @"\A(|to|(true|false|null),?|[A-Z][a-z]+:|[<\[]?hidden[>\]]?|\$(\(.*|\{\w+\}|[A-Z_]+)|(/[a-z0-9._-]+){2,})\z",
        Options
    )]
    private static partial Regex HarmlessValuePattern();

    // A variable or a command of a shell, a placeholder of Go, Envoy, or Datadog, a path in Vault, or the path of a
    // file. Base64 can start like a path.
    [GeneratedRegex(
        @"\A(Bearer |Basic )?([$`]|\{\{|%.+%\z|ENC\[|<\w+>\z|vault:|\.\.?/|/[a-z]{3,}(/(?!.*=\z)|\z))",
        Options
    )]
    private static partial Regex ReferencePattern();

    // Each look behind has a bound or a cheap check before it, so that the time is linear in the length of a line.
    // In a sentence such as "failed to resolve token: ACL not found", a word follows the colon. It counts only at the
    // start of a line, or with a digit.
    [GeneratedRegex(
        $$"""(?<name>{{Name}})(?<!-no-password)"""
            + $$"""(\\*["']?[ \t]*[=:]\s*(\[\s*)?{{Quoted}}|(=|[ \t]+=[ \t]*|:-)(?!>[ "'\\]){{Bare}}"""
            + $$"""|(?= )(?<=(^|\s)-[\w-]+) +(?!-)({{Quoted}}|{{Bare}})"""
            + $$"""|(?=[\\"'])(?<=["']-[\w-]+)\\*["'],\s*(?!\\*["']-){{Quoted}}"""
            + $$"""|(?=:)(?<=^(\S{1,40}Z)?[ \t-]{0,128}[\w.-]{0,128}pass(word|phrase)): +(?<value>\w[^\r\n]*)"""
            + $$"""|(?=:)(?<=(^(\S{1,40}Z)?[ \t>-]{0,128}|X-)[\w.-]{1,128}): *([|>]-?\s+)?{{Bare}}"""
            + $$"""|: *(?=Bearer |Basic |\S{0,256}\d){{Bare}})""",
        Options
    )]
    private static partial Regex SettingPattern();

    // The short names of tokens, such as "agent", are secrets only inside acl.tokens.
    [GeneratedRegex("""[Tt]okens\\*"?(?>\s*)[=:]?[\s\[]*\{(\{[^{}]*\}|[^{}])*\}""", Options)]
    private static partial Regex TokensBlockPattern();

    [GeneratedRegex($@"[=:]\s*{Quoted}", Options)]
    private static partial Regex AssignmentPattern();

    // Private keys, passwords in URLs and for curl, credentials in a list of headers, JSON Web Tokens, Vault's tokens,
    // gossip keys, and long Base64 such as a license.
    [GeneratedRegex(
        @"(?<value>-----BEGIN [A-Z ]*PRIVATE KEY-----((?!-----BEGIN)[\s\S])*?-----END [A-Z ]*-----)"
            + @"|://[^\s/:@""]*:(?<value>[^\s/""]+)@"
            + """| (-u |--user[ =])["']?[\w.-]+:(?<value>[^\s"']+)"""
            + """|[Vv]alue\\{0,16}"? ?[:=] ?\\{0,16}"(Bearer|Basic) (?<value>[^\s"\\]{6,})(?=\\{0,16}")"""
            + """|\b(?<value>eyJ((?!-eyJ)[\w-])+\.[\w-]+\.[\w-]+|hv[sb]\.[\w-]{20,})"""
            + "|(?<![A-Za-z0-9+/])(?=[a-z0-9+/]*[A-Z])(?<guess>)"
            + "(?<value>[A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{43}=|[A-Za-z0-9+/]{64,}=*)",
        Options
    )]
    private static partial Regex SecretFormatPattern();
}
