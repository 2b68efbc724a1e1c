namespace ConsulPets.Hosting;

/// <summary>A command that processes each pet set that matches, and reports when there are none.</summary>
public abstract class PetSetCmdlet : ClusterCmdlet
{
    /// <summary>
    /// Runs code for each pet set that matches, or for all in the namespace. An error in one does not stop the others.
    /// </summary>
    private protected async Task ForEachPetSetAsync(
        ClusterConnection cluster,
        PetSetReference? reference,
        Func<ObservedWorkload, Task> work
    )
    {
        Resolver.CheckInput(reference);
        IReadOnlyList<ObservedWorkload> sets = await Resolver.FindPetSetsAsync(cluster, reference);
        if (reference is null && sets.Count == 0)
        {
            await NotifyEmptyAsync(cluster, null);
        }

        foreach (ObservedWorkload set in sets)
        {
            Resolver.SuggestCommandsFor(cluster, set.Namespace);
            await ReportErrorsAsync(() => work(set));
        }
    }

    /// <summary>
    /// Like <see cref="ForEachPetSetAsync"/>, for code that only reads. A repeated command sends its requests at once.
    /// </summary>
    private protected async Task ReadEachPetSetAsync(
        ClusterConnection cluster,
        PetSetReference? reference,
        Func<ObservedWorkload, Task> work
    )
    {
        Resolver.CheckInput(reference);
        using ReadAhead? readAhead = Resolver.SearchesAllNamespaces
            ? null
            : new ReadAhead(Resolver.GetCommandCache(cluster, reference).Reads, StopToken);
        await ForEachPetSetAsync(cluster, reference, work);
    }

    /// <summary>Tells the user that there are no pet sets, and whether other namespaces have some.</summary>
    /// <param name="namespaceName">Null for all namespaces.</param>
    private protected async Task NotifyEmptyAsync(ClusterConnection cluster, string? namespaceName)
    {
        if (!IsCaptured)
        {
            await NotifyAsync(await DescribeEmptyAsync(cluster, namespaceName));
        }
    }

    private async Task<string> DescribeEmptyAsync(ClusterConnection cluster, string? namespaceName)
    {
        if (namespaceName is null)
        {
            return Advice
                .Run("The cluster has no pet sets. To create one", $"New-ConsulPetSet consul")
                .Format(Location);
        }

        var explainer = new MissingSetExplainer(cluster, namespaceName);
        ConsulPetsException? missingNamespace = await explainer.FindNamespaceErrorAsync(namespaceName, StopToken);
        string message = missingNamespace?.Message ?? $"Namespace '{namespaceName}' has no pet sets.";
        ConsulPetsException? explanation = await cluster.FindReleaseError(namespaceName, null, StopToken)
            ?? await explainer.FindDeploymentErrorAsync(null, StopToken);
        if (explanation is not null)
        {
            return $"{message} {explanation.Message} {explanation.Advice.Format(Location)}";
        }

        try
        {
            int otherSetCount = (await cluster.Observer.FindWorkloadsAsync(null, null, StopToken)).Count;
            if (otherSetCount == 0)
            {
                return message;
            }

            string count =
                otherSetCount == 1
                    ? "There is 1 pet set"
                    : FormattableString.Invariant($"There are {otherSetCount} pet sets");
            return Advice
                .Run($"{message} {count} in other namespaces. To list all", $"Get-ConsulPetSet -AllNamespaces")
                .Format(Location);
        }
        catch (ConsulPetsException exception) when (exception.Kind == ErrorKind.PermissionDenied)
        {
            return message;
        }
    }
}
