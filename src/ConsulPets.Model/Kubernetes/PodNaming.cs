using System.Buffers;
using System.Globalization;

namespace ConsulPets.Kubernetes;

/// <summary>The names that Kubernetes gives to Pods and claims.</summary>
internal static class PodNaming
{
    private static readonly SearchValues<char> SafeAlphabet = SearchValues.Create("bcdfghjklmnpqrstvwxz2456789");

    /// <summary>Returns 2 for <c>consul-2</c>. Null if the name does not belong to the StatefulSet.</summary>
    public static int? ParseOrdinal(string pod, string set)
    {
        bool hasSetPrefix =
            pod.Length > set.Length + 1 && pod.StartsWith(set, StringComparison.Ordinal) && pod[set.Length] == '-';
        return hasSetPrefix ? ParseNumber(pod.AsSpan(set.Length + 1)) : null;
    }

    /// <summary>Returns 2 for <c>data-consul-2</c>. Null if the name does not belong to the claim template.</summary>
    public static int? ParseClaimOrdinal(string claim, string template, string set)
    {
        return ParseOrdinal(claim, $"{template}-{set}");
    }

    /// <summary>
    /// Returns whether a name has the form of a DaemonSet's Pod: the name of the set, a hyphen, and five characters of
    /// Kubernetes' alphabet for random names (k8s.io/apimachinery, pkg/util/rand).
    /// </summary>
    public static bool IsFromDaemonSet(string name, string set)
    {
        return name.Length == set.Length + 6
            && name.StartsWith(set, StringComparison.Ordinal)
            && name[set.Length] == '-'
            && name.AsSpan(set.Length + 1).IndexOfAnyExcept(SafeAlphabet) < 0;
    }

    /// <summary>
    /// Returns <c>consul</c> for <c>consul-0</c> and <c>consul-1</c>. Null if the names do not belong to one
    /// StatefulSet.
    /// </summary>
    public static string? FindSetName(IReadOnlyCollection<string> pods)
    {
        string[] sets =
        [
            .. pods.Select(static pod => pod[..Math.Max(pod.LastIndexOf('-'), 0)]).Distinct(StringComparer.Ordinal),
        ];
        return sets is [{ Length: > 0 } set] && pods.All(pod => ParseOrdinal(pod, set) is not null) ? set : null;
    }

    // Ordinals have no leading zeros.
    private static int? ParseNumber(ReadOnlySpan<char> text)
    {
        if (text.Length > 1 && text[0] == '0')
        {
            return null;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
    }
}
