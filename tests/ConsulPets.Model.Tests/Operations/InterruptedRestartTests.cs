using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class InterruptedRestartTests : RestartTest
{
    [Fact]
    public void An_interrupted_restart_continues_only_with_the_same_servers()
    {
        OperationObservation started = Start(Restart(Two));
        Assert.True(OperationContinuation.Continues(Restart("consul-2", "consul-1"), started));
        foreach (OperationRequest other in new[] { Restart("consul-1"), Restart("consul-0"), Restart() })
        {
            OperationDecision decision = OperationPlanner.Decide(other, started);
            Assert.Equal(ErrorId.OperationInProgress, decision.Refusal?.ErrorId);
            Assert.Contains("Restart of consul-1, consul-2", decision.Message, StringComparison.Ordinal);
        }

        Assert.Equal(
            ErrorId.OperationInProgress,
            OperationPlanner
                .Decide(Restart("consul-1"), Observe() with { State = started.State! with { NamedServers = null } })
                .Refusal?.ErrorId
        );
    }

    [Fact]
    public void A_stuck_server_restarts_again_only_in_another_run()
    {
        OperationObservation stuck = Change(Start(Restart(Two)), static set =>
            Replaced(Replaced(set, "consul-2"), "consul-1")
                .Unhealthy("consul-1")
                .Pod("consul-1", static pod =>
                    pod with
                    {
                        Running = false,
                        Ready = false,
                        PhaseDetail = "no such image",
                    }
                )
        );
        Assert.Equal(OperationDecisionKind.Wait, OperationPlanner.Decide(Restart(Two), stuck).Kind);
        OperationStep step = OperationPlanner.Decide(Restart(Two) with { RunId = "later" }, stuck).Step!;
        Assert.Equal((OperationStepKind.AnnotateOperation, "another"), (step.Kind, step.State!.InitialPods.Single()));

        // A new Pod can still start, for example when its volume exists.
        OperationObservation young = Change(stuck, set =>
            set.Pod("consul-1", pod => pod with { Created = set.ObservedAt })
        );
        Assert.Equal(
            OperationDecisionKind.Wait,
            OperationPlanner.Decide(Restart(Two) with { RunId = "later" }, young).Kind
        );
    }

    /// <summary>
    /// A new volume can stay pending, for example because of the StorageClass. The others would wait for its server
    /// forever.
    /// </summary>
    [Fact]
    public void A_stuck_server_restarts_again_before_the_others()
    {
        OperationRequest reset = Restart(Two) with { Kind = OperationKind.Reset };
        OperationObservation stuck = Change(Start(reset), static set =>
            Replaced(set, "consul-1")
                .Unhealthy("consul-1")
                .Pod("consul-1", static pod =>
                    pod with
                    {
                        Running = false,
                        Ready = false,
                        PhaseDetail = "no volume",
                    }
                ) with
            {
                Claims =
                [
                    .. set.Claims.Select(static claim =>
                        claim.Ordinal == 1 ? claim with { Uid = "another", Phase = "Pending" } : claim
                    ),
                ],
            }
        );
        Assert.Equal(OperationDecisionKind.Wait, OperationPlanner.Decide(reset, stuck).Kind);
        OperationStep step = OperationPlanner.Decide(reset with { RunId = "later" }, stuck).Step!;
        Assert.Equal(OperationStepKind.AnnotateOperation, step.Kind);
        OperationObservation again = stuck with { State = step.State };
        Assert.Equal((OperationStepKind.DeleteClaim, "data-consul-1"), Step(reset with { RunId = "later" }, again));
        Assert.Equal(2, step.State!.InitialPods.Count);
    }

    [Fact]
    public void A_failed_restart_is_canceled_unless_it_has_stopped_a_server()
    {
        OperationRequest operation = Restart(Two);
        OperationObservation started = Start(operation);
        Assert.Equal(
            OperationStepKind.ReleaseOperation,
            OperationPlanner.FindCancellationStep(operation, started)?.Kind
        );
        Assert.Null(OperationPlanner.FindCancellationStep(operation, Observe()));
        Assert.Null(OperationPlanner.FindCancellationStep(Restart("consul-0"), started));
        Assert.Null(
            OperationPlanner.FindCancellationStep(operation, Change(started, static set => Stopping(set, "consul-1")))
        );
        Assert.Null(
            OperationPlanner.FindCancellationStep(operation, Change(started, static set => set.WithoutPod("consul-1")))
        );
        Assert.Null(
            OperationPlanner.FindCancellationStep(
                Restart(),
                started with
                {
                    State = started.State! with { NamedServers = null },
                }
            )
        );
    }
}
