using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class OperationPlannerTests : PlannerTest
{
    private static OperationRequest Resize(int replicas) =>
        Given.Request(OperationKind.Resize) with
        {
            Replicas = replicas,
        };

    [Theory]
    [InlineData("being deleted", ErrorId.PetSetIsDeleting)]
    [InlineData("nobody answers", ErrorId.ConsulUnreachable)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("scaled to zero", ErrorId.PetSetIsSuspended)]
    [InlineData("Kubernetes rolls it", ErrorId.PetSetIsUpdating)]
    public void A_restart_is_refused_in_an_unsuitable_state(string state, ErrorId refusal)
    {
        OperationObservation observation = state switch
        {
            "being deleted" => Observe(Given.Healthy().Workload(static workload => workload with { Deleting = true })),
            "nobody answers" => Observe(Given.Healthy().NoConsul()),
            "filtered" => Observe(Given.Healthy().Consul(static consul => consul with { FilteredByAcls = true })),
            "no leader" => Observe(Given.Healthy().NoLeader()),
            "scaled to zero" => Observe(Given.Healthy(0)),
            _ => Observe(Given.Healthy().Outdated("consul-0")),
        };
        AssertRefused(refusal, OperationPlanner.Decide(Restart, observation));
    }

    /// <summary>A server that applies its log can know a token, but not yet its policies.</summary>
    [Theory]
    [InlineData(5, null)]
    [InlineData(60, ErrorId.ConsulPermissionDenied)]
    public void A_denial_ends_an_operation_unless_the_server_has_just_started(int seconds, ErrorId? refusal)
    {
        var container = new ObservedContainer("consul", true, Given.Now.AddSeconds(-seconds), 1, null, null);
        OperationObservation denied = Change(Start(Restart, Observe()), set =>
            set.Pod("consul-0", pod => pod with { Container = "consul", Containers = [container] })
                .Consul(static consul =>
                    consul with
                    {
                        AnsweredBy = "consul-0",
                        Peers = null,
                        Health = null,
                        IsDenied = true,
                    }
                )
        );

        OperationDecision decision = OperationPlanner.Decide(Restart, denied);

        Assert.Equal((refusal, null), (decision.Refusal?.ErrorId, decision.Step));
    }

    /// <summary>Such an update can never be completed.</summary>
    [Theory]
    [InlineData("ErrImagePull", "Undo-ConsulPetSet consul")]
    [InlineData("ContainerCreating", "Update-ConsulPetSet consul")]
    public void A_refusal_during_an_update_recommends_what_ends_it(string reason, string command)
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0")
            .Pod("consul-2", pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Waiting = [new("consul", pod.Image, reason, string.Empty)],
                }
            );
        Assert.EndsWith(
            command,
            OperationPlanner.Decide(Restart, Observe(set)).Refusal!.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("even", ErrorId.EvenReplicas)]
    [InlineData("to 1, and servers stay in raft", ErrorId.QuorumWouldBeLost)]
    [InlineData("to 1, and nobody knows whether servers stay in raft", ErrorId.LeaveOnTerminateUnknown)]
    [InlineData("nothing says the size", ErrorId.SizeNotRecorded)]
    [InlineData("a canary that is not there", ErrorId.PetNotFound)]
    public void An_impossible_operation_is_refused_before_the_first_step(string what, ErrorId refusal) =>
        AssertRefused(
            refusal,
            what switch
            {
                "even" => OperationPlanner.Decide(Resize(4), Observe()),
                "to 1, and servers stay in raft" => OperationPlanner.Decide(
                    Resize(1),
                    Observe() with
                    {
                        LeavesOnTerminate = false,
                    }
                ),
                "to 1, and nobody knows whether servers stay in raft" => OperationPlanner.Decide(
                    Resize(1),
                    Observe() with
                    {
                        LeavesOnTerminate = null,
                    }
                ),
                "nothing says the size" => OperationPlanner.Decide(
                    Given.Request(OperationKind.Resume),
                    Observe(Given.Healthy(0))
                ),
                _ => OperationPlanner.Decide(Restart with { StopAfter = "consul-9" }, Observe()),
            }
        );

    /// <summary>A Consul without MinQuorum always reports 0, so the step would be repeated forever.</summary>
    [Theory]
    [InlineData(true, OperationStepKind.SetMinQuorum)]
    [InlineData(false, OperationStepKind.ReleaseOperation)]
    internal void MinQuorum_is_raised_after_a_resize_if_Consul_supports_it(bool has, OperationStepKind last)
    {
        OperationObservation observation = Observe() with
        {
            Autopilot = new AutopilotSettings(0, TimeSpan.FromSeconds(10)) { HasMinQuorum = has },
        };
        OperationState state = Given.State(OperationKind.Resize, observation.Shape, from: 1, to: 3);
        Assert.Equal(last, OperationPlanner.Decide(Resize(3), observation with { State = state }).Step?.Kind);
        Assert.Equal(
            has ? OperationDecisionKind.Step : OperationDecisionKind.Done,
            OperationPlanner.Decide(Resize(3), observation).Kind
        );
    }

    /// <summary>With a partition, Kubernetes creates lost Pods from an older template.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void An_applied_template_is_rolled_out_again_only_if_a_partition_is_left(int partition, bool isRolled)
    {
        OperationRequest same = Update with { TemplateHash = "template-1" };
        OperationDecision decision = OperationPlanner.Decide(
            same,
            Observe(Given.Healthy().Workload(workload => workload with { Partition = partition }))
        );
        Assert.Equal(isRolled ? OperationDecisionKind.Step : OperationDecisionKind.Done, decision.Kind);
        Assert.Equal(isRolled ? OperationStepKind.FreezePartition : null, decision.Step?.Kind);
    }

    [Theory]
    [InlineData(OperationKind.Resize)]
    [InlineData(OperationKind.Suspend)]
    [InlineData(OperationKind.Resume)]
    internal void A_DaemonSet_cannot_be_resized(OperationKind kind) =>
        AssertRefused(
            ErrorId.DaemonSetHasNoSize,
            OperationPlanner.Decide(
                Resize(5) with
                {
                    Kind = kind,
                },
                Observe(Given.HealthyDaemonSet("cattle-bcdfg", "cattle-hjklm", "cattle-npqrs"))
            )
        );

    [Fact]
    public void An_operation_is_done_if_nothing_changes()
    {
        Assert.Equal(OperationDecisionKind.Done, OperationPlanner.Decide(Resize(3), Observe()).Kind);
        Assert.Equal(
            OperationDecisionKind.Done,
            OperationPlanner.Decide(Update with { TemplateHash = "template-1" }, Observe()).Kind
        );
        Assert.Equal(
            OperationDecisionKind.Done,
            OperationPlanner.Decide(Given.Request(OperationKind.Resume), Observe()).Kind
        );
    }

    [Theory]
    [InlineData("replicas", "replicas 4 instead of 3")]
    [InlineData("partition", "partition 1 instead of 3")]
    [InlineData("strategy", "update strategy OnDelete instead of RollingUpdate")]
    [InlineData("template", "the Pod template")]
    public void An_operation_stops_if_another_client_changes_the_set(string what, string words)
    {
        OperationObservation started = Start(Update, Observe());
        OperationObservation edited = what switch
        {
            "replicas" => Change(started, static set =>
                set.Workload(static workload => workload with { Replicas = 4 })
            ),
            "partition" => Change(started, static set =>
                set.Workload(static workload => workload with { Partition = 1 })
            ),
            "strategy" => started with { OnDelete = true },
            _ => started with { TemplateHash = "somebody's" },
        };
        OperationDecision decision = OperationPlanner.Decide(Update, edited);
        AssertRefused(ErrorId.PetSetChanged, decision);
        Assert.Contains(words, decision.Message, StringComparison.Ordinal);
        Assert.Equal(
            what == "strategy" ? OperationStepKind.AnnotateOperation : OperationStepKind.FreezePartition,
            OperationPlanner
                .Decide(
                    Update with
                    {
                        Waivers = new() { ForeignChanges = true },
                        RunId = "another",
                    },
                    edited
                )
                .Step?.Kind
        );
        AssertRefused(
            ErrorId.PetSetChanged,
            OperationPlanner.Decide(Update with { Waivers = new() { ForeignChanges = true } }, edited)
        );
    }

    [Fact]
    public void Only_an_update_or_undo_can_replace_an_unfinished_update()
    {
        OperationObservation started = Start(Update, Observe());
        AssertRefused(ErrorId.OperationInProgress, OperationPlanner.Decide(Restart, started));
        AssertRefused(ErrorId.OperationInProgress, OperationPlanner.Decide(Resize(5), started));
        OperationRequest undo = Update with { Kind = OperationKind.Undo, TemplateHash = "template-1" };
        Assert.Equal(
            (OperationStepKind.FreezePartition, 3),
            (OperationPlanner.Decide(undo, started).Step!.Kind, OperationPlanner.Decide(undo, started).Step!.Number)
        );
        Assert.Equal(
            OperationStepKind.FreezePartition,
            OperationPlanner.Decide(Update with { TemplateHash = "template-3" }, started).Step!.Kind
        );
    }

    [Fact]
    public void Progress_says_what_a_step_or_a_wait_means_for_the_servers()
    {
        OperationObservation unseenChange = Change(Start(Restart, Observe()), static set =>
            set.Workload(static workload => workload with { ControllerIsCurrent = false })
        );

        Assert.Equal(
            "keep Kubernetes from replacing servers",
            OperationPlanner.Decide(Update, Observe()).Step!.ProgressText
        );
        Assert.Equal(
            "waiting for Kubernetes to see the change to the servers",
            OperationPlanner.Decide(Restart, unseenChange).Message
        );
    }

    [Fact]
    public void A_removal_needs_two_observations()
    {
        PetSetObservation four = Given
            .Healthy(5)
            .Workload(static workload => workload with { Replicas = 4 })
            .WithoutPod("consul-4")
            .Is("consul-4", ConsulMemberStatus.Failed)
            .Unhealthy("consul-4");
        OperationObservation started = Start(Resize(3), Observe(Given.Healthy(5)));
        OperationObservation observation = Observe(four) with
        {
            State = started.State! with { WrittenShape = started.State!.WrittenShape with { Replicas = 4 } },
        };
        Assert.Equal(PreconditionKind.DeadServer, OperationPlanner.Decide(Resize(3), observation).Precondition);
        Assert.Equal(
            PreconditionKind.DeadServer,
            OperationPlanner
                .Decide(
                    Resize(3),
                    observation with
                    {
                        EarlierSet = four with { ObservedAt = Given.Now.AddSeconds(-1) },
                    }
                )
                .Precondition
        );
        OperationDecision decision = OperationPlanner.Decide(
            Resize(3),
            observation with
            {
                EarlierSet = four with { ObservedAt = Given.Now.AddSeconds(-4) },
            }
        );
        Assert.Equal((OperationStepKind.ForceLeave, "consul-4"), (decision.Step?.Kind, decision.Step?.Target));
    }

    [Fact]
    public void Every_observation_leads_to_a_decision_with_a_message() => RandomObservation.ForEach(4000, static set =>
        {
            foreach (OperationKind kind in Enum.GetValues<OperationKind>())
            {
                OperationRequest operation = Update with
                {
                    Kind = kind,
                    Replicas = 3,
                    TemplateHash = kind is OperationKind.Update or OperationKind.Undo ? "template-2" : null,
                };
                OperationObservation observation = Observe(set);
                for (int steps = 0; steps < 4; steps++)
                {
                    OperationDecision decision = OperationPlanner.Decide(operation, observation);
                    Assert.NotEmpty(decision.Message);
                    Assert.Equal(decision.Kind == OperationDecisionKind.Step, decision.Step is not null);
                    Assert.Equal(decision.Kind == OperationDecisionKind.Wait, decision.Precondition is not null);
                    Assert.Equal(decision.Kind == OperationDecisionKind.Refused, decision.Refusal is not null);
                    if (decision.Step?.State is not { } state)
                    {
                        break;
                    }

                    observation = After(observation, state);
                }
            }
        });
}
