using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class SuspendPlannerTests : SizeChangeTest
{
    [Theory]
    [InlineData(null, 3)]
    [InlineData(1, 3)]
    [InlineData(5, 5)]
    public void A_resume_never_stops_a_server(int? asked, int running)
    {
        OperationDecision decision = OperationPlanner.Decide(
            Resume with
            {
                Replicas = asked,
            },
            Observe(Given.Healthy(running))
        );
        Assert.Equal(OperationDecisionKind.Done, decision.Kind);
        OperationObservation grown = Unfinished(Given.Healthy(5), OperationKind.Suspend, 3, 0);
        Assert.Equal(5, OperationPlanner.Decide(Resume, grown).Step!.State!.TargetReplicas);
    }

    /// <summary>
    /// Found by the model check: after an edit during a suspend, Kubernetes replaced the remaining servers while others
    /// started.
    /// </summary>
    [Fact]
    public void A_resume_is_refused_during_a_Kubernetes_rollout()
    {
        PetSetObservation rolled = Given.Healthy().Outdated("consul-0");
        Assert.Equal(
            ErrorId.PetSetIsUpdating,
            OperationPlanner.Decide(Resume, Unfinished(rolled, OperationKind.Suspend, 5, 0)).Refusal?.ErrorId
        );
    }

    [Fact]
    public void A_second_resume_can_correct_the_size()
    {
        OperationObservation observation = Unfinished(
            Given.Healthy(1).NoLeader(),
            OperationKind.Resume,
            0,
            1,
            leaves: false
        );
        OperationDecision started = OperationPlanner.Decide(Resume with { Replicas = 3 }, observation);
        Assert.Equal(3, started.Step!.State!.TargetReplicas);
        OperationDecision next = OperationPlanner.Decide(
            Resume with
            {
                Replicas = 3,
            },
            observation with
            {
                State = started.Step.State,
            }
        );
        Assert.Equal((OperationStepKind.SetReplicas, 3), (next.Step!.Kind, next.Step.Number));
    }

    [Fact]
    public void A_resume_with_another_size_is_refused() =>
        Assert.Equal(
            ErrorId.SuspendedSizeDiffers,
            OperationPlanner
                .Decide(Resume with { Replicas = 5 }, Unfinished(Given.Healthy(0), OperationKind.Suspend, 3, 0))
                .Refusal?.ErrorId
        );

    [Theory]
    [InlineData(1)]
    [InlineData(0)]
    public void A_resume_that_accepts_changes_keeps_its_size(int now)
    {
        PetSetObservation set = Given.Healthy(now) with { Claims = Given.Healthy().Claims };
        OperationObservation observation = Unfinished(set, OperationKind.Resume, 0, 3) with { TemplateHash = "edited" };
        Assert.Equal(
            3,
            OperationPlanner
                .Decide(Resume with { Waivers = new() { ForeignChanges = true } }, observation)
                .Step!.State!.TargetReplicas
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Suspend_and_resume_record_whether_servers_leave_Raft(bool leaves)
    {
        PetSetObservation none = Given.Healthy(0).NoConsul() with { Claims = Given.Healthy().Claims };
        OperationObservation observation = Unfinished(none, OperationKind.Suspend, 3, 0, leaves: leaves) with
        {
            LeavesOnTerminate = null,
            Autopilot = null,
        };
        OperationState resumed = OperationPlanner.Decide(Resume, observation).Step!.State!;
        OperationState suspended = OperationPlanner.Decide(Suspend, observation with { State = resumed }).Step!.State!;
        Assert.Equal((leaves, 3), (resumed.LeavesOnTerminate, resumed.TargetReplicas));
        Assert.Equal((leaves, 3), (suspended.LeavesOnTerminate, suspended.FromReplicas));
    }

    [Fact]
    public void A_suspend_records_the_servers_that_another_client_started()
    {
        OperationObservation observation = Unfinished(Given.Healthy(), OperationKind.Suspend, 1, 0, leaves: false) with
        {
            TemplateHash = "edited",
        };
        OperationState state = OperationPlanner
            .Decide(Suspend with { Waivers = new() { ForeignChanges = true } }, observation)
            .Step!.State!;
        Assert.Equal((3, true), (state.FromReplicas, state.LeavesOnTerminate));
    }

    [Fact]
    public void A_suspend_is_refused_if_leave_on_terminate_is_unknown() =>
        Assert.Equal(
            ErrorId.LeaveOnTerminateUnknown,
            OperationPlanner
                .Decide(Suspend, Observe(Given.Healthy()) with { LeavesOnTerminate = null })
                .Refusal?.ErrorId
        );

    [Fact]
    public void A_refused_suspend_names_the_edited_ConfigMap_first()
    {
        OperationObservation observation = Observe(Given.Healthy()) with
        {
            LeavesOnTerminate = null,
            ReloadedConfigMap = "settings",
        };
        Assert.StartsWith(
            "The ConfigMap 'settings'",
            OperationPlanner.Decide(Suspend, observation).Refusal!.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_set_without_volumes_is_not_suspended() =>
        Assert.Equal(
            ErrorId.PetSetHasNoVolumes,
            OperationPlanner
                .Decide(
                    Suspend,
                    Observe(Given.Healthy().Workload(static workload => workload with { ClaimTemplates = [] }))
                )
                .Refusal?.ErrorId
        );
}
