using ConsulPets.Engine.Stale;

namespace ConsulPets.Engine.Tests.Stale;

public class StaleRemoverTests() : FakeClusterTest(TestClock.Skipping())
{
    private async Task<(StaleRemover Remover, ObservedWorkload Workload, StalePet Stale)> FindOneAsync()
    {
        var remover = new StaleRemover(Lab.Cluster);
        ObservedWorkload workload = await Lab.WorkloadAsync();
        return (remover, workload, Assert.Single(await remover.FindAsync(workload, TimeSpan.FromSeconds(5), Token)));
    }

    private string[] ConsulWrites() =>
        [
            .. Lab.Server.Writes.Select(static write =>
                $"{write.Method} "
                + $"{write.PathAndQuery[(write.PathAndQuery.IndexOf("/v1/", 12, StringComparison.Ordinal) + 4)..]}"
            ),
        ];

    [Fact]
    public async Task Stale_member_is_removed()
    {
        Lab.Set.AddStaleMember(3, isPeer: true);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Assert.Empty(Lab.Server.Writes);
        await remover.RemoveAsync(stale, workload, Token);
        Assert.Equal(["PUT agent/force-leave/consul-3?prune"], ConsulWrites());
        Assert.DoesNotContain(Lab.Set.Consul.Members, static member => member.Name == "consul-3");
        Assert.Equal(3, Lab.Set.Consul.Peers.Count);
    }

    [Theory]
    [InlineData("1.10.12:a", true)]
    [InlineData("1.11.0:a", false)]
    public async Task Old_Consul_removes_a_WAN_member_itself(string build, bool isRefused)
    {
        Lab.Set.Consul.Members[0] = Lab.Set.Consul.Members[0] with { Build = build };
        Lab.Set.Consul.WanMembers.Add(new FakeMember("consul-7.dc1", "10.0.0.77", "gone", Status: 4));
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Exception? failure = await Record.ExceptionAsync(() => remover.RemoveAsync(stale, workload, Token));
        Assert.Equal(isRefused ? ErrorId.StaleMemberNotRemoved : null, ((ConsulPetsException?)failure)?.ErrorId);
        Assert.Equal(isRefused, Lab.Server.Writes.Count == 0);
    }

    [Fact]
    public async Task Remaining_Raft_peer_is_removed_after_the_member()
    {
        Lab.Set.Consul.LeaderReconciles = false;
        string id = Lab.Set.AddStaleMember(3, isPeer: true).NodeId;
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        await remover.RemoveAsync(stale, workload, Token);
        Assert.Equal(["PUT agent/force-leave/consul-3?prune", $"DELETE operator/raft/peer?id={id}"], ConsulWrites());
        Assert.Equal(3, Lab.Set.Consul.Peers.Count);
    }

    /// <summary>
    /// Gossip does not reach every agent in time. On a busy machine, the first agent had removed the member, and
    /// another still listed it.
    /// </summary>
    [Fact]
    public async Task Member_is_removed_from_the_list_of_every_agent()
    {
        FakeMember stale = Lab.Set.AddStaleMember(3);
        Lab.Set.Consul.Views["consul-2"] = [.. Lab.Set.Consul.Members];
        (StaleRemover remover, ObservedWorkload workload, StalePet found) = await FindOneAsync();
        await remover.RemoveAsync(found, workload, Token);
        Assert.DoesNotContain(stale, Lab.Set.Consul.Views["consul-2"]);
    }

