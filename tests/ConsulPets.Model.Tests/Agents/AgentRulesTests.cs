using System.Net;
using ConsulPets.Agents;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Agents;

public sealed class AgentRulesTests
{
    private static readonly KnownAgent Known = new("agent", IPEndPoint.Parse("10.1.0.9:8301"));
    private static readonly ObservedMember Agent = Member("agent", "10.1.0.9", "node", "agent-id");
    private static readonly ObservedMember Server = Member("consul-0", "10.1.0.2", "consul", "server-id");

    [Fact]
    public void Agent_that_reports_another_server_is_not_called_lost()
    {
        var states = new Dictionary<KnownAgent, AgentState> { [Known] = AgentState.KnowsPreviousServer };

        string? warning = AgentRules.DescribeLostAgents(states, Given.Healthy().Workload);

        Assert.Matches("^These client agents still report.*If 'default/consul' is a copy", warning);
    }

    [Fact]
    public void History_has_the_last_address_of_each_member_that_did_not_end()
    {
        string[] lines =
        [
            "alive: old 10.1.0.1:8301",
            "alive: moved 10.1.0.2:8301",
            "leave",
            "alive: moved [fd00::2]:9301",
            "alive: ended 10.1.0.3:8301",
            "not-alive: ended",
            "leave",
            "alive: incomplete",
        ];

        Assert.Equal(
            [new("old", IPEndPoint.Parse("10.1.0.1:8301"), false), new("moved", IPEndPoint.Parse("[fd00::2]:9301"))],
            KnownAgent.ParseGossipHistory(string.Join('\n', lines))
        );
    }

    [Fact]
    public void Agent_is_lost_without_a_live_server()
    {
        Assert.Equal(AgentState.Lost, StateWith(Agent, Server with { Status = ConsulMemberStatus.Failed }));
        Assert.Equal(AgentState.Connected, StateWith(Agent, Server));
    }

    [Fact]
    public void Agent_of_another_server_with_the_same_name_is_foreign() =>
        Assert.Equal(AgentState.Foreign, StateWith(Agent, Member("consul-0", "10.1.0.2", "consul", "other-id")));

    [Fact]
    public void Another_agent_or_a_server_at_the_address_is_foreign()
    {
        Assert.Equal(AgentState.Foreign, StateWith(Agent with { Name = "other" }));
        Assert.Equal(AgentState.Foreign, StateWith(Member("agent", "10.1.0.9", "consul", "agent-id")));
    }

    [Fact]
    public void Set_on_copied_volumes_does_not_take_the_agents_of_the_original() =>
        Assert.Equal(AgentState.KnowsPreviousServer, StateWith(Agent, Server with { Address = "10.1.0.3" }));

    [Fact]
    public void Agent_that_cannot_be_asked_is_a_problem_only_if_the_servers_lack_it()
    {
        var answer = new GossipAnswer(GossipAnswerKind.NotAsked);
        HashSet<string> ids = [];

        Assert.Equal(AgentState.Unproven, AgentRules.Classify(Known, answer, [Server], ids));
        Assert.Equal(AgentState.Connected, AgentRules.Classify(Known, answer, [Server, Agent], ids));
    }

    [Fact]
    public void Member_that_accepts_no_connection_is_connected()
    {
        var answer = new GossipAnswer(GossipAnswerKind.NoConnection);

        Assert.Equal(AgentState.Connected, AgentRules.Classify(Known, answer, [Server, Agent], new HashSet<string>()));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(500, true)]
    public void Connected_agent_stands_for_the_others_only_in_a_large_pool(int size, bool applies)
    {
        var answer = new GossipAnswer(GossipAnswerKind.Members) { Members = [.. Enumerable.Repeat(Agent, size)] };

        Assert.Equal(applies, AgentRules.AppliesToPool(Known, answer, AgentState.Connected));
        Assert.True(AgentRules.AppliesToPool(Known, answer, AgentState.Lost));
    }

    [Fact]
    public void Agent_at_the_address_of_a_stopped_server_is_not_taken_for_that_server()
    {
        var answer = new GossipAnswer(GossipAnswerKind.Members) { Members = [Server, Agent] };
        GossipAnswer agentAnswer = answer with { Members = [Server, Agent with { Address = Server.Address }] };
        KnownAgent server = Assert.Single(AgentRules.GetServers(answer));

        Assert.True(AgentRules.IsFromServer(server, answer));
        Assert.False(AgentRules.IsFromServer(server, agentAnswer));
    }

    [Fact]
    public void Only_an_unknown_server_of_a_growing_set_with_agents_is_announced()
    {
        Assert.Equal("consul-1", Find(2, Agent));
        Assert.Null(Find(2));
        Assert.Null(Find(0, Agent));
        Assert.Null(Find(2, Agent, Server with { Name = "consul-1", Status = ConsulMemberStatus.Leaving }));

        static string? Find(int replicas, params ObservedMember[] members)
        {
            PetSetObservation set = Given.Healthy(1);
            set = set with { Consul = set.Consul! with { Members = [Server, .. members] } };
            return AgentRules.FindServerToAnnounce(set, replicas);
        }
    }

    private static AgentState StateWith(params ObservedMember[] members)
    {
        var answer = new GossipAnswer(GossipAnswerKind.Members) { Members = members };
        return AgentRules.Classify(Known, answer, [Server], new HashSet<string> { "server-id" });
    }

    private static ObservedMember Member(string name, string address, string role, string id)
    {
        var tags = new Dictionary<string, string> { ["role"] = role, ["id"] = id };
        return new(name, address, 8301, ConsulMemberStatus.Alive, tags, Protocol: 2);
    }
}
