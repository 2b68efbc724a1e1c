namespace ConsulPets.Engine.Observing;

/// <summary>Finds out why a list that a user has asked for can be incomplete.</summary>
internal static class ListCaveats
{
    /// <summary>Returns a warning if ACLs hide items, or if Consul cannot report that. Otherwise, null.</summary>
    /// <param name="items">What the list contains.</param>
    /// <param name="isFiltered">Whether Consul has reported hidden items.</param>
    public static async Task<string?> FindHiddenAsync(
        DataSource source,
        string items,
        bool isFiltered,
        CancellationToken cancellationToken
    )
    {
        const string Remedy = "To see all of them, specify another token with -Token.";
        if (isFiltered)
        {
            return $"ACLs hide some {items} of {source.Name}. {Remedy}";
        }

        ObservedConsul consul = source.Consul;
        if (!consul.HasAcls || await source.Agent.CanDetectFilteringAsync(consul.Members, cancellationToken))
        {
            return null;
        }

        bool allowsByDefault = await source.ReadIfPermittedAsync("cannot read the default policy", async agent =>
            !await agent.DeniesByDefaultAsync(cancellationToken)
        );
        return allowsByDefault ? null : $"ACLs can hide {items} of {source.Name} from this request. {Remedy}";
    }
}
