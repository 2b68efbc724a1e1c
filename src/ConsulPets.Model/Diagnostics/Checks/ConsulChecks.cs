namespace ConsulPets.Diagnostics;

internal static class ConsulChecks
{
    public static CheckVerdict CheckConsul(CheckSubject subject)
    {
        PetSetObservation observation = subject.Observation;
        if (observation.Workload.Replicas == 0)
        {
            return observation.Workload.Kind == PetSetKind.DaemonSet
                ? CheckVerdict.Failed(
                    "No node accepts the Pods.",
                    new Suggestion.Show($"kubectl get nodes --show-labels", IsClusterWide: true)
                )
                : CheckVerdict.Failed("The pet set is suspended.", subject.SuggestResume());
        }

        // Unlike other checks, this one is never skipped. Otherwise, a gate would pass although nothing shows that the
        // set has a quorum.
        if (observation.IsRestrictedByAcls && WanChecks.FindReplicationStatus(subject) is { Error: not null })
        {
            return CheckVerdict.Unknown(
                "Cannot read Consul's state, because the servers cannot verify the tokens of "
                    + "their primary datacenter."
            );
        }

        if (WithheldToken.FindExplanation(observation) is { } withheldToken)
        {
            return CheckVerdict.Unknown($"Cannot read Consul's state. {withheldToken}", subject.RetryWithToken);
        }

        if (observation.IsRestrictedByAcls && observation.TokenProblem is { } tokenProblem)
        {
            return ReportTokenProblem(subject, tokenProblem);
        }

        return observation.Consul switch
        {
            null => ReportNoResponse(subject),
            { FilteredByAcls: true } => CheckVerdict.Unknown(
                "ACLs hide some results from this token. It needs the permissions node:read and operator:read.",
                subject.RetryWithToken
            ),
            { IsDenied: true } => CheckVerdict.Unknown(
                "This token cannot read the Raft configuration. It needs the permission operator:read.",
                subject.RetryWithToken
            ),
            { HasLeader: true, Peers: null } consul => CheckVerdict.Unknown(
                $"Cannot read the Raft configuration{DescribeProblem(consul)}.",
                subject.Retry
            ),
            { HasLeader: true, Health: null } consul => CheckVerdict.Unknown(
                $"Autopilot does not report the health of the servers{DescribeProblem(consul)}.",
                subject.Retry
            ),
            { } consul => ReportResponse(consul),
        };
    }

    // A token is lost only if it has existed. A Job that has not completed can have failed before it created one.
    private static CheckVerdict ReportTokenProblem(CheckSubject subject, string tokenProblem)
    {
        if (!subject.HasLeader)
        {
            return CheckVerdict.Unknown(
                $"{tokenProblem} No token can be created without a leader. If you have one, specify it with -Token.",
                subject.RetryWithToken
            );
        }

        ObservedComponent? job = subject.UnfinishedAclJob;
        bool hasTokenExisted =
            subject.Observation.Consul!.IsTokenUnknown
            || (job?.Explanation?.Complaints ?? []).Any(static complaint =>
                complaint.Line.Text.Contains("already bootstrapped", StringComparison.Ordinal)
            );
        if (job is null || hasTokenExisted)
        {
            string? pauseAdvice = hasTokenExisted ? null : ConsulPreconditions.FindPauseAdvice(subject.Workload);
            return CheckVerdict.Unknown(
                $"{tokenProblem} Specify a token with -Token. {pauseAdvice ?? ConsulPreconditions.NewTokenAdvice}",
                subject.RetryWithToken
            );
        }

        var verdict = CheckVerdict.Unknown($"{tokenProblem} The {job.Id}, which creates the token, has not completed.");
        return (job.Explanation?.AddTo(verdict) ?? verdict) with { Fix = Suggestion.ShowFacts(subject.Name) };
    }

    private static CheckVerdict ReportResponse(ObservedConsul consul)
    {
        int serverCount = consul.Members.Count(static member => member.IsServer);
        return CheckVerdict.Passed($"{consul.AnsweredBy} responds and knows {Phrases.Count(serverCount, "server")}.");
    }

