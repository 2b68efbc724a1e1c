using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Consul;

/// <summary>Requests about Autopilot and leadership.</summary>
public class AutopilotClientTests
{
    private const string Configuration = """
        {"CleanupDeadServers":true,"LastContactThreshold":"200ms","MaxTrailingLogs":250,"MinQuorum":2,"ServerStabilizationTime":"1m30s","RedundancyZoneTag":"zone",
        "DisableUpgradeMigration":true,"UpgradeVersionTag":"","SettingOfTomorrow":{"deep":[1,2]},"CreateIndex":4,"ModifyIndex":17}
        """;

    internal static AutopilotConfiguration Settings { get; } = ReadAsync(Configuration).GetAwaiter().GetResult();

    private static Task<AutopilotConfiguration> ReadAsync(string document) =>
        new CannedAgent(200, document).Client.ReadAutopilotConfigurationAsync(stale: false, Token);

    [Fact]
    public void Configuration_is_parsed()
    {
        Assert.Equal(
            (true, 250, 2, 17),
            (Settings.CleanupDeadServers, Settings.MaxTrailingLogs, Settings.MinQuorum, Settings.ModifyIndex)
        );
        Assert.Equal(
            (TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(90)),
            (Settings.LastContactThreshold, Settings.ServerStabilizationTime)
        );
    }

    [Fact]
    public async Task Duration_can_be_nanoseconds_and_missing_fields_are_zero()
    {
        Assert.Equal(
            TimeSpan.FromMilliseconds(200),
            (await ReadAsync("""{"LastContactThreshold":200000000}""")).LastContactThreshold
        );
        AutopilotConfiguration empty = await ReadAsync("{}");
        Assert.Equal(
            (false, TimeSpan.Zero, 0, 0),
            (empty.CleanupDeadServers, empty.ServerStabilizationTime, empty.MinQuorum, empty.ModifyIndex)
        );
        Assert.Equal((false, true), (empty.HasMinQuorum, Settings.HasMinQuorum));
    }

    [Fact]
    public async Task Write_compares_the_index_and_keeps_unknown_settings()
    {
        var agent = new CannedAgent(200, "true\n");
        Assert.True(
            await agent.Client.SetAutopilotConfigurationAsync(
                Settings with
                {
                    MinQuorum = 3,
                    LastContactThreshold = TimeSpan.FromSeconds(1),
                },
                Token
            )
        );
        Assert.Equal("PUT v1/operator/autopilot/configuration?cas=17", Assert.Single(agent.Requests));
        JsonObject expected = JsonNode.Parse(Configuration)!.AsObject();
        expected["MinQuorum"] = 3;
        expected["LastContactThreshold"] = "1s";
        expected["ServerStabilizationTime"] = "90s";
        Assert.True(JsonNode.DeepEquals(expected, JsonNode.Parse(agent.Body!)), agent.Body);
    }

    [Fact]
    public async Task Write_returns_false_if_the_configuration_has_changed() =>
        Assert.False(await new CannedAgent(200, "false").Client.SetAutopilotConfigurationAsync(Settings, Token));

    [Fact]
    public async Task Stale_read_sends_the_stale_flag()
    {
        var agent = new CannedAgent(200, Configuration);
        await agent.Client.ReadAutopilotConfigurationAsync(stale: true, Token);
        Assert.Equal("GET v1/operator/autopilot/configuration?stale", Assert.Single(agent.Requests));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(429)]
    public async Task Servers_are_parsed_from_status_200_and_429(int status)
    {
        AutopilotHealthReport verdict = await new CannedAgent(
            status,
            """
            {"Healthy":false,"FailureTolerance":0,"Servers":[
            {"ID":"a","Name":"one","Address":"10.0.0.1:8300","SerfStatus":"alive","Version":"1.8.7","Leader":true,"LastContact":"0s","LastTerm":2,"LastIndex":91,"Healthy":true,"Voter":true,"StableSince":"2026-11-22T20:00:00Z"},
            {"ID":"b","Name":"two","Address":"10.0.0.2:8300","SerfStatus":"failed","Version":"1.8.7","Leader":false,"LastContact":"-1ns","LastTerm":0,"LastIndex":0,"Healthy":false,"Voter":true,"StableSince":"0001-01-01T00:00:00Z"}]}
            """
        ).Client.ReadAutopilotVerdictAsync(Token);
        Assert.Equal((false, 0), (verdict.Healthy, verdict.FailureTolerance));
        ConsulAutopilotServer server = verdict.Servers[0];
        Assert.Equal(
            ("one", "a", "10.0.0.1:8300", "Alive", "1.8.7"),
            (server.Name, server.NodeId, server.Address, server.MemberStatus, server.Version)
        );
        Assert.Equal(
            (true, true, true, TimeSpan.Zero, 91L),
            (server.IsLeader, server.IsVoter, server.Healthy, server.LastContact!.Value, server.LastIndex!.Value)
        );
        ConsulAutopilotServer two = verdict.Servers[1];
        Assert.Equal(("Failed", false), (two.MemberStatus, two.Healthy));
        Assert.Equal((null, null, null), (two.LastContact, two.LastIndex, two.StableSince));
    }

    [Theory]
    [InlineData(404, "404 page not found", ErrorId.LeaderTransferUnsupported)]
    [InlineData(405, "method POST not allowed", ErrorId.LeaderTransferUnsupported)]
    [InlineData(500, "No cluster leader", ErrorId.NoConsulLeader)]
    [InlineData(500, "failed to transfer leadership", ErrorId.ConsulRequestFailed)]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied)]
    [InlineData(429, "", ErrorId.ConsulBusy)]
    [InlineData(200, """{"Success":false}""", ErrorId.ConsulRequestFailed)]
    [InlineData(200, "<html>", ErrorId.NotConsul)]
    public async Task Failed_transfer_has_its_error(int status, string answer, ErrorId errorId) =>
        await FailsAsync(errorId, () => new CannedAgent(status, answer).Client.TransferLeaderAsync("a", Token));

    [Fact]
    public async Task Transfer_sends_the_ID_of_the_successor()
    {
        var agent = new CannedAgent(200, """{"Success":true}""");
        await agent.Client.TransferLeaderAsync("i&d", Token);
        Assert.Equal(
            ("POST v1/operator/raft/transfer-leader?id=i%26d", string.Empty),
            (Assert.Single(agent.Requests), agent.Body)
        );
    }
}
