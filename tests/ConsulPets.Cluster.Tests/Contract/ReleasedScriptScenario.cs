namespace ConsulPets.Cluster.Tests;

/// <summary>Scripts end as they did with each release. To record them, see tests/released/README.md.</summary>
public sealed class ReleasedScriptScenario
{
    private static readonly string? Recording = Environment.GetEnvironmentVariable("CONSULPETS_WRITE_RESULTS")
        is { Length: > 0 } version
        ? version
        : null;
    private static readonly string Module = Environment.GetEnvironmentVariable("CONSULPETS_TEST_MODULE")
        is { Length: > 0 } path
        ? path
        : Repository.Manifest;

    [SandboxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public Task Scripts_end_as_they_did_with_the_newest_release() => RunAsync(Recording ?? Releases.All[^1]);

    internal static async Task RunAsync(string version)
    {
        bool isRecording = version == Recording;
        Assert.True(
            !isRecording || Module != Repository.Manifest,
            "To record a release, run tests/released/record.sh."
        );
        using var cluster = new ScriptCluster(version);
        cluster.Load();
        Dictionary<string, string> results = [];
        Dictionary<string, string> logs = [];
        foreach (
            ReleasedScript script in ReleasedScript
                .ListForVersion(version)
                .TakeWhile(script => isRecording || !Tier.IsCI || !script.RestartsServers)
        )
        {
            (results[script.Name], logs[script.Name]) = await cluster.RunAsync(script, Module);
        }

        if (isRecording)
        {
            ScriptResults.Record(version, results);
            return;
        }

        Dictionary<string, string> expected = ScriptResults.ReadRecording(version);
        foreach (var difference in ScriptResults.ReadDifferences().Where(difference => difference.Version == version))
        {
            expected[difference.Script] = difference.Result;
        }

        string[] failures =
        [
            .. from name in results.Keys
            where results[name] != expected[name]
            select $"[{name}] must end with:\n{expected[name]}\n\nIt ends with:\n{results[name]}\n\n{logs[name]}",
        ];
        Assert.True(failures.Length == 0, string.Join('\n', failures));
    }
}

/// <summary>Its own class lets it run beside <see cref="ReleasedScriptScenario"/>.</summary>
public sealed class OlderScriptScenario
{
    public static TheoryData<string> Versions => [.. Tier.IsMatrix ? Releases.All.SkipLast(1) : [Releases.All[^2]]];

    [SandboxTheory]
    [MemberData(nameof(Versions))]
    public Task Scripts_end_as_they_did_with_older_releases(string version) => ReleasedScriptScenario.RunAsync(version);
}
