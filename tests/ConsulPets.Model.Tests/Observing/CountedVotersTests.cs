using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Observing;

/// <summary>Autopilot reports a voter as healthy for some seconds after it has stopped.</summary>
public sealed class CountedVotersTests
{
    [Fact]
    public void Check_promises_no_tolerance_that_a_stopped_voter_has_used_up()
    {
        CheckInput input = CheckInput.Healthy().WithObservation(static set => Stop(set, "consul-1"));

        Assert.Matches("^Quorum: Failed: 2 of 3 voters are healthy.*If one more fails", $"{input["Quorum"]}");
    }

    [Fact]
    public void Check_does_not_quote_Autopilot_for_voters_that_it_still_counts()
    {
        CheckInput input = CheckInput.Healthy().WithObservation(static set => Stop(Stop(set, "consul-1"), "consul-2"));

        Assert.Matches("^Quorum: Failed: 1 of 3 voters", $"{input["Quorum"]}");
    }

    [Fact]
    public void Wait_for_quorum_does_not_count_stopped_voters()
    {
        PetSetObservation set = Stop(Given.Healthy(), "consul-1");

        Assert.True(WaitRules.Evaluate(WaitCondition.Quorum, set).IsMet);
        Assert.Equal(
            "1 of 2 required voters are healthy",
            WaitRules.Evaluate(WaitCondition.Quorum, Stop(set, "consul-2")).Missing
        );
    }

    [Fact]
    public void Pet_set_does_not_count_a_stopped_voter()
    {
        ConsulPetSet set = Stop(Given.Healthy(), "consul-1").ToPetSet();

        Assert.Equal((2, 0), (set.HealthyVoters, set.FailureTolerance));
    }

    [Fact]
    public void Plan_of_a_leader_transfer_does_not_count_a_stopped_voter()
    {
        LeaderTransfer transfer = LeaderTransferPlanner.Plan("consul-2", Stop(Given.Healthy(), "consul-1"));

        Assert.Equal(0, Assert.Single(transfer.Plan.Steps).ToleranceBefore);
    }

    [Fact]
    public void Leader_that_is_stopping_still_votes_for_its_successor()
    {
        PetSetObservation set = Stop(Given.Healthy(), "consul-1")
            .Pod("consul-0", static pod => pod with { Deleting = true });

        Assert.Equal("consul-2", LeaderTransferPlanner.Plan(null, set).To?.Name);
    }

    private static PetSetObservation Stop(PetSetObservation set, string name) =>
        set.Pod(name, static pod => pod with { Running = false, Ready = false });
}
