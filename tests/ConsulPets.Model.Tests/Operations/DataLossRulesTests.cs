using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class DataLossRulesTests
{
    private static readonly OperationRequest Suspend = Given.Request(OperationKind.Suspend);

    private static PetSetObservation Marked(PetSetObservation set, int count = 3) =>
        set with
        {
            Claims = [.. set.Claims.Select(claim => claim with { Deleting = claim.Ordinal < count })],
        };

    // The operation has started on a healthy set, which has changed since.
    private static OperationObservation Started(
        OperationRequest request,
        OperationObservation observation,
        PetSetObservation changed
    ) => observation with { State = OperationPlanner.Decide(request, observation).Step!.State, Set = changed };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Suspension_stops_if_the_claims_are_marked_after_its_start(bool leaves)
    {
        OperationObservation started = Started(
            Suspend,
            Given.Observation() with
            {
                LeavesOnTerminate = leaves,
            },
            Marked(Given.Healthy())
        );
        Assert.Equal(ErrorId.DataWouldBeLost, OperationPlanner.Decide(Suspend, started).Refusal?.ErrorId);
    }

    [Theory]
    [InlineData(true, 0, ErrorId.DataWouldBeLost)]
    [InlineData(true, 2, null)]
    [InlineData(false, 0, null)]
    public void Suspension_with_one_marked_claim_is_refused_only_if_the_resume_needs_that_volume(
        bool leaves,
        int ordinal,
        ErrorId? refusal
    )
    {
        PetSetObservation set = Given.Healthy() with
        {
            Claims = [.. Given.Healthy().Claims.Select(claim => claim with { Deleting = claim.Ordinal == ordinal })],
        };
        Assert.Equal(
            refusal,
            OperationPlanner
                .Decide(Suspend, Given.Observation(set) with { LeavesOnTerminate = leaves })
                .Refusal?.ErrorId
        );
    }

    [Fact]
    public void Suspension_stops_if_the_retention_policy_changes_after_its_start()
    {
        PetSetObservation changed = Given
            .Healthy()
            .Workload(static workload => workload with { DeletesClaimsWhenScaled = true });
        Assert.Equal(
            ErrorId.VolumesDeletedWhenScaled,
            OperationPlanner.Decide(Suspend, Started(Suspend, Given.Observation(), changed)).Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, ErrorId.DataWouldBeLost)]
    public void Suspension_is_allowed_if_other_servers_keep_quorum(bool leaves, ErrorId? refusal)
    {
        PetSetObservation set = Marked(Given.Healthy())
            .Plus(Given.Member("green-7"))
            .Plus(Given.Peer("green-7"))
            .Consul(static consul => consul with { Health = [.. consul.Health!, Given.Health("green-7")] });
        Assert.Equal(
            refusal,
            OperationPlanner
                .Decide(Suspend, Given.Observation(set) with { LeavesOnTerminate = leaves })
                .Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(2, ErrorId.DataWouldBeLost)]
    public void Crashing_server_without_a_leader_gets_a_new_Pod_only_if_a_majority_keeps_its_data(
        int marked,
        ErrorId? refusal
    )
    {
        PetSetObservation set = Marked(Given.Healthy(), marked)
            .NoConsul()
            .Pod("consul-0", static pod =>
                pod with
                {
                    Running = false,
                    Ready = false,
                    Restarts = 3,
                    PhaseDetail = "back-off",
                }
            );
        OperationRequest restart = Given.Request(OperationKind.Restart) with
        {
            NamedServers = ["consul-0"],
            Waivers = new() { Limits = true },
        };
        Assert.Equal(refusal, OperationPlanner.Decide(restart, Given.Observation(set)).Refusal?.ErrorId);
    }

    [Fact]
    public void Only_server_restarts_inside_its_Pod_although_its_claim_is_marked()
    {
        OperationObservation observation = Given.Observation(Marked(Given.Healthy(1))) with
        {
            Updates = new Dictionary<string, ServerUpdate>
            {
                ["pod-consul-0"] = ServerUpdate.Create(UpdateMethod.Restart, "the user asked"),
            },
        };
        ConsulPetPlan plan = OperationPreview.CreatePlan(
            Given.Request(OperationKind.Restart) with
            {
                InPlace = true,
            },
            observation
        );
        Assert.Equal((null, "restart Consul inside"), (plan.Refusal, plan.Steps[0].Action));
    }

    [Fact]
    public void Suggested_resize_replaces_the_restart_of_an_only_server_that_was_stopped()
    {
        OperationRequest restart = Given.Request(OperationKind.Restart);
        OperationObservation started = Started(restart, Given.Observation(Given.Healthy(1)), Marked(Given.Healthy(1)));
        Assert.Equal([new Suggestion.Resize(3)], OperationPlanner.Decide(restart, started).Refusal?.Suggestions);
        Assert.Null(
            OperationPlanner.Decide(Given.Request(OperationKind.Resize) with { Replicas = 3 }, started).Refusal
        );
    }
}
