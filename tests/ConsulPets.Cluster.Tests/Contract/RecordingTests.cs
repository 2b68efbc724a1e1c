using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The scripts in tests/released, their recordings, and the list of differences agree with each other and with the
/// documents.
/// </summary>
public sealed class RecordingTests
{
    [Fact]
    public void Each_release_has_a_recording_of_its_scripts() =>
        Assert.All(Releases.All, static version =>
            Assert.Equal(
                ReleasedScript.ListForVersion(version).Select(static script => script.Name),
                ScriptResults.ReadRecording(version).Keys
            )
        );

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

    [Fact]
    public void Each_difference_is_real_and_a_later_release_announces_it() =>
        Assert.All(ScriptResults.ReadDifferences(), static difference =>
        {
            Assert.NotEqual(ScriptResults.ReadRecording(difference.Version)[difference.Script], difference.Result);
            string later = Releases.Changelog.Split($"\n## [{difference.Version}.0]")[0];
            IEnumerable<string> announcements = later
                .Split("\n### Before you upgrade\n")
                .Skip(1)
                .Select(static rest => rest.Split("\n#")[0]);
            Assert.Contains(announcements, text =>
                Regex.IsMatch(text, $@"(\n- |\. ){Regex.Escape(difference.Reason)}(?<=\.)\s")
            );
        });

    [Fact]
    public void Scripts_include_each_example_for_pipelines() =>
        Assert.Empty(
            PipelineScenario
                .Scripts("run")
                .Concat(PipelineScenario.Scripts("pwsh"))
                .Except(ReleasedScript.All.Select(static script => script.Body))
        );
}
