using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class ResizePlannerTests : SizeChangeTest
{
    private static readonly OperationRequest Update = Given.Request(OperationKind.Update) with
    {
        TemplateHash = "template-2",
    };

    private static OperationRequest Resize(int replicas, VolumePolicy volumes = VolumePolicy.Retain) =>
        Given.Request(OperationKind.Resize) with
        {
            Replicas = replicas,
            Volumes = volumes,
        };

    // The Pod of consul-3 cannot start.
    private static PetSetObservation FourthIsPending =>
        Given
            .Healthy()
            .Workload(static workload => workload with { Replicas = 4 })
            .Plus(
                Given.Pod("consul-0") with
                {
                    Name = "consul-3",
                    Uid = "pending",
                    Ready = false,
                    Running = false,
                    Phase = "Pending",
                    PhaseDetail = "no node has room",
                }
            );

    [Theory]
    [InlineData("Resize", 3, 1, "Bound", 2)]
    [InlineData("Resize", 3, 1, "Lost", null)]
    [InlineData("Resume", 1, 3, "Bound", 2)]
    [InlineData("Resume", 1, 3, "Lost", null)]
    public void A_server_that_stopped_before_it_left_Raft_starts_again(
        string kind,
        int from,
        int to,
        string volume,
        int? replicas
    )
    {
        PetSetObservation set = GivenServers.Leaderless(
            1,
            GivenServers.Survivor("consul-0", voters: ["consul-0", "consul-1"])
        ) with
        {
            Claims =
            [
                Given.Claim("data-consul-0", 0),
                Given.Claim("data-consul-1", 1) with
                {
                    Phase = volume,
                },
                Given.Claim("data-consul-2", 2),
            ],
        };
        OperationRequest operation = kind == "Resume" ? Resume : Resize(to);
        OperationObservation observation = Unfinished(set, operation.Kind, from, to);
        OperationDecision decision = OperationPlanner.Decide(operation, observation);
        Assert.Equal(replicas, decision.Step?.Number);

        // A server that can never leave must not start and stop forever.
        OperationState again = decision.Step?.State ?? observation.State!;
        Assert.Null(
            OperationPlanner
                .Decide(operation, observation with { State = again with { WrittenShape = observation.Shape } })
                .Step
        );
    }

    /// <summary>
    /// After <c>kubectl scale</c>, only the missing voters can help, and they have quorum only together.
    /// </summary>
    [Theory]
    [InlineData(5, 3, "Bound", 5)]
    [InlineData(7, null, "Bound", 5)]
    [InlineData(3, null, "Bound", 3)]
    [InlineData(5, 3, "Lost", null)]
    [InlineData(7, 3, "Bound", null)]
    [InlineData(2, null, "Bound", null)]
    public void A_resize_without_a_leader_starts_the_voters_that_were_scaled_away(
        int size,
        int? fixedExpect,
        string volume,
        int? started
    )
    {
        string[] five = [.. Enumerable.Range(0, 5).Select(static n => $"consul-{n}")];
        PetSetObservation set = GivenServers.Leaderless(
            2,
            [.. five[..2].Select(name => GivenServers.Survivor(name, voters: five))]
        ) with
        {
            Claims =
            [
                .. five.Select((name, n) => Given.Claim($"data-{name}", n) with { Phase = n == 3 ? volume : "Bound" }),
            ],
        };
        OperationObservation observation = Observe(set) with
        {
            Bootstrap = new([], fixedExpect),
            LeavesOnTerminate = null,
        };
        OperationDecision first = OperationPlanner.Decide(Resize(size), observation);
        if (started is null)
        {
            Assert.NotNull(first.Refusal);
            return;
        }

        Assert.Equal(OperationStepKind.AnnotateOperation, first.Step!.Kind);
        OperationStep accepted = OperationPlanner
            .Decide(Resize(size), observation with { State = first.Step.State })
            .Step!;
        Assert.Equal(OperationStepKind.AcceptVolumes, accepted.Kind);
        OperationStep next = OperationPlanner.Decide(Resize(size), observation with { State = accepted.State }).Step!;
        Assert.Equal((OperationStepKind.SetReplicas, started), (next.Kind, next.Number));

        // If some of them are enough, the smaller set removes the others.
        Assert.Equal(size == 3, first.Step.State!.InitialServers.Contains(Given.Id("consul-4")));
    }

    [Fact]
    public void A_server_that_never_joined_is_removed_by_the_previous_size()
    {
        OperationObservation observation = Unfinished(FourthIsPending, OperationKind.Resize, 3, 5);
        OperationDecision started = OperationPlanner.Decide(Resize(3), observation);
        Assert.Equal(
            (OperationStepKind.AnnotateOperation, 4, 3),
            (started.Step!.Kind, started.Step.State!.FromReplicas, started.Step.State.TargetReplicas)
        );
        OperationDecision next = OperationPlanner.Decide(Resize(3), observation with { State = started.Step.State });
        Assert.Equal((OperationStepKind.SetReplicas, 3), (next.Step!.Kind, next.Step.Number));
    }

    [Theory]
    [InlineData("consul-0", PreconditionKind.Pods)]
    [InlineData("consul-2", PreconditionKind.Pods)]
    internal void A_resize_does_not_start_before_the_set_is_healthy(string unhealthy, PreconditionKind precondition)
    {
        OperationObservation observation = Observe(
            Given.Healthy().Pod(unhealthy, static pod => pod with { Ready = false })
        );
        Assert.Equal(
            (OperationDecisionKind.Wait, precondition),
            Summarize(OperationPlanner.Decide(Resize(5), observation))
        );
        Assert.Equal(
            (OperationDecisionKind.Wait, precondition),
            Summarize(OperationPlanner.Decide(Suspend, observation))
        );
    }

    [Theory]
    [InlineData(OperationKind.Resize, 5, true)]
    [InlineData(OperationKind.Resize, 1, false)]
    [InlineData(OperationKind.Resume, 3, true)]
    [InlineData(OperationKind.Suspend, 0, false)]
    internal void An_update_can_replace_only_a_growing_resize(OperationKind kind, int to, bool begins)
    {
        OperationDecision decision = OperationPlanner.Decide(Update, Unfinished(Given.Healthy(), kind, 3, to));
        Assert.Equal(begins, decision.Step?.Kind == OperationStepKind.FreezePartition);
        Assert.Equal(begins, decision.Refusal is null);
    }

    [Theory]
    [InlineData(OperationKind.Resume, 5, "Resize-ConsulPetSet consul -Replicas 5")]
    [InlineData(OperationKind.Restart, 3, null)]
    internal void An_update_reports_the_servers_that_a_replaced_command_has_not_started(
        OperationKind kind,
        int target,
        string? command
    )
    {
        string? warning = ResizeGoal.DescribeAbandonedResize(Update, Unfinished(Given.Healthy(), kind, 1, target));
        Assert.Equal(command is not null, warning?.EndsWith(command!, StringComparison.Ordinal) == true);
    }

    [Fact]
    public void A_resize_is_refused_if_Kubernetes_would_delete_the_volumes()
    {
        OperationObservation observation = Observe(
            Given.Healthy(5).Workload(static workload => workload with { DeletesClaimsWhenScaled = true })
        );
        Assert.Equal(ErrorId.VolumesDeletedWhenScaled, OperationPlanner.Decide(Suspend, observation).Refusal?.ErrorId);
        Assert.Equal(
            ErrorId.VolumesDeletedWhenScaled,
            OperationPlanner.Decide(Resize(3), observation).Refusal?.ErrorId
        );
        Assert.Null(OperationPlanner.Decide(Resize(3, VolumePolicy.Delete), observation).Refusal);
        Assert.Null(OperationPlanner.Decide(Resize(7), observation).Refusal);
    }

    [Fact]
    public void A_resize_is_refused_if_new_servers_could_start_a_second_cluster()
    {
        PetSetObservation alone = Given
            .Healthy(1)
            .Consul(static consul =>
                consul with
                {
                    Members = [.. consul.Members.Select(static member => member.Tagged("bootstrap", "1"))],
                }
            );
        PlanRefusal? refusal = OperationPlanner.Decide(Resize(3), Observe(alone)).Refusal;
        Assert.Equal(ErrorId.BootstrapExpectNotManaged, refusal?.ErrorId);
        Assert.Contains("set bootstrap_expect to 3", refusal!.RecommendedAction, StringComparison.Ordinal);
        Assert.Null(OperationPlanner.Decide(Resize(3), Observe(alone) with { Bootstrap = new([1], null) }).Refusal);
    }

    [Theory]
    [InlineData(3, 5, 3, OperationStepKind.SetBootstrapExpect, 5)]
    [InlineData(3, 5, 5, OperationStepKind.SetReplicas, 4)]
    [InlineData(5, 3, 5, OperationStepKind.SetReplicas, 4)]
    [InlineData(3, 3, 5, OperationStepKind.SetBootstrapExpect, 3)]
    [InlineData(3, 3, 3, OperationStepKind.ReleaseOperation, null)]
    internal void Bootstrap_expect_is_raised_before_growth_and_lowered_after_shrinking(
        int now,
        int target,
        int expected,
        OperationStepKind step,
        int? number
    )
    {
        OperationObservation observation = Unfinished(Given.Healthy(now), OperationKind.Resize, 4, target) with
        {
            Bootstrap = new([target, expected], null),
            Autopilot = new AutopilotSettings((Math.Min(now, target) / 2) + 1, TimeSpan.FromSeconds(10)),
        };
        OperationDecision decision = OperationPlanner.Decide(Resize(target), observation);
        Assert.Equal((step, number), (decision.Step?.Kind, decision.Step?.Number));
    }

    [Fact]
    public void A_set_does_not_grow_beyond_a_fixed_bootstrap_expect()
    {
        OperationObservation observation = Observe(Given.Healthy()) with { Bootstrap = new([], 3) };
        Assert.Equal(
            ErrorId.BootstrapExpectNotManaged,
            OperationPlanner.Decide(Resize(5), observation).Refusal?.ErrorId
        );
        Assert.Null(OperationPlanner.Decide(Resize(5), observation with { Bootstrap = new([], 5) }).Refusal);
    }

    [Fact]
    public void Servers_of_other_sets_count_for_bootstrap_expect()
    {
        // Three sets of one server each, one in each zone.
        OperationObservation observation = Observe(
            Given.Healthy().Workload(static workload => workload with { Replicas = 1 })
        ) with
        {
            Bootstrap = new([3], null),
        };
        Assert.Equal(OperationDecisionKind.Done, OperationPlanner.Decide(Resize(1), observation).Kind);
    }

    [Fact]
    public void A_resize_to_the_current_size_corrects_bootstrap_expect()
    {
        Assert.Equal(
            OperationStepKind.AnnotateOperation,
            OperationPlanner.Decide(Resize(3), Observe(Given.Healthy()) with { Bootstrap = new([5], null) }).Step?.Kind
        );
        Assert.Equal(
            OperationDecisionKind.Done,
            OperationPlanner.Decide(Resize(3), Observe(Given.Healthy()) with { Bootstrap = new([3], null) }).Kind
        );
    }

    [Theory]
    [InlineData("nobody answers")]
    [InlineData("no leader")]
    [InlineData("raft is not told")]
    public void No_volume_is_deleted_before_its_server_has_left_Raft(string state)
    {
        PetSetObservation set = Given.Healthy() with { Claims = [Given.Claim("data-consul-3", 3)] };
        set = state switch
        {
            "nobody answers" => set.NoConsul(),
            "no leader" => set.NoLeader(),
            _ => set.Consul(static consul => consul with { Peers = null }),
        };
        Assert.Equal(
            OperationDecisionKind.Wait,
            OperationPlanner
                .Decide(
                    Resize(3, VolumePolicy.Delete),
                    Unfinished(set, OperationKind.Resize, 5, 3, VolumePolicy.Delete)
                )
                .Kind
        );
    }

    [Fact]
    public void Only_confirmed_volumes_are_deleted()
    {
        PetSetObservation set = Given.Healthy() with
        {
            Claims = [Given.Claim("data-consul-3", 3), Given.Claim("data-consul-4", 4)],
        };
        OperationRequest agreed = Resize(3, VolumePolicy.Delete) with { ConfirmedClaims = ["data-consul-4"] };
        Assert.Equal(
            "data-consul-4",
            OperationPlanner
                .Decide(agreed, Unfinished(set, OperationKind.Resize, 5, 3, VolumePolicy.Delete))
                .Step?.Target
        );
        Assert.Equal(
            ErrorId.SizeChanged,
            OperationPlanner.Decide(agreed, Unfinished(set, OperationKind.Resize, 5, 3)).Refusal?.ErrorId
        );
    }

    [Fact]
    public void Another_first_ordinal_stops_the_deletion_of_volumes()
    {
        PetSetObservation set = Given.Healthy() with { Claims = [Given.Claim("data-consul-0", 0)] };
        OperationObservation observation = Unfinished(set, OperationKind.Resize, 5, 3, VolumePolicy.Delete);
        observation = observation with
        {
            Set = observation.Set.Workload(static workload => workload with { FirstOrdinal = 2 }),
        };
        Assert.Equal(
            ErrorId.PetSetChanged,
            OperationPlanner.Decide(Resize(3, VolumePolicy.Delete), observation).Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData(VolumePolicy.Retain, VolumePolicy.Delete)]
    [InlineData(VolumePolicy.Delete, VolumePolicy.Retain)]
    public void The_volume_policy_can_change_in_the_next_run(VolumePolicy first, VolumePolicy second)
    {
        OperationState state = OperationPlanner
            .Decide(Resize(3, second), Unfinished(Given.Healthy(4), OperationKind.Resize, 5, 3, first))
            .Step!.State!;
        Assert.Equal((5, 3, second), (state.FromReplicas, state.TargetReplicas, state.Volumes));
    }

    [Fact]
    public void A_started_resize_to_an_even_size_is_completed()
    {
        OperationObservation observation = Unfinished(Given.Healthy(4), OperationKind.Resize, 3, 4);
        Assert.Equal(OperationStepKind.SetMinQuorum, OperationPlanner.Decide(Resize(4), observation).Step?.Kind);
    }

    [Fact]
    public void A_Pod_that_Kubernetes_does_not_stop_is_reported()
    {
        PetSetObservation set = Given
            .Healthy(4)
            .Workload(static workload => workload with { Replicas = 3 })
            .Pod("consul-1", static pod => pod with { Ready = false });
        Assert.Equal(
            "Kubernetes has not stopped consul-3 yet: consul-1 is not ready",
            OperationPlanner.Decide(Resize(3), Unfinished(set, OperationKind.Resize, 5, 3)).Message
        );
    }

    private static (OperationDecisionKind Kind, PreconditionKind? Precondition) Summarize(OperationDecision decision) =>
        (decision.Kind, decision.Precondition);
}
