namespace ConsulPets.Tests.Creation;

public sealed class RemoveConsulPetSetTests : FakeShellTest
{
    [Fact]
    public void Missing_set_does_not_stop_the_others_unless_errors_stop()
    {
        Shell.Ok("Remove-ConsulPetSet @() @kube -Confirm:$false");
        Shell.Run("Remove-ConsulPetSet missing, consul @kube -Confirm:$false -ErrorAction Stop");
        Assert.Empty(Server.Writes);
        Assert.Equal("PetSetNotFound", Shell.Run("Remove-ConsulPetSet missing, consul @kube -Confirm:$false").ErrorId);
        Assert.Contains("Removed default/consul", Shell.Host.Screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Remove-ConsulPetSet $sets")]
    [InlineData("$sets | Remove-ConsulPetSet")]
    [InlineData(
        "Remove-ConsulPetSet ($sets | ForEach-Object { [pscustomobject]@{ Name = $_.Name; "
            + "KubeConfig = $_.KubeConfig } })"
    )]
    public async Task Each_set_is_removed_in_its_own_cluster(string command)
    {
        await using FakeShell other = await FakeShell.StartAsync();
        Shell.Ok(
            $"$sets = (Get-ConsulPetSet @kube), (Get-ConsulPetSet -KubeConfig '{other.Server.KubeConfig}'); "
                + $"{command} -Confirm:$false"
        );
        Assert.All([Server, other.Server], static server =>
            Assert.Single(server.Writes, static write =>
                write.Method == "DELETE" && write.Path.EndsWith("/statefulsets/consul", StringComparison.Ordinal)
            )
        );
    }
}
