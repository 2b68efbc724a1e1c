namespace ConsulPets.Tests.Operations;

public sealed class SnapshotPathTests : RevisionsTest
{
    private static readonly byte[] Earlier = File.ReadAllBytes(
        Repository.PathOf("tests", "released", "0.2", "snapshot.snap")
    );
    private static readonly byte[] Present = File.ReadAllBytes(
        Repository.PathOf("tests", "released", "0.4", "snapshot.snap")
    );

    private string Folder => Directory.CreateDirectory(Path.Combine(Server.Folder, "snapshots")).FullName;

    private string Asked => Path.Combine(Folder, "before.snap");

    private string Other => Assert.Single(Directory.GetFiles(Folder).Except([Asked]));

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Server.On("GET", ".*/v1/snapshot", static call => call.Context.Response.Body.WriteAsync(Present).AsTask());
    }

    [Theory]
    [InlineData($"-Image {OldImage}-ubi")]
    [InlineData("-Label @{ team = 'a' }")]
    public void Snapshot_is_saved_without_a_new_version(string change)
    {
        Assert.Contains(
            "save a snapshot of",
            Shell.Show($"Update-ConsulPetSet consul @kube {change} -SnapshotPath '{Asked}' -WhatIf"),
            StringComparison.Ordinal
        );
        Update(change);
        Assert.Equal(Present, File.ReadAllBytes(Asked));
    }

    [Theory]
    [InlineData("new/daily/before.snap")]
    [InlineData("new/daily/")]
    public void Missing_folder_is_created_unless_the_command_only_plans(string path)
    {
        string command = $"Update-ConsulPetSet consul @kube -Label @{{ team = 'a' }} -SnapshotPath '{Folder}/{path}'";
        Shell.Ok($"{command} -WhatIf");
        Assert.Empty(Directory.GetDirectories(Folder));
        Shell.Run($"{command} -Force -ReplacePods -TimeoutSeconds 1 -Confirm:$false");
        Assert.Equal(
            Present,
            File.ReadAllBytes(Assert.Single(Directory.GetFiles(Path.Combine(Folder, "new", "daily"))))
        );
    }

    [Fact]
    public void Path_that_cannot_be_written_stops_only_an_upgrade()
    {
        File.WriteAllText(Asked, "a file instead of a folder");
        string options =
            $"@kube -SnapshotPath '{Asked}/before.snap' -Force -ReplacePods -TimeoutSeconds 1 -Confirm:$false";
        Assert.Equal("SnapshotUnwritable", Shell.Run($"Update-ConsulPetSet consul -Image {New} {options}").ErrorId);
        Assert.Single(Shell.Run($"Update-ConsulPetSet consul -Label @{{ team = 'a' }} {options}").Warnings);
        Assert.Equal("a", (string?)Set.Workload["spec"]!["template"]!["metadata"]!["labels"]!["team"]);
    }

    [Theory]
    [InlineData("Update-ConsulPetSet consul -Label @{ team = 'a' }")]
    [InlineData("Update-ConsulPetSet consul -ServerConfig @{ log_level = 'TRACE' }")]
    public void Script_that_stops_at_warnings_changes_nothing_if_the_path_cannot_be_written(string command)
    {
        File.WriteAllText(Asked, "a file instead of a folder");
        string before = Set.Workload.ToJsonString();
        ShellResult result = Shell.Run(
            $"{command} @kube -SnapshotPath '{Asked}/before.snap' -TimeoutSeconds 1 -WarningAction Stop -Confirm:$false"
        );
        Assert.Equal("ActionPreferenceStop", result.ErrorId);
        Assert.Contains("-SnapshotPath", Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Equal(before, Set.Workload.ToJsonString());
    }

    [Fact]
    public void Snapshot_that_cannot_be_written_is_reported_before_the_change_and_in_the_result()
    {
        File.WriteAllText(Asked, "a file instead of a folder");
        Shell.Ok(
            $"Update-ConsulPetSet consul @kube -Label @{{ team = 'a' }} -SnapshotPath '{Asked}/before.snap' "
                + "-Verbose -Confirm:$false -Force"
        );
        Assert.Matches(
            "(?s)WARNING: Cannot save a snapshot.*: written: .*Updated default/consul. No snapshot was saved",
            Shell.Host.Screen
        );
    }

    [Theory]
    [InlineData("Continue", null)]
    [InlineData("Stop", "ActionPreferenceStop")]
    public void Debug_asks_no_question_about_the_warning_or_the_progress(string preference, string? error)
    {
        File.WriteAllText(Asked, "a file instead of a folder");
        string command =
            $"Update-ConsulPetSet consul @kube -Label @{{ team = 'a' }} -SnapshotPath '{Asked}/before.snap' "
            + "-Debug -Confirm:$false -Force";
        ShellResult result = Shell.Run($"$WarningPreference = '{preference}'; {command}");
        Assert.Equal(error, result.ErrorId);
        Assert.Single(result.Warnings);
        Assert.Empty(Shell.Host.Questions);
    }

    [Fact]
    public void File_of_an_upgrade_stays_if_another_change_has_the_same_path()
    {
        File.WriteAllBytes(Asked, Earlier);
        Update("-Label @{ team = 'a' }");
        Assert.Equal([Earlier, Present], [File.ReadAllBytes(Asked), File.ReadAllBytes(Other)]);
    }

    [Fact]
    public void File_of_an_earlier_attempt_gets_another_name()
    {
        File.WriteAllBytes(Asked, Earlier);
        Update($"-Image {New}");
        Assert.Equal([Present, Earlier], [File.ReadAllBytes(Asked), File.ReadAllBytes(Other)]);
        Assert.Contains(Other, Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Fact]
    public void Other_file_is_refused_before_the_prompt_of_an_upgrade()
    {
        File.WriteAllText(Asked, "notes");
        Refused($"Update-ConsulPetSet consul -Image {New} -SnapshotPath '{Asked}'", "SnapshotExists");
    }

    [Fact]
    public void Update_with_nothing_to_do_says_that_it_saves_no_snapshot() =>
        Assert.Contains(
            "No snapshot was saved",
            Shell.Show($"Update-ConsulPetSet consul @kube -Image {OldImage} -SnapshotPath '{Asked}'"),
            StringComparison.Ordinal
        );

    // No controller completes the rollout here.
    private void Update(string change) =>
        Shell.Run(
            $"Update-ConsulPetSet consul @kube {change} -SnapshotPath '{Asked}' -Force -ReplacePods "
                + "-TimeoutSeconds 1 -Confirm:$false"
        );
}
