using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Raft;

public sealed class RemoveConsulRaftPeerTests : FakeShellTest
{
    [Fact]
    public void Only_dead_peers_are_removed()
    {
        Shell.Host.Clock = TestClock.Skipping();
        Set.AddLostPeer();
        ShellResult result = Shell.Run("Get-ConsulRaftPeer @kube | Remove-ConsulRaftPeer -Confirm:$false -PassThru");
        Assert.Equal(FakePetSet.LostPeer, Assert.Single(result.Output).Properties["NodeId"].Value);
        Assert.Equal(3, result.Errors.Count);
        Assert.All(result.Errors, static error =>
            Assert.StartsWith("RaftPeerIsAlive,", error.FullyQualifiedErrorId, StringComparison.Ordinal)
        );
        Assert.Equal(3, Set.Consul.Peers.Count);
        Assert.Single(Server.Writes);
    }

    [Fact]
    public void Removed_peer_from_the_pipeline_is_ignored()
    {
        Set.AddLostPeer();
        PSObject lost = Shell.Ok("Get-ConsulRaftPeer @kube | Where-Object Known -eq $false").Output.Single();
        Set.Consul.Change(static consul => consul.Peers.RemoveAt(3));
        Shell.Ok("$lost | Remove-ConsulRaftPeer -Confirm:$false", ("lost", lost));
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void Peer_from_an_address_is_rejected()
    {
        PSObject peer = Shell.Ok("Get-ConsulRaftPeer @kube").Output[0];
        peer.BaseObject.GetType().GetProperty("PetSet")!.SetValue(peer.BaseObject, null);
        ShellResult result = Shell.Run("$peer | Remove-ConsulRaftPeer -Confirm:$false", ("peer", peer));
        Assert.Equal("RaftPeerHasNoPetSet", result.ErrorId);
    }
}
