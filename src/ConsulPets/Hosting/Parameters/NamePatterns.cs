using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>Names that a user specifies, some with wildcards. An empty list matches everything.</summary>
internal sealed class NamePatterns(string[]? names)
{
    private readonly WildcardPattern[] patterns =
    [
        .. (names ?? []).Select(static name => new WildcardPattern(name, WildcardOptions.IgnoreCase)),
    ];

    public bool IsMatch(string name) => patterns.Length == 0 || patterns.Any(pattern => pattern.IsMatch(name));

    /// <summary>Returns the names without wildcards that were not found.</summary>
    public IEnumerable<string> FindMissing(IReadOnlyCollection<string> existingNames) =>
        (names ?? []).Where(name =>
            !WildcardPattern.ContainsWildcardCharacters(name)
            && !existingNames.Contains(name, StringComparer.OrdinalIgnoreCase)
        );
}
