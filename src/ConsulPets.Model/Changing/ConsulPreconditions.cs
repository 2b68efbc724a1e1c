namespace ConsulPets.Changing;

/// <summary>The refusals that several planners share. An unknown state is a reason to refuse.</summary>
internal static class ConsulPreconditions
{
    /// <summary>Where the steps for a new management token are.</summary>
    public const string NewToken = "If you have no valid token, see docs/runbooks/acl-token.md in the module folder.";

    /// <summary>
    /// Refuses if Consul is unreachable, hides something, has no leader, or does not report the servers' health.
    /// </summary>
    public static PlanRefusal? Refusal(PetSetObservation observation)
    {
        string set = observation.Workload.Name;
        string problem = observation.Consul?.Problem is { } text ? $" ({text.TrimEnd('.')})" : string.Empty;
        LeaderDiagnosis? diagnosis = LeaderDiagnosis.Of(observation);
        return observation.Consul switch
        {
            null when observation.Workload is { Replicas: 0, Kind: PetSetKind.StatefulSet } => PetSetIsSuspended(
                observation.Workload
            ),
            null or { Leader: null, FilteredByAcls: false, IsDenied: false } when diagnosis is not null =>
                diagnosis.Refusal(observation.Workload),
            null => new PlanRefusal(
                ErrorId.ConsulUnreachable,
                $"Cannot connect to any server of '{set}': "
                    + $"{observation.ConsulProblem?.TrimEnd('.') ?? "no Pod is running"}.",
                Advice.Run("To check the servers", $"Get-ConsulPet -PetSet {set}")
            ),
            { FilteredByAcls: true } or { Peers: null, IsDenied: true } when observation.TokenProblem is { } token =>
                new PlanRefusal(
                    ErrorId.ConsulResultsFiltered,
                    $"Consul does not show all of '{set}' without a valid ACL token. {token}",
                    $"Specify a token with -Token. {NewToken}"
                ),
            { FilteredByAcls: true } => new PlanRefusal(
                ErrorId.ConsulResultsFiltered,
                $"The ACL token cannot read all of '{set}'{problem}, so the state of the servers is unknown.",
                "Specify a token with the permissions node:read and operator:read, with -Token."
            ),
            { Peers: null, IsDenied: true } => new PlanRefusal(
                ErrorId.ConsulPermissionDenied,
                $"The ACL token cannot read the Raft configuration of '{set}'{problem}.",
                "Specify a token with the permission operator:read, with -Token."
            ),
            { Leader: null } or { PeersAreStale: true } => new PlanRefusal(
                ErrorId.NoConsulLeader,
                $"'{set}' has no leader{problem}.",
                Advice.Run(
                    "To check the servers, use Get-ConsulPet. To wait for a leader",
                    new Suggestion.Wait(WaitCondition.Leader).For(set)
                )
            ),
            { Health: null } => new PlanRefusal(
                ErrorId.ConsulHealthUnknown,
                $"Autopilot did not report the health of the servers of '{set}'{problem}.",
                "Retry. If the error persists, check the log of the leader."
            ),
            _ => null,
        };
    }

    public static PlanRefusal VersionUnknown(string set) =>
        new(
            ErrorId.ConsulHealthUnknown,
            $"The servers of '{set}' do not report their Consul version.",
            Advice.Run("To check them", $"Get-ConsulMember -PetSet {set}")
        );

    public static PlanRefusal PetSetIsSuspended(ObservedWorkload workload) =>
        PlanRefusal.Suggest(
            workload,
            ErrorId.PetSetIsSuspended,
            $"'{workload.Name}' is suspended.",
            ("start its servers again", new Suggestion.Resume())
        );

    /// <summary>Refuses a step that would leave fewer healthy voters than the quorum.</summary>
    /// <param name="step">The step as the subject of a sentence, for example <c>Restarting 'consul-0'</c>.</param>
    public static PlanRefusal QuorumWouldBeLost(string step, RaftQuorum? quorum) =>
        new(
            ErrorId.QuorumWouldBeLost,
            quorum is not null
                ? $"{step} would lose quorum: {quorum.Summary}"
                : $"{step} could lose quorum: the Raft configuration cannot be read.",
            Advice.Run(
                "Wait until all servers are healthy voters, then retry. "
                    + "If all servers are already healthy voters, add a server first. To check the servers",
                $"Get-ConsulPet"
            )
        );

    public static PlanRefusal PetNotFound(string name, PetSetObservation observation) =>
        new(
            ErrorId.PetNotFound,
            $"'{observation.Workload.Name}' has no server "
                + $"'{name}'.{Spelling.DidYouMean(name, observation.Pods.Select(static pod => pod.Name))}",
            Advice.Run("To list its servers", $"Get-ConsulPet -PetSet {observation.Workload.Name}")
        );

    /// <summary>Refuses to remove a server from a set that is being updated, because the server can return.</summary>
    public static PlanRefusal? UpdateRefusal(PetSetObservation observation)
    {
        string set = observation.Workload.Name;
        return PetSetHealth.IsUpdating(observation)
            ? new PlanRefusal(
                ErrorId.PetSetIsUpdating,
                $"'{set}' is being updated, so an unavailable server might only be restarting.",
                Advice.Run("To wait for the update", new Suggestion.Wait(WaitCondition.Updated).For(set))
            )
            : null;
    }

    /// <summary>Refuses to remove a peer from Raft if the others would lose quorum.</summary>
    public static PlanRefusal? RemovalRefusal(string name, ObservedPeer? peer, PetSetObservation observation)
    {
        RaftQuorum? quorum = observation.Consul?.Quorum;
        int removed = peer is { IsVoter: true } ? 1 : 0;
        int healthyRemoved = removed == 1 && observation.Consul!.IsHealthy(peer!.Id) ? 1 : 0;
        return quorum?.CanRemove(removed, healthyRemoved) == true
            ? null
            : QuorumWouldBeLost($"Removing '{name}'", quorum);
    }
}
