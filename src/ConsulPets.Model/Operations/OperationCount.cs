namespace ConsulPets.Operations;

/// <summary>Counts the servers that an operation has not finished, for its progress.</summary>
internal static class OperationCount
{
    /// <param name="plan">The steps that are left. A server that is being replaced has none anymore.</param>
    /// <returns>Null if it is unknown, because the plan cannot continue from a passing state.</returns>
    public static int? Left(ConsulPetPlan plan, PetSetObservation set)
    {
        // Until the controller has seen a new template, all Pods look updated.
        if (plan.Refusal is not null || !set.Workload.ControllerIsCurrent)
        {
            return null;
        }

        HashSet<string> planned = [.. plan.Steps.Select(static step => step.Server).OfType<string>()];
        int starting = set.Pods.Count(pod =>
            (pod is { Ready: false } or { Deleting: true } || pod.Restarted?.Container == pod.ContainerId)
            && !planned.Contains(pod.Name)
        );
        int missing =
            set.Workload.Kind == PetSetKind.StatefulSet ? Math.Max(0, set.Workload.Replicas - set.Pods.Count) : 0;
        return plan.Steps.Count(static step => step.Server is not null) + starting + missing;
    }
}
