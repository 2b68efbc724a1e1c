using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class RestartDuringOperationTests : RestartTest
{
    /// <summary>The other operation can be waiting for this server.</summary>
    [Theory]
    [InlineData(OperationKind.Resize)]
    [InlineData(OperationKind.Suspend)]
    [InlineData(OperationKind.Resume)]
    [InlineData(OperationKind.Update)]
    [InlineData(OperationKind.Restart)]
    internal void An_unhealthy_server_can_restart_during_another_operation(OperationKind kind)
    {
        OperationRequest operation = Restart("consul-1") with
        {
            ConfirmedPods = [.. Given.Healthy().Pods.Select(static pod => pod.Uid)],
        };
        OperationObservation observation = UnderWay(kind, Given.Healthy().Unhealthy("consul-1"));
        OperationStep step = OperationPlanner.Decide(operation, observation).Step!;
        Assert.Equal(
            (OperationStepKind.DeletePod, "consul-1", "pod-consul-1", null),
            (step.Kind, step.Target, step.Uid, step.State)
        );

        Assert.Equal(
            PreconditionKind.Pods,
            OperationPlanner
                .Decide(operation, Change(observation, static set => Stopping(set, "consul-1")))
                .Precondition
        );
        Assert.Equal(
            PreconditionKind.Pods,
            OperationPlanner
                .Decide(operation, Change(observation, static set => set.WithoutPod("consul-1")))
                .Precondition
        );
        Assert.Equal(
            PreconditionKind.Pods,
            OperationPlanner
                .Decide(operation, Change(observation, static set => Replaced(set, "consul-1")))
                .Precondition
        );
        Assert.Equal(
            OperationDecisionKind.Done,
            OperationPlanner.Decide(operation, observation with { Set = Replaced(Given.Healthy(), "consul-1") }).Kind
        );
        Assert.Equal(
            OperationDecisionKind.Done,
            OperationPlanner
                .Decide(operation with { NoWait = true }, Change(observation, static set => set.WithoutPod("consul-1")))
                .Kind
        );
        Assert.Null(OperationPlanner.FindCancellationStep(operation, observation));
    }

    [Theory]
    [InlineData("it votes", ErrorId.OperationInProgress)]
    [InlineData("it is about to vote", ErrorId.OperationInProgress)]
    [InlineData("one of two votes", ErrorId.OperationInProgress)]
    [InlineData("no such pet", ErrorId.OperationInProgress)]
    [InlineData("too many are unhealthy", ErrorId.NoConsulLeader)]
    [InlineData("hides", ErrorId.ConsulResultsFiltered)]
    [InlineData("edited", ErrorId.PetSetChanged)]
    public void A_restart_during_another_operation_is_refused(string state, ErrorId refusal)
    {
        PetSetObservation set = state switch
        {
            "it votes" => Given.Healthy().Unhealthy("consul-2"),
            "it is about to vote" => Given.Healthy().Peer("consul-1", static peer => peer with { IsVoter = false }),
            "no such pet" => Given.Healthy().WithoutPod("consul-1"),
            "too many are unhealthy" => Given
                .Healthy()
                .NoLeader()
                .Member("consul-1", static member => member with { Status = ConsulMemberStatus.Failed }),
            "hides" => Given
                .Healthy()
                .Unhealthy("consul-1")
                .Consul(static consul => consul with { FilteredByAcls = true }),
            _ => Given.Healthy().Unhealthy("consul-1"),
        };
        OperationObservation observation = UnderWay(OperationKind.Resize, set) with
        {
            TemplateHash = state == "edited" ? "somebody's" : "template-1",
        };
        Assert.Equal(
            refusal,
            OperationPlanner
                .Decide(state == "one of two votes" ? Restart(Two) : Restart("consul-1"), observation)
                .Refusal?.ErrorId
        );
        Assert.Equal(
            state is "edited" or "one of two votes",
            OperationPlanner
                .Decide(Restart("consul-1") with { Waivers = new() { ForeignChanges = true } }, observation)
                .Step
                is { Kind: OperationStepKind.DeletePod }
        );
    }

    [Fact]
    public void A_restart_during_another_operation_waits_for_stopping_servers() =>
        Assert.Equal(
            PreconditionKind.Pods,
            OperationPlanner
                .Decide(
                    Restart("consul-1"),
                    UnderWay(OperationKind.Resize, Stopping(Given.Healthy(5), "consul-4").Unhealthy("consul-1"))
                )
                .Precondition
        );

    /// <summary>The controller can be late. Then it would stop a second server.</summary>
    [Theory]
    [InlineData("consul-2", OperationStepKind.FreezePartition)]
    [InlineData("consul-1", OperationStepKind.DeletePod)]
    internal void A_restart_during_an_update_withdraws_the_order_to_replace_another_server(
        string ordered,
        OperationStepKind step
    )
    {
        PetSetObservation set = Given.Healthy().Unhealthy("consul-1").Outdated(ordered);
        Assert.Equal(step, Step(Restart("consul-1"), UnderWay(OperationKind.Update, set)).Kind);
    }

    private static OperationObservation UnderWay(OperationKind kind, PetSetObservation set) =>
        Observe(set) with
        {
            State = Given.State(kind, Observe(set).Shape, from: 5, to: 1, "before") with
            {
                TemplateHash = kind == OperationKind.Update ? "template-1" : null,
            },
        };
}
