namespace ConsulPets.Model.Tests.Observing;

public class WaitRulesTests
{
    private static PetSetObservation Make(string state) =>
        state switch
        {
            "healthy" => Given.Healthy(),
            "no agent" => Given.Healthy().NoConsul("consul-0: refused"),
            "no agent and no reason" => Given.Healthy().NoConsul(),
            "no agent, pods start" => Given
                .Healthy()
                .NoConsul("no pod's Consul runs yet")
                .Pod("consul-1", static pod => pod with { Ready = false }),
            "no leader" => Given.Healthy().NoLeader(),
            "scaled to zero" => Given.Healthy(0).NoConsul(),
            "leader only" => Given.Healthy().Unhealthy("consul-1", "consul-2"),
            "quorum of a smaller configuration" => Given
                .Healthy()
                .Consul(static consul => consul with { Peers = [consul.Peers![0]] }),
            "one unhealthy" => Given.Healthy().Unhealthy("consul-2"),
            "not current" => Given.Healthy().Workload(static workload => workload with { ControllerIsCurrent = false }),
            "a pod too few" => Given.Healthy().WithoutPod("consul-2"),
            "a pod ends" => Given.Healthy().Pod("consul-2", static pod => pod with { Deleting = true }),
            "a pod too many" => Given.Healthy().Plus(Given.Pod("consul-3")),
            "stuck" => Given
                .Healthy()
                .Pod("consul-1", static pod =>
                    pod with
                    {
                        Ready = false,
                        Phase = "CrashLoopBackOff",
                        PhaseDetail = "the container ended with code 1",
                    }
                ),
            "not ready" => Given.Healthy().Pod("consul-1", static pod => pod with { Ready = false, Phase = "Pending" }),
            "no member" => Given.Healthy().Member("consul-1", static _ => null),
            "failed" => Given.Healthy().Is("consul-1", ConsulMemberStatus.Failed),
            "left" => Given.Healthy().Is("consul-1", ConsulMemberStatus.Left),
            "leaving" => Given.Healthy().Is("consul-1", ConsulMemberStatus.Leaving),
            "no status" => Given.Healthy().Is("consul-1", ConsulMemberStatus.None),
            "no voter" => Given.Healthy().Peer("consul-1", static peer => peer with { IsVoter = false }),
            "no peer" => Given.Healthy().Peer("consul-1", static _ => null),
            "a stranger's unhealthy vote" => Given.Healthy().Plus(Given.Peer("vm-1")),
            "old revision" => Given.Healthy().Outdated("consul-0"),
            _ => throw new ArgumentException(state, nameof(state)),
        };

    [Theory]
    [InlineData(WaitCondition.Leader, "healthy", "")]
    [InlineData(WaitCondition.Leader, "leader only", "")]
    [InlineData(WaitCondition.Leader, "no agent", "consul-0: refused")]
    [InlineData(WaitCondition.Leader, "no agent and no reason", "Consul is starting")]
    [InlineData(WaitCondition.Leader, "no agent, pods start", "2 of 3 Pods are ready; no pod's Consul runs yet")]
    [InlineData(WaitCondition.Leader, "no leader", "Raft has no leader yet")]
    [InlineData(
        WaitCondition.Leader,
        "scaled to zero",
        "the set is suspended (to start it, run Resume-ConsulPetSet consul)"
    )]
    [InlineData(
        WaitCondition.Stable,
        "scaled to zero",
        "the set is suspended (to start it, run Resume-ConsulPetSet consul)"
    )]
    [InlineData(WaitCondition.Quorum, "healthy", "")]
    [InlineData(WaitCondition.Quorum, "one unhealthy", "")]
    [InlineData(WaitCondition.Quorum, "no leader", "Raft has no leader yet")]
    [InlineData(WaitCondition.Quorum, "leader only", "1 of 2 required voters are healthy")]
    [InlineData(WaitCondition.Quorum, "quorum of a smaller configuration", "1 of 2 required voters are healthy")]
    [InlineData(WaitCondition.Stable, "healthy", "")]
    [InlineData(WaitCondition.Stable, "old revision", "")]
    [InlineData(WaitCondition.Stable, "no leader", "Raft has no leader yet")]
    [InlineData(WaitCondition.Stable, "not current", "Kubernetes has not seen the change to the servers yet")]
    [InlineData(WaitCondition.Stable, "a pod too few", "2 of 3 Pods exist")]
    [InlineData(WaitCondition.Stable, "a pod ends", "2 of 3 Pods exist")]
    [InlineData(WaitCondition.Stable, "a pod too many", "4 of 3 Pods exist")]
    [InlineData(
        WaitCondition.Stable,
        "stuck",
        "consul-1 is not ready: CrashLoopBackOff: the container ended with code 1"
    )]
    [InlineData(WaitCondition.Stable, "not ready", "consul-1 is not ready (Pending)")]
    [InlineData(WaitCondition.Stable, "no member", "consul-1 is not in gossip yet")]
    [InlineData(WaitCondition.Stable, "failed", "consul-1 is not alive in gossip (failed)")]
    [InlineData(WaitCondition.Stable, "left", "consul-1 is not alive in gossip (left)")]
    [InlineData(WaitCondition.Stable, "leaving", "consul-1 is not alive in gossip (leaving)")]
    [InlineData(WaitCondition.Stable, "no status", "consul-1 is not alive in gossip (none)")]
    [InlineData(WaitCondition.Stable, "no voter", "consul-1 is not a voter yet")]
    [InlineData(WaitCondition.Stable, "no peer", "consul-1 is not a voter yet")]
    [InlineData(WaitCondition.Stable, "one unhealthy", "consul-2 is not healthy yet")]
    [InlineData(WaitCondition.Stable, "a stranger's unhealthy vote", "3 of 4 voters are healthy")]
    [InlineData(WaitCondition.Updated, "healthy", "")]
    [InlineData(WaitCondition.Updated, "no voter", "consul-1 is not a voter yet")]
    [InlineData(WaitCondition.Updated, "old revision", "2 of 3 servers are updated")]
    public void A_wait_reports_what_is_missing(WaitCondition condition, string state, string missing)
    {
        WaitVerdict verdict = WaitRules.Evaluate(condition, Make(state));
        Assert.Equal((missing.Length == 0, missing), (verdict.IsMet, verdict.Missing));
    }

