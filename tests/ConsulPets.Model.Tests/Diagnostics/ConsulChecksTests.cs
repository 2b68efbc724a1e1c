using ConsulPets.Diagnostics;
using ConsulPets.Keys;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class ConsulChecksTests
{
    [Theory]
    [InlineData(1, "Quorum")]
    [InlineData(2, "Quorum,Size")]
    [InlineData(3, "")]
    [InlineData(4, "Size")]
    [InlineData(5, "")]
    [InlineData(7, "")]
    [InlineData(9, "Size")]
    public void Healthy_set_has_only_warnings_about_its_size(int replicas, string warned)
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput.Healthy(replicas).Run();
        Assert.Equal(
            warned.Split(',', StringSplitOptions.RemoveEmptyEntries),
            checks
                .Where(static check => check.Result is not (CheckResult.Passed or CheckResult.Skipped))
                .Select(static check => check.Name)
                .Order()
        );
        Assert.DoesNotContain(checks, static check => check.Result is CheckResult.Failed or CheckResult.Unknown);
        Assert.Equal(
            PetSetChecks.Names.Except(["ColdStart", "Data", "Applications", "Mesh"]).Order(),
            checks.Select(static check => check.Name).Order()
        );
        Assert.True(PetSetChecks.IsSuccess(checks));
    }

    /// <summary>A server that has left, and knows only itself since it returned.</summary>
    internal static PetSetObservation Alone(PetSetObservation set, string server) =>
        set.Is(server, ConsulMemberStatus.Left).Peer(server, static _ => null) with
        {
            Servers =
            [
                .. set
                    .Pods.Select(pod =>
                        GivenServers.Survivor(pod.Name, voters: ["consul-0", "consul-1"]) with
                        {
                            Leader = "10.0.0.1:8300",
                        }
                    )
                    .Select(report =>
                        report.Pod == server
                            ? report with
                            {
                                Leader = null,
                                AliveMemberIds = [Given.Id(server)],
                                JoinAddresses = [$"{server}.consul"],
                            }
                            : report
                    ),
            ],
        };

    [Fact]
    public void Healthy_DaemonSet_passes_every_check() =>
        Assert.All(CheckInput.HealthyDaemonSet().Run(), static check => Assert.Matches("Passed|Skipped", check.Result));

    private static readonly Dictionary<string, int> Key = new() { ["old"] = 3 };

    internal static readonly Dictionary<
        string,
        (Func<CheckInput, CheckInput> Make, string Check, string Result, string Detail, string? Fix)
    > Problems = new()
    {
        ["unreachable"] = (
            static a => a.WithObservation(static observation => observation.NoConsul("connection refused")),
            "Consul",
            CheckResult.Failed,
            "connection refused",
            "Get-ConsulPetLog consul -Pet consul-0 -Tail 50"
        ),
        ["without a valid token"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static c => c with { FilteredByAcls = true }) with
                    {
                        TokenProblem = "The Secret 's' is empty.",
                    }
                ),
            "Consul",
            CheckResult.Unknown,
            "The Secret 's' is empty. Specify a token with -Token. If you have no valid token, "
                + "see docs/runbooks/acl-token.md",
            "Test-ConsulPetSet consul -Token (Read-Host -AsSecureString)"
        ),
        ["no leader because of expired certificates"] = (
            static a => a.Tls(-1, 100).WithObservation(static observation => observation.NoLeader()),
            "Leader",
            CheckResult.Failed,
            "The certificate of consul-0, consul-1, consul-2 expired on",
            "Update-ConsulServerCertificate consul"
        ),
        ["server that runs alone"] = (
            static a => a.WithObservation(static observation => Alone(observation, "consul-2")),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but is not connected to the others. When it starts, consul-2 joins only 'consul-2.consul'.",
            "Repair-ConsulQuorum consul"
        ),
        ["server that left and did not return"] = (
            static a => a.WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Left)),
            "Members",
            CheckResult.Failed,
            "Alive in gossip: 2 of 3 servers. Missing: consul-2.",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["another gossip key in the Secret"] = (
            static a =>
                a.WithSurroundings(static s =>
                    s with
                    {
                        GossipKeys = new(new GossipKeyUse("new", [new GossipPool(false, "dc1", 3, Key, Key, null)])),
                    }
                ),
            "GossipKey",
            CheckResult.Failed,
            "New servers cannot join. The Secret '' does not contain the gossip key in use.",
            "Update-ConsulGossipKey consul"
        ),
        ["server without an agent token"] = (
            static a =>
                a.WithSurroundings(static s =>
                    s with
                    {
                        Catalog = new([new CatalogNode("consul-1", Given.Id("consul-1"), "dc1", IsComplete: false)]),
                        Serving = GivenLog.Of("consul-1", GivenLog.Blocked, 5),
                    }
                ),
            "AgentTokens",
            CheckResult.Warning,
            "consul-1 has no valid ACL token for the agent",
            null
        ),
        ["scaled to zero by kubectl"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Workload(static w => w with { Replicas = 0 }) with
                    {
                        Pods = [],
                        Consul = null,
                        Claims =
                        [
                            Given.Claim("data-consul-0", 0),
                            Given.Claim("data-consul-1", 1),
                            Given.Claim("data-consul-2", 2),
                        ],
                    }
                ),
            "Consul",
            CheckResult.Failed,
            "is suspended",
            "Resume-ConsulPetSet consul -Replicas 3"
        ),
        ["interrupted resize"] = (
            static a => a.Unfinished(OperationKind.Resize, from: 3, to: 5),
            "Operation",
            CheckResult.Warning,
            "Resize from 3 to 5 is in progress, or was interrupted.",
            "Resize-ConsulPetSet consul -Replicas 5"
        ),
        ["interrupted restart with expired certificates"] = (
            static a =>
                a.Tls(days: -1, daysOfCA: 300)
                    .Unfinished(OperationKind.Restart, from: 3, to: 3)
                    .WithObservation(static observation => observation.NoLeader()),
            "Operation",
            CheckResult.Warning,
            "The operation cannot continue without a leader.",
            "Update-ConsulServerCertificate consul"
        ),
        ["interrupted suspend"] = (
            static a => a.Unfinished(OperationKind.Suspend, from: 5, to: 0),
            "Operation",
            CheckResult.Warning,
            "Suspend is in progress",
            "Resume-ConsulPetSet consul"
        ),
        ["interrupted update to a template that does not start"] = (
            static a =>
                a.Unfinished(OperationKind.Update, from: 3, to: 3)
                    .WithObservation(static observation =>
                        observation
                            .Outdated("consul-0")
                            .Pod("consul-2", static pod =>
                                pod with
                                {
                                    Ready = false,
                                    Running = false,
                                    Restarts = 4,
                                    PhaseDetail = "back-off",
                                }
                            )
                    ),
            "Operation",
            CheckResult.Warning,
            "Update is in progress",
            "Undo-ConsulPetSet consul"
        ),
        ["interrupted restore"] = (
            static a =>
                a.WithObservation(static observation => observation.Workload(static w => w with { Restore = "{}" })),
            "Operation",
            CheckResult.Warning,
            "run the same Restore-ConsulSnapshot command again",
            null
        ),
        ["scaled to zero during a restore"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Workload(static w => w with { Replicas = 0, Restore = "{}" }) with
                    {
                        Pods = [],
                        Consul = null,
                    }
                ),
            "Consul",
            CheckResult.Failed,
            "is suspended",
            "Resume-ConsulPetSet consul -Replicas 3"
        ),
        ["operation of a later version"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Workload(static w => w with { HasOperation = true })
                ),
            "Operation",
            CheckResult.Unknown,
            "Install the latest version",
            null
        ),
        ["scaled to zero by Suspend-ConsulPetSet"] = (
            static a =>
                a.Unfinished(OperationKind.Suspend, from: 3, to: 0)
                    .WithObservation(static observation =>
                        observation.Workload(static w => w with { Replicas = 0 }) with
                        {
                            Pods = [],
                            Consul = null,
                        }
                    ),
            "Consul",
            CheckResult.Failed,
            "is suspended",
            "Resume-ConsulPetSet consul"
        ),
        ["token without node:read"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.NoConsul() with
                    {
                        ConsulRefusal = TokenWithout("node:read"),
                    }
                ),
            "Consul",
            CheckResult.Unknown,
            "node:read",
            "Test-ConsulPetSet consul -Token (Read-Host -AsSecureString)"
        ),
        ["results hidden by ACLs"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static c => c with { FilteredByAcls = true })
                ),
            "Consul",
            CheckResult.Unknown,
            "node:read",
            "Test-ConsulPetSet consul -Token (Read-Host -AsSecureString)"
        ),
        ["There is no leader"] = (
            static a => a.WithObservation(static observation => observation.NoLeader()),
            "Leader",
            CheckResult.Failed,
            "There is no leader",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["no leader without quorum"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .NoLeader()
                        .Is("consul-1", ConsulMemberStatus.Failed)
                        .Is("consul-2", ConsulMemberStatus.Failed)
                ),
            "Leader",
            CheckResult.Failed,
            "Quorum is lost: 1 of 3 voters are healthy, and 2 are required.",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["before the first election"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static c => c with { Peers = [], Health = null })
                ),
            "Leader",
            CheckResult.Failed,
            "3 of 3 servers have joined",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["Quorum is lost"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .NoLeader()
                        .Is("consul-1", ConsulMemberStatus.Failed)
                        .Is("consul-2", ConsulMemberStatus.Failed)
                ),
            "Quorum",
            CheckResult.Failed,
            "Quorum is lost",
            null
        ),
        ["leader with slow followers"] = (
            static a =>
                a.WithObservation(static observation => observation.Unhealthy("consul-1").Unhealthy("consul-2")),
            "Quorum",
            CheckResult.Failed,
            "According to Autopilot, 1 of 3 voters are healthy, and 2 are required. There is still a leader",
            null
        ),
        ["non-voter beside two voters of which one is unhealthy"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Peer("consul-1", static peer => peer with { IsVoter = false }).Unhealthy("consul-2")
                ),
            "Voters",
            CheckResult.Failed,
            "Not a voter: consul-1",
            null
        ),
        ["no failure tolerated"] = (
            static a => a.WithObservation(static observation => observation.Unhealthy("consul-2")),
            "Quorum",
            CheckResult.Failed,
            "If one more fails, quorum is lost.",
            null
        ),
        ["no health report"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static c => c with { Health = null, Problem = "rate limited." })
                ),
            "Consul",
            CheckResult.Unknown,
            "rate limited",
            "Test-ConsulPetSet consul"
        ),
        ["token without operator:read"] = (
            static a => a.WithObservation(static observation => observation.Denied()),
            "Consul",
            CheckResult.Unknown,
            "operator:read",
            "Test-ConsulPetSet consul -Token (Read-Host -AsSecureString)"
        ),
        ["unhealthy voter"] = (
            static a => a.WithObservation(static observation => observation.Unhealthy("consul-2")),
            "Voters",
            CheckResult.Failed,
            "Not healthy: consul-2",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["server that is not a voter"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Peer("consul-1", static peer => peer with { IsVoter = false })
                ),
            "Voters",
            CheckResult.Failed,
            "Not a voter: consul-1",
            "Restart-ConsulPet consul-1 -PetSet consul -Wait"
        ),
        ["server that has just started"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Peer("consul-1", static peer => peer with { IsVoter = false })
                        .Pod("consul-1", static pod => pod with { Created = Given.Now.AddSeconds(-20) })
                ),
            "Voters",
            CheckResult.Warning,
            "Not a voter yet: consul-1",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["missing server"] = (
            static a => a.WithObservation(static observation => observation.WithoutPod("consul-2")),
            "Voters",
            CheckResult.Failed,
            "2 of 3",
            null
        ),
        ["failed member with a Pod"] = (
            static a => a.WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Failed)),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: consul-2",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving"] = (
            static a => a.WithObservation(static observation => observation.Is("consul-2", ConsulMemberStatus.Leaving)),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but consul-0 reports it as leaving",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving by the leader"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Consul(static consul => consul with { ReportedAsLeavingByLeader = ["consul-2"] })
                ),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but the leader reports it as leaving",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["running server reported as leaving that quorum needs"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Is("consul-2", ConsulMemberStatus.Leaving).Unhealthy("consul-1")
                ),
            "Members",
            CheckResult.Failed,
            "consul-2 runs, but consul-0 reports it as leaving",
            "Repair-ConsulQuorum consul"
        ),
        ["failed member without a Pod"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("consul-7", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                ),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: consul-7. Without a Pod: consul-7.",
            "Find-StalePet consul | Remove-StalePet"
        ),
        ["failed member of another set"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                ),
            "Members",
            CheckResult.Failed,
            "Failed in gossip: vm-1",
            "Get-ConsulMember vm-1 -PetSet consul | Format-List"
        ),
        ["stale member that left"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Plus(Given.Member("consul-7", ConsulMemberStatus.Left, address: "10.1.1.7"))
                ),
            "Members",
            CheckResult.Warning,
            "still listed: consul-7",
            "Find-StalePet consul | Remove-StalePet"
        ),
        ["stale Raft peer"] = (
            static a => a.WithObservation(static observation => observation.Plus(Given.Peer("(unknown)", id: "ghost"))),
            "RaftPeers",
            CheckResult.Failed,
            "Raft peers without a server: ghost. Voters among them still count toward quorum.",
            "Find-StalePet consul | Remove-StalePet"
        ),
        ["stale Raft peer with a failed member"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("consul-7", ConsulMemberStatus.Failed, address: "10.244.1.7"))
                        .Plus(Given.Claim("data-consul-7", 7))
                        .Plus(Given.Peer("consul-7"))
                ),
            "RaftPeers",
            CheckResult.Failed,
            "without a server: consul-7",
            null
        ),
        ["Raft peer that can be a joining server"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", static _ => null)
                        .Plus(Given.Peer("(unknown)", id: "ghost"))
                        .Pod("consul-2", static p => p with { Created = Given.Now })
                ),
            "RaftPeers",
            CheckResult.Unknown,
            "ghost",
            "Wait-ConsulPetSet consul -For Stable"
        ),
        ["duplicate node ID"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", SameId)
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.49:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2 have the same node ID id-of-consul-1. A reset deletes the data of consul-2",
            "Reset-ConsulPet consul-2 -PetSet consul"
        ),
        ["duplicate node ID, with the other server as the copy"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Member("consul-2", SameId)
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.50:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2",
            "Reset-ConsulPet consul-1 -PetSet consul"
        ),
        ["duplicate node ID, with an unknown address in Raft"] = (
            static a => a.WithObservation(static observation => observation.Member("consul-2", SameId)),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and consul-2",
            "Get-ConsulMember consul-1, consul-2 -PetSet consul | Format-List"
        ),
        ["duplicate node ID of a failed member"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, Given.Id("consul-1"), "10.1.1.7"))
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and vm-1",
            null
        ),
        ["duplicate node ID of another set"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation
                        .Plus(Given.Member("vm-1", ConsulMemberStatus.Alive, Given.Id("consul-1"), "10.1.1.7"))
                        .Peer("consul-1", static peer => peer with { Address = "10.244.0.49:8300" })
                ),
            "NodeIds",
            CheckResult.Failed,
            "consul-1 and vm-1",
            "Get-ConsulMember vm-1 -PetSet consul | Format-List"
        ),
        ["different versions"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Member("consul-1", static m => m.Tagged("build", "1.9.2:abc"))
                ),
            "Versions",
            CheckResult.Warning,
            "1.9.2 on consul-1; 1.21.4 on consul-0, consul-2",
            "Restart-ConsulPet consul-1 -PetSet consul -Wait"
        ),
        ["MinQuorum too low"] = (
            static a => a.MinQuorum(0),
            "MinQuorum",
            CheckResult.Warning,
            "MinQuorum is 0 for 3 servers. Autopilot can remove too many",
            "Set-ConsulAutopilot consul -MinQuorum 2"
        ),
        ["MinQuorum too high"] = (
            static a => a.MinQuorum(3),
            "MinQuorum",
            CheckResult.Warning,
            "keeps failed servers as voters",
            "Set-ConsulAutopilot consul -MinQuorum 2"
        ),
        ["MinQuorum with two virtual machines"] = (
            static a =>
                a.WithObservation(static observation => Given.Healthy(5) with { Workload = observation.Workload })
                    .MinQuorum(3),
            "MinQuorum",
            CheckResult.Passed,
            "MinQuorum is 3 for 5 servers",
            null
        ),
        ["MinQuorum without CleanupDeadServers"] = (
            static a => a.MinQuorum(1, cleansUp: false),
            "MinQuorum",
            CheckResult.Warning,
            "no effect while CleanupDeadServers is off",
            "Set-ConsulAutopilot consul -MinQuorum 2"
        ),
        ["Consul without MinQuorum"] = (
            static a =>
                a.WithSurroundings(static s =>
                    s with
                    {
                        Autopilot = new(s.Autopilot.Require() with { MinQuorum = 0, HasMinQuorum = false }),
                    }
                ),
            "MinQuorum",
            CheckResult.Skipped,
            "has no MinQuorum",
            null
        ),
        ["unreadable MinQuorum"] = (
            static a => a.WithSurroundings(static s => s with { Autopilot = new(TokenWithout("operator:read")) }),
            "MinQuorum",
            CheckResult.Skipped,
            "operator:read",
            null
        ),
        ["more voters than servers"] = (
            static a =>
                a.WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", address: "10.1.1.7")).Plus(Given.Peer("vm-1"))
                ),
            "Size",
            CheckResult.Warning,
            "Raft has 4 voters for 3 servers",
            "Get-ConsulRaftPeer -PetSet consul"
        ),
        ["being deleted"] = (
            static a =>
                a.WithObservation(static observation => observation.Workload(static w => w with { Deleting = true })),
            "Size",
            CheckResult.Failed,
            "is being deleted",
            null
        ),
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem)
    {
        (Func<CheckInput, CheckInput> make, string name, string result, string detail, string? fix) = Problems[problem];
        ConsulPetSetCheck check = make(CheckInput.Healthy())[name];
        Assert.True(check.Result == result, $"{check}");
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
        Assert.Equal(fix, check.Fix);
    }

    [Fact]
    public void Unreachable_Consul_leaves_only_the_Kubernetes_checks()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.NoConsul("refused"))
            .WithSurroundings(static s =>
                s with
                {
                    Autopilot = new Reading<AutopilotConfiguration>(
                        new ObservedFailure(ErrorId.NoConsulLeader, "none", "wait")
                    ),
                }
            )
            .Run();
        Dictionary<string, string> results = checks.ToDictionary(
            static check => check.Name,
            static check => check.Result
        );
        Assert.Equal((CheckResult.Passed, CheckResult.Passed), (results["Pods"], results["Budget"]));
        Assert.Equal((CheckResult.Unknown, CheckResult.Unknown), (results["Leader"], results["Quorum"]));
        Assert.DoesNotContain(CheckResult.Warning, results.Values);
        Assert.Equal("Consul", Assert.Single(checks, static check => check.Result == CheckResult.Failed).Name);
        Assert.False(PetSetChecks.IsSuccess(checks));
    }

    [Fact]
    public void Checks_that_need_a_leader_are_unknown_without_one()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.NoLeader())
            .WithSurroundings(static s =>
                s with
                {
                    Autopilot = new Reading<AutopilotConfiguration>(
                        new ObservedFailure(ErrorId.NoConsulLeader, "none", "wait")
                    ),
                }
            )
            .Run();
        Assert.Equal(
            ["MinQuorum", "Quorum", "RaftPeers", "Voters"],
            checks.Where(static check => check.Result == CheckResult.Unknown).Select(static check => check.Name).Order()
        );
    }

    [Fact]
    public void Missing_permission_is_reported_once()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.Denied())
            .WithSurroundings(static s =>
                s with
                {
                    Autopilot = new Reading<AutopilotConfiguration>(
                        new ObservedFailure(
                            ErrorId.ConsulPermissionDenied,
                            "Permission denied",
                            "Specify a token with the permission operator:read."
                        )
                    ),
                }
            )
            .Run();
        Assert.Equal(
            ["Consul"],
            checks.Where(static check => check.Fix is not null).Select(static check => check.Name)
        );
        Assert.Single(checks, static check => check.Detail.Contains("operator:read", StringComparison.Ordinal));
        Assert.DoesNotContain(checks, static check =>
            check.Detail.Contains("Permission denied", StringComparison.Ordinal)
        );
        Assert.Equal(
            ["MinQuorum", "Quorum", "RaftPeers", "Voters"],
            checks
                .ExceptBy(CheckInput.Healthy().Run().Select(static check => (check.Name, check.Result)), static check =>
                    (check.Name, check.Result)
                )
                .Where(static check => check.Result == CheckResult.Skipped)
                .Select(static check => check.Name)
                .Order()
        );
    }

    [Fact]
    public void Member_that_left_is_not_a_duplicate() =>
        Assert.Equal(
            CheckResult.Passed,
            CheckInput
                .Healthy()
                .WithObservation(static observation =>
                    observation.Plus(Given.Member("vm-1", ConsulMemberStatus.Left, Given.Id("consul-1"), "10.1.1.7"))
                )["NodeIds"]
                .Result
        );

    [Fact]
    public void Failed_checks_are_first_and_skipped_checks_last()
    {
        string[] results =
        [
            .. CheckInput
                .Healthy()
                .WithSurroundings(static around =>
                    around with
                    {
                        Nodes = new(new ObservedFailure(ErrorId.ConnectionLost, "It failed", "Retry")),
                    }
                )
                .Budgets()
                .WithObservation(static observation =>
                    observation.Unhealthy("consul-2") with
                    {
                        Pods = [.. observation.Pods.Select(static pod => pod with { Node = "worker-1" })],
                    }
                )
                .Run()
                .Select(static check => check.Result),
        ];
        Assert.Equal(
            [CheckResult.Failed, CheckResult.Unknown, CheckResult.Warning, CheckResult.Passed, CheckResult.Skipped],
            results.Distinct()
        );
        Assert.Equal(
            results.Distinct(),
            results.Aggregate(new List<string>(), static (runs, result) =>
                runs.Count == 0 || runs[^1] != result ? [.. runs, result] : runs
            )
        );
    }

    [Fact]
    public void Random_observations_never_pass_a_check_without_data() =>
        RandomObservation.ForEach(20_000, static observation =>
        {
            CheckInput around = CheckInput.Of(observation);
            IReadOnlyList<ConsulPetSetCheck> checks = around.Run();
            Assert.Equal(
                ["ColdStart", "Data", "Applications", "Mesh"],
                PetSetChecks.Names.Except(checks.Select(static check => check.Name))
            );
            Assert.All(checks, static check => Assert.NotEmpty(check.Detail));
            ConsulPetSetCheck of(string name) => checks.Single(check => check.Name == name);
            if (observation.Consul is not { FilteredByAcls: false, HasLeader: true })
            {
                Assert.All(new[] { "Quorum", "Voters", "RaftPeers" }, name =>
                    Assert.NotEqual(CheckResult.Passed, of(name).Result)
                );
            }

            if (observation.Consul is not { Health: not null })
            {
                Assert.All(new[] { "Quorum", "Voters" }, name => Assert.NotEqual(CheckResult.Passed, of(name).Result));
            }

            Assert.True(observation.Consul is { HasLeader: true } == (of("Leader").Result == CheckResult.Passed));
            if (
                observation.Consul is { FilteredByAcls: false } consul
                && consul.Members.Any(static member => member is { IsServer: true, Status: ConsulMemberStatus.Failed })
            )
            {
                Assert.Equal(CheckResult.Failed, of("Members").Result);
            }

            if (
                StaleRules.Find(observation).Any(static stale => stale.Kind == StalePetKind.RaftPeer)
                && observation.Consul is { FilteredByAcls: false, HasLeader: true }
            )
            {
                Assert.Equal(CheckResult.Failed, of("RaftPeers").Result);
            }
        });

    private static ObservedMember SameId(ObservedMember member) => member.Tagged("id", Given.Id("consul-1"));

    private static ObservedFailure TokenWithout(string permission) =>
        new(
            ErrorId.ConsulPermissionDenied,
            "Consul refused the token.",
            $"Specify a token with the permission {permission}: -Token"
        );
}
