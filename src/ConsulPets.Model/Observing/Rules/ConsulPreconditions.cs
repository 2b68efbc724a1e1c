namespace ConsulPets.Observing;

/// <summary>The refusals that several planners share. An unknown state is a reason to refuse.</summary>
internal static class ConsulPreconditions
{
    /// <summary>Where the steps for a new management token are.</summary>
    public const string NewTokenAdvice =
        "If you have no valid token, see docs/runbooks/acl-token.md in the module folder.";

    /// <summary>
    /// Refuses if Consul is unreachable, hides something, has no leader, or does not report the servers' health.
    /// </summary>
    public static PlanRefusal? Check(PetSetObservation observation)
    {
        if (observation.Consul is not { } consul)
        {
            return CreateUnreachableRefusal(observation);
        }

        bool isKnownToLackLeader = consul is { Leader: null, FilteredByAcls: false, IsDenied: false };
        if (isKnownToLackLeader && LeaderDiagnosis.Diagnose(observation) is { } diagnosis)
        {
            return diagnosis.ToRefusal(observation.Workload);
        }

        string setName = observation.Workload.Name;
        string problem = consul.Problem is { } text ? $" ({text.TrimEnd('.')})" : string.Empty;
        if (consul.FilteredByAcls || consul is { Peers: null, IsDenied: true })
        {
            return CreateAclRefusal(observation, problem);
        }

        if (consul.Leader is null || consul.PeersAreStale)
        {
            return new PlanRefusal(
                ErrorId.NoConsulLeader,
                $"'{setName}' has no leader{problem}.",
                Advice.Run(
                    "To check the servers, use Get-ConsulPet. To wait for a leader",
                    new Suggestion.Wait(WaitCondition.Leader).ToCommand(setName)
                )
            );
        }

        if (consul.Health is null)
        {
            return new PlanRefusal(
                ErrorId.ConsulHealthUnknown,
                $"Autopilot did not report the health of the servers of '{setName}'{problem}.",
                Advice.UnknownCause
            );
        }

        return null;
    }

    /// <summary>Returns the advice for a missing token if a pause keeps HashiCorp's chart from creating one.</summary>
    public static string? FindPauseAdvice(ObservedWorkload workload) =>
        workload is { IsFromChart: true, Partition: > 0 }
            ? "The chart creates no token while the rollout is paused. If the set has never had a token, follow "
                + "'Rolling out a change yourself' in docs/updates.md. "
                + "If the token is lost, see docs/runbooks/acl-token.md."
            : null;

    public static PlanRefusal RefuseUnknownVersion(string setName) =>
        new(
            ErrorId.ConsulHealthUnknown,
            $"The servers of '{setName}' do not report their Consul version.",
            Advice.Run("To check them", $"Get-ConsulMember -PetSet {setName}")
        );

    public static PlanRefusal RefuseSuspendedSet(ObservedWorkload workload) =>
        PlanRefusal.Suggest(
            workload,
            ErrorId.PetSetIsSuspended,
            $"'{workload.Name}' is suspended.",
            ("start its servers again", new Suggestion.Resume())
        );

    /// <summary>Refuses a step that would leave fewer healthy voters than the quorum.</summary>
    /// <param name="step">The step as the subject of a sentence, for example <c>Restarting 'consul-0'</c>.</param>
    public static PlanRefusal RefuseQuorumLoss(string step, RaftQuorum? quorum)
    {
        // Autopilot notices the loss of a voter later than Kubernetes and gossip do.
        bool isReportOutdated = quorum?.HealthyVoters > quorum?.Required;
        string message = quorum switch
        {
            null => $"{step} could lose quorum: the Raft configuration cannot be read.",
            _ when isReportOutdated => $"{step} could lose quorum: another voter is stopping, or has just failed.",
            _ => $"{step} would lose quorum: {quorum.Summary}",
        };
        string action =
            quorum is not null && quorum.HealthyVoters == quorum.Voters && !isReportOutdated
                ? "All voters are healthy, so the set needs another voter first."
                : "Retry when all servers are healthy voters.";
        return new(ErrorId.QuorumWouldBeLost, message, Advice.Run($"{action} To check the servers", $"Get-ConsulPet"));
    }

