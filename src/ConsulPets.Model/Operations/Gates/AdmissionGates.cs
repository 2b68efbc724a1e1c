using System.Globalization;
using ConsulPets.Keys;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Checks that Kubernetes accepts a new Pod, and that its server can join the others.</summary>
internal static class AdmissionGates
{
    /// <summary>Refuses to stop a server if Kubernetes would reject its new Pod.</summary>
    public static Blocker? PodIsAccepted(OperationView view) => Blocker.FromRefusal(FindPodRejection(view));

    public static PlanRefusal? FindPodRejection(OperationView view) =>
        view.Guards(OperationGate.Admission) ? view.Observation.PodRefusal : null;

    /// <summary>Refuses to add a server that Kubernetes would reject, or that could not join the others.</summary>
    public static Blocker? NewServerIsAccepted(OperationView view) =>
        PodIsAccepted(view)
        ?? (
            view.Guards(OperationGate.GossipKey) && view.Operation.Kind == OperationKind.Resize
                ? Blocker.FromRefusal(
                    NewServerKey.Refusal(view.Workload, view.Observation.GossipKeys, isRequired: false)
                )
                : null
        );

    /// <summary>Refuses to restart a server without its data if it could not join the others again.</summary>
    public static PlanRefusal? EmptyServerRefusal(OperationView view, ObservedPod server) =>
        view.Guards(OperationGate.GossipKey) && (view.Operation.Kind == OperationKind.Reset || !server.KeepsData)
            ? NewServerKey.Refusal(view.Workload, view.Observation.GossipKeys, isRequired: view.IsHealthyInRole(server))
            : null;
}
