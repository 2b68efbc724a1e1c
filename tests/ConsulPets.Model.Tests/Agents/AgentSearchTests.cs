using System.Net;
using ConsulPets.Agents;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Agents;

/// <summary>When a command looks for client agents, and which ones it asks.</summary>
public sealed class AgentSearchTests
{
    private static readonly ObservedMember Agent = Given.Member("agent", address: "10.1.0.9").Tagged("role", "node");
    private static readonly PetSetObservation OneServer = Given.Healthy(1);

    [Fact]
    public void Several_servers_lose_their_agents_only_in_a_resumption()
    {
        PetSetObservation set = Given.Healthy(2).Plus(Agent);

        Assert.True(AgentRules.CanLoseAgents(OperationKind.Resume, set));
        Assert.True(AgentRules.CanLoseAgents(OperationKind.Restart, Interrupted(set, OperationKind.Resume)));
        Assert.False(AgentRules.CanLoseAgents(OperationKind.Restart, set));
        Assert.False(AgentRules.CanLoseAgents(OperationKind.Suspend, OneServer.Plus(Agent)));
    }

    [Fact]
    public void Only_server_can_lose_agents_unless_it_shows_that_it_has_none()
    {
        Assert.False(CanLose(OneServer));
        Assert.True(CanLose(OneServer.Plus(Agent)));
        Assert.True(CanLose(OneServer.NoConsul()));
        Assert.True(CanLose(OneServer.Consul(static consul => consul with { FilteredByAcls = true })));
        Assert.True(CanLose(Interrupted(OneServer, OperationKind.Restart)));

        static bool CanLose(PetSetObservation set) => AgentRules.CanLoseAgents(OperationKind.Restart, set);
    }

    [Fact]
    public void Restart_waits_for_an_only_server_that_can_have_agents()
    {
        Assert.True(AgentRules.MustWaitForServer(OneServer.Plus(Agent)));
        Assert.True(AgentRules.MustWaitForServer(Interrupted(OneServer, OperationKind.Restart)));
        Assert.False(AgentRules.MustWaitForServer(OneServer.NoConsul()));
        Assert.False(AgentRules.MustWaitForServer(Given.Healthy().Plus(Agent)));
    }

    [Fact]
    public void Agents_join_early_while_a_resumed_set_with_a_leader_grows()
    {
        OperationState resume = State(OperationKind.Resume);

        Assert.True(AgentRules.CanJoinEarly(OneServer, resume));
        Assert.False(AgentRules.CanJoinEarly(Given.Healthy(), resume));
        Assert.False(AgentRules.CanJoinEarly(OneServer.NoLeader(), resume));
        Assert.False(AgentRules.CanJoinEarly(OneServer.Workload(static set => set with { Replicas = 0 }), resume));
        Assert.False(AgentRules.CanJoinEarly(OneServer, State(OperationKind.Resize)));
    }

    [Fact]
    public void Candidates_are_the_recent_agents_first_and_no_server_or_previous_address()
    {
        KnownAgent[] history =
        [
            Known("old") with
            {
                IsRecent = false,
            },
            Known("consul-7"),
            Known("agent"),
            Known("lost"),
        ];

        List<KnownAgent> candidates = AgentRules.GetCandidates(history, OneServer.Plus(Agent));

        Assert.Equal(
            ["lost 10.1.0.1", "agent 10.1.0.9", "old 10.1.0.1"],
            candidates.Select(static agent => $"{agent.Name} {agent.Address.Address}")
        );
    }

    [Fact]
    public void Agent_is_from_a_copy_only_if_no_original_volume_knows_it()
    {
        KnownAgent copied = Known("lost") with { IsFromCopy = true };

        Assert.False(Assert.Single(AgentRules.GetCandidates([copied, Known("lost")], OneServer)).IsFromCopy);
    }

    [Fact]
    public void Agents_that_only_a_copy_knows_have_not_used_the_set()
    {
        KnownAgent copied = Known("copied") with { IsFromCopy = true };
        var answer = new GossipAnswer(GossipAnswerKind.Members) { Members = [Agent] };

        Assert.False(AgentRules.HaveUsed(OneServer, [copied], answer));
        Assert.True(AgentRules.HaveUsed(OneServer, [copied, Known("own")], answer));
    }

    [Theory]
    [InlineData(ConsulMemberStatus.Alive, true)]
    [InlineData(ConsulMemberStatus.Failed, false)]
    public void Agents_have_used_the_set_if_its_own_claim_records_a_live_one(ConsulMemberStatus status, bool haveUsed)
    {
        ObservedClaim claim = OneServer.Claims[0];
        PetSetObservation set = OneServer with
        {
            Claims = [claim with { AgentRecord = new(claim.Uid, null, [Agent.NodeId!]) }],
        };
        var answer = new GossipAnswer(GossipAnswerKind.Members)
        {
            Members = [Given.Member("other"), Agent with { Status = status }],
        };

        Assert.Equal(haveUsed, AgentRules.HaveUsed(set, [], answer));
    }

    [Fact]
    public void Agent_is_gone_if_it_is_old_and_silent_or_if_another_agent_of_the_set_has_its_address()
    {
        IReadOnlyList<ObservedMember> servers = Given.Healthy().Consul!.Members;
        var ids = new HashSet<string>();
        var other = new GossipAnswer(GossipAnswerKind.Members) { Members = [servers[0], Agent] };

        Assert.Equal(
            AgentState.Gone,
            AgentRules.Classify(Known("old") with { IsRecent = false }, new(GossipAnswerKind.NotAsked), servers, ids)
        );
        Assert.Equal(AgentState.Gone, AgentRules.Classify(Known("lost"), other, servers, ids));
    }

    [Theory]
    [InlineData(nameof(AgentState.Connected), "^$")]
    [InlineData(nameof(AgentState.Lost), "have lost the servers.*Restart these agents.$")]
    [InlineData(nameof(AgentState.OfOriginal), "can be a copy.*agent/join/10.1.0.1:8301")]
    public void Join_is_suggested_only_for_the_agents_of_an_original(string state, string expected)
    {
        var states = new Dictionary<KnownAgent, AgentState> { [Known("agent")] = Enum.Parse<AgentState>(state) };

        string? warning = AgentRules.DescribeLostAgents(states, OneServer.Workload);

        Assert.NotEqual(string.Empty, warning);
        Assert.Matches(expected, warning ?? string.Empty);
    }

    private static KnownAgent Known(string name) => new(name, IPEndPoint.Parse("10.1.0.1:8301"));

    private static OperationState State(OperationKind kind) => Given.State(kind, new(1, 0, false, "template"), to: 3);

    private static PetSetObservation Interrupted(PetSetObservation set, OperationKind kind) =>
        set.Workload(workload => workload with { HasOperation = true, Operation = State(kind) });
}
