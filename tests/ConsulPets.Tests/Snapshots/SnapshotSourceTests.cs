namespace ConsulPets.Tests.Snapshots;

public sealed class SnapshotSourceTests : SnapshotFilesTest
{
    private static readonly (string, object?) Newer = (
        "newer",
        Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-2.1", "snapshot.snap")
    );

    [Theory]
    [InlineData("Measure-ConsulSnapshot good.snap")]
    [InlineData("Get-ConsulSnapshot good.snap | Measure-ConsulSnapshot")]
    [InlineData("[IO.FileInfo]\"$PWD/good.snap\" | Measure-ConsulSnapshot -Since (Get-ConsulSnapshot good.snap)")]
    [InlineData("Compare-ConsulSnapshot good.snap $newer")]
    [InlineData("Get-ConsulSnapshot good.snap | Compare-ConsulSnapshot -Newer ([IO.FileInfo]$newer)")]
    public void Files_need_no_cluster_and_show_progress(string command)
    {
        Assert.NotEmpty(Shell.Ok($"{In(Folder)}; {command}", Newer).Output);
        Assert.Empty(Server.Requests);
        Assert.Contains(Shell.Host.Progress, static record =>
            record.Activity.StartsWith("Reading", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("Measure-ConsulSnapshot bad.snap", "SnapshotInvalid")]
    [InlineData("Measure-ConsulSnapshot good.snap -Since none.snap", "SnapshotUnreadable")]
    [InlineData("Compare-ConsulSnapshot good.snap bad.snap", "SnapshotInvalid")]
    [InlineData("Compare-ConsulSnapshot good.snap, good.snap good.snap", "InvalidArgument")]
    [InlineData("Compare-ConsulSnapshot good.snap (Get-ConsulPetSet @kube)", "InvalidArgument")]
    public void Wrong_source_returns_nothing(string command, string error)
    {
        ShellResult result = Shell.Run($"{In(Folder)}; {command}");
        Assert.Equal((error, 0), (result.ErrorId, result.Output.Count));
    }

    [Fact]
    public void Swapped_snapshots_cause_one_warning() =>
        Assert.Single(
            Shell
                .Ok(
                    $"{In(Folder)}; Compare-ConsulSnapshot good.snap $newer; Compare-ConsulSnapshot $newer good.snap",
                    Newer
                )
                .Warnings
        );

    [Theory]
    [InlineData("")]
    [InlineData("| Where-Object Kind -ne Key")]
    [InlineData("| Where-Object Kind -eq None")]
    [InlineData("| Select-Object Kind, Name, Change")]
    public void Changes_never_replace_all_data(string filter)
    {
        Server.On("PUT", ".*/v1/txn", 409, """{"Errors":[{"OpIndex":0,"What":"key doesn't exist"}]}""");
        Shell.Run(
            $"{In(Folder)}; Compare-ConsulSnapshot good.snap $newer {filter} | "
                + "Restore-ConsulSnapshot -PetSet consul @kube -Force -WhatIf -TimeoutSeconds 5",
            Newer
        );
        Assert.DoesNotContain("replaces all data", Shell.Host.Screen, StringComparison.Ordinal);
    }
}
