using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Security;

/// <summary>The token that a user asks for.</summary>
internal sealed partial record TokenRequest(string Name)
{
    // Consul refuses a shorter lifetime.
    private static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<ConsulTokenPurpose, string[]> RulesByPurpose = new()
    {
        [ConsulTokenPurpose.Reader] =
        [
            "operator = \"read\"",
            FormatRule("agent_prefix", "", "read"),
            FormatRule("node_prefix", "", "read"),
            FormatRule("service_prefix", "", "read"),
            FormatRule("session_prefix", "", "read"),
            FormatRule("key_prefix", "", "read"),
        ],
        [ConsulTokenPurpose.Agents] =
        [
            FormatRule("node_prefix", "", "write"),
            FormatRule("service_prefix", "", "read"),
        ],
        [ConsulTokenPurpose.Dns] =
        [
            FormatRule("node_prefix", "", "read"),
            FormatRule("service_prefix", "", "read"),
            FormatRule("query_prefix", "", "read"),
        ],
        [ConsulTokenPurpose.Metrics] = [FormatRule("agent_prefix", "", "read")],
    };

    public IReadOnlyList<string> ReadKeys
    {
        get;
        init => field = [.. value.Select(NormalizeKey)];
    } = [];

    public IReadOnlyList<string> WriteKeys
    {
        get;
        init => field = [.. value.Select(NormalizeKey)];
    } = [];

    public IReadOnlyList<string> Services { get; init; } = [];

    public bool HoldsLocks { get; init; }

    /// <summary>The user's own rules. Null for none.</summary>
    public string? Rules { get; init; }

    public ConsulTokenPurpose? Purpose { get; init; }

    public IReadOnlyList<string> SecretNamespaces { get; init; } = [];

    /// <summary>Null if the token never expires.</summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>Whether the application must connect to a client agent instead of a server.</summary>
    public bool NeedsAgent => HoldsLocks || Services.Count > 0;

    /// <summary>False if an existing token keeps its rules.</summary>
    public bool HasPermissions => Purpose is not null || HasOwnPermissions;

    private bool HasOwnPermissions =>
        ReadKeys.Count > 0 || WriteKeys.Count > 0 || NeedsAgent || !string.IsNullOrWhiteSpace(Rules);

    public static bool IsValidName(string name) => NamePattern().IsMatch(name) && !Guid.TryParse(name, out _);

    /// <summary>Returns what is wrong with the parameters. Null if they are valid.</summary>
    public PlanRefusal? Check()
    {
        if (!IsValidName(Name))
        {
            return Refuse(
                $"'{Name}' is not a valid name for a token.",
                "Use at most 63 lowercase letters, digits, and hyphens, and start and end with a letter or digit."
            );
        }

        if (SecretNamespaces.FirstOrDefault(static name => !NamePattern().IsMatch(name)) is { } namespaceName)
        {
            return Refuse($"'{namespaceName}' is not the name of a namespace.", "Correct -SecretNamespace.");
        }

        if (CheckNames() is { } refusal)
        {
            return refusal;
        }

        bool isOnlyPurpose = !HasOwnPermissions && SecretNamespaces.Count == 0 && Lifetime is null;
        if (Purpose == ConsulTokenPurpose.Dns && !isOnlyPurpose)
        {
            return Refuse(
                "-For Dns cannot be used with other permissions, -SecretNamespace, or -ExpiresIn, "
                    + "because the servers use this token for every DNS query.",
                "Omit the other parameters."
            );
        }

        return Lifetime < MinLifetime
            ? Refuse("Consul accepts no token that expires in less than a minute.", "Specify a longer -ExpiresIn.")
            : null;
    }

    /// <summary>Returns what is wrong with the names of the keys and the services. Null if they are valid.</summary>
    public PlanRefusal? CheckNames()
    {
        string[] names = [.. ReadKeys, .. WriteKeys, .. Services];
        if (names.Any(string.IsNullOrWhiteSpace))
        {
            return Refuse(
                "The name of a key or a service is empty.",
                "Specify a name. To allow all keys, add: -Rules 'key_prefix \"\" { policy = \"read\" }'"
            );
        }

        return Array.Find(names, static name => name.AsSpan().ContainsAny('*', '?')) is { } pattern
            ? Refuse(
                $"'{pattern}' has a wildcard, which Consul would take as a part of the name.",
                "Specify a whole name, or a prefix of keys such as shop/ or shop/*. "
                    + "For other prefixes, and for a name with * or ?, use the parameter -Rules of New-ConsulToken."
            )
            : null;
    }

    /// <summary>Returns the rules of the policy. The order of the names does not change them.</summary>
    public string FormatRules()
    {
        // Consul applies only the most specific rule, so a rule for reading would take a write permission away.
        IEnumerable<string> readKeys = ReadKeys.Where(key => !WriteKeys.Any(writeKey => Covers(writeKey, key)));
        List<string> rules =
        [
            .. Purpose is { } purpose ? RulesByPurpose[purpose] : [],
            .. Sort(readKeys).Select(static key => FormatKeyRule(key, "read")),
            .. Sort(WriteKeys).Select(static key => FormatKeyRule(key, "write")),
            .. Sort(Services).Select(static service => FormatRule("service", service, "write")),
        ];
        if (HoldsLocks)
        {
            rules.Remove(FormatRule("session_prefix", "", "read"));
            rules.Add(FormatRule("session_prefix", "", "write"));
        }

        if (!string.IsNullOrWhiteSpace(Rules))
        {
            rules.Add(Rules.ReplaceLineEndings("\n").Trim());
        }

        return string.Join('\n', rules);
    }

    private static PlanRefusal Refuse(string message, string advice) => new(ErrorId.InvalidArgument, message, advice);

    // The consul command and the commands for keys ignore a leading slash too.
    // Get-ConsulKey writes a prefix as shop/*.
    private static string NormalizeKey(string key)
    {
        string name = key.EndsWith("/*", StringComparison.Ordinal) ? key[..^1] : key;
        return name.StartsWith('/') ? name[1..] : name;
    }

    private static bool Covers(string name, string key) =>
        name.EndsWith('/') ? key.StartsWith(name, StringComparison.Ordinal) : key == name;

    private static IEnumerable<string> Sort(IEnumerable<string> names) =>
        names.Distinct().Order(StringComparer.Ordinal);

    private static string FormatKeyRule(string key, string access) =>
        FormatRule(key.EndsWith('/') ? "key_prefix" : "key", key, access);

    private static string FormatRule(string resource, string name, string access) =>
        $"{resource} \"{string.Concat(name.Select(Escape))}\" {{ policy = \"{access}\" }}";

    // After "${", HCL does not end a text at a quotation mark.
    private static string Escape(char letter) =>
        letter is '"' or '\\' or '$' || char.IsControl(letter)
            ? string.Create(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}")
            : letter.ToString();

    [GeneratedRegex(@"\A[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\z", RegexOptions.CultureInvariant)]
    private static partial Regex NamePattern();
}
