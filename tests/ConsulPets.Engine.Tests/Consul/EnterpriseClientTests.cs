namespace ConsulPets.Engine.Tests.Consul;

/// <summary>The responses follow the types of Consul's API package. They are not recorded.</summary>
public class EnterpriseClientTests
{
    [Theory]
    [InlineData("1.21.4+ent", true)]
    [InlineData("1.21.4", false)]
    public async Task Only_Enterprise_is_asked_for_standby_servers(string build, bool isStandby)
    {
        var agent = new CannedAgent(
            200,
            """{"Servers":[{"ID":"a","Voter":true,"Leader":true},{"ID":"b","Voter":false}]}"""
        );
        agent.Responses["v1/status/leader"] = "\"10.0.0.1:8300\"";
        agent.Responses["v1/agent/members"] =
            $$"""[{"Name":"b","Tags":{"id":"b","role":"consul","build":"{{build}}:abc"},"Status":1}]""";
        agent.Responses["v1/operator/autopilot/state"] =
            """{"RedundancyZones":{"az1":{"Servers":["a","b"],"Voters":["a"],"FailureTolerance":1}}}""";
        Assert.Equal(isStandby, (await ConsulObserver.AskAsync(agent.Client, default, Token)).NeedsNoVote("b"));
    }

    [Fact]
    public async Task Partitions_and_segments_have_their_own_members()
    {
        var agent = new CannedAgent(
            200,
            """[{"Partition":"default","Segment":""},{"Partition":"default","Segment":"alpha"},{"Partition":"web"}]"""
        );
        agent.Responses["v1/agent/members?segment=alpha"] = """[{"Name":"a"}]""";
        agent.Responses["v1/agent/members?partition=web"] = """[{"Name":"w"}]""";
        Assert.Equal(
            [null, "a", "w"],
            (await agent.Client.ReadGossipPoolsAsync(Token)).Select(static pool => pool.Members.SingleOrDefault()?.Name)
        );
    }
}
