namespace ConsulPets.TestKit;

/// <summary>The released versions, which have a folder in tests/released.</summary>
public static class Releases
{
    /// <summary>All versions, the oldest first.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        .. Directory
            .GetDirectories(Repository.PathOf("tests", "released"))
            .Select(static folder => Path.GetFileName(folder))
            .Where(static name => Version.TryParse(name, out _))
            .OrderBy(Version.Parse),
    ];

    /// <summary>The version that users upgrade from.</summary>
    public static string Previous => PreviousOf(All, File.ReadAllText(Repository.PathOf("CHANGELOG.md")));

    /// <summary>
    /// Returns the newest version that is older than the code. Without unreleased changes, the code is the first
    /// release in the changelog.
    /// </summary>
    public static string PreviousOf(IEnumerable<string> versions, string changelog)
    {
        string currentSection = changelog
            .Split("\n## [")
            .Skip(1)
            .First(static section => section.Contains("\n- ", StringComparison.Ordinal));
        return versions.Last(version => !currentSection.StartsWith($"{version}.0]", StringComparison.Ordinal));
    }

    public static string PathOf(params string[] parts) => Repository.PathOf(["tests", "released", .. parts]);
}
