using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>Sets whose Pods are ready only when their servers vote.</summary>
public class VotingProbeTests
{
    [Fact]
    public void Healthy_server_without_a_vote_is_not_a_broken_probe()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set =>
                set.Workload(static workload => workload with { IsReadyWhenVoting = true })
                    .Peer("consul-1", static peer => peer with { IsVoter = false })
                    .Pod("consul-1", static pod => pod with { Ready = false, ReadyChanged = Given.Now.AddMinutes(-5) })
            )
            .Diagnosed();

        Assert.Equal(CauseKind.NotKnown, input.Observation.Cause?.Kind);
        Assert.Equal("Restart-ConsulPet consul-1 -PetSet consul -Wait", input["Voters"].Fix);
        Assert.Null(input["Pods"].Fix);
    }

    [Theory]
    [InlineData(true, CheckResult.Passed)]
    [InlineData(false, CheckResult.Warning)]
    public void Preference_for_zones_causes_no_warning_for_new_sets_in_a_cluster_without_zones(
        bool isOurs,
        CheckResult result
    )
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(set => set.Workload(workload => workload with { IsCreatedByModule = isOurs }))
            .WithSpreading(
                new(SpreadingForm.Preferred, PlacementRules.HostnameLabel),
                new(SpreadingForm.Preferred, PlacementRules.ZoneLabel)
            );

        Assert.Equal(result, input["Nodes"].Result);
    }

    [Theory]
    [InlineData(5, OperationStepKind.SetReplicas)]
    [InlineData(4, null)]
    internal void Resize_waits_for_the_probe_only_of_its_last_server(int target, OperationStepKind? step)
    {
        OperationObservation observation = Given.Observation(
            Given.Healthy(4).Pod("consul-3", static pod => pod with { Ready = false })
        );
        observation = observation with
        {
            State = Given.State(OperationKind.Resize, observation.Shape, 3, target),
            Bootstrap = new([target], null),
        };

        Assert.Equal(
            step,
            OperationPlanner
                .Decide(Given.Request(OperationKind.Resize) with { Replicas = target }, observation)
                .Step?.Kind
        );
    }
}
