namespace ConsulPets.Engine.Tests.Consul;

/// <summary>
/// Responses of real Consul 1.22.0 servers. Of <c>agent-self.json</c>, only the parts that the module reads are kept.
/// </summary>
public class RecordedConsulTests
{
    private static readonly DateTimeOffset StableSince = new(2026, 12, 17, 14, 27, 32, TimeSpan.Zero);

    [Theory]
    [InlineData("consul-0", "e28b2f62-4c3e-23ed-3d1a-245a6bc0a55a", "10.244.2.147", false, 90_624)]
    [InlineData("consul-1", "f542e84d-f58d-85f9-d1be-8cab29001c5f", "10.244.3.110", true, 0)]
    [InlineData("consul-2", "3f1e1fee-3995-03ab-0af5-5c36b7cd9ccf", "10.244.1.135", false, 31_746)]
    public async Task Server_is_parsed_from_each_response(
        string name,
        string id,
        string host,
        bool isLeader,
        long lastContactTicks
    )
    {
        (IReadOnlyList<ObservedMember> members, bool isFiltered) = await Client("agent-members.json")
            .ReadMembersAsync(wan: false, Token);
        ObservedMember member = Assert.Single(members, member => member.Name == name);
        Assert.Equal(
            (id, host, $"{host}:8300", $"{host}:8301"),
            (member.NodeId, member.Address, member.RaftAddress, member.GossipAddress)
        );
        Assert.Equal(
            (ConsulMemberStatus.Alive, true, "1.22.0", "dc1"),
            (member.Status, member.IsServer, member.Build, member.Datacenter)
        );
        Assert.False(isFiltered);

        IReadOnlyList<ObservedPeer> peers = await Client("raft-configuration.json")
            .ReadRaftConfigurationAsync(stale: false, Token);
        Assert.Contains(new ObservedPeer(id, name, $"{host}:8300", isLeader, true, "3", 26), peers);
        Assert.Contains($"{host}:8300", await Client("status-peers.json").ReadRaftAddressesAsync(Token));
        Assert.Contains(
            new ObservedServerHealth(id, true, true, StableSince, LastIndex: 26),
            await Client("autopilot-health.json").ReadHealthAsync(Token)
        );

        AutopilotHealthReport verdict = await Client("autopilot-health.json").ReadAutopilotVerdictAsync(Token);
        ConsulAutopilotServer server = Assert.Single(verdict.Servers, server => server.Name == name);
        Assert.Equal((true, 1, 3), (verdict.Healthy, verdict.FailureTolerance, verdict.Servers.Count));
        Assert.Equal(
            (id, $"{host}:8300", "Alive", "1.22.0"),
            (server.NodeId, server.Address, server.MemberStatus, server.Version)
        );
        Assert.Equal(
            (isLeader, true, true, 26L),
            (server.IsLeader, server.IsVoter, server.Healthy, server.LastIndex!.Value)
        );
        Assert.Equal(
            (TimeSpan.FromTicks(lastContactTicks), StableSince.LocalDateTime),
            (server.LastContact!.Value, server.StableSince!.Value)
        );
    }

    [Fact]
    public async Task Agent_is_parsed()
    {
        Assert.Equal(
            ("e28b2f62-4c3e-23ed-3d1a-245a6bc0a55a", "10.244.2.147"),
            await Client("agent-self.json").ReadIdentityAsync(Token)
        );
        Assert.True((await Client("agent-self.json").ReadLeaveAndReloadSettingsAsync(Token)).Leaves);
    }

    [Fact]
    public async Task Autopilot_configuration_is_parsed()
    {
        AutopilotConfiguration settings = await Client("autopilot-configuration.json")
            .ReadAutopilotConfigurationAsync(stale: false, Token);
        Assert.Equal(
            (true, 250, true, 2, 4),
            (
                settings.CleanupDeadServers,
                settings.MaxTrailingLogs,
                settings.HasMinQuorum,
                settings.MinQuorum,
                settings.ModifyIndex
            )
        );
        Assert.Equal(
            (TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10)),
            (settings.LastContactThreshold, settings.ServerStabilizationTime)
        );
    }

    [Fact]
    public async Task Leadership_transfer_needs_the_method_POST()
    {
        await Client("transfer-leader.txt", "POST").TransferLeaderAsync("id", Token);
        await FailsAsync(ErrorId.LeaderTransferUnsupported, () =>
            Client("transfer-leader.txt", "PUT").TransferLeaderAsync("id", Token)
        );
    }

    [Theory]
    [InlineData("/v1/operator/raft/configuration", "anonymous token lacks permission 'operator:read'", "operator:read")]
    [InlineData(
        "/v1/agent/self",
        "anonymous token lacks permission 'agent:read' on \"consul-consul-server-0\"",
        "agent:read"
    )]
    [InlineData("/v1/operator/keyring", "anonymous token lacks permission 'keyring:read'", "keyring:read")]
    public async Task Permission_error_has_the_reason_once_and_the_permission(
        string path,
        string reason,
        string permission
    )
    {
        ConsulClient client = Client("permission-denied.txt", $"GET {path} ");
        ConsulPetsException exception = await FailsAsync(ErrorId.ConsulPermissionDenied, () => path switch
            {
                "/v1/agent/self" => client.ReadIdentityAsync(Token),
                "/v1/operator/keyring" => client.ReadGossipPoolsAsync(Token),
                _ => client.ReadRaftConfigurationAsync(stale: false, Token),
            });
        Assert.Equal($"Consul on 'consul-0' denied the request: {reason}.", exception.Message);
        Assert.Equal(
            $"Use -Token to specify an ACL token with the permission {permission}.",
            exception.RecommendedAction
        );
    }

    private static ConsulClient Client(string file) => new CannedAgent(200, Read(file)).Client;

    /// <summary>
    /// Returns a client that receives the response to a request in a file of requests, each with the status line, the
    /// headers, and the body.
    /// </summary>
    private static ConsulClient Client(string file, string request)
    {
        string[] response = Read(file)[Read(file).IndexOf(request, StringComparison.Ordinal)..].Split('\n');
        int status = int.Parse(response[1].Split(' ')[1], System.Globalization.CultureInfo.InvariantCulture);
        return new CannedAgent(status, response.SkipWhile(static line => line.Length > 0).Skip(1).First()).Client;
    }

    private static string Read(string file) =>
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", file))
            .ReplaceLineEndings("\n");
}
