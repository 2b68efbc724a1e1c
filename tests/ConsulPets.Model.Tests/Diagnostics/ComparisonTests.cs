using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenTrouble;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ComparisonTests
{
    private const string Error = "2026-12-26T03:13:36.031Z [ERROR] agent: ";

    private static readonly PetSetObservation Troubled = Given
        .Healthy()
        .NotReadyFor(90, "consul-1")
        .Unhealthy("consul-1");

    [Fact]
    public void Setting_that_only_the_unhealthy_server_has_is_named_and_those_of_each_server_are_not()
    {
        PetSetObservation set = Troubled.Reporting(static pod =>
            new() { ["NodeName"] = pod, ["ServerPort"] = pod == "consul-1" ? "8400" : "8300" }
        );

        Assert.Equal(
            ["consul-1 differs from the healthy servers: its setting ServerPort is 8400 instead of 8300."],
            set.CauseOf()!.Facts
        );
    }

    [Fact]
    public void Other_template_is_named_without_its_hash() =>
        Assert.Equal(
            "consul-1 differs from the healthy servers: it has another Pod template.",
            Troubled.Outdated("consul-0", "consul-2").CauseOf()!.Facts[0]
        );

    [Theory]
    [InlineData(false, "Pulled", true, false)]
    [InlineData(false, "Pulling", true, true)]
    [InlineData(false, "DNSConfigForming", false, false)]
    [InlineData(true, "FailedMount", false, false)]
    [InlineData(true, "Unhealthy", false, true)]
    public void Event_is_quoted_only_if_it_can_explain_the_trouble(
        bool runs,
        string reason,
        bool isNormal,
        bool isQuoted
    )
    {
        PetSetObservation set = runs
            ? Troubled
            : Troubled.Pod("consul-1", static pod => pod with { Running = false, Containers = [] });

        Cause cause = set.CauseOf(
            new()
            {
                Warnings =
                [
                    new("consul-1", reason, "its story", isNormal),
                    new("consul-1", "Pulling", "old story", true),
                ],
            }
        )!;

        Assert.Equal(isQuoted, cause.Text.Contains(isNormal ? "story" : "its story", StringComparison.Ordinal));
    }

    [Fact]
    public void Unknown_cause_suggests_no_restart_of_another_server()
    {
        PetSetObservation set = Given
            .Healthy(5)
            .Pod("consul-2", static pod =>
                pod with
                {
                    Containers = [new("consul", true, Given.Now.AddHours(-1), 0, null, null)],
                }
            )
            .Unhealthy("consul-1")
            .Unhealthy("consul-2");

        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput.Of(set).Diagnosed().Run();

        Assert.Equal(["consul-2"], checks[0].Target);
        Assert.Equal("Get-ConsulDiagnostic consul", checks[0].Fix);
        Assert.DoesNotContain(checks, static check =>
            check.Fix?.StartsWith("Restart-ConsulPet consul-1", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void Value_that_can_be_secret_is_not_shown()
    {
        PetSetObservation set = Troubled.Reporting(static pod =>
            new() { ["Telemetry.URL"] = pod == "consul-1" ? "http://a/hush" : "http://b" }
        );

        Assert.Equal(
            ["consul-1 differs from the healthy servers: its setting Telemetry.URL differs."],
            set.CauseOf()!.Facts
        );
    }

    [Fact]
    public void Without_a_healthy_server_the_one_that_stands_out_is_named()
    {
        PetSetObservation set = Given
            .Healthy()
            .NoLeader()
            .NotReadyFor(90, "consul-0", "consul-1", "consul-2")
            .Reporting(static pod => new() { ["BootstrapExpect"] = pod == "consul-2" ? "5" : "3" });

        Assert.Contains(
            "consul-2 differs from the other servers: its setting BootstrapExpect is 5 instead of 3.",
            set.CauseOf()!.Facts
        );
    }

    [Fact]
    public void Other_datacenter_is_a_cause_without_a_line_in_the_log()
    {
        Cause cause = Troubled
            .Member("consul-1", static member => member.Tagged("dc", "dc2"))
            .Reporting(static _ => [])
            .CauseOf()!;

        Assert.Equal(CauseKind.DatacenterDiffers, cause.Kind);
        Assert.EndsWith(
            "consul-1 reports that its datacenter is dc2 instead of dc1.",
            cause.Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Other_gossip_key_is_a_cause_without_a_line_in_the_log()
    {
        var keys = new Dictionary<string, string>
        {
            ["consul-0"] = "a",
            ["consul-1"] = "b",
            ["consul-2"] = "a",
        };

        Assert.Equal(CauseKind.GossipKeyDiffers, Troubled.CauseOf(new() { GossipKeys = keys })!.Kind);
    }

    [Fact]
    public void Line_that_healthy_servers_have_too_is_not_quoted_unless_it_is_about_the_unhealthy_one()
    {
        LogTail own = Log(
            "consul-1",
            $"{Error}telemetry sink 1 is down\n{Error}telemetry sink 2 is down\n{Error}stream reset"
        ).Logs[0];
        LogTail other = Log(
            "consul-0",
            $"{Error}telemetry sink 3 is down\n{Error}handshake with {Troubled.Pods[1].PodIP}:8300 failed"
        ).Logs[0];

        Assert.Equal(
            [
                "Only consul-1 logs: \"stream reset\".",
                $"consul-0 logs about consul-1: \"handshake with {Troubled.Pods[1].PodIP}:8300 failed\".",
            ],
            Troubled.CauseOf(new() { Logs = [own, other] })!.Facts
        );
    }

    [Theory]
    [InlineData(10_000, "consul-1 trails the leader by 586 entries.")]
    [InlineData(
        20,
        "consul-1 trails the leader by 586 entries. The leader has deleted some, "
            + "because it keeps only 20 entries before its snapshot."
    )]
    public void Follower_that_hears_the_leader_and_trails_it_is_not_restarted(int kept, string detail)
    {
        PetSetObservation set = Troubled.Reporting(_ => new() { ["RaftTrailingLogs"] = $"{kept}" });
        set = set with
        {
            Servers =
            [
                .. set.Servers.Select(static server =>
                    server with
                    {
                        Log = new(2, server.Pod == "consul-1" ? 114 : 700),
                        SnapshotIndex = 690,
                    }
                ),
            ],
        };

        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput.Of(set).Diagnosed().Run();

        Assert.Equal(("CatchUp", "FallsBehind"), (checks[0].Name, checks[0].Cause));
        Assert.StartsWith(detail, checks[0].Detail, StringComparison.Ordinal);
        Assert.Equal(kept == 20, checks[0].Detail.Contains("raft_trailing_logs", StringComparison.Ordinal));
        Assert.DoesNotContain(checks, static check =>
            check.Fix?.StartsWith("Restart", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void Port_is_not_blocked_for_a_server_that_hears_the_leader_again()
    {
        PetSetObservation set = Troubled
            .Member("consul-1", static member => member.Tagged("port", "8300"))
            .Pod("consul-0", static pod => pod with { Containers = Troubled.Pods[1].Containers });
        Evidence log = Log(
            "consul-0",
            string.Join('\n', Enumerable.Repeat($"{Error}dial tcp {set.Pods[1].PodIP}:8300: i/o timeout", 3))
        );

        Assert.Equal(CauseKind.RaftPortBlocked, set.CauseOf(log)!.Kind);
        Assert.NotEqual(CauseKind.RaftPortBlocked, set.Reporting(static _ => []).CauseOf(log)!.Kind);
    }
}
