using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>The planner has decided to stop consul-2 of a healthy set, and the set is observed again.</summary>
public sealed class DelayedStopTests
{
    private static readonly PetSetObservation Set = Given.Healthy().LedBy("consul-0");

    [Fact]
    public void Stop_continues_if_only_its_own_server_has_failed() =>
        Assert.True(AllowsStop(Set.Pod("consul-2", static pod => pod with { Running = false })));

    [Fact]
    public void Stop_is_canceled_before_Autopilot_notices_a_restart_of_another_voter() =>
        Assert.False(AllowsStop(Set.Pod("consul-1", static pod => pod with { ContainerId = "next" })));

    [Theory]
    [InlineData("consul-1", false)]
    [InlineData("green-7", false)]
    [InlineData("consul-2", true)]
    public void Stop_is_canceled_if_only_gossip_reports_another_voter_as_failed(string failed, bool continues)
    {
        PetSetObservation set = Set.PlusServer("green-7", isVoter: true);
        PetSetObservation currentSet = set.Member(failed, static member =>
            member with
            {
                Status = ConsulMemberStatus.Failed,
            }
        );

        Assert.Equal(continues, QuorumPreconditions.StillAllowsStop(set.View(), currentSet.View(), "consul-2"));
    }

    [Fact]
    public void Stop_is_canceled_if_only_the_readiness_probe_of_another_voter_fails() =>
        Assert.False(
            AllowsStop(Set.Pod("consul-1", static pod => pod with { Ready = false, ReadyChanged = Given.Now }))
        );

    [Fact]
    public void Stop_continues_if_another_voter_was_already_unready()
    {
        OperationView view = Set.Pod("consul-1", static pod => pod with { Ready = false }).View();

        Assert.True(QuorumPreconditions.StillAllowsStop(view, view, "consul-2"));
    }

    [Fact]
    public void Stop_is_canceled_if_the_health_is_unknown() => Assert.False(AllowsStop(Set.NoConsul()));

    [Fact]
    public void Stop_is_canceled_if_the_server_has_become_the_leader() =>
        Assert.False(AllowsStop(Set.LedBy("consul-2")));

    private static bool AllowsStop(PetSetObservation currentSet)
    {
        OperationRequest request = Given.Request(OperationKind.Restart);
        return QuorumPreconditions.StillAllowsStop(
            new OperationView(request, Given.Observation(Set)),
            new OperationView(request, Given.Observation(currentSet)),
            "consul-2"
        );
    }
}
