namespace ConsulPets.Tests.Reports;

/// <summary>Defaults of GitHub and Azure DevOps that the pipelines in docs/examples must override.</summary>
public sealed class ExamplePipelineTests
{
    [Fact]
    public void Azure_pipelines_for_servers_do_not_run_for_pull_requests_or_other_branches()
    {
        // The pipeline for keys compares in a pull request, and has its own test.
        IEnumerable<string> files = new DirectoryInfo(Repository.PathOf("docs", "examples", "azure"))
            .EnumerateFiles()
            .Select(static file => file.Name)
            .Except(["keys.yml"]);
        Assert.All(files, static file =>
            Assert.Matches(@"\ntrigger: (none|\[main\])\npr: none\n", Read("azure", file))
        );
    }

    [Theory]
    [InlineData("azure", @"(?s)stage: import.*condition: [^\n]*'refs/heads/main'")]
    [InlineData("github", @"(?s)push:\n +branches: \[main\].*import:\n +if: github.event_name == 'push'")]
    public void Keys_are_imported_only_from_the_main_branch(string system, string pattern) =>
        Assert.Matches(pattern, Read(system, "keys.yml"));

    [Theory]
    [InlineData("azure", "- job: ", "timeoutInMinutes: 1440")]
    [InlineData("github", "runs-on: ", "timeout-minutes: 1440")]
    public void Job_that_updates_servers_can_run_for_a_day(string system, string jobStart, string limit) =>
        Assert.All(Read(system, "upgrade.yml").Split(jobStart).Skip(1), job =>
            Assert.Contains(limit, job, StringComparison.Ordinal)
        );

    [Fact]
    public void GitHub_upgrade_stops_after_the_first_server_without_required_reviewers()
    {
        string workflow = Read("github", "upgrade.yml");
        Assert.Matches(@"approved:\n.*\n +type: boolean\n +default: false\n", workflow);
        Assert.Matches(@"others:\n +needs: first\n +if: inputs\.approved\n", workflow);
    }

    [Theory]
    [InlineData("azure")]
    [InlineData("github")]
    public void Nightly_check_first_removes_the_reports_of_an_earlier_run(string system) =>
        Assert.Contains(
            "Remove-Item reports/",
            Read(system, "nightly.yml").Split("steps:")[1].Split("  - ")[1],
            StringComparison.Ordinal
        );

    private static string Read(string system, string file) =>
        File.ReadAllText(Repository.PathOf("docs", "examples", system, file)).ReplaceLineEndings("\n");
}
