namespace ConsulPets.Tests.Contract;

/// <summary>The recordings in tests/released of what each version stored.</summary>
public sealed class RecordingTests
{
    // Only the weekly matrix replays the older releases.
    [Fact]
    public void Each_release_has_a_recording_of_an_unfinished_update()
    {
        foreach (string version in Releases.All)
        {
            string recording = File.ReadAllText(Releases.PathOf(version, "update.json"));
            Assert.Contains("\"consulpets.io/operation\"", recording, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("## [Unreleased]\n\n- New\n\n## [0.5.0]\n\n- Old", "0.5")]
    [InlineData("## [Unreleased]\n\n## [0.5.0]\n\n- Old", "0.4")]
    [InlineData("## [Unreleased]\n\n## [0.5.1]\n\n- Fixed\n\n## [0.5.0]\n\n- Old", "0.5")]
    public void Stored_sets_come_from_the_release_before_the_code(string changelog, string previous) =>
        Assert.Equal(previous, Releases.PreviousOf(["0.3", "0.4", "0.5"], $"# Changelog\n\n{changelog}"));
}
