namespace ConsulPets.Tests.Hosting;

/// <summary>What PowerShell binds from the pipeline and from variables.</summary>
public sealed class PipelineTests : FakeShellTest
{
    /// <summary>Otherwise, the second server would be refused while the first one restarts.</summary>
    [Fact]
    public void Servers_from_the_pipeline_restart_one_after_another()
    {
        Assert.Equal(
            3,
            Shell.Ok("Get-ConsulPet @kube | Restart-ConsulPet -Wait -PassThru -Confirm:$false").Output.Count
        );
        string[] restarted =
        [
            .. Server
                .Writes.Where(static write => write.Path.EndsWith("/eviction", StringComparison.Ordinal))
                .Select(static write => write.Path),
        ];
        Assert.Equal(3, restarted.Distinct().Count());
    }

    /// <summary>An undefined variable must not select the current cluster.</summary>
    [Theory]
    [InlineData("Namespace")]
    [InlineData("Context")]
    [InlineData("KubeConfig")]
    public void Empty_location_is_refused(string parameter)
    {
        ShellResult result = Shell.Run($"Remove-ConsulPetSet consul -{parameter} $undefined -Confirm:$false");
        Assert.Equal("InvalidArgument", result.ErrorId);
        Assert.Empty(Server.Requests);
    }

    /// <summary>
    /// PowerShell binds only the namespace of these objects, so the command would use any pet set in it.
    /// </summary>
    [Theory]
    [InlineData("Get-ConsulPet consul-1 @kube | Test-ConsulQuorum")]
    [InlineData("Get-ConsulPet consul-1 @kube | Move-ConsulLeader")]
    [InlineData("Get-ConsulAutopilot @kube | Set-ConsulAutopilot -MinQuorum 2")]
    [InlineData("Get-ConsulPet consul-1 @kube | Test-ConsulPetSet")]
    public void Object_that_is_not_a_pet_set_is_refused(string command)
    {
        Assert.Equal("InvalidArgument", Shell.Run(command).ErrorId);
        Assert.Empty(Server.Writes);
    }

    [Theory]
    [InlineData("Get-ConsulPet")]
    [InlineData("Get-ConsulMember")]
    public void Name_must_exist_in_only_one_of_the_pet_sets(string command)
    {
        Shell.Ok($"'consul', 'consul' | {command} consul-1 @kube");
        Assert.Single(Shell.Run($"'consul', 'consul' | {command} consul-7 @kube").Errors);
    }
}
