using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Consul;

/// <summary>Without a leader, a running server can hold a request for longer than its timeout.</summary>
public sealed class HeldRequestTests
{
    private const string Self = "v1/agent/self";
    private const string Leader = "v1/status/leader";

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Server_without_a_leader_is_read_although_it_holds_a_request(int timeouts)
    {
        CannedAgent agent = CreateServer(leader: string.Empty);
        agent.Timeouts[Self] = timeouts;

        ObservedServer server = await agent.Client.ReadServerAsync(Token);

        Assert.Equal(new RaftLog(2, 42), server.Log);
    }

    [Theory]
    [InlineData("", Self, 5)]
    [InlineData("", Leader, 1)]
    [InlineData("", "v1/agent/members", 1)]
    [InlineData("10.0.0.1:8300", Self, 1)]
    public async Task Server_is_asked_again_only_while_it_has_no_leader_and_answers_other_requests(
        string leader,
        string heldPath,
        int attempts
    )
    {
        CannedAgent agent = CreateServer(leader);
        agent.Timeouts[Self] = 9;
        agent.Timeouts[heldPath] = 9;

        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() =>
            agent.Client.ReadServerAsync(Token)
        );

        Assert.Equal(ErrorId.PodUnreachable, error.ErrorId);
        Assert.Equal(attempts, agent.Requests.Count(static request => request == $"GET {Self}"));
    }

    // Prefetched copies would time out together, and use up all attempts.
    [Fact]
    public async Task Next_observation_does_not_prefetch_the_repeated_requests()
    {
        CannedAgent agent = CreateServer(leader: string.Empty);
        agent.Timeouts[Self] = 2;
        var history = new ReadHistory();
        using (new ReadAhead(history, Token))
        {
            await agent.Client.ReadServerAsync(Token);
        }

        Assert.Distinct(history.Reads.Select(static read => read.Key));
    }

    [Fact]
    public async Task Diagnosis_of_an_error_has_time_to_ask_each_server_and_to_wait_for_a_held_request()
    {
        var clock = DeadlineClock.Use();
        await using FakeClusterFixture fixture = await FakeClusterFixture.StartAsync(replicas: 3);
        var error = new ConsulPetsException(ErrorId.PodUnreachable, "It is silent.", Advice.UnknownCause, "consul-0");
        ObservedWorkload workload = await fixture.WorkloadAsync();

        await new PetSetChecker(fixture.Cluster).ExplainAsync(error, workload, "Get-ConsulMember", [], Token);

        Assert.Contains(TimeSpan.FromSeconds(45), clock.Timeouts);
    }

    private static CannedAgent CreateServer(string leader) =>
        new(200, "[]", route: ConsulRoute.ApiProxy)
        {
            Responses =
            {
                [Leader] = $"\"{leader}\"",
                [Self] = """{"Stats":{"raft":{"last_log_term":"2","last_log_index":"42"}}}""",
            },
        };
}
