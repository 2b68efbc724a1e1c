namespace ConsulPets.Engine.Browsing;

/// <summary>Finds out why a list that a user has asked for can be incomplete or outdated.</summary>
internal static class ListCaveats
{
    /// <summary>Returns a warning if ACLs hide items, or if Consul cannot report that. Otherwise, null.</summary>
    /// <param name="items">What the list contains.</param>
    /// <param name="isFiltered">Whether Consul has reported hidden items.</param>
    public static async Task<string?> FindHiddenAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        string items,
        bool isFiltered,
        CancellationToken cancellationToken
    )
    {
        const string Remedy = "To see all of them, specify another token with -Token.";
        if (isFiltered)
        {
            return $"ACLs hide some {items} of {set.Workload.FullName}. {Remedy}";
        }

        ConsulClient agent = cluster.Agent(set);
        if (!set.Consul!.HasAcls || await agent.CanDetectFilteringAsync(set.Consul.Members, cancellationToken))
        {
            return null;
        }

        bool allowsByDefault = await cluster.TryAsync(
            "cannot read the default policy",
            async () => !await agent.DeniesByDefaultAsync(cancellationToken),
            ErrorId.ConsulPermissionDenied
        );
        return allowsByDefault ? null : $"ACLs can hide {items} of {set.Workload.FullName} from this request. {Remedy}";
    }

    /// <summary>Returns a warning if the servers have no leader. Otherwise, returns null.</summary>
    public static string? FindOutdated(PetSetObservation set) =>
        set.Consul!.HasLeader
            ? null
            : $"{set.Workload.FullName} has no leader, so the results come from one server, and can be outdated.";
}
