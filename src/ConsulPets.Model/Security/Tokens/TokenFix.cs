using System.Text.RegularExpressions;

namespace ConsulPets.Security;

/// <summary>Finds the New-ConsulToken command that adds permissions to a token, and keeps the others.</summary>
internal static partial class TokenFix
{
    /// <summary>Returns the request that has created a policy. Null if no request has exactly its rules.</summary>
    public static TokenRequest? FindRequest(string name, string rules)
    {
        ConsulTokenPurpose?[] purposes = [.. Enum.GetValues<ConsulTokenPurpose>().Cast<ConsulTokenPurpose?>(), null];
        return purposes
            .Select(purpose => Parse(new TokenRequest(name) { Purpose = purpose }, rules))
            .FirstOrDefault(request => request.FormatRules() == rules);
    }

    /// <summary>Returns a request with more permissions. Null if that would not help, or is not possible.</summary>
    public static TokenRequest? Add(TokenRequest current, IReadOnlyList<TokenPermission> deniedPermissions)
    {
        // The user's own rules can be more specific than a new one, and override it.
        List<AclRule> ownRules = AclRule.Parse(current.Rules ?? string.Empty);
        bool canBeOverridden = deniedPermissions.Any(permission => ownRules.Any(rule => CanOverride(rule, permission)));
        if (canBeOverridden || current.Purpose == ConsulTokenPurpose.Dns)
        {
            return null;
        }

        TokenRequest request = deniedPermissions.Aggregate(current, static (sum, denied) => Join(sum, denied.Grant));
        return request.FormatRules() == current.FormatRules() ? null : request;
    }

    public static ShellCommand ToCommand(TokenRequest request, AclToken token, string set)
    {
        List<ShellCommand> parameters = [];
        AddIf(request.Purpose is not null, $" -For {request.Purpose.GetValueOrDefault()}");
        AddIf(request.ReadKeys.Count > 0, $" -ReadKey {request.ReadKeys}");
        AddIf(request.WriteKeys.Count > 0, $" -WriteKey {request.WriteKeys}");
        AddIf(request.Services.Count > 0, $" -Service {request.Services}");
        AddIf(request.HoldsLocks, $" -Lock");
        AddIf(request.Rules is not null, $" -Rules {request.Rules}");
        if (token.ExpirationTime - token.CreateTime is { } lifetime)
        {
            parameters.Add($" -ExpiresIn {FormattableString.Invariant($"{lifetime.TotalSeconds:0}s")}");
        }

        return $"New-ConsulToken {request.Name} {set}{parameters}";

        void AddIf(bool isPresent, ShellCommand parameter) => parameters.AddRange(isPresent ? [parameter] : []);
    }

    private static bool CanOverride(AclRule rule, TokenPermission permission)
    {
        bool needsWrite = permission.Question.Access != "read";
        bool isWeaker = rule.Value == "deny" || (needsWrite && rule.Value != "write");
        string name = permission.Grant.HoldsLocks
            ? string.Empty
            : permission.ListedPrefix ?? permission.Question.Segment;
        return isWeaker && permission.IsAffectedBy(rule) && rule.Path[^2].StartsWith(name, StringComparison.Ordinal);
    }

    private static TokenRequest Join(TokenRequest first, TokenRequest second) =>
        first with
        {
            ReadKeys = [.. first.ReadKeys.Union(second.ReadKeys)],
            WriteKeys = [.. first.WriteKeys.Union(second.WriteKeys)],
            Services = [.. first.Services.Union(second.Services)],
            HoldsLocks = first.HoldsLocks || second.HoldsLocks,
        };

    // The rules of the purpose come first, then those of the other parameters, and the text of -Rules last.
    private static TokenRequest Parse(TokenRequest purpose, string rules)
    {
        string[] purposeLines = purpose.FormatRules().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var lines = new Queue<string>(rules.Split('\n').SkipWhile(line => purposeLines.Contains(line)));
        TokenRequest request = purpose;
        while (lines.TryPeek(out string? line) && ParseLine(purpose.Name, line) is { } grant)
        {
            TokenRequest longer = Join(request, grant);
            if (!longer.FormatRules().EndsWith(line, StringComparison.Ordinal))
            {
                break;
            }

            request = longer;
            lines.Dequeue();
        }

        return request with
        {
            Rules = lines.Count == 0 ? null : string.Join('\n', lines),
        };
    }

    private static TokenRequest? ParseLine(string tokenName, string line)
    {
        var none = new TokenRequest(tokenName);
        string name = Regex.Unescape(NamePattern().Match(line).Groups["name"].Value);
        TokenRequest[] candidates =
        [
            none with
            {
                ReadKeys = [name],
            },
            none with
            {
                WriteKeys = [name],
            },
            none with
            {
                Services = [name],
            },
            none with
            {
                HoldsLocks = true,
            },
        ];
        return Array.Find(candidates, grant => grant.CheckNames() is null && grant.FormatRules() == line);
    }

    [GeneratedRegex("""^\w+ "(?<name>([^"\\]|\\u[0-9a-f]{4})*)" """, RegexOptions.CultureInvariant)]
    private static partial Regex NamePattern();
}
