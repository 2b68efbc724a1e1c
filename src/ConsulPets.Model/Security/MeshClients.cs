using ConsulPets.Mesh;

namespace ConsulPets.Security;

/// <summary>What a rotation of the CA means for the injector, the gateways, and the sidecars of consul-k8s.</summary>
internal static class MeshClients
{
    /// <summary>
    /// Returns a refusal if a certificate from the new CA would cut off a workload. Open connections hide that until a
    /// server restarts.
    /// </summary>
    public static PlanRefusal? CheckPrepared(CAObservation observation)
    {
        bool isAboutToPromote =
            observation.Rotation is { IsNextTrusted: true, NewCAIsIssuer: false, IsPromoting: false };
        MeshView? view = observation.Mesh;
        if (observation.IsExpired || view is null || !isAboutToPromote)
        {
            return null;
        }

        string set = observation.Set.Workload.Name;
        string[] workloads = MeshFaults.GetWorkloadNames(MeshFaults.Evaluate(view).PodsWithoutCA);
        if (workloads.Length > 0)
        {
            return new PlanRefusal(
                ErrorId.AgentsNotPrepared,
                $"The rotation would disconnect these workloads from '{set}', because they lack the new CA: "
                    + $"{Phrases.List(workloads, MeshFaults.MaxNames)}. The servers still trust both CAs.",
                Advice.Run(
                    "Prepare the workloads, then retry. To list the commands for that",
                    $"Update-ConsulCA {set} -TrustOnly"
                )
            );
        }

        // Unlike a missing permission, a failed request can succeed in the next run.
        bool canHaveMesh = view.Pods.Count > 0 || observation.Set.Workload.Credentials.IsCAFromChart;
        (string part, ObservedFailure? failure) = view.UnreadParts.FirstOrDefault(static read =>
            read.Failure is { IsDenied: false }
        );
        if (!canHaveMesh || failure is null)
        {
            return null;
        }

        return new PlanRefusal(
            failure.ErrorId,
            $"Cannot check whether the {part} trust the new CA. {failure.Message}",
            failure.Advice
        );
    }

    /// <summary>
    /// Returns what was not checked, and the commands that give each workload the new CA. Each command has a line of
    /// its own.
    /// </summary>
    public static IEnumerable<string> GetNotes(CAObservation observation)
    {
        if (observation.Mesh is not { Pods.Count: > 0 } view)
        {
            return [];
        }

        var faults = MeshFaults.Evaluate(view);
        List<string> lines = [];
        if (faults.PodsWithoutCA.Count > 0)
        {
            string? leaseNote = faults.IsInjectorBroken ? $" {MeshRemedy.LeaseNote}" : null;
            lines.Add($"To give the mesh the new CA, run these commands in this order.{leaseNote}");
            lines.AddRange(
                MeshRemedy
                    .GetRestartCommands(faults, faults.IsInjectorBroken)
                    .Select(observation.Set.Workload.Scope.FormatCommand)
            );
        }

        if (faults.PodsWithoutCA.Intersect(view.Templates).Any())
        {
            lines.Add(
                "An API gateway has the new CA only after the new injector has updated its Deployment. "
                    + "Until then, the rotation refuses to continue."
            );
        }

        if (!view.HasAllPods)
        {
            lines.Add(
                "A mesh Pod in another namespace has the new CA only if it is created after the "
                    + "restart of the injector."
            );
        }

        return [.. lines, .. MeshRemedy.DescribeManualRestarts(faults), .. faults.GetNotes()];
    }
}
