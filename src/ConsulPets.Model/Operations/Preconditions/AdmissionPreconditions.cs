using System.Globalization;
using ConsulPets.Security;
using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>Checks that Kubernetes accepts a new Pod, and that its server can join the others.</summary>
internal static class AdmissionPreconditions
{
    /// <summary>Refuses to stop a server if Kubernetes would reject its new Pod.</summary>
    public static Blocker? CheckNewPod(OperationView view) => Blocker.FromRefusal(FindPodRejection(view));

    public static PlanRefusal? FindPodRejection(OperationView view) =>
        view.IsPreconditionEnabled(PreconditionKind.Admission) ? view.Observation.PodRefusal : null;

    /// <summary>Refuses to add a server that Kubernetes would reject, or that could not join the others.</summary>
    public static Blocker? CheckNewServer(OperationView view)
    {
        if (CheckNewPod(view) is { } blocker)
        {
            return blocker;
        }

        if (!view.IsPreconditionEnabled(PreconditionKind.GossipKey) || view.Operation.Kind != OperationKind.Resize)
        {
            return null;
        }

        PlanRefusal? refusal = NewServerKey.CheckCanJoin(view.Workload, view.Observation.GossipKeys, isRequired: false);
        return Blocker.FromRefusal(refusal);
    }

    /// <summary>Refuses to restart a server without its data if it could not join the others again.</summary>
    public static PlanRefusal? CheckGossipKey(OperationView view, ObservedPod server)
    {
        bool losesData = view.Operation.Kind == OperationKind.Reset || !server.KeepsData;
        if (!view.IsPreconditionEnabled(PreconditionKind.GossipKey) || !losesData)
        {
            return null;
        }

        return NewServerKey.CheckCanJoin(
            view.Workload,
            view.Observation.GossipKeys,
            isRequired: view.IsHealthyInRole(server)
        );
    }
}
