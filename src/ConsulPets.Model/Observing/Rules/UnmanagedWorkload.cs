namespace ConsulPets.Observing;

/// <summary>A workload that runs Consul, and is not a pet set.</summary>
/// <param name="Kind">The kind in Kubernetes. The observation calls a Deployment a StatefulSet.</param>
/// <param name="Set">The workload with the first Pods that are not ready. Consul is not asked.</param>
internal sealed record UnmanagedWorkload(string Kind, PetSetObservation Set)
{
    /// <summary>Its name for kubectl, for example <c>deployment/consul</c>.</summary>
    public string Reference => $"{Kind.ToLowerInvariant()}/{Set.Workload.Name}";

    public bool HasReadyPod { get; init; }

    public bool IsScaledToZero { get; init; }

    public bool RunsServers { get; init; }

    /// <summary>Whether Consul keeps its data only in memory.</summary>
    public bool IsDevelopment { get; init; }

    /// <summary>Why Kubernetes creates no Pod, according to the status of a Deployment.</summary>
    public string? Rejection { get; init; }

    /// <summary>Returns the error for a Deployment. Only a server that runs has data to move.</summary>
    public ConsulPetsException CreateDeploymentError(Cause? cause)
    {
        ObservedWorkload workload = Set.Workload;
        (string state, Advice advice) = DescribeDeployment(cause);
        return new ConsulPetsException(
            ErrorId.PetSetNotFound,
            $"'{workload.Name}' is a Deployment, which ConsulPets does not manage. {state}".TrimEnd(),
            advice.Format(workload.Scope),
            workload.FullName
        );
    }

    private (string State, Advice Advice) DescribeDeployment(Cause? cause)
    {
        string name = Set.Workload.Name;
        if (IsScaledToZero)
        {
            return ("It is scaled to 0.", Advice.Run("To list all pet sets", $"Get-ConsulPetSet -AllNamespaces"));
        }

        // The next rollout can end the only copy of the data. The Service of the Deployment usually has its name.
        if (HasReadyPod && RunsServers)
        {
            string? risk = IsDevelopment ? "It runs Consul with -dev, so each restart loses all data." : null;
            return (
                $"{cause?.Detail} {risk}".Trim(),
                Advice.Run(
                    "Move its data into a pet set, as in 'Servers in a Deployment' in docs/runbooks/replace-set.md "
                        + "in the module folder. To start",
                    $"New-ConsulPetSet {name}-pets -Insecure"
                )
            );
        }

        if (cause is not null)
        {
            return (cause.Detail, cause.CreateAdvice(Set.Workload));
        }

        if (Rejection is not null)
        {
            return (
                $"Kubernetes rejects the Pod: {Phrases.EndWithPeriod(Rejection)}",
                Advice.Run("To see more", $"kubectl describe {Reference}")
            );
        }

        if (!HasReadyPod)
        {
            string state = Set.Pods is [var pod, ..] ? PetSetHealth.DescribeUnreadyPod(pod) : "No Pod of it was found";
            return (Phrases.EndWithPeriod(state), Advice.CollectFacts(name));
        }

        return (
            "Nothing shows that it runs Consul servers.",
            Advice.Run("To see its state", $"Get-ConsulDiagnostic {name}")
        );
    }
}