    private static CheckVerdict ReportNoResponse(CheckSubject subject)
    {
        if (subject.Observation.ConsulRefusal is { } refusal)
        {
            return subject.ReportUnreadable("Consul's state", refusal) with
            {
                Result = CheckResult.Unknown,
                Fix = refusal.ErrorId == ErrorId.KubernetesForbidden ? null : subject.RetryWithToken,
            };
        }

        string problem = subject.Observation.ConsulProblem ?? "there are no Pods";
        return CheckVerdict.Failed($"No server responds: {problem.TrimEnd('.')}.", SuggestLogsOrWait(subject));
    }

    public static CheckVerdict CheckLeader(CheckSubject subject)
    {
        PetSetObservation observation = subject.Observation;
        bool isElecting =
            observation.Consul is not { HasLeader: true }
            && subject.Diagnosis?.Loss is null or LeaderLoss.Election or LeaderLoss.NotJoined;
        if (isElecting && CertificateChecks.FindExpired(subject) is { } expiryVerdict)
        {
            const string Headline = "There is no leader, because the servers do not trust each other.";
            return expiryVerdict with { Detail = $"{Headline} {expiryVerdict.Detail}" };
        }

        if (subject.Diagnosis is { } diagnosis)
        {
            string headline = diagnosis.Loss == LeaderLoss.TwoClusters ? string.Empty : "There is no leader. ";
            return CheckVerdict.Failed(headline + diagnosis.Detail, diagnosis.Fix);
        }

        if (observation.Consul is not { } consul)
        {
            return subject.CheckConsulIsReadable()!;
        }

        if (consul.HasLeader)
        {
            return CheckVerdict.Passed($"{observation.FindLeaderName() ?? consul.LeaderAddress} is the leader.");
        }

        if (BootstrapRules.HasNothingToLose(observation))
        {
            string progress = BootstrapRules.DescribeJoinedServers(consul, observation.Workload);
            return CheckVerdict.Failed($"The first election has not taken place. {progress}.", subject.SuggestWait());
        }

        string reason = Voters.GetQuorum(observation) is { HasQuorum: false } quorum
            ? $"Quorum is lost: {quorum.Summary}"
            : "The servers have not elected a leader yet.";
        return CheckVerdict.Failed(
            $"There is no leader, so Consul cannot accept writes. {reason}",
            subject.SuggestWait()
        );
    }

    // The checks 'Voters' and 'Pods' suggest the command.
    public static CheckVerdict CheckQuorum(CheckSubject subject)
    {
        // The server of a Pod that cannot end is not about to stop, so Autopilot's report about it is current.
        bool hasStuckPod = subject.Observation.Cause is { Kind: CauseKind.PodCannotEnd };
        RaftQuorum? quorum = hasStuckPod ? subject.Observation.Consul?.Quorum : Voters.GetQuorum(subject.Observation);
        if (
            subject.Observation.Consul is { HasLeader: false, FilteredByAcls: false }
            && quorum is { HasQuorum: false, Voters: > 0 }
        )
        {
            return CheckVerdict.Failed(
                $"Quorum is lost: {quorum.Summary}",
                subject.Diagnosis is null ? subject.SuggestWait() : null
            );
        }

        ObservedConsul consul = subject.GetConsul();
        if (consul.Health is null)
        {
            return ReportUnknownHealth(subject);
        }

        string? source = quorum == consul.Quorum ? "According to Autopilot, " : null;
        return quorum!.Tolerance switch
        {
            > 0 => CheckVerdict.Passed($"{quorum.Summary} {quorum.Tolerance} can fail."),

            // A leader that loses the contact to its majority steps down. Autopilot also counts a server that is only
            // slow as unhealthy.
            < 0 => CheckVerdict.Failed(
                $"{source}{quorum.Summary} There is still a leader, but writes can be slow or fail.",
                subject.SuggestWait()
            ),
            _ when subject.Observation.ExpectedVotersWithNeighbors <= 2 => CheckVerdict
                .Warning($"{quorum.Summary} If one fails, quorum is lost. Use at least 3 servers.")
                .Advise(string.Empty, SizeChecks.SuggestThreeServers(subject)),
            _ => CheckVerdict.Failed($"{quorum.Summary} If one more fails, quorum is lost."),
        };
    }

