using System.Globalization;
using System.Text.RegularExpressions;

namespace ConsulPets.Sandbox.Admission;

/// <summary>Reads quantities of Kubernetes, such as <c>100m</c> and <c>1Gi</c>.</summary>
internal static partial class Quantities
{
    // The fourth position stands for a number without a unit.
    private const string Prefixes = "num kMGTPE";

    public static bool IsValid(string text) => Pattern().IsMatch(text);

    /// <returns>0 for a missing or invalid quantity.</returns>
    public static double Parse(string? text)
    {
        Match match = Pattern().Match(text ?? string.Empty);
        if (!match.Success)
        {
            return 0;
        }

        string number = match.Groups["number"].Value + match.Groups["exponent"].Value;
        double factor = match.Groups["unit"].Value switch
        {
            [var prefix] => Math.Pow(1000, Prefixes.IndexOf(prefix, StringComparison.Ordinal) - 3),
            [var prefix, 'i'] => Math.Pow(1024, "KMGTPE".IndexOf(prefix, StringComparison.Ordinal) + 1),
            _ => 1,
        };
        return double.Parse(number, CultureInfo.InvariantCulture) * factor;
    }

    [GeneratedRegex(
        @"^(?<number>[+-]?[0-9]*\.?[0-9]+)((?<unit>[numkMGTPE]|[KMGTPE]i)|(?<exponent>[eE][+-]?[0-9]+))?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Pattern();
}
