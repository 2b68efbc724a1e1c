using System.Text.RegularExpressions;

namespace ConsulPets.Services;

/// <summary>
/// What a login gives to the ServiceAccounts that the selector matches. Consul evaluates a selector only in a login,
/// which creates a token.
/// </summary>
internal sealed partial record BindingRule(string Method, string Selector, string Type, string Name)
{
    public string NameFor(ServicePod pod) =>
        Name.Replace("${serviceaccount.name}", pod.Account, StringComparison.Ordinal)
            .Replace("${serviceaccount.namespace}", pod.Id.Namespace, StringComparison.Ordinal);

    /// <summary>
    /// Returns null if the answer depends on a part of the language (hashicorp/go-bexpr) that this method does not
    /// know.
    /// </summary>
    public bool? Matches(ServicePod pod)
    {
        var words = new Queue<string>(Word().Matches(Selector).Select(static word => word.Value));
        if (words.Count is 0 or > 500)
        {
            return words.Count == 0 ? true : null;
        }

        bool? result = Any();
        return words.Count == 0 ? result : null;

        bool? Any() => All() | (Take("or") ? Any() : false);

        bool? All() => One() & (Take("and") ? All() : true);

        bool? One()
        {
            if (Take("not"))
            {
                return !One();
            }

            if (Take("("))
            {
                bool? inner = Any();
                return Take(")") ? inner : null;
            }

            string left = Next();
            return Take("not") ^ Compare(pod, left, Next(), Next());
        }

        string Next() => words.TryDequeue(out string? word) ? word : string.Empty;

        bool Take(string word) => words.TryPeek(out string? next) && next == word && words.TryDequeue(out _);
    }

    private static bool? Compare(ServicePod pod, string left, string operation, string right)
    {
        (string name, string value) = operation == "in" ? (right, left) : (left, right);
        string? actual = name switch
        {
            "serviceaccount.name" => pod.Account,
            "serviceaccount.namespace" => pod.Id.Namespace,
            _ => null,
        };
        if (
            actual is null
            || value.Contains('\\', StringComparison.Ordinal)
            || value.Contains("[:", StringComparison.Ordinal)
        )
        {
            return null;
        }

        value = value.Trim('"', '`');
        try
        {
            return operation switch
            {
                "==" => actual == value,
                "!=" => actual != value,
                "in" or "contains" => actual.Contains(value, StringComparison.Ordinal),
                "matches" => Regex.IsMatch(actual, value, RegexOptions.NonBacktracking),
                _ => null,
            };
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    [GeneratedRegex("""[=!]=|"[^"]*"|`[^`]*`|[\w./-]+|\S""", RegexOptions.CultureInvariant)]
    private static partial Regex Word();
}
