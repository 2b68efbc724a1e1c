using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenProblem;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>The checks of the leader, the voters, and MinQuorum.</summary>
public class QuorumChecksTests
{
    private static readonly ProblemTable Problems = new()
    {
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
                a.WithEvidence(static s =>
                    s.WithResult(
                        SetEvidence.Autopilot,
                        new(s.GetResult(SetEvidence.Autopilot).Require() with { MinQuorum = 0, HasMinQuorum = false })
                    )
                ),
            "MinQuorum",
            CheckResult.Skipped,
            "has no MinQuorum",
            null
        ),
        ["unreadable MinQuorum"] = (
            static a =>
                a.WithEvidence(static s => s.WithResult(SetEvidence.Autopilot, new(TokenWithout("operator:read")))),
            "MinQuorum",
            CheckResult.Skipped,
            "operator:read",
            null
        ),
    };

    public static TheoryData<string> ProblemNames => [.. Problems.Keys];

    [Theory]
    [MemberData(nameof(ProblemNames))]
    public void Each_problem_is_reported_with_the_command_that_fixes_it(string problem) =>
        Problems.AssertReported(problem);

    [Fact]
    public void Checks_that_need_a_leader_are_unknown_without_one()
    {
        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Healthy()
            .WithObservation(static observation => observation.NoLeader())
            .WithEvidence(static s =>
                s.WithResult(
                    SetEvidence.Autopilot,
                    new Result<AutopilotConfiguration>(new ObservedFailure(ErrorId.NoConsulLeader, "none", "wait"))
                )
            )
            .Run();
        Assert.Equal(
            ["MinQuorum", "Quorum", "RaftPeers", "Voters"],
            checks.Where(static check => check.Result == CheckResult.Unknown).Select(static check => check.Name).Order()
        );
    }
}