    [Fact]
    public void Hint_for_a_suspended_set_has_its_namespace()
    {
        PetSetObservation observation = Make("scaled to zero");
        observation = observation with { Workload = observation.Workload with { Scope = new("demo") } };
        Assert.EndsWith(
            "Resume-ConsulPetSet consul -Namespace demo)",
            WaitRules.Evaluate(WaitCondition.Leader, observation).Missing,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_stricter_condition_includes_the_weaker_ones() => RandomObservation.ForEach(4000, static observation =>
        {
            WaitVerdict[] verdicts =
            [
                .. Enum.GetValues<WaitCondition>()
                    .Where(static condition => condition != WaitCondition.Quorum)
                    .Select(condition => WaitRules.Evaluate(condition, observation)),
            ];
            Assert.All(verdicts, static verdict => Assert.Equal(verdict.IsMet, verdict.Missing.Length == 0));
            Assert.Equal(
                verdicts.Select(static verdict => verdict.IsMet),
                verdicts.Select(static verdict => verdict.IsMet).OrderDescending()
            );
        });

    [Theory]
    [InlineData("healthy", false)]
    [InlineData("one unhealthy", true)]
    [InlineData("leader only", true)]
    [InlineData("no leader", true)]
    [InlineData("no health", true)]
    [InlineData("no agent", false)]
    [InlineData("failed", false)]
    [InlineData("a pod too few", false)]
    [InlineData("a pod ends", false)]
    [InlineData("a stranger's unhealthy vote", false)]
    [InlineData("no leader and no quorum", false)]
    [InlineData("never bootstrapped", false)]
    [InlineData("denied", false)]
    public void Only_running_voters_can_recover_soon(string state, bool expected)
    {
        // The unhealthy voter of these states is the one whose Pod or member is at fault.
        PetSetObservation observation = state switch
        {
            "failed" => Make(state).Unhealthy("consul-1"),
            "a pod too few" or "a pod ends" => Make(state).Unhealthy("consul-2"),
            "no health" => Given.Healthy().Consul(static consul => consul with { Health = null }),
            "no leader and no quorum" => Make("no leader")
                .Is("consul-1", ConsulMemberStatus.Failed)
                .WithoutPod("consul-2"),
            "never bootstrapped" => Make("no leader").Consul(static consul => consul with { Peers = [] }),
            "denied" => Given.Healthy().Consul(static consul => consul with { Health = null, IsDenied = true }),
            _ => Make(state),
        };
        Assert.Equal(expected, WaitRules.CanRecoverSoon(observation));
    }

    [Fact]
    public void New_voter_that_Autopilot_has_not_noticed_is_worth_a_wait()
    {
        PetSetObservation set = Given
            .Healthy()
            .Consul(static consul =>
                consul with
                {
                    Health =
                    [
                        Given.Health("consul-0"),
                        Given.Health("consul-1"),
                        Given.Health("consul-2", voter: false),
                    ],
                }
            );
        Assert.False(WaitRules.Evaluate(WaitCondition.Stable, set).IsMet);
        Assert.True(WaitRules.CanRecoverSoon(set));
    }

    [Theory]
    [InlineData("the same pod", "consul-1 has not stopped yet")]
    [InlineData("no pod", "the Pod of consul-1 does not exist yet")]
    [InlineData("starting", "consul-1 is not ready (Pending)")]
    [InlineData("not a voter", "consul-1 is not a voter yet")]
    [InlineData("unhealthy", "consul-1 is not healthy yet")]
    [InlineData("back", "")]
    public void A_server_has_restarted_when_its_new_Pod_is_a_healthy_voter(string state, string missing)
    {
        PetSetObservation back = Given.Healthy().Pod("consul-1", static pod => pod with { Uid = "second" });
        PetSetObservation observation = state switch
        {
            "the same pod" => Given.Healthy().Pod("consul-1", static pod => pod with { Uid = "first" }),
            "no pod" => back.WithoutPod("consul-1"),
            "starting" => back.Pod("consul-1", static pod => pod with { Ready = false, Phase = "Pending" }),
            "not a voter" => back.Peer("consul-1", static peer => peer with { IsVoter = false }),
            "unhealthy" => back.Unhealthy("consul-1"),
            _ => back,
        };
        Assert.Equal(missing, WaitRules.EvaluateRestart("consul-1", "first", observation).Missing);
    }

    [Fact]
    public void A_DaemonSet_restart_waits_for_the_whole_set()
    {
        PetSetObservation herd = Given.HealthyDaemonSet("cattle-bcdfg", "cattle-hjklm");
        Assert.True(WaitRules.EvaluateRestart("cattle-wkhkr", "gone", herd).IsMet);
        Assert.Equal(
            "1 of 2 Pods exist",
            WaitRules.EvaluateRestart("cattle-wkhkr", "gone", herd.WithoutPod("cattle-hjklm")).Missing
        );
    }
}
