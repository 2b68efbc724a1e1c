using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class ResizePreviewTests : PreviewTest
{
    private static readonly OperationRequest Resize = Given.Request(OperationKind.Resize);

    [Fact]
    public void The_plan_of_a_running_resize_is_complete_while_a_server_stops()
    {
        OperationObservation observation = Observe(
            Given
                .Healthy(5)
                .Workload(static workload => workload with { Replicas = 4 })
                .Pod("consul-4", static pod => pod with { Deleting = true })
        );
        observation = observation with
        {
            LeavesOnTerminate = true,
            State = Unfinished(OperationKind.Resize, observation) with
            {
                FromReplicas = 5,
                TargetReplicas = 3,
                LeavesOnTerminate = true,
            },
        };
        Assert.Contains("stop consul-3", Plan(Resize with { Replicas = 3 }, observation));
    }

    [Theory]
    [InlineData(3, 5, false, "start consul-3|start consul-4|set MinQuorum to 3 for consul", "3>4 4>5 5>5")]
    [InlineData(5, 3, false, "stop consul-4|set MinQuorum to 2 for consul|stop consul-3", "5>4 4>4 4>3")]
    [InlineData(
        5,
        3,
        true,
        "stop consul-4|delete the data volume data-consul-4|set MinQuorum to 2 for consul|stop consul-3|delete "
            + "the data volume data-consul-3",
        "5>4 4>4 4>4 4>3 3>3"
    )]
    [InlineData(3, 1, false, "stop consul-2|set MinQuorum to 1 for consul|stop consul-1", "3>2 2>2 2>1")]
    [InlineData(3, 3, true, "", "")]
    public void A_resize_plan_shows_each_server_and_the_number_of_voters(
        int from,
        int to,
        bool deletes,
        string actions,
        string voters
    )
    {
        OperationRequest operation = Resize with
        {
            Replicas = to,
            Volumes = deletes ? VolumePolicy.Delete : VolumePolicy.Retain,
        };
        ConsulPetPlan plan = OperationPreview.CreatePlan(
            operation,
            Observe(Given.Healthy(from), (from / 2) + 1) with
            {
                LeavesOnTerminate = true,
            }
        );
        Assert.Equal(actions, string.Join('|', plan.Steps.Select(static step => $"{step.Action} {step.Target}")));
        Assert.Equal(
            voters,
            string.Join(
                ' ',
                plan.Steps.Select(static step => FormattableString.Invariant($"{step.VotersBefore}>{step.VotersAfter}"))
            )
        );
    }

    [Theory]
    [InlineData(true, "stop consul-2|set MinQuorum to 1 for consul|stop consul-1|stop consul-0")]
    [InlineData(false, "stop all servers of consul")]
    public void A_set_is_suspended_one_by_one_only_if_its_servers_leave_Raft(bool leaves, string actions) =>
        Assert.Equal(
            actions,
            string.Join(
                '|',
                Plan(Resize with { Kind = OperationKind.Suspend }, Observe() with { LeavesOnTerminate = leaves })
            )
        );

    [Theory]
    [InlineData(true, "start consul-0|start consul-1|start consul-2|set MinQuorum to 2 for consul")]
    [InlineData(false, "start all servers of consul")]
    public void A_set_is_resumed_one_by_one_only_if_its_servers_leave_Raft(bool leaves, string actions)
    {
        OperationObservation observation = Observe(
            Given.Healthy(0) with
            {
                Consul = null,
                Claims = Given.Healthy().Claims,
            }
        ) with
        {
            Autopilot = null,
        };
        OperationState suspended = Unfinished(OperationKind.Suspend, observation) with
        {
            FromReplicas = 3,
            StoppedAt = Given.Now,
        };
        observation = observation with { State = suspended with { LeavesOnTerminate = leaves } };
        Assert.Equal(actions, string.Join('|', Plan(Resize with { Kind = OperationKind.Resume }, observation)));
    }

    [Fact]
    public void Only_volumes_of_removed_servers_are_deleted()
    {
        PetSetObservation set = Given.Healthy() with
        {
            Claims =
            [
                .. Enumerable
                    .Range(0, 8)
                    .Select(static n => Given.Claim(FormattableString.Invariant($"data-consul-{n}"), n)),
            ],
        };
        OperationObservation observation = Observe(set);
        OperationRequest three = Resize with { Replicas = 3, Volumes = VolumePolicy.Delete };
        Assert.Empty(ResizeGoal.GetClaimsToDelete(three, observation));
        observation = observation with
        {
            State = Unfinished(OperationKind.Resize, observation) with
            {
                FromReplicas = 5,
                TargetReplicas = 3,
                Volumes = VolumePolicy.Delete,
            },
        };
        Assert.Equal(["data-consul-3", "data-consul-4"], ResizeGoal.GetClaimsToDelete(three, observation));
        Assert.Empty(ResizeGoal.GetClaimsToDelete(three with { Volumes = VolumePolicy.Retain }, observation));
    }
}
