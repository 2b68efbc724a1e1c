using System.Globalization;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Requests and observations for the tests of the operation planner.</summary>
public abstract class PlannerTest
{
    private protected static readonly OperationRequest Restart = Given.Request(OperationKind.Restart);
    private protected static readonly OperationRequest Update = Given.Request(OperationKind.Update) with
    {
        TemplateHash = "template-2",
    };

    private protected static OperationObservation Observe(PetSetObservation? set = null) => Given.Observation(set);

    // Returns the observation before the operation stops the first server.
    private protected static OperationObservation Start(OperationRequest operation, OperationObservation observation)
    {
        while (
            OperationPlanner.Decide(operation, observation)
                is {
                    Step:
                    {
                        State: { } state,
                        Kind: OperationStepKind.AnnotateOperation
                            or OperationStepKind.FreezePartition
                            or OperationStepKind.WriteTemplate
                            or OperationStepKind.SetOnDelete
                    }
                }
        )
        {
            observation = After(observation, state);
        }

        return observation;
    }

    private protected static OperationObservation After(OperationObservation observation, OperationState state) =>
        observation with
        {
            State = state,
            OnDelete = state.WrittenShape.OnDelete,
            TemplateHash = state.WrittenShape.TemplateHash,
            Set = observation.Set.Workload(workload =>
                workload with
                {
                    Replicas =
                        workload.Kind == PetSetKind.StatefulSet ? state.WrittenShape.Replicas : workload.Replicas,
                    Partition = state.WrittenShape.Partition,
                    UpdateRevision =
                        state.WrittenShape.TemplateHash == observation.TemplateHash ? workload.UpdateRevision : "newer",
                }
            ),
        };

    private protected static OperationObservation Change(
        OperationObservation observation,
        Func<PetSetObservation, PetSetObservation> change
    ) => observation with { Set = change(observation.Set) };

    private protected static void AssertRefused(ErrorId id, OperationDecision decision)
    {
        Assert.Equal((OperationDecisionKind.Refused, (ErrorId?)id), (decision.Kind, decision.Refusal?.ErrorId));
        Assert.True(
            decision.Refusal!.Message.EndsWith('.') && decision.Refusal.RecommendedAction.Length > 0,
            string.Create(CultureInfo.InvariantCulture, $"{decision.Refusal}")
        );
    }
}
