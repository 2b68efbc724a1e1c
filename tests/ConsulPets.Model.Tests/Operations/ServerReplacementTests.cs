using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class ServerReplacementTests : PlannerTest
{
    [Theory]
    [InlineData("the controller is behind", PreconditionKind.Controller)]
    [InlineData("a pod stops", PreconditionKind.Pods)]
    [InlineData("a pod is missing", PreconditionKind.Pods)]
    [InlineData("a pod is not ready", PreconditionKind.Pods)]
    [InlineData("a voter is unhealthy", PreconditionKind.Voters)]
    [InlineData("a pet does not vote yet", PreconditionKind.Voters)]
    [InlineData("a dead voter nobody knows", PreconditionKind.Voters)]
    [InlineData("gossip doubts", PreconditionKind.Voters)]
    [InlineData("healthy for a moment only", PreconditionKind.Stable)]
    [InlineData("nobody says since when", PreconditionKind.Stable)]
    [InlineData("autopilot is not to be read", PreconditionKind.Stable)]
    [InlineData("no leader", PreconditionKind.KnownState)]
    internal void An_operation_waits_between_servers_until_all_are_healthy(string state, PreconditionKind precondition)
    {
        OperationObservation started = Start(Restart, Observe());
        OperationObservation observation = state switch
        {
            "the controller is behind" => Change(started, static set =>
                set.Workload(static workload => workload with { ControllerIsCurrent = false })
            ),
            "a pod stops" => Change(started, static set =>
                set.Pod("consul-1", static pod => pod with { Deleting = true })
            ),
            "a pod is missing" => Change(started, static set => set.WithoutPod("consul-1")),
            "a pod is not ready" => Change(started, static set =>
                set.Pod("consul-1", static pod => pod with { Ready = false })
            ),
            "a voter is unhealthy" => Change(started, static set => set.Unhealthy("consul-1")),
            "a pet does not vote yet" => Change(started, static set =>
                set.Peer("consul-1", static peer => peer with { IsVoter = false })
            ),
            "a dead voter nobody knows" => Change(started, static set => set.Plus(Given.Peer("consul-7"))),
            "gossip doubts" => Change(started, static set => set.Is("consul-1", ConsulMemberStatus.Failed)),
            "healthy for a moment only" => Change(started, static set =>
                set.Consul(static consul =>
                    consul with
                    {
                        Health =
                        [
                            .. consul.Health!.Select(static health =>
                                health with
                                {
                                    StableSince = Given.Now.AddSeconds(-9),
                                }
                            ),
                        ],
                    }
                )
            ),
            "nobody says since when" => Change(started, static set =>
                set.Consul(static consul =>
                    consul with
                    {
                        Health = [.. consul.Health!.Select(static health => health with { StableSince = null })],
                    }
                )
            ),
            "autopilot is not to be read" => started with { Autopilot = null },
            _ => Change(started, static set => set.NoLeader()),
        };
        OperationDecision decision = OperationPlanner.Decide(Restart, observation);
        Assert.Equal((OperationDecisionKind.Wait, precondition), (decision.Kind, decision.Precondition));
        Assert.NotEmpty(decision.Message);
    }

    [Fact]
    public void A_requested_replacement_is_canceled_before_the_controller_processes_it()
    {
        // Found by the model check: a voter died while the planner waited for a paused controller, which then carried
        // out the old order.
        OperationObservation started = Start(Update, Observe());
        OperationDecision order = OperationPlanner.Decide(Update, started);
        Assert.Equal((OperationStepKind.SetPartition, 2), (order.Step!.Kind, order.Step.Number));
        OperationObservation ordered = Change(After(started, order.Step.State!), static set =>
            set.Workload(static workload => workload with { ControllerIsCurrent = false }).Unhealthy("consul-1")
        );
        OperationDecision decision = OperationPlanner.Decide(Update, ordered);
        Assert.Equal((OperationStepKind.FreezePartition, 3), (decision.Step?.Kind, decision.Step?.Number));
    }

    [Fact]
    public void The_leader_cannot_be_the_canary_if_leadership_cannot_be_transferred()
    {
        OperationObservation started = Start(Restart, Observe()) with { CanTransferLeadership = false };
        started = started with { State = started.State! with { InitialPods = ["pod-consul-0", "pod-consul-1"] } };
        Assert.Equal(
            "consul-1",
            OperationPlanner.Decide(Restart with { StopAfter = "consul-1" }, started).Step?.Target
        );
        OperationObservation last = Change(started, static set => set.LedBy("consul-1"));
        AssertRefused(ErrorId.CanaryIsLeader, OperationPlanner.Decide(Restart with { StopAfter = "consul-1" }, last));
    }

    [Theory]
    [InlineData("1.14.9", false)]
    [InlineData("1.15.0", true)]
    [InlineData("1.21.4+ent", true)]
    public void The_version_determines_whether_leadership_can_be_transferred(string build, bool can)
    {
        OperationObservation observation = Observe(
            Given.Healthy().Member("consul-1", member => member.Tagged("build", build)).LedBy("consul-2")
        );
        OperationObservation started = Start(Restart, observation);
        OperationDecision decision = OperationPlanner.Decide(
            Restart,
            started with
            {
                State = started.State! with { InitialPods = ["pod-consul-2"] },
            }
        );
        Assert.Equal(
            can ? (OperationStepKind.TransferLeadership, "consul-0") : (OperationStepKind.DeletePod, "consul-2"),
            (decision.Step!.Kind, decision.Step.Target)
        );
    }

    /// <summary>Its servers wait for an image that does not exist, so they never become healthy.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Servers_that_cannot_start_are_replaced_first_in_a_set_that_has_never_started(bool isNew)
    {
        PetSetObservation set = Given
            .Healthy()
            .NoConsul()
            .Workload(workload => workload with { Created = Given.Now.AddMinutes(isNew ? -2 : -200) });
        set = set with
        {
            Pods =
            [
                .. set.Pods.Select(static pod =>
                    pod with
                    {
                        Created = Given.Now.AddMinutes(-2),
                        Ready = false,
                        Running = false,
                        PhaseDetail = "no such image",
                    }
                ),
            ],
        };
        Assert.Equal(
            isNew ? OperationDecisionKind.Step : OperationDecisionKind.Wait,
            OperationPlanner.Decide(Update, Start(Update, Observe(set))).Kind
        );
    }

    [Fact]
    public void An_unhealthy_server_is_replaced_first_only_with_UnhealthyFirst()
    {
        OperationObservation started = Change(Start(Update, Observe()), static set => set.Unhealthy("consul-1"));
        Assert.Equal(OperationDecisionKind.Wait, OperationPlanner.Decide(Update, started).Kind);
        Assert.Contains("-UnhealthyFirst", OperationPlanner.Decide(Update, started).Message, StringComparison.Ordinal);
        OperationDecision decision = OperationPlanner.Decide(Update with { UnhealthyFirst = true }, started);
        Assert.Equal(
            (OperationStepKind.SetOnDelete, "consul-1"),
            (decision.Step?.Kind, decision.Step?.State?.OnDeleteServer)
        );
    }

    /// <summary>-UnhealthyFirst can cost a vote that would return by itself.</summary>
    [Theory]
    [InlineData("consul-0", 300)] // the leader
    [InlineData("consul-1", 20)]
    public void UnhealthyFirst_is_not_recommended_for_the_leader_or_a_short_problem(string server, int seconds)
    {
        OperationObservation observation = Change(Start(Update, Observe()), set =>
            set.Pod(server, static pod => pod with { Ready = false })
                .Unhealthy(server)
                .Consul(consul =>
                    consul with
                    {
                        Health =
                        [
                            .. consul.Health!.Select(health =>
                                health with
                                {
                                    StableSince = set.ObservedAt.AddSeconds(-seconds),
                                }
                            ),
                        ],
                    }
                )
        );
        OperationDecision decision = OperationPlanner.Decide(Update, observation);
        Assert.Equal(PreconditionKind.Pods, decision.Precondition);
        Assert.DoesNotContain("-UnhealthyFirst", decision.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, false)] // it has crashed and restarts
    [InlineData("back-off restarting failed container", false)] // the next restart can bring its vote back
    [InlineData("back-off restarting failed container", true)]
    public void A_server_whose_vote_is_needed_is_replaced_only_if_it_is_stuck_and_the_user_requests_it(
        string? detail,
        bool sickFirst
    )
    {
        // Found by the model check: the server was deleted at the moment when it voted again.
        OperationObservation started = Start(Restart, Observe());
        OperationObservation observation = Change(started, set =>
            set.Unhealthy("consul-1", "consul-2")
                .Pod("consul-1", pod => pod with { Running = false, Ready = false, PhaseDetail = detail })
        );
        OperationDecision decision = OperationPlanner.Decide(Restart with { UnhealthyFirst = sickFirst }, observation);
        Assert.Equal(sickFirst ? OperationDecisionKind.Step : OperationDecisionKind.Wait, decision.Kind);
    }

    [Fact]
    public void An_undo_replaces_stuck_servers_without_Consul()
    {
        OperationObservation broken = Observe(
            Given
                .Healthy(1)
                .NoConsul()
                .Pod("consul-0", static pod =>
                    pod with
                    {
                        Running = false,
                        Ready = false,
                        Phase = "ImagePullBackOff",
                        PhaseDetail = "no such image",
                        Revision = "newer",
                    }
                )
        );
        OperationRequest undo = Update with { Kind = OperationKind.Undo };
        OperationObservation started = Start(undo, broken);
        started = Change(started, static set =>
            set.Workload(static workload => workload with { UpdateRevision = "new" })
        );
        OperationDecision decision = OperationPlanner.Decide(undo, started);
        Assert.Equal((OperationStepKind.SetPartition, 0), (decision.Step?.Kind, decision.Step?.Number));
        Assert.Equal(
            (OperationStepKind.DeletePod, "pod-consul-0"),
            (
                OperationPlanner.Decide(undo, After(started, decision.Step!.State!)).Step?.Kind,
                OperationPlanner.Decide(undo, After(started, decision.Step.State!)).Step?.Uid
            )
        );
    }
}
