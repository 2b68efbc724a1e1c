using System.Text.RegularExpressions;

namespace ConsulPets.Security;

/// <summary>One assignment in the rules of a policy, which are HCL or JSON.</summary>
/// <param name="Path">The names that lead to the value, such as <c>service</c>, <c>web</c>, and <c>policy</c>.</param>
internal sealed partial record AclRule(IReadOnlyList<string> Path, string Value)
{
    // The resources are those of hashicorp/consul, acl/policy.go. Consul ignores all others without an error.
    private static readonly string[] NamedResources = ["agent", "event", "key", "node", "query", "service", "session"];

    private static readonly string[] EnterpriseScopes = ["namespace", "partition"];

    private static readonly Dictionary<string, Version> FirstVersionOfUnnamedResources = new()
    {
        ["acl"] = new(1, 4),
        ["keyring"] = new(1, 4),
        ["operator"] = new(1, 4),
        ["mesh"] = new(1, 11),
        ["peering"] = new(1, 13),
    };

    /// <summary>The path as it is written in HCL, such as <c>service "web" policy</c>.</summary>
    public string Subject => FormatPath(Path);

    /// <summary>Returns the assignments without the comments. It leaves errors of syntax to Consul.</summary>
    public static List<AclRule> Parse(string text)
    {
        var rules = new List<AclRule>();
        var path = new List<string>();

        // For each open block or list, the length of the path that its items share.
        var sharedLengths = new Stack<int>([0]);
        bool expectsValue = false;
        foreach (Match token in TokenPattern().Matches(text))
        {
            Group word = token.Groups["word"];
            if (word.Success && !expectsValue)
            {
                path.Add(word.Value);
            }
            else if (word.Success)
            {
                rules.Add(new AclRule([.. path], word.Value));
                EndItem();
            }
            else if (token.Value is "=" or ":")
            {
                expectsValue = true;
            }
            else if (token.Value is "{" or "[")
            {
                sharedLengths.Push(path.Count);
                expectsValue = false;
            }
            else if (token.Value is "}" or "]" && sharedLengths.Count > 1)
            {
                sharedLengths.Pop();
                EndItem();
            }
        }

        return rules;

        void EndItem()
        {
            path.RemoveRange(sharedLengths.Peek(), path.Count - sharedLengths.Peek());
            expectsValue = false;
        }
    }

    /// <summary>Returns the oldest build of the servers. Null if ACLs hide them.</summary>
    public static ConsulBuild? FindBuild(PetSetObservation set) =>
        (set.Consul?.Members ?? [])
            .Where(static member => member is { IsServer: true, Status: ConsulMemberStatus.Alive })
            .Select(static member => ConsulBuild.Parse(member.Build))
            .OfType<ConsulBuild>()
            .MinBy(static build => build.Number);

    /// <summary>Returns whether Consul applies the rule.</summary>
    /// <param name="build">Null if it is unknown.</param>
    public bool IsKnown(ConsulBuild? build)
    {
        bool canBeEnterprise = build is not { IsEnterprise: false };
        return IsKnownPath([.. Path.Select(static name => name.ToLowerInvariant())]);

        bool IsKnownPath(string[] path) =>
            path switch
            {
                [var resource] => IsKnownWithoutName(resource, build),
                [var scope, _, .. var rest] when IsOneOf(EnterpriseScopes, scope) => canBeEnterprise
                    && (rest is ["policy"] || IsKnownPath(rest)),
                ["identity" or "identity_prefix", _, "policy" or "intentions"] => HasIdentities(build),
                [var resource, _, "policy"] => IsOneOf(NamedResources, resource),
                ["service" or "service_prefix", _, "intentions"] => true,
                [var resource, _, "sentinel", _] => canBeEnterprise && IsOneOf(NamedResources, resource),
                _ => false,
            };
    }

    /// <summary>Returns the short form, such as <c>service "web":write</c> or <c>operator = "read"</c>.</summary>
    public override string ToString() =>
        Path switch
        {
            [_, _, ..] when Path[^1] is "policy" => $"{FormatPath(Path.SkipLast(1))}:{Value}",
            _ => $"{Subject} = \"{Value.ReplaceLineEndings(" ")}\"",
        };

    private static bool IsKnownWithoutName(string resource, ConsulBuild? build) =>
        FirstVersionOfUnnamedResources.TryGetValue(resource, out Version? firstVersion)
        && (build is null || build.Number >= firstVersion);

    // Later versions still parse these rules, but discard them.
    private static bool HasIdentities(ConsulBuild? build) =>
        build is null || build.Number is { Major: 1, Minor: >= 17 and < 20 };

    private static bool IsOneOf(string[] resources, string name) =>
        resources.Any(resource => name == resource || name == $"{resource}_prefix");

    // Resources and their names alternate.
    private static string FormatPath(IEnumerable<string> path) =>
        string.Join(' ', path.Select(static (name, index) => index % 2 == 0 ? name : $"\"{name}\""));

    [GeneratedRegex(
        """
            "(?<word>(\\.|[^"\\\n])*)"
            | (\#|//).* | /\*[\s\S]*?\*/
            | <<-?(?<end>\w+)\r?\n(?<word>[\s\S]*?)\n\s*\k<end>\b
            | (?<word>[\w.-]+)
            | [=:{}\[\]]
            """,
        RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex TokenPattern();
}
