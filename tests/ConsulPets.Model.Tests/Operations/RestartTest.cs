using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Requests and observations for restarts of named servers.</summary>
public abstract class RestartTest
{
    private protected static readonly string[] Two = ["consul-1", "consul-2"];

    private protected static OperationRequest Restart(params string[] pets) =>
        Given.Request(OperationKind.Restart) with
        {
            NamedServers = pets,
        };

    private protected static OperationObservation Observe(PetSetObservation? set = null) => Given.Observation(set);

    private protected static OperationObservation Start(OperationRequest operation, PetSetObservation? set = null)
    {
        OperationObservation observation = Observe(set);
        OperationDecision decision = OperationPlanner.Decide(operation, observation);
        Assert.Equal(OperationStepKind.AnnotateOperation, decision.Step?.Kind);
        return observation with { State = decision.Step!.State };
    }

    private protected static OperationObservation Change(
        OperationObservation observation,
        Func<PetSetObservation, PetSetObservation> change
    ) => observation with { Set = change(observation.Set) };

    private protected static PetSetObservation Replaced(PetSetObservation set, string pet) =>
        set.Pod(pet, static pod => pod with { Uid = "another" });

    private protected static PetSetObservation Stopping(PetSetObservation set, string pet) =>
        set.Pod(pet, static pod => pod with { Deleting = true, Ready = false });

    private protected static (OperationStepKind Kind, string Target) Step(
        OperationRequest operation,
        OperationObservation observation
    )
    {
        OperationDecision decision = OperationPlanner.Decide(operation, observation);
        Assert.True(decision.Step is not null, decision.Message);
        return (decision.Step.Kind, decision.Step.Target);
    }
}
