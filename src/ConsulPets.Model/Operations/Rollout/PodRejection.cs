namespace ConsulPets.Operations;

/// <summary>An exceeded value of a ResourceQuota.</summary>
/// <param name="Requested">What one new Pod needs.</param>
/// <param name="Used">What all Pods of the namespace use now.</param>
/// <param name="UsedBySet">What the Pods of the set use now.</param>
internal sealed record QuotaUse(decimal Requested, decimal Used, decimal Limit, decimal UsedBySet)
{
    /// <summary>Returns whether the quota allows a number of new Pods in place of the present ones.</summary>
    public bool Allows(int servers) => Used - UsedBySet + (servers * Requested) <= Limit;
}

/// <summary>Explains why Kubernetes has rejected the dry run of a server's Pod.</summary>
internal static class PodRejection
{
    /// <param name="reason">The message of the API server.</param>
    /// <param name="quota">The values that the additional Pod would exceed. Empty if no quota is exceeded.</param>
    /// <param name="servers">The number of servers that the operation leads to.</param>
    /// <returns>Null if only the additional Pod was too much: a server that restarts frees what it uses.</returns>
    public static PlanRefusal? Check(
        ObservedWorkload workload,
        string reason,
        IReadOnlyList<QuotaUse> quota,
        int servers
    ) =>
        quota.Count > 0 && quota.All(use => use.Allows(servers))
            ? null
            : new PlanRefusal(
                ErrorId.PodRejected,
                $"Kubernetes would reject a new Pod of '{workload.Name}': {reason.TrimEnd('.')}.",
                GetAdvice(workload, reason)
            );

    /// <summary>Returns the refusal if a new Pod would wait for an object that does not exist.</summary>
    /// <param name="entry">The missing entry. Null if the whole object is missing.</param>
    public static PlanRefusal CreateMissingObjectRefusal(
        ObservedWorkload workload,
        string kind,
        string name,
        string? entry
    )
    {
        string problem = entry is null ? "does not exist" : $"has no entry '{entry}'";
        return new PlanRefusal(
            ErrorId.PodRejected,
            $"A new Pod of '{workload.Name}' could not start: the {kind} '{name}' {problem}.",
            $"Create the {kind} again with the values of the running servers, "
                + "or remove it from the Pod template. Then retry."
        );
    }

    private static string GetAdvice(ObservedWorkload workload, string reason)
    {
        if (reason.Contains("quota: ", StringComparison.Ordinal))
        {
            return Advice
                .Run(
                    "Change the quota or the resources of the servers, then retry. To show the quota",
                    $"kubectl describe resourcequota"
                )
                .Format(workload.Scope);
        }

        return reason.Contains("service account", StringComparison.Ordinal)
            ? "Create the service account, then retry."
            : "Change the policy or the Pod template, then retry. To change the template, use Update-ConsulPetSet.";
    }
}
