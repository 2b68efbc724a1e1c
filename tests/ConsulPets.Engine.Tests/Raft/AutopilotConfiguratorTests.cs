using ConsulPets.Engine.Raft;
using ConsulPets.Raft;

namespace ConsulPets.Engine.Tests.Raft;

public class AutopilotConfiguratorTests : FakeClusterTest
{
    private const string Path = "/operator/autopilot/configuration";

    private async Task<AutopilotConfigurator> ConfiguratorAsync()
    {
        PetSetObservation observation = await Lab.ObserveAsync();
        return new AutopilotConfigurator(Lab.Cluster.Agent(observation), observation.Consul!, observation);
    }

    [Fact]
    public async Task Configuration_and_health_are_one_object()
    {
        Lab.Set.Consul.Peers[1] = Lab.Set.Consul.Peers[1] with { IsHealthy = false };
        ConsulAutopilot autopilot = await (await ConfiguratorAsync()).ReadAsync(Token);
        Assert.Equal(
            (true, 2, 250L, false, 0, 3, 2),
            (
                autopilot.CleanupDeadServers,
                autopilot.MinQuorum,
                autopilot.MaxTrailingLogs,
                autopilot.Healthy!.Value,
                autopilot.FailureTolerance!.Value,
                autopilot.Voters!.Value,
                autopilot.HealthyVoters!.Value
            )
        );
        Assert.Equal(
            ["consul-0 (leader)", "consul-1 (voter, unhealthy)", "consul-2 (voter)"],
            autopilot.Servers.Select(static server => server.ToString())
        );
    }

    [Fact]
    public async Task Without_a_leader_the_configuration_is_read_stale_and_cannot_be_changed()
    {
        Lab.Set.Consul.Leader = null;
        AutopilotConfigurator configurator = await ConfiguratorAsync();
        ConsulAutopilot autopilot = await configurator.ReadAsync(Token);
        Assert.Equal(2, autopilot.MinQuorum);
        Assert.Null(autopilot.Healthy);

        // Without a leader, Consul holds a request that is not stale for 7 s.
        Assert.DoesNotContain(Lab.Server.Requests, static request =>
            request.Path.EndsWith("/autopilot/health", StringComparison.Ordinal)
            || (request.Path.EndsWith(Path, StringComparison.Ordinal) && request.Query != "?stale")
        );
        await FailsAsync(ErrorId.NoConsulLeader, () =>
            configurator.PlanAsync(new AutopilotChange { MinQuorum = 1 }, false, Token)
        );
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Only_specified_settings_change()
    {
        AutopilotConfigurator configurator = await ConfiguratorAsync();
        var change = new AutopilotChange { MinQuorum = 3, ServerStabilizationTime = TimeSpan.FromSeconds(15) };
        (AutopilotConfiguration settings, ConsulPetPlan plan) = await configurator.PlanAsync(change, false, Token);
        Assert.Equal(["3", "15s"], plan.Steps.Select(static step => step.Target));
        Assert.Empty(Lab.Server.Writes);
        await configurator.WriteAsync(change, settings, Token);
        Assert.Equal(("?cas=4", "PUT"), (Assert.Single(Lab.Server.Writes).Query, Lab.Server.Writes[0].Method));
        Assert.Equal(
            (3, "15s", "200ms", 250, true, true),
            (
                (int)Lab.Set.Consul.Autopilot["MinQuorum"]!,
                (string)Lab.Set.Consul.Autopilot["ServerStabilizationTime"]!,
                (string)Lab.Set.Consul.Autopilot["LastContactThreshold"]!,
                (int)Lab.Set.Consul.Autopilot["MaxTrailingLogs"]!,
                (bool)Lab.Set.Consul.Autopilot["CleanupDeadServers"]!,
                (bool)Lab.Set.Consul.Autopilot["DisableUpgradeMigration"]!
            )
        );
    }

    [Theory]
    [InlineData(9, ErrorId.AutopilotChanged)]
    [InlineData(3, null)]
    public async Task Concurrent_change_is_not_overwritten_and_an_equal_one_is_accepted(int theirs, ErrorId? errorId)
    {
        AutopilotConfigurator configurator = await ConfiguratorAsync();
        var change = new AutopilotChange { MinQuorum = 3 };
        (AutopilotConfiguration settings, _) = await configurator.PlanAsync(change, false, Token);
        Lab.Set.Consul.Change(consul => (consul.Autopilot["MinQuorum"], consul.Autopilot["ModifyIndex"]) = (theirs, 5));
        Task write() => configurator.WriteAsync(change, settings, Token);
        if (errorId is null)
        {
            await write();
        }
        else
        {
            Assert.Equal(ErrorKind.ResourceBusy, (await FailsAsync(errorId.Value, write)).Kind);
        }

        Assert.Equal(theirs, (int)Lab.Set.Consul.Autopilot["MinQuorum"]!);
    }

    [Fact]
    public async Task MinQuorum_is_limited_by_the_replicas_of_the_set()
    {
        await UseNewClusterAsync(5);
        Lab.Set.Consul.Peers.RemoveAt(4);
        AutopilotConfigurator configurator = await ConfiguratorAsync();
        Assert.Null((await configurator.PlanAsync(new AutopilotChange { MinQuorum = 5 }, false, Token)).Plan.Refusal);
        Assert.Equal(
            ErrorId.MinQuorumTooLarge,
            (await configurator.PlanAsync(new AutopilotChange { MinQuorum = 6 }, false, Token)).Plan.Refusal?.ErrorId
        );
        Assert.Null((await configurator.PlanAsync(new AutopilotChange { MinQuorum = 6 }, true, Token)).Plan.Refusal);
    }

    [Theory]
    [InlineData(500, "No cluster leader", ErrorId.NoConsulLeader)]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied)]
    [InlineData(429, "", ErrorId.ConsulBusy)]
    [InlineData(500, "rpc error", ErrorId.ConsulRequestFailed)]
    public async Task Failed_write_has_its_error(int status, string answer, ErrorId errorId)
    {
        AutopilotConfigurator configurator = await ConfiguratorAsync();
        var change = new AutopilotChange { MinQuorum = 3 };
        (AutopilotConfiguration settings, _) = await configurator.PlanAsync(change, false, Token);
        Lab.Server.On("PUT", ".*" + Path, call => call.TextAsync(status, answer));
        await FailsAsync(errorId, () => configurator.WriteAsync(change, settings, Token));
        Assert.Equal(2, (int)Lab.Set.Consul.Autopilot["MinQuorum"]!);
    }
}
