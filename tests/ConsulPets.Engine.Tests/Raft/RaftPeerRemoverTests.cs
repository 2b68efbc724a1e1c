using ConsulPets.Engine.Stale;

namespace ConsulPets.Engine.Tests.Raft;

public class RaftPeerRemoverTests() : FakeClusterTest(TestClock.Skipping())
{
    private static readonly string Lost = FakePetSet.LostPeer;

    private StaleRemover remover = null!;
    private PetSetObservation observation = null!;

    // Each test starts after the removal of a lost peer is planned.
    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Lab.Set.AddLostPeer();
        remover = new StaleRemover(Lab.Cluster);
        (observation, ConsulPetPlan plan) = await remover.PlanAsync(await Lab.WorkloadAsync(), Lost, Token);
        Assert.Null(plan.Refusal);
        Assert.Single(plan.Steps);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Dead_peer_is_removed_after_a_second_observation_five_seconds_later()
    {
        DateTimeOffset planned = Lab.Cluster.Clock.GetUtcNow();
        await remover.RemoveAsync(observation, Lost, Token);
        Assert.True(Lab.Cluster.Clock.GetUtcNow() - planned >= StaleRemover.ConfirmationDelay);
        FakeRequest write = Assert.Single(Lab.Server.Writes);
        Assert.Equal(("DELETE", $"?id={Lost}"), (write.Method, write.Query));
        Assert.Equal(3, Lab.Set.Consul.Peers.Count);
    }

    [Theory]
    [InlineData("alive", ErrorId.RaftPeerIsAlive)]
    [InlineData("alive to one agent only", ErrorId.RaftPeerIsAlive)]
    [InlineData("healthy", ErrorId.RaftPeerIsAlive)]
    [InlineData("another pet fell unhealthy", ErrorId.QuorumWouldBeLost)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    public async Task Change_in_the_second_observation_stops_the_removal(string change, ErrorId errorId)
    {
        var back = new FakeMember("consul-7", "10.244.9.9", Lost);
        Lab.Set.Consul.Change(consul =>
        {
            switch (change)
            {
                case "alive":
                    consul.Members.Add(back);
                    break;
                case "alive to one agent only":
                    consul.Views["consul-2"] = [.. consul.Members, back];
                    break;
                case "healthy":
                    consul.Peers[3] = consul.Peers[3] with { IsHealthy = true };
                    break;
                case "another pet fell unhealthy":
                    consul.Peers[1] = consul.Peers[1] with { IsHealthy = false };
                    break;
                case "no leader":
                    consul.Leader = null;
                    break;
                default:
                    consul.IsFiltered = true;
                    break;
            }
        });
        await FailsAsync(errorId, () => remover.RemoveAsync(observation, Lost, Token));
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Nothing_is_sent_if_it_is_removed_already()
    {
        Lab.Set.Consul.Change(static consul => consul.Peers.RemoveAt(3));
        await remover.RemoveAsync(observation, Lost, Token);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Peer_that_returns_is_reported()
    {
        Lab.Server.On("DELETE", ".*/operator/raft/peer", static call => call.TextAsync(200, string.Empty));
        await FailsAsync(ErrorId.RaftPeerNotRemoved, () => remover.RemoveAsync(observation, Lost, Token));
        Assert.Single(Lab.Server.Writes);
    }

    [Fact]
    public async Task Lost_leader_during_the_removal_is_reported()
    {
        Lab.Server.On("DELETE", ".*/operator/raft/peer", call =>
        {
            Lab.Set.Consul.Change(static consul =>
            {
                consul.Peers.RemoveAt(3);
                consul.Leader = null;
            });
            return call.TextAsync(200, string.Empty);
        });
        ConsulPetsException exception = await FailsAsync(ErrorId.RaftPeerNotRemoved, () =>
            remover.RemoveAsync(observation, Lost, Token)
        );
        Assert.Contains("Cannot check whether", exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied)]
    [InlineData(500, "No cluster leader", ErrorId.NoConsulLeader)]
    [InlineData(500, "rpc error", ErrorId.ConsulRequestFailed)]
    public async Task Failed_removal_has_its_error(int status, string answer, ErrorId errorId)
    {
        Lab.Server.On("DELETE", ".*/operator/raft/peer", call => call.TextAsync(status, answer));
        await FailsAsync(errorId, () => remover.RemoveAsync(observation, Lost, Token));
    }
}
