using ConsulPets.Raft;

namespace ConsulPets.Security;

/// <summary>How a rotation causes the election after which the previous token must still be gone.</summary>
internal enum ElectionMethod
{
    /// <summary>The only server would have to stop for it, and has no setting that could create the token.</summary>
    None,
    Transfer,
    RestartLeader,
}

/// <summary>What the replacement of the management token changes.</summary>
/// <param name="Secrets">The other Secrets that contain a previous token.</param>
internal sealed record ManagementTokenPlan(PetSetObservation Set, IReadOnlyList<string> Secrets)
{
    public bool IsResumed { get; init; }

    /// <summary>Whether an earlier run has stored the new token, so that this run only finishes.</summary>
    public bool KeepsStoredToken { get; init; }

    /// <summary>Whether the servers restart, because each new leader creates the token in its settings.</summary>
    public bool Restarts { get; init; }

    /// <summary>Whether the settings have another management token than the Secret.</summary>
    public bool RevokesSeveral { get; init; }

    public string Effect
    {
        get
        {
            string interruption = (Restarts, ChooseElection(Set)) switch
            {
                (true, ElectionMethod.None) =>
                    " The only server restarts, and Consul is unavailable until it is ready.",
                (true, _) => " The servers restart, one at a time.",
                (_, ElectionMethod.Transfer) => " The servers elect another leader.",
                (_, ElectionMethod.RestartLeader) => " The leader restarts.",
                _ => string.Empty,
            };
            string access = KeepsStoredToken
                ? "This only finishes an earlier rotation, and keeps the token that is now in the Secret."
                : "Programs that use the current token lose access.";
            return access + interruption;
        }
    }

    public string Result =>
        KeepsStoredToken
            ? $"Finished the earlier rotation for {Set.Workload.FullName}. Consul refuses the token from before it. "
                + $"The token in the Secret '{TokenSecret}' has not changed. To replace it too, run the command again."
            : $"Replaced the management token of {Set.Workload.FullName}. Consul refuses the previous one. "
                + $"Replace each copy with the new token in the Secret '{TokenSecret}'.";

    private string TokenSecret => Set.Workload.Credentials.Token!.Name;

    public static ElectionMethod ChooseElection(PetSetObservation set)
    {
        if (set.Workload.Replicas == 1)
        {
            return ElectionMethod.None;
        }

        return LeaderTransferPlanner.FindUnsupportedServer(set.Consul!) is null
            ? ElectionMethod.Transfer
            : ElectionMethod.RestartLeader;
    }

    public IEnumerable<ConsulPetStep> GetSteps()
    {
        string set = Set.Workload.Name;
        string previous = RevokesSeveral ? "the tokens in the Secret and in the settings" : "the previous token";
        if (!KeepsStoredToken)
        {
            yield return new("store a new token in Secret", TokenSecret, "for commands and backups");
        }

        foreach (string secret in Secrets)
        {
            yield return new("replace the token in Secret", secret, "for the servers");
        }

        yield return new($"take all permissions from {previous} of", set, "programs that use it lose access");
        if (Restarts)
        {
            yield return new("restart each server of", set, "a new leader creates the token that it started with");
        }

        yield return new($"delete {previous} of", set, "no server has it anymore");
        ElectionMethod election = ChooseElection(Set);
        if (election != ElectionMethod.None)
        {
            string action = election == ElectionMethod.Transfer ? "transfer leadership of" : "restart the leader of";
            yield return new(action, set, "to prove that the token stays deleted");
        }
    }
}
