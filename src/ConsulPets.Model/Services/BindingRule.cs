using System.Text.RegularExpressions;

namespace ConsulPets.Services;

/// <summary>
/// What a login gives to the ServiceAccounts that the selector matches. Consul evaluates a selector only in a login,
/// which creates a token.
/// </summary>
internal sealed partial record BindingRule(string Method, string Selector, string Type, string Name)
{
    public string ResolveName(ServicePod pod) =>
        Name.Replace("${serviceaccount.name}", pod.ServiceAccount, StringComparison.Ordinal)
            .Replace("${serviceaccount.namespace}", pod.Id.Namespace, StringComparison.Ordinal);

    /// <summary>
    /// Returns null if the answer depends on a part of the language (hashicorp/go-bexpr) that this method does not
    /// know.
    /// </summary>
    public bool? Matches(ServicePod pod)
    {
        const int MaxWords = 500;
        var words = new Queue<string>(WordPattern().Matches(Selector).Select(static word => word.Value));
        if (words.Count == 0)
        {
            return true;
        }

        if (words.Count > MaxWords)
        {
            return null;
        }

        bool? result = EvaluateOr();
        return words.Count == 0 ? result : null;

        // Null means "unknown" here: true | null is true, and false & null is false.
        bool? EvaluateOr()
        {
            bool? left = EvaluateAnd();
            if (!TryConsume("or"))
            {
                return left;
            }

            return left | EvaluateOr();
        }

        bool? EvaluateAnd()
        {
            bool? left = EvaluateTerm();
            if (!TryConsume("and"))
            {
                return left;
            }

            return left & EvaluateAnd();
        }

        bool? EvaluateTerm()
        {
            if (TryConsume("not"))
            {
                return !EvaluateTerm();
            }

            if (TryConsume("("))
            {
                bool? innerResult = EvaluateOr();
                return TryConsume(")") ? innerResult : null;
            }

            string left = ReadWord();
            bool isNegated = TryConsume("not");
            string operation = ReadWord();
            string right = ReadWord();
            bool? comparison = Compare(pod, left, operation, right);
            return isNegated ? !comparison : comparison;
        }

        string ReadWord() => words.TryDequeue(out string? word) ? word : string.Empty;

        bool TryConsume(string word)
        {
            if (!words.TryPeek(out string? nextWord) || nextWord != word)
            {
                return false;
            }

            words.Dequeue();
            return true;
        }
    }

    private static bool? Compare(ServicePod pod, string left, string operation, string right)
    {
        (string name, string value) = operation == "in" ? (right, left) : (left, right);
        string? podValue = name switch
        {
            "serviceaccount.name" => pod.ServiceAccount,
            "serviceaccount.namespace" => pod.Id.Namespace,
            _ => null,
        };
        if (
            podValue is null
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
                "==" => podValue == value,
                "!=" => podValue != value,
                "in" or "contains" => podValue.Contains(value, StringComparison.Ordinal),
                "matches" => Regex.IsMatch(podValue, value, RegexOptions.NonBacktracking),
                _ => null,
            };
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    [GeneratedRegex("""[=!]=|"[^"]*"|`[^`]*`|[\w./-]+|\S""")]
    private static partial Regex WordPattern();
}
