namespace ConsulPets.Tests.Contract;

/// <summary>
/// What a script for a released version can use: commands, parameters, aliases, accepted values, properties, results,
/// checks, and error IDs. Since 0.4, also the order of properties and the numbers of values. Since 0.6, also the types
/// of properties.
/// </summary>
public sealed class ReleasedInterfaceTests
{
    private static readonly Lazy<HashSet<string>> Today = new(static () =>
    {
        using var shell = new Shell();
        return [.. shell.Ok($"& '{Releases.PathOf("interface.ps1")}'").Output.Select(static line => line.ToString())];
    });

    public static TheoryData<string> Versions => [.. Releases.All];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Scripts_for_a_released_version_find_everything_that_they_use(string version)
    {
        string[] released = File.ReadAllLines(Releases.PathOf(version, "interface.txt"));
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(Today.Value));
    }

    [Theory]
    [InlineData("## [Unreleased]\n\n- New\n\n## [0.5.0]\n\n- Old", "0.5")]
    [InlineData("## [Unreleased]\n\n## [0.5.0]\n\n- Old", "0.4")]
    [InlineData("## [Unreleased]\n\n## [0.5.1]\n\n- Fixed\n\n## [0.5.0]\n\n- Old", "0.5")]
    public void Stored_sets_come_from_the_release_before_the_code(string changelog, string previous) =>
        Assert.Equal(previous, Releases.PreviousOf(["0.3", "0.4", "0.5"], $"# Changelog\n\n{changelog}"));
}
