namespace ConsulPets.Operations;

/// <summary>Counts the servers that an operation has not finished, for its progress.</summary>
internal static class OperationCount
{
    /// <param name="plan">The steps that are left. A server that is being replaced has none anymore.</param>
    /// <returns>Null if it is unknown, because the plan cannot continue from a transient state.</returns>
    public static int? CountRemainingServers(ConsulPetPlan plan, PetSetObservation set)
    {
        // Until the controller has seen a new template, all Pods look updated.
        if (plan.Refusal is not null || !set.Workload.ControllerIsCurrent)
        {
            return null;
        }

        HashSet<string> plannedServers = [.. plan.Steps.Select(static step => step.Server).OfType<string>()];
        int startingCount = set.Pods.Count(pod =>
            (pod is { Ready: false } or { Deleting: true } || pod.LastInPlaceRestart?.Container == pod.ContainerId)
            && !plannedServers.Contains(pod.Name)
        );
        int missingCount =
            set.Workload.Kind == PetSetKind.StatefulSet ? Math.Max(0, set.Workload.Replicas - set.Pods.Count) : 0;
        return plan.Steps.Count(static step => step.Server is not null) + startingCount + missingCount;
    }
}
