using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Raft;

public class AutopilotPlannerTests
{
    private static readonly AutopilotConfiguration Settings = Given.Autopilot with
    {
        Document = """{"RedundancyZoneTag":"zone","DisableUpgradeMigration":true,"UpgradeVersionTag":""}""",
    };

    private static readonly AutopilotChange Everything = new()
    {
        CleanupDeadServers = false,
        LastContactThreshold = TimeSpan.FromSeconds(1),
        MaxTrailingLogs = 500,
        MinQuorum = 2,
        ServerStabilizationTime = TimeSpan.FromSeconds(20),
    };

    private static string[] Lines(ConsulPetPlan plan) =>
        [.. plan.Steps.Select(static step => $"{step.Action} {step.Target} ({step.Reason})")];

    [Fact]
    public void Each_changed_setting_is_a_step_with_both_values() =>
        Assert.Equal(
            [
                "set CleanupDeadServers to false (was true)",
                "set LastContactThreshold to 1s (was 200ms)",
                "set MaxTrailingLogs to 500 (was 250)",
                "set MinQuorum to 2 (was 0)",
                "set ServerStabilizationTime to 20s (was 10s)",
            ],
            Lines(AutopilotPlanner.Plan("default/consul", Everything, Settings, 3))
        );

    [Fact]
    public void Unchanged_and_unspecified_settings_are_not_steps()
    {
        Assert.Empty(AutopilotPlanner.Plan("t", Everything, Everything.ApplyTo(Settings), 3).Steps);
        AutopilotConfiguration wanted = new AutopilotChange { MinQuorum = 2 }.ApplyTo(Settings);
        Assert.Equal(Settings with { MinQuorum = 2 }, wanted);
        Assert.Equal(Settings, new AutopilotChange().ApplyTo(Settings));
    }

    [Theory]
    [InlineData(2, 3, false, null)]
    [InlineData(3, 3, false, null)]
    [InlineData(4, 3, false, ErrorId.MinQuorumTooLarge)]
    [InlineData(4, 3, true, null)]
    [InlineData(0, 0, false, null)]
    [InlineData(1, 0, false, ErrorId.MinQuorumTooLarge)]
    public void MinQuorum_above_the_number_of_servers_requires_Force(
        int minimum,
        int servers,
        bool force,
        ErrorId? refusal
    ) =>
        Assert.Equal(
            refusal,
            AutopilotPlanner
                .Plan("t", new AutopilotChange { MinQuorum = minimum }, Settings, servers, force)
                .Refusal?.ErrorId
        );

    [Fact]
    public void An_existing_MinQuorum_that_is_too_large_does_not_block_other_changes()
    {
        AutopilotConfiguration settings = Settings with { MinQuorum = 7 };
        Assert.Null(AutopilotPlanner.Plan("t", new AutopilotChange { MaxTrailingLogs = 1 }, settings, 3).Refusal);
        Assert.Null(
            AutopilotPlanner.Plan("t", new AutopilotChange { MaxTrailingLogs = 1, MinQuorum = 7 }, settings, 3).Refusal
        );
    }

    [Fact]
    public void Invalid_values_are_refused_without_a_cluster()
    {
        (AutopilotChange Change, bool IsUsable)[] cases =
        [
            (new(), false),
            (new() { MinQuorum = -1 }, false),
            (new() { MinQuorum = 0 }, true),
            (new() { MaxTrailingLogs = -1 }, false),
            (new() { MaxTrailingLogs = 0 }, true),
            (new() { LastContactThreshold = TimeSpan.Zero }, false),
            (new() { LastContactThreshold = TimeSpan.FromTicks(200) }, false),
            (new() { LastContactThreshold = TimeSpan.FromSeconds(-1) }, false),
            (new() { LastContactThreshold = TimeSpan.FromMilliseconds(1) }, true),
            (new() { ServerStabilizationTime = TimeSpan.Zero }, true),
            (new() { ServerStabilizationTime = TimeSpan.FromTicks(10) }, false),
            (new() { ServerStabilizationTime = TimeSpan.FromSeconds(-1) }, false),
            (new() { CleanupDeadServers = false }, true),
        ];
        Assert.All(cases, static item =>
        {
            PlanRefusal? refusal = AutopilotPlanner.CheckValues(item.Change);
            Assert.Equal(item.IsUsable ? null : ErrorId.AutopilotValueInvalid, refusal?.ErrorId);
            Assert.Equal(refusal, AutopilotPlanner.Plan("t", item.Change, Settings, 3).Refusal);
        });
    }

    [Fact]
    public void The_object_contains_the_configuration_and_the_health()
    {
        ConsulAutopilotServer server(string name, bool healthy = true, bool voter = true, bool leader = false) =>
            new()
            {
                Name = name,
                NodeId = Given.Id(name),
                Address = "10.0.0.1:8300",
                MemberStatus = nameof(ConsulMemberStatus.Alive),
                Version = "1.21.4",
                IsLeader = leader,
                IsVoter = voter,
                Healthy = healthy,
            };
        var verdict = new AutopilotHealthReport(
            false,
            0,
            [server("consul-10", voter: false), server("consul-2", healthy: false), server("consul-1", leader: true)]
        );
        ConsulAutopilot autopilot = AutopilotProjection.ToAutopilot(
            Settings with
            {
                DisableUpgradeMigration = true,
            },
            verdict,
            Given.Healthy()
        );
        Assert.Equal(("consul", "default", "kind"), (autopilot.PetSet, autopilot.Namespace, autopilot.Context));
        Assert.Equal(
            (false, 0, 2, 1),
            (autopilot.Healthy, autopilot.FailureTolerance, autopilot.Voters, autopilot.HealthyVoters)
        );
        Assert.Equal(
            ["consul-1 (leader)", "consul-2 (voter, unhealthy)", "consul-10 (non-voter)"],
            autopilot.Servers.Select(static server => server.ToString())
        );
        Assert.Equal(
            ("zone", true, null),
            (autopilot.RedundancyZoneTag, autopilot.DisableUpgradeMigration, autopilot.UpgradeVersionTag)
        );

        // Autopilot does not report a single server with a new address as the leader.
        ConsulAutopilot lone = AutopilotProjection.ToAutopilot(
            Settings,
            new AutopilotHealthReport(true, 0, [server("consul-0")]),
            Given.Healthy(1)
        );
        Assert.Equal("consul-0 (leader)", Assert.Single(lone.Servers).ToString());

        ConsulAutopilot unjudged = AutopilotProjection.ToAutopilot(Settings, null, null);
        Assert.Equal(
            (null, null, null, null, null),
            (unjudged.PetSet, unjudged.Healthy, unjudged.FailureTolerance, unjudged.Voters, unjudged.HealthyVoters)
        );
        Assert.Empty(unjudged.Servers);
    }
}
