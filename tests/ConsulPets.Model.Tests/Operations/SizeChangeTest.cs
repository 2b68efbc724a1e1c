using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Requests and observations for a resize, a suspend, and a resume.</summary>
public abstract class SizeChangeTest
{
    private protected static readonly OperationRequest Suspend = Given.Request(OperationKind.Suspend);
    private protected static readonly OperationRequest Resume = Given.Request(OperationKind.Resume);

    private protected static OperationObservation Observe(PetSetObservation set) => Given.Observation(set);

    // Returns an observation of a set with an unfinished operation.
    private protected static OperationObservation Unfinished(
        PetSetObservation set,
        OperationKind kind,
        int from,
        int to,
        VolumePolicy volumes = VolumePolicy.Retain,
        bool leaves = true
    )
    {
        OperationObservation observation = Observe(set);
        return observation with
        {
            State = Given.State(kind, observation.Shape, from, to, "earlier") with
            {
                Volumes = volumes,
                LeavesOnTerminate = leaves,
            },
        };
    }
}
