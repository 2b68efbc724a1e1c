using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;
using static ConsulPets.Model.Tests.Diagnostics.GivenProblem;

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
            PetSetChecks.Names.Except(["Release", "ColdStart", "Data", "Applications", "Mesh"]).Order(),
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
        Assert.All(CheckInput.HealthyDaemonSet().Run(), static check =>
            Assert.Matches("Passed|Skipped", $"{check.Result}")
        );

    private static readonly Dictionary<string, int> Key = new() { ["old"] = 3 };

    private static readonly ProblemTable Problems = new()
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
            "Alive in gossip: 2 of 3 servers. Missing: consul-2. That is the view of consul-0.",
            "Restart-ConsulPet consul-2 -PetSet consul -Wait"
        ),
        ["another gossip key in the Secret"] = (
            static a =>
                a.WithEvidence(static s =>
                    s.WithResult(
                        SetEvidence.GossipKeys,
                        new(new GossipKeyUse("new", [new GossipPool(false, "dc1", 3, Key, Key, null)]))
                    )
                ),
            "GossipKey",
            CheckResult.Failed,
            "New servers cannot join. The Secret '' does not contain the gossip key in use.",
            "Update-ConsulGossipKey consul"
        ),
        ["server without an agent token"] = (
            static a =>
                a.WithEvidence(static s =>
                    s.WithResult(
                            SetEvidence.Catalog,
                            new([new CatalogNode("consul-1", Given.Id("consul-1"), "dc1", IsComplete: false)])
                        )
                        .With(SetEvidence.Serving, GivenLog.Of("consul-1", GivenLog.Blocked, 5))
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
        ["interrupted reset without a majority"] = (
            static a =>
                a.WithObservation(static _ =>
                        GivenServers.Leaderless(
                            3,
                            GivenServers.Survivor("consul-0", voters: ["consul-0", "consul-1", "consul-2"])
                        )
                    )
                    .Unfinished(OperationKind.Reset, from: 3, to: 3),
            "Operation",
            CheckResult.Warning,
            "The operation cannot continue without a leader.",
            "Get-ConsulPet -PetSet consul"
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
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

    [Fact]
    public void Unreachable_Consul_leaves_only_the_Kubernetes_checks()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.NoConsul("refused"))
            .WithEvidence(static s =>
                s.WithResult(
                    SetEvidence.Autopilot,
                    new Result<AutopilotConfiguration>(new ObservedFailure(ErrorId.NoConsulLeader, "none", "wait"))
                )
            )
            .Run();
        Dictionary<string, CheckResult> results = checks.ToDictionary(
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
    public void Missing_permission_is_reported_once()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.Denied())
            .WithEvidence(static s =>
                s.WithResult(
                    SetEvidence.Autopilot,
                    new Result<AutopilotConfiguration>(
                        new ObservedFailure(
                            ErrorId.ConsulPermissionDenied,
                            "Permission denied",
                            "Specify a token with the permission operator:read."
                        )
                    )
                )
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
    public void Failed_checks_are_first_and_skipped_checks_last()
    {
        CheckResult[] results =
        [
            .. CheckInput
                .Healthy()
                .WithEvidence(static around =>
                    around.WithResult(
                        SetEvidence.Nodes,
                        new(new ObservedFailure(ErrorId.ConnectionLost, "It failed", "Retry"))
                    )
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
            results.Aggregate(new List<CheckResult>(), static (runs, result) =>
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
                ["Release", "Data", "ColdStart", "Applications", "Mesh"],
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
}
