namespace ConsulPets.Engine.Tests.Consul;

public class ConsulClientTests
{
    private static ConsulClient Client(int status, string body) => new CannedAgent(status, body).Client;

    [Theory]
    [InlineData(200)]
    [InlineData(429)]
    public async Task Health_is_parsed_from_status_200_and_429(int status)
    {
        IReadOnlyList<ObservedServerHealth> health = await Client(
                status,
                """{"Healthy":false,"Servers":[{"ID":"a","Healthy":true,"Voter":true,"StableSince":"2026-11-22T20:00:00Z"},{"ID":"b","Healthy":false,"Voter":false}]}"""
            )
            .ReadHealthAsync(Token);
        Assert.Equal(
            [
                new("a", true, true, new DateTimeOffset(2026, 11, 22, 20, 0, 0, TimeSpan.Zero)),
                new("b", false, false, null),
            ],
            health
        );
    }

    [Fact]
    public async Task Health_has_times_of_the_local_clock()
    {
        DateTimeOffset start = DateTimeOffset.UtcNow;
        DateTimeOffset there = start.AddMinutes(6);
        var agent = new CannedAgent(
            200,
            $$"""{"Servers":[{"StableSince":"{{there.AddSeconds(-30):O}}"},{"StableSince":"0001-01-01T00:00:00Z"}]}"""
        )
        {
            Date = there,
        };
        IReadOnlyList<ObservedServerHealth> servers = await agent.Client.ReadHealthAsync(Token);
        Assert.InRange(servers[0].StableSince!.Value.AddSeconds(30), start, DateTimeOffset.UtcNow.AddSeconds(1));
        Assert.Equal(DateTimeOffset.MinValue, servers[1].StableSince);
    }

