using System.Text.RegularExpressions;
using ConsulPets.Stale;

namespace ConsulPets.Services;

/// <summary>How the Pods of a service get their tokens. Each part is empty if no Pod needs it.</summary>
/// <param name="Grants">The tokens that can explain a fault, by their accessor IDs.</param>
internal sealed record ServiceLogins(
    Result<LoginMethods> Methods,
    Result<LoginToken[]> Tokens,
    IReadOnlyDictionary<string, Result<TokenGrants>> Grants
)
{
    public static ServiceLogins None { get; } =
        new(
            new(new LoginMethods([], [], [])),
            new(Array.Empty<LoginToken>()),
            new Dictionary<string, Result<TokenGrants>>()
        );
}

/// <summary>The auth methods of the type kubernetes.</summary>
internal sealed record LoginMethods(
    IReadOnlyList<string> Names,
    IReadOnlyList<string> BrokenNames,
    IReadOnlyList<BindingRule> Rules
);

/// <param name="PoliciesAndRoles">The names of the policies and roles.</param>
internal sealed record TokenGrants(
    IReadOnlyList<string> Services,
    IReadOnlyList<string> Nodes,
    IReadOnlyList<string> PoliciesAndRoles
);

/// <summary>
/// A request that Consul has denied. Only logs record it. Before Consul 1.12, they name neither the token nor the
/// permission.
/// </summary>
/// <param name="Sender">The address of the client.</param>
internal sealed partial record Denial(
    DateTimeOffset Time,
    string? Sender,
    string? Path,
    string? Accessor,
    string? Permission,
    string? Resource
)
{
    public bool IsTokenUnknown { get; init; }

    public bool IsAnonymous { get; init; }

    /// <summary>Whether an agent has accepted the service, but cannot copy it to the catalog.</summary>
    public bool IsAgentSync { get; init; }

    public bool IsLogin => Path == "acl/login";

    public bool IsRegistration =>
        Permission == "service:write" || Path is "agent/service/register" or "catalog/register";

    /// <summary>Returns null unless the line, as text or as JSON, reports a denial.</summary>
    public static Denial? Parse(string line, DateTimeOffset time)
    {
        bool isAgentSync = LineContains("Service registration blocked by ACLs");
        if (!isAgentSync && !LineContains("Permission denied") && !LineContains("ACL not found"))
        {
            return null;
        }

        MatchCollection fields = FieldPattern().Matches(line);
        string? sender = NetworkAddress.Parse(FindField("sender"))?.Value.ToString();
        return new Denial(
            time,
            sender,
            FindField("path"),
            FindField("accessor"),
            isAgentSync ? "service:write" : FindField("permission"),
            FindField("resource")
        )
        {
            IsTokenUnknown = LineContains("ACL not found"),
            IsAnonymous = LineContains("anonymous token") || LineContains("00000000-0000-0000-0000-000000000002"),
            IsAgentSync = isAgentSync,
        };

        bool LineContains(string text) => line.Contains(text, StringComparison.Ordinal);

        string? FindField(string name) =>
            fields.Select(match => match.Groups[name]).FirstOrDefault(static group => group.Success)?.Value;
    }

    // The rest of a path can be a secret.
    [GeneratedRegex(
        """
            \bfrom(=|":)"?(?<sender>[0-9a-fA-F.:\[\]]{7,})
            | /v1/(?<path>agent/service/register|catalog/register|acl/login|[a-z]+)
            | [aA]ccessorID\W{1,3}(?<accessor>[0-9a-f-]{36})
            | lacks\ permission\ '(?<permission>\w+:\w+)'(\ on\ \\*"(?<resource>[^"\\]+))?
            | \bservice(=|":)"?(?<resource>[\w.-]+)
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex FieldPattern();
}
