using System.Management.Automation;

namespace ConsulPets.Tests.Snapshots;

/// <summary>Snapshot files in the pipeline.</summary>
public sealed class GetConsulSnapshotTests : FakeShellTest, IDisposable
{
    private static readonly string Recorded = Repository.PathOf("tests", "ConsulPets.Engine.Tests", "Recorded", "consul-1.22", "snapshot.snap");
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-snapshots-").FullName;

    public GetConsulSnapshotTests()
    {
        Directory.CreateDirectory(Path.Combine(folder, "older"));
        File.Copy(Recorded, Path.Combine(folder, "good.snap"));
        File.Copy(Recorded, Path.Combine(folder, "[1].snap"));
        File.WriteAllText(Path.Combine(folder, "bad.snap"), "not a snapshot");
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("Get-ConsulSnapshot good.snap", "good")]
    [InlineData("Get-ConsulSnapshot *", "[1] bad good")]
    [InlineData("Get-ConsulSnapshot none*", "")]
    [InlineData("'good.snap', 'bad.snap' | Get-ConsulSnapshot", "bad good")]
    [InlineData("$ExecutionContext.InvokeProvider.ChildItem.Get('*.snap', $false) | Get-ConsulSnapshot", "[1] bad good")]
    [InlineData("Get-ConsulSnapshot -LiteralPath '[1].snap'", "[1]")]
    [InlineData("Get-ConsulSnapshot good.snap | Get-ConsulSnapshot", "good")]
    public void Files_are_found_as_users_expect(string command, string expected)
    {
        string[] names = [.. Shell.Ok($"{In(folder)}; {command}").Output.Select(static item => Path.GetFileNameWithoutExtension($"{item}")).Order()];
        Assert.Equal(expected, string.Join(' ', names));
    }

    [Fact]
    public void Damaged_file_is_an_object_and_a_missing_one_is_an_error()
    {
        ShellResult result = Shell.Run($"Get-ConsulSnapshot '{folder}/none.snap', '{folder}/bad.snap', '{folder}/good.snap'");
        Assert.Equal("SnapshotUnreadable", result.ErrorId);
        Assert.Equal([false, true], result.Output.Select(static item => (bool)item.Properties["IsValid"].Value));
        Assert.NotNull(result.Output[0].Properties["Problem"].Value);
        Assert.Equal("consul", result.Output[1].Properties["PetSet"].Value);
    }

    [Fact]
    public async Task Saved_file_is_named_after_the_pet_set_and_the_time()
    {
        byte[] content = await File.ReadAllBytesAsync(Recorded);
        Server.On("GET", ".*/v1/snapshot", call => call.Context.Response.Body.WriteAsync(content).AsTask());
        string location = In(Path.Combine(folder, "older"));
        Shell.Ok($"{location}; Get-ConsulPetSet @kube | Save-ConsulSnapshot -WhatIf");
        Assert.Empty(Directory.GetFiles(Path.Combine(folder, "older")));
        PSObject saved = Shell.Ok($"{location}; Get-ConsulPetSet @kube | Save-ConsulSnapshot").Output.Single();
        Assert.Matches("/older/consul-[0-9]{8}T[0-9]{6}Z\\.snap$", $"{saved}");

        // An object from Get-ConsulSnapshot has no namespace.
        const string Again = "$saved, (Get-ConsulSnapshot $saved.Path) | Save-ConsulSnapshot -Path again.snap -Force @kube";
        Assert.Equal(["consul", "consul"], Shell.Ok($"{location}; {Again}", ("saved", saved)).Output.Select(static item => item.Properties["PetSet"].Value));
        Assert.Equal("InvalidArgument", Shell.Run("Save-ConsulSnapshot consul @kube -Namespace $undefined").ErrorId);
    }

    [Theory]
    [InlineData("consul ./good.snap")]
    [InlineData("default/consul $PWD/good.snap")]
    [InlineData("consul -Path good.snap")]
    [InlineData("good.snap consul")]
    [InlineData("good.snap -PetSet consul")]
    [InlineData("good.snap -Session (Connect-ConsulPetSet consul @kube)")]
    public void Restore_accepts_the_pet_set_before_or_after_the_file(string arguments)
    {
        File.WriteAllText(Path.Combine(folder, "consul"), "the program");
        File.Copy(Repository.PathOf("tests", "released", "0.2", "snapshot.snap"), Path.Combine(folder, "good.snap"), overwrite: true);
        Shell.Ok($"{In(folder)}; Restore-ConsulSnapshot {arguments} @kube -Force -WhatIf");
        Assert.Contains("restore good.snap (replaces all data of consul)", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul ./none.snap", "none.snap'")]
    [InlineData("(Get-ConsulPetSet @kube) ./good.snap", "ConsulPets.ConsulPetSet")]
    public void Restore_names_the_wrong_argument(string arguments, string expected)
    {
        ShellResult result = Shell.Run($"{In(folder)}; Restore-ConsulSnapshot {arguments} @kube -WhatIf");
        Assert.Contains(expected, Assert.Single(result.Errors).Exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("$backup | Restore-ConsulSnapshot")]
    [InlineData("Restore-ConsulSnapshot $backup")]
    [InlineData("Restore-ConsulSnapshot -Backup $backup")]
    public void Plan_for_a_backup_is_for_its_pet_set_and_writes_nothing(string command)
    {
        Shell.Ok($"$backup = [ConsulPets.ConsulBackup]@{{ Name = 'old.snap'; PetSet = 'consul'; Namespace = 'default' }}; {command} @kube -WhatIf");
        Assert.Contains("restore old.snap (replaces all data of consul)", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Contains("Scheduled backups are not enabled.", Shell.Host.Screen, StringComparison.Ordinal);
        Assert.Empty(Server.Writes);
    }

    // The tests' sessions have no Set-Location.
    private static string In(string folder) => $"$null = $ExecutionContext.SessionState.Path.SetLocation('{folder}')";
}
