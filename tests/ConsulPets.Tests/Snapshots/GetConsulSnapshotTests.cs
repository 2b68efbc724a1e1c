namespace ConsulPets.Tests.Snapshots;

public sealed class GetConsulSnapshotTests : SnapshotFilesTest
{
    [Theory]
    [InlineData("Get-ConsulSnapshot good.snap", "good")]
    [InlineData("Get-ConsulSnapshot *", "[1] bad good")]
    [InlineData("Get-ConsulSnapshot none*", "")]
    [InlineData("'good.snap', 'bad.snap' | Get-ConsulSnapshot", "bad good")]
    [InlineData(
        "$ExecutionContext.InvokeProvider.ChildItem.Get('*.snap', $false) | Get-ConsulSnapshot",
        "[1] bad good"
    )]
    [InlineData("Get-ConsulSnapshot -LiteralPath '[1].snap'", "[1]")]
    [InlineData("Get-ConsulSnapshot good.snap | Get-ConsulSnapshot", "good")]
    public void Files_are_found_as_users_expect(string command, string expected)
    {
        string[] names =
        [
            .. Shell
                .Ok($"{In(Folder)}; {command}")
                .Output.Select(static item => Path.GetFileNameWithoutExtension($"{item}"))
                .Order(),
        ];
        Assert.Equal(expected, string.Join(' ', names));
    }

    [Fact]
    public void Damaged_file_is_an_object_and_a_missing_one_is_an_error()
    {
        ShellResult result = Shell.Run(
            $"Get-ConsulSnapshot '{Folder}/none.snap', '{Folder}/bad.snap', '{Folder}/good.snap'"
        );
        Assert.Equal("SnapshotUnreadable", result.ErrorId);
        Assert.Equal([false, true], result.Output.Select(static item => (bool)item.Properties["IsValid"].Value));
        Assert.NotNull(result.Output[0].Properties["Problem"].Value);
        Assert.Equal("consul", result.Output[1].Properties["PetSet"].Value);
    }
}
