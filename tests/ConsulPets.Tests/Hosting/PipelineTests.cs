namespace ConsulPets.Tests.Hosting;

/// <summary>What PowerShell binds from the pipeline and from variables.</summary>
public sealed class PipelineTests
{
    /// <summary>Otherwise, the second server would be refused while the first one restarts.</summary>
    [Fact]
    public async Task Servers_from_the_pipeline_restart_one_after_another()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        Assert.Equal(3, fake.Shell.Ok("Get-ConsulPet @kube | Restart-ConsulPet -Wait -PassThru -Confirm:$false").Output.Count);
        string[] restarted =
        [
            .. fake.Server.Writes.Where(static write => write.Path.EndsWith("/eviction", StringComparison.Ordinal)).Select(static write => write.Path),
        ];
        Assert.Equal(3, restarted.Distinct().Count());
    }

    /// <summary>An undefined variable must not select the current cluster.</summary>
    [Theory]
    [InlineData("Namespace")]
    [InlineData("Context")]
    [InlineData("KubeConfig")]
    public async Task Empty_location_is_refused(string parameter)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        ShellResult result = fake.Shell.Run($"Remove-ConsulPetSet consul -{parameter} $undefined -Confirm:$false");
        Assert.Equal("InvalidArgument", result.ErrorId);
        Assert.Empty(fake.Server.Requests);
    }

    /// <summary>PowerShell binds only the namespace of these objects, so the command would use any pet set in it.</summary>
    [Theory]
    [InlineData("Get-ConsulPet consul-1 @kube | Test-ConsulQuorum")]
    [InlineData("Get-ConsulPet consul-1 @kube | Move-ConsulLeader")]
    [InlineData("Get-ConsulAutopilot @kube | Set-ConsulAutopilot -MinQuorum 2")]
    [InlineData("Get-ConsulPet consul-1 @kube | Test-ConsulPetSet")]
    public async Task Object_that_is_not_a_pet_set_is_refused(string command)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        Assert.Equal("InvalidArgument", fake.Shell.Run(command).ErrorId);
        Assert.Empty(fake.Server.Writes);
    }

    [Theory]
    [InlineData("Get-ConsulPet")]
    [InlineData("Get-ConsulMember")]
    public async Task Name_must_exist_in_only_one_of_the_pet_sets(string command)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        fake.Shell.Ok($"'consul', 'consul' | {command} consul-1 @kube");
        Assert.Single(fake.Shell.Run($"'consul', 'consul' | {command} consul-7 @kube").Errors);
    }
}
