namespace ConsulPets.Tests.Raft;

public sealed class MoveConsulLeaderTests : FakeShellTest
{
    [Fact]
    public void PassThru_returns_the_new_leader()
    {
        Assert.Equal("consul-2", Shell.Ok("(Move-ConsulLeader @kube -To consul-2 -PassThru).Name").Output.Single().ToString());
        Assert.Equal("consul-0", Shell.Ok("(Get-ConsulPetSet consul @kube | Move-ConsulLeader -PassThru).Name").Output.Single().ToString());
    }
}