    [Theory]
    [InlineData(429, "", ErrorId.ConsulBusy)]
    [InlineData(429, "rate limit reached", ErrorId.ConsulBusy)]
    [InlineData(
        503,
        "rate limit exceeded for operation that can only be performed by the leader, try again later",
        ErrorId.ConsulBusy
    )]
    [InlineData(500, "No cluster leader", ErrorId.NoConsulLeader)]
    [InlineData(500, "rpc error making call: No cluster leader", ErrorId.NoConsulLeader)]
    [InlineData(500, "Raft leader not found in server lookup mapping", ErrorId.NoConsulLeader)]
    [InlineData(500, "something else", ErrorId.ConsulRequestFailed)]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied)]
    [InlineData(200, "<html>", ErrorId.NotConsul)]
    public async Task Failed_request_has_its_error(int status, string body, ErrorId errorId)
    {
        await FailsAsync(errorId, () => Client(status, body).ReadHealthAsync(Token));
        await FailsAsync(errorId, () => Client(status, body).ReadRaftConfigurationAsync(stale: false, Token));
        await FailsAsync(errorId, () => Client(status, body).ReadMembersAsync(wan: false, Token));
    }

    [Theory]
    [InlineData("members", "node:read")]
    [InlineData("raft", "operator:read")]
    [InlineData("health", "operator:read")]
    [InlineData("self", "agent:read")]
    [InlineData("force-leave", "operator:write")]
    [InlineData("remove", "operator:write")]
    [InlineData("autopilot", "operator:read")]
    [InlineData("verdict", "operator:read")]
    [InlineData("set autopilot", "operator:write")]
    [InlineData("transfer", "operator:write")]
    public async Task Permission_error_names_the_required_permission(string what, string permission)
    {
        ConsulClient client = Client(403, "Permission denied: token with AccessorID 'x' lacks permission");
        ConsulPetsException exception = await FailsAsync(ErrorId.ConsulPermissionDenied, () => what switch
            {
                "members" => client.ReadMembersAsync(wan: false, Token),
                "raft" => client.ReadRaftConfigurationAsync(stale: true, Token),
                "health" => client.ReadHealthAsync(Token),
                "self" => client.ReadIdentityAsync(Token),
                "force-leave" => client.ForceLeaveAsync("a", prune: true, Token),
                "autopilot" => client.ReadAutopilotConfigurationAsync(stale: false, Token),
                "verdict" => client.ReadAutopilotVerdictAsync(Token),
                "set autopilot" => client.SetAutopilotConfigurationAsync(AutopilotClientTests.Settings, Token),
                "transfer" => client.TransferLeaderAsync("a", Token),
                _ => client.RemoveRaftPeerAsync("a", Token),
            });
        Assert.Contains(permission, exception.RecommendedAction, StringComparison.Ordinal);
        Assert.Contains("lacks permission", exception.Message, StringComparison.Ordinal);
    }

    /// <summary>Raft moves the log into a snapshot when it reads a <c>peers.json</c>.</summary>
    [Theory]
    [InlineData(2, 50, 2, 40, 50)]
    [InlineData(0, 0, 2, 50, 50)]
    public async Task Data_of_a_server_ends_with_its_log_or_its_snapshot(
        int term,
        int index,
        int snapshotTerm,
        int snapshotIndex,
        int end
    )
    {
        string raft =
            $"\"last_log_term\":\"{term}\",\"last_log_index\":\"{index}\",\"last_snapshot_term\":\"{snapshotTerm}\",\"last_snapshot_index\":\"{snapshotIndex}\"";
        ObservedServer server = await Client(200, $"{{\"Stats\":{{\"raft\":{{{raft}}}}}}}").ReadServerAsync(Token);
        Assert.Equal(new RaftLog(2, end), server.Log);
    }

    [Fact]
    public async Task Flag_is_sent_only_if_it_is_true()
    {
        var agent = new CannedAgent(200, "[]");
        ConsulClient client = agent.Client;
        await client.ForceLeaveAsync("a/b c", prune: false, Token);
        await client.ForceLeaveAsync("a", prune: true, Token);
        await client.ReadMembersAsync(wan: false, Token);
        await client.ReadMembersAsync(wan: true, Token);
        await client.ReadRaftConfigurationAsync(stale: false, Token);
        await client.ReadRaftConfigurationAsync(stale: true, Token);
        await client.RemoveRaftPeerAsync("i&d", Token);
        Assert.Equal(
            [
                "PUT v1/agent/force-leave/a%2Fb%20c",
                "PUT v1/agent/force-leave/a?prune",
                "GET v1/agent/members",
                "GET v1/agent/members?wan=1",
                "GET v1/operator/raft/configuration",
                "GET v1/operator/raft/configuration?stale",
                "DELETE v1/operator/raft/peer?id=i%26d",
            ],
            agent.Requests
        );
    }

    [Theory]
    [InlineData(500, "agent: No node found with name 'x'", false)]
    [InlineData(404, "No node found with name 'x'", false)]
    [InlineData(200, "", true)]
    public async Task Force_leave_returns_whether_the_member_was_known(int status, string body, bool wasKnown) =>
        Assert.Equal(wasKnown, await Client(status, body).ForceLeaveAsync("x", prune: true, Token));

    [Theory]
    [InlineData(500, "id \"x\" was not found in the Raft configuration", false)]
    [InlineData(200, "", true)]
    public async Task Remove_peer_returns_whether_Raft_had_it(int status, string body, bool wasThere) =>
        Assert.Equal(wasThere, await Client(status, body).RemoveRaftPeerAsync("x", Token));

    [Fact]
    public async Task Members_and_peers_are_parsed()
    {
        (IReadOnlyList<ObservedMember> members, bool isFiltered) = await new CannedAgent(
            200,
            """[{"Name":"a","Addr":"10.0.0.1","Port":8301,"Status":4,"Tags":{"role":"consul","id":"i","build":"1.21.4:abc","dc":"dc9"},"ProtocolCur":2}]""",
            isFiltered: true
        ).Client.ReadMembersAsync(wan: false, Token);
        ObservedMember member = Assert.Single(members);
        Assert.True(isFiltered);
        Assert.Equal(
            ("a", "10.0.0.1", 8301, ConsulMemberStatus.Failed, 2),
            (member.Name, member.Address, member.Port, member.Status, member.Protocol)
        );
        Assert.Equal(("i", true, "1.21.4", "dc9"), (member.NodeId, member.IsServer, member.Build, member.Datacenter));
        IReadOnlyList<ObservedPeer> peers = await Client(
                200,
                """{"Servers":[{"ID":"i","Node":"a","Address":"10.0.0.1:8300","Leader":true,"ProtocolVersion":"3","Voter":true,"LastIndex":0}]}"""
            )
            .ReadRaftConfigurationAsync(false, Token);
        Assert.Equal([new("i", "a", "10.0.0.1:8300", true, true, "3", null)], peers);
    }
}
