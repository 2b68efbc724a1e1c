namespace ConsulPets.Security;

/// <summary>What belongs to a token that is revoked. An interrupted run can have removed the first parts.</summary>
internal sealed record TokenRemoval(string Name, IReadOnlyList<AclToken> Tokens)
{
    /// <summary>Whether the servers use the token for DNS.</summary>
    public bool IsDnsToken { get; init; }

    /// <summary>Whether the anonymous token has the policy, for DNS.</summary>
    public bool WidensAnonymous { get; init; }

    public IReadOnlyList<TokenSecret> Secrets { get; init; } = [];

    /// <summary>The policy from New-ConsulToken. Null for another token.</summary>
    public AclPolicy? Policy { get; init; }

    /// <summary>Whether other tokens or roles need the policy.</summary>
    public bool KeepsPolicy { get; init; }

    /// <summary>The sentences that follow the question.</summary>
    public string Effect
    {
        get
        {
            string users = IsDnsToken || WidensAnonymous ? "DNS stops answering." : "Its users lose access.";
            string[] paths = [.. Secrets.Select(static secret => secret.Path)];
            return paths.Length == 0
                ? users
                : $"{users} The command also deletes {Phrases.NameObjects("Secret", paths)}.";
        }
    }

    public IEnumerable<ConsulPetStep> GetSteps()
    {
        if (IsDnsToken || WidensAnonymous)
        {
            yield return new("stop answering DNS queries with the token", Name, "names of services no longer resolve");
        }

        foreach (AclToken token in Tokens)
        {
            yield return new("revoke the token", Name, $"accessor ID {token.AccessorID}");
        }

        foreach (TokenSecret secret in Secrets)
        {
            yield return new("delete the Secret", secret.Path, "new Pods that use it do not start");
        }

        if (Policy is not null)
        {
            yield return KeepsPolicy
                ? new("keep the policy", Policy.Name, "other tokens or roles have it")
                : new("delete the policy", Policy.Name, "nothing else has it");
        }
    }
}