    public static CheckVerdict CheckVoters(CheckSubject subject)
    {
        ObservedConsul consul = subject.GetConsul();
        IReadOnlyList<ObservedPod> pods = subject.Observation.Pods;
        ServerMatcher matcher = subject.Matcher;
        ObservedPod[] podsWithoutVote = [.. pods.Where(pod => !consul.HasExpectedRole(matcher.FindRaftId(pod)))];
        if (podsWithoutVote.Length > 0)
        {
            return ReportMissingVotes(subject, podsWithoutVote);
        }

        if (pods.Count < subject.Workload.Replicas)
        {
            return CheckVerdict.Failed($"{pods.Count} of {subject.Workload.Replicas} servers exist.");
        }

        IEnumerable<ObservedPeer> relevantPeers = consul.Peers!.Where(peer =>
            peer.IsVoter || pods.Any(pod => matcher.FindRaftId(pod) == peer.Id)
        );
        ObservedPeer[] unhealthyPeers = [.. relevantPeers.Where(peer => !consul.IsHealthy(peer.Id))];
        if (unhealthyPeers.Length > 0)
        {
            string[] names = [.. unhealthyPeers.Select(static peer => peer.NameOrId)];
            ObservedPod? pod = pods.FirstOrDefault(pod =>
                unhealthyPeers.Contains(matcher.FindPeer(matcher.FindRaftId(pod)))
            );
            Suggestion? fix = pod is null ? null : subject.SuggestRecovery(pod);
            return CheckVerdict.Failed($"Not healthy: {Phrases.List(names)}.", fix, names);
        }

        if (consul.Health is null)
        {
            return ReportUnknownHealth(subject);
        }

        string[] nonVoters = pods.Where(subject.Observation.NeedsNoVote).GetNames();
        if (nonVoters.Length > 0)
        {
            return CheckVerdict.Passed($"All servers are healthy. Not expected to vote: {Phrases.List(nonVoters)}.");
        }

        return CheckVerdict.Passed(
            pods.Count == 1 ? "The server is a healthy voter." : $"All {pods.Count} servers are healthy voters."
        );
    }

    private static CheckVerdict ReportMissingVotes(CheckSubject subject, ObservedPod[] pods)
    {
        string[] names = pods.GetNames();
        ObservedPod? overduePod = pods.FirstOrDefault(pod => !subject.IsStarting(pod));
        if (overduePod is not null)
        {
            Suggestion? fix = subject.SuggestRecovery(overduePod);
            return CheckVerdict.Failed($"Not a voter: {Phrases.List(names)}.", fix, names);
        }

        bool areJoining = pods.All(pod => PetSetHealth.IsJoining(subject.Observation, pod));
        string problem = areJoining ? "Not a voter yet" : "Not a voter";
        return CheckVerdict.Warning($"{problem}: {Phrases.List(names)}.", subject.SuggestWait(), names);
    }

    private static CheckVerdict ReportUnknownHealth(CheckSubject subject) =>
        subject.ReportMissingData("The health of the servers is unknown.");

    // A server that refuses old data needs a minute to exit, and its log advises to delete the data.
    private static Suggestion? SuggestLogsOrWait(CheckSubject subject)
    {
        bool areAllStarting = subject.Observation.Pods.Count > 0 && subject.Observation.Pods.All(subject.IsStarting);
        if (subject.HasFailedPod || areAllStarting)
        {
            return subject.SuggestWait();
        }

        ObservedPod? pod = subject.Observation.Pods.FirstOrDefault(static pod => !pod.Ready)
            ?? subject.Observation.Pods.FirstOrDefault();
        return pod is null
            ? new Suggestion.Show($"kubectl describe {subject.KubectlName}")
            : PodChecks.SuggestLogs(subject.Workload, pod);
    }

    private static string DescribeProblem(ObservedConsul consul) =>
        string.IsNullOrEmpty(consul.Problem) ? string.Empty : $": {consul.Problem.TrimEnd('.')}";
}
