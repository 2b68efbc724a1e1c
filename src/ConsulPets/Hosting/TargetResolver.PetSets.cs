using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <content>Chooses the pet sets, or the address of a Consul agent.</content>
internal sealed partial class TargetResolver
{
    /// <summary>
    /// Refuses an object from the pipeline that is not a pet set. PowerShell binds its namespace, and the command would
    /// use another pet set.
    /// </summary>
    public void CheckInput(PetSetReference? petSet)
    {
        if (ReferenceEquals(petSet, PetSetReference.NamelessRow))
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "The parameter or column 'Name' is empty.",
                "Specify the name of a pet set, or remove the row.",
                "Name"
            )
            {
                EndsCommand = !cmdlet.MyInvocation.ExpectingInput,
            };
        }

        if (petSet is { Name: "" } || (petSet is null && cmdlet.MyInvocation.ExpectingInput))
        {
            throw ErrorRecords.InvalidArgument(
                "The object from the pipeline is not a pet set.",
                "Pipe objects from Get-ConsulPetSet or rows with the column Name, or specify -PetSet.",
                cmdlet.MyInvocation.MyCommand.Name
            );
        }
    }

    /// <summary>
    /// Returns the specified pet set, else that of the specified session. A command that changes a set needs one of
    /// them.
    /// </summary>
    public PetSetReference RequirePetSet(PetSetReference? reference)
    {
        if (reference is not null)
        {
            return reference;
        }

        if (Session is not null && FindCurrentSession() is { } session)
        {
            return new PetSetReference(session);
        }

        throw new ConsulPetsException(
            ErrorId.PetSetNotSpecified,
            "No pet set is specified.",
            Advice.Run("Specify -PetSet or -Session. To list the pet sets", $"Get-ConsulPetSet -AllNamespaces"),
            cmdlet.MyInvocation.MyCommand.Name
        );
    }

    /// <summary>Returns the specified pet set, else that of the session, else null.</summary>
    public PetSetReference? DefaultToSession(PetSetReference? reference) =>
        reference ?? (FindCurrentSession() is { } session ? new PetSetReference(session) : null);

    /// <summary>Returns $env:CONSUL_HTTP_ADDR. Null if a session or a parameter selects a pet set.</summary>
    public string? FindDefaultAddress(PetSetReference? petSet)
    {
        bool hasPetSet =
            petSet is not null
            || Namespace is not null
            || Context is not null
            || KubeConfig is not null
            || FindCurrentSession() is not null;
        return hasPetSet ? null : ConsulAddress.FromEnvironment();
    }

    /// <summary>Returns the specified pet set, else that of the session, else the only one in the namespace.</summary>
    public async Task<ObservedWorkload> FindOnePetSetAsync(ClusterConnection cluster, PetSetReference? reference)
    {
        reference = DefaultToSession(reference);
        string namespaceName = ResolveNamespace(cluster, reference);
        if (reference is not null)
        {
            return await cluster.Observer.GetWorkloadAsync(namespaceName, reference.Name, cmdlet.StopToken);
        }

        IReadOnlyList<ObservedWorkload> workloads = await RequirePetSetsAsync(cluster, namespaceName);
        if (workloads.Count == 1)
        {
            return workloads[0];
        }

        string names = string.Join(", ", workloads.Select(static set => set.Name));
        throw new ConsulPetsException(
            ErrorId.PetSetAmbiguous,
            $"Namespace '{namespaceName}' has {workloads.Count} pet sets: {names}.",
            $"Specify one of them, for example: -PetSet {workloads[0].Name}",
            namespaceName
        );
    }

    /// <summary>
    /// Returns the pet sets that match a name with or without wildcards, else all in the namespace. Without
    /// -AllNamespaces, a namespace without pet sets is an error.
    /// </summary>
    public async Task<IReadOnlyList<ObservedWorkload>> FindPetSetsAsync(
        ClusterConnection cluster,
        PetSetReference? reference
    )
    {
        if (SearchesAllNamespaces && reference?.Namespace is null)
        {
            return await FindInAllNamespacesAsync(cluster, reference?.Name);
        }

        reference = DefaultToSession(reference);
        string namespaceName = ResolveNamespace(cluster, reference);
        if (reference is not null && !WildcardPattern.ContainsWildcardCharacters(reference.Name))
        {
            return [await cluster.Observer.GetWorkloadAsync(namespaceName, reference.Name, cmdlet.StopToken)];
        }

        IReadOnlyList<ObservedWorkload> workloads = await RequirePetSetsAsync(cluster, namespaceName);
        var names = new NamePatterns(reference is null ? null : [reference.Name]);
        return [.. workloads.Where(workload => names.IsMatch(workload.Name))];
    }

    private async Task<IReadOnlyList<ObservedWorkload>> FindInAllNamespacesAsync(
        ClusterConnection cluster,
        string? name
    )
    {
        var names = new NamePatterns(name is null ? null : [name]);
        IReadOnlyList<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            null,
            null,
            cmdlet.StopToken
        );
        string[] setNames = [.. workloads.Select(static set => set.Name)];
        if (names.FindMissing(setNames).FirstOrDefault() is { } missingName)
        {
            throw await cluster.Observer.ExplainMissingSetAsync(null, missingName, cmdlet.StopToken);
        }

        return [.. workloads.Where(set => names.IsMatch(set.Name))];
    }

    private async Task<IReadOnlyList<ObservedWorkload>> RequirePetSetsAsync(
        ClusterConnection cluster,
        string namespaceName
    )
    {
        IReadOnlyList<ObservedWorkload> workloads = await cluster.Observer.FindWorkloadsAsync(
            namespaceName,
            null,
            cmdlet.StopToken
        );
        if (workloads.Count > 0)
        {
            return workloads;
        }

        bool hasAddress = cmdlet.GetType().GetProperty(nameof(AgentCmdlet.Address)) is not null;
        string hint = hasAddress ? "For servers outside Kubernetes, specify -Address. " : string.Empty;
        var explainer = new MissingSetExplainer(cluster, namespaceName);
        throw await explainer.FindNamespaceErrorAsync(namespaceName, cmdlet.StopToken)
            ?? await cluster.FindReleaseError(namespaceName, null, cmdlet.StopToken)
            ?? await explainer.FindDeploymentErrorAsync(null, cmdlet.StopToken)
            ?? new ConsulPetsException(
                ErrorId.PetSetNotFound,
                $"Namespace '{namespaceName}' has no StatefulSet or DaemonSet that runs Consul servers.",
                Advice.Run($"{hint}To list the pet sets", $"Get-ConsulPetSet -AllNamespaces"),
                namespaceName
            );
    }
}