    [Fact]
    public async Task Member_that_is_alive_again_is_not_removed()
    {
        Lab.Set.AddStaleMember(3);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Lab.Set.Consul.Change(static consul => consul.Members[3] = consul.Members[3] with { Status = 1 });
        ConsulPetsException exception = await FailsAsync(ErrorId.MemberNotStale, () =>
            remover.RemoveAsync(stale, workload, Token)
        );
        Assert.Same(stale, exception.Target);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Nothing_is_sent_if_it_is_removed_already()
    {
        Lab.Set.AddStaleMember(3);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Lab.Set.Consul.Change(static consul => consul.Members.RemoveAt(3));
        await remover.RemoveAsync(stale, workload, Token);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Removal_times_out_if_the_member_stays()
    {
        Lab.Set.AddStaleMember(3);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Lab.Server.On("PUT", ".*/force-leave/.*", static call => call.TextAsync(200, string.Empty));
        await FailsAsync(ErrorId.StaleMemberNotRemoved, () => remover.RemoveAsync(stale, workload, Token));
    }

    [Fact]
    public async Task Nothing_is_removed_without_a_leader()
    {
        Lab.Set.AddStaleMember(3);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Lab.Set.Consul.Fail(1, 2);
        await FailsAsync(ErrorId.NoConsulLeader, () => remover.RemoveAsync(stale, workload, Token));
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Removal_continues_after_an_election()
    {
        FakeConsul consul = Lab.Set.Consul;
        consul.LeaderReconciles = false;
        Lab.Set.AddStaleMember(3, isPeer: true);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        string? leader = consul.Leader;
        int asked = 0;
        Lab.Server.On("PUT", ".*/force-leave/consul-3", call =>
        {
            consul.Leader = null;
            return consul.AnswerAsync("consul-0", "agent/force-leave/consul-3", call);
        });
        Lab.Server.On("GET", ".*/status/peers", call =>
        {
            // Only an agent without a leader is asked for this. After all three, the next check finds the leader again.
            consul.Leader = ++asked == 3 ? leader : consul.Leader;
            return consul.AnswerAsync("consul-0", "status/peers", call);
        });
        await remover.RemoveAsync(stale, workload, Token);
        Assert.Equal(3, consul.Peers.Count);
    }

    [Fact]
    public async Task Unused_volume_is_deleted_without_its_member()
    {
        Lab.Set.AddClaim(4);
        (StaleRemover remover, ObservedWorkload workload, StalePet stale) = await FindOneAsync();
        Assert.Equal((StalePetKind.Volume, "data-consul-4"), (stale.Kind, stale.Name));
        await remover.RemoveAsync(stale, workload, Token);
        Assert.Equal(
            ["DELETE /api/v1/namespaces/default/persistentvolumeclaims/data-consul-4"],
            Lab.Server.Writes.Select(static write => write.ToString())
        );
    }

    [Theory]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("unreachable", ErrorId.ConsulUnreachable)]
    public async Task Search_fails_if_the_state_is_unknown(string state, ErrorId errorId)
    {
        Lab.Set.AddStaleMember(3);
        Lab.Set.Consul.IsFiltered = state == "filtered";
        Lab.Set.DeadPods.UnionWith(state == "unreachable" ? ["consul-0", "consul-1", "consul-2"] : []);
        ObservedWorkload workload = await Lab.WorkloadAsync();
        await FailsAsync(errorId, () =>
            new StaleRemover(Lab.Cluster).FindAsync(workload, TimeSpan.FromSeconds(5), Token)
        );
    }

    [Fact]
    public async Task Search_needs_a_second_observation_only_to_confirm()
    {
        ObservedWorkload workload = await Lab.WorkloadAsync();
        var remover = new StaleRemover(Lab.Cluster);
        Assert.Empty(await remover.FindAsync(workload, TimeSpan.FromSeconds(5), Token));
        Assert.DoesNotContain(Lab.Server.Requests, static request =>
            request.Path.EndsWith("/statefulsets/consul", StringComparison.Ordinal)
        );
        Lab.Set.AddStaleMember(3);
        Lab.Server.On("GET", "/apis/apps/v1/namespaces/default/statefulsets/consul", call =>
        {
            Lab.Set.Consul.Change(static consul => consul.Members[3] = consul.Members[3] with { Status = 1 });
            return call.AnswerAsync(Lab.Set.Workload);
        });
        Assert.Empty(await remover.FindAsync(workload, TimeSpan.FromSeconds(5), Token));
    }
}