    public static PlanRefusal RefuseUnknownServer(string name, PetSetObservation observation)
    {
        string hint = Spelling.DidYouMean(name, observation.Pods.Select(static pod => pod.Name));
        return new PlanRefusal(
            ErrorId.PetNotFound,
            $"'{observation.Workload.Name}' has no server '{name}'.{hint}",
            Advice.Run("To list its servers", $"Get-ConsulPet -PetSet {observation.Workload.Name}")
        );
    }

    /// <summary>Refuses to remove a server from a set that is being updated, because the server can return.</summary>
    public static PlanRefusal? CheckNotUpdating(PetSetObservation observation)
    {
        string setName = observation.Workload.Name;
        return PetSetHealth.IsUpdating(observation)
            ? new PlanRefusal(
                ErrorId.PetSetIsUpdating,
                $"'{setName}' is being updated, so an unavailable server might only be restarting.",
                Advice.Run("To wait for the update", new Suggestion.Wait(WaitCondition.Updated).ToCommand(setName))
            )
            : null;
    }

    /// <summary>Refuses to remove a peer from Raft if the others would lose quorum.</summary>
    public static PlanRefusal? CheckPeerRemoval(string name, ObservedPeer? peer, PetSetObservation observation)
    {
        RaftQuorum? quorum = observation.Consul?.Quorum;
        int removedVoters = peer is { IsVoter: true } ? 1 : 0;
        int removedHealthyVoters = removedVoters == 1 && observation.Consul!.IsHealthy(peer!.Id) ? 1 : 0;
        bool keepsQuorum = quorum is not null && quorum.CanRemove(removedVoters, removedHealthyVoters);
        return keepsQuorum ? null : RefuseQuorumLoss($"Removing '{name}'", quorum);
    }

    private static PlanRefusal CreateUnreachableRefusal(PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        if (workload is { Replicas: 0, Kind: PetSetKind.StatefulSet })
        {
            return RefuseSuspendedSet(workload);
        }

        if (LeaderDiagnosis.Diagnose(observation) is { } diagnosis)
        {
            return diagnosis.ToRefusal(workload);
        }

        string reason = observation.ConsulProblem?.TrimEnd('.') ?? "no Pod is running";
        return new PlanRefusal(
            ErrorId.ConsulUnreachable,
            $"Cannot connect to any server of '{workload.Name}': {reason}.",
            Advice.Run("To check the servers", $"Get-ConsulPet -PetSet {workload.Name}")
        );
    }

    private static PlanRefusal CreateAclRefusal(PetSetObservation observation, string problem)
    {
        string setName = observation.Workload.Name;
        if (observation.TokenProblem is { } tokenProblem)
        {
            // Without a token in the Secret, only the Job of the chart shows whether there has ever been one.
            Advice advice = observation.Consul is { IsTokenUnknown: true }
                ? new Advice(NewTokenAdvice)
                : FindPauseAdvice(observation.Workload)
                    ?? Advice.Run(
                        "If you have no valid token, find out why. To check the set",
                        $"Test-ConsulPetSet {setName}"
                    );
            return new PlanRefusal(
                ErrorId.ConsulResultsFiltered,
                $"Consul does not show all of '{setName}' without a valid ACL token. {tokenProblem}",
                new Advice("Specify a token with -Token. ") + advice
            );
        }

        if (observation.Consul is { FilteredByAcls: true })
        {
            return new PlanRefusal(
                ErrorId.ConsulResultsFiltered,
                $"The ACL token cannot read all of '{setName}'{problem}, so the state of the servers is unknown.",
                "Specify a token with the permissions node:read and operator:read, with -Token."
            );
        }

        return new PlanRefusal(
            ErrorId.ConsulPermissionDenied,
            $"The ACL token cannot read the Raft configuration of '{setName}'{problem}.",
            "Specify a token with the permission operator:read, with -Token."
        );
    }
}
