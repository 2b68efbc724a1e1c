using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>What one check works with: the observed pet set, its evidence, and the commands to suggest.</summary>
internal sealed class CheckSubject(PetSetObservation observation, CollectedEvidence collected)
{
    private readonly CheckEvidence evidence = new(observation, collected);

    public PetSetObservation Observation => observation;

    public bool IsDeep => PetSetChecks.IsDeep(collected);

    public ServerMatcher Matcher => field ??= new(observation);

    /// <summary>Lets a check apply a rule for a cause, also if another cause comes first.</summary>
    public Clues Clues => field ??= CreateClues();

    public IReadOnlyList<StalePet> StaleEntries => field ??= StaleRules.Find(observation);

    /// <summary>Why there is no leader. Null if there is one, or if the reason is unknown.</summary>
    public LeaderDiagnosis? Diagnosis => field ??= LeaderDiagnosis.Diagnose(observation);

    /// <summary>Whether no operation is unfinished, which would refuse another change.</summary>
    public bool IsIdle => UnfinishedOperation.Describe(Workload) is null;

    /// <summary>What the logs of the last minutes can show.</summary>
    public LogCoverage RecentLogs => new(Observation, Get(SetEvidence.Serving).Logs);

    /// <summary>The chart's Job that creates the ACL tokens, unless it has completed or was not read.</summary>
    public ObservedComponent? UnfinishedAclJob =>
        Find(SetEvidence.Components)?.Items.FirstOrDefault(static item => item.Role == ObservedComponent.AclJob);

    public ObservedWorkload Workload => Observation.Workload;

    public string Name => Workload.Name;

    public string KubectlName => Workload.Kind == PetSetKind.StatefulSet ? $"statefulset/{Name}" : $"daemonset/{Name}";

    /// <summary>
    /// Whether a Pod cannot start without help. Then other commands than the one for this Pod do not help.
    /// </summary>
    public bool HasFailedPod => PodChecks.FindFailedPods(this).Count > 0;

    /// <inheritdoc cref="CheckEvidence.Run"/>
    public CheckVerdict Run(Func<CheckSubject, CheckVerdict> check) => evidence.Run(() => check(this));

    /// <inheritdoc cref="CheckEvidence.Get"/>
    public T Get<T>(EvidenceKey<T> key)
        where T : class => evidence.Get(key);

    /// <inheritdoc cref="CheckEvidence.Read"/>
    public Result<T> Read<T>(EvidenceKey<T> key)
        where T : class => evidence.Read(key);

    /// <inheritdoc cref="CheckEvidence.Find"/>
    public T? Find<T>(EvidenceKey<T> key)
        where T : class => evidence.Find(key);

    /// <summary>Returns Consul's state. If it cannot be used, the check ends with the reason.</summary>
    public ObservedConsul GetConsul(bool needsRaft = true) =>
        CheckConsulIsReadable(needsRaft) is { } verdict ? throw evidence.EndWith(verdict) : Observation.Consul!;

    /// <summary>
    /// Returns whether a server runs alone. The check 'Members' then suggests the command, and a restart does not help.
    /// </summary>
    public bool IsIsolated(ObservedPod pod) =>
        GossipRejoin.FindIsolatedServers(observation).GetNames().Contains(pod.Name);

    public bool IsLeader(ObservedPod pod) => Matcher.FindRaftId(pod) == Observation.Consul?.Leader?.Id;

    public bool IsStarting(ObservedPod pod) => Observation.ObservedAt - pod.StartedAt < PetSetHealth.MaxStartTime;

    public bool HasLeader => Observation.Consul is { HasLeader: true };

    /// <summary>Returns the command that waits until the pet set recovers, or null if waiting does not help.</summary>
    public Suggestion? SuggestWait()
    {
        WaitCondition condition = PetSetHealth.IsUpdating(Observation) ? WaitCondition.Updated : WaitCondition.Stable;
        if (HasFailedPod || LeaderDiagnosis.IsElectionOverdue(Observation))
        {
            return null;
        }

        return condition == WaitCondition.Updated && IsRolloutPaused() ? null : new Suggestion.Wait(condition);
    }

    /// <summary>Returns the command for a server that Consul reports as unhealthy.</summary>
    public Suggestion? SuggestRecovery(ObservedPod pod)
    {
        if (IsIsolated(pod))
        {
            return null;
        }

        bool isUp = pod.Ready || PetSetHealth.LacksOnlyVote(Observation, pod);
        bool needsRestart = isUp && !IsStarting(pod) && !HasFailedPod;
        if (!needsRestart)
        {
            return SuggestWait();
        }

        bool hasRestartFailed =
            Observation.Cause is { Kind: CauseKind.NotKnown } && UnknownCause.HasRestartFailed(Clues, pod);
        if (HasQuorumWithout(pod) && !hasRestartFailed)
        {
            return new Suggestion.Restart([pod.Name]);
        }

        return PetSetHealth.IsReportedAsLeaving(pod, Observation, Matcher) ? new Suggestion.Repair() : null;
    }

    /// <summary>
    /// Returns the command that scales the pet set up again. Without a recorded size, it needs the number of volumes.
    /// </summary>
    public Suggestion SuggestResume()
    {
        int volumes = Observation.Claims.Select(static claim => claim.Ordinal).OfType<int>().Distinct().Count();
        return new Suggestion.Resume(Workload.HasOperation || volumes == 0 ? null : volumes);
    }

    public CheckVerdict ReportUnreadable(string dataName, ObservedFailure failure) =>
        CheckVerdict.Unreadable(dataName, failure, Workload);

    /// <summary>
    /// Returns why a check cannot use Consul's data, or null if it can. The check 'Consul' or 'Leader' reports the
    /// cause and the command, so the text is short.
    /// </summary>
    public CheckVerdict? CheckConsulIsReadable(bool needsRaft = true) =>
        Observation.Consul switch
        {
            null => ReportMissingData(
                Observation.ConsulRefusal is null ? "No server responds." : "Cannot read Consul's state."
            ),
            { FilteredByAcls: true } => ReportMissingData("ACLs hide some results."),
            { HasLeader: false } when needsRaft => CheckVerdict.Unknown("There is no leader."),
            { Peers: null } when needsRaft => ReportMissingData("The Raft configuration is unknown."),
            _ => null,
        };

    /// <summary>
    /// Returns the result of a check without Consul's data: Skipped if a permission is missing, otherwise Unknown.
    /// </summary>
    public CheckVerdict ReportMissingData(string detail)
    {
        bool isAccessDenied = Observation.ConsulRefusal is { IsDenied: true };
        bool lacksPermission = isAccessDenied || Observation is { IsRestrictedByAcls: true, TokenProblem: null };
        return lacksPermission ? CheckVerdict.Denied(detail) : CheckVerdict.Unknown(detail);
    }

    public Suggestion RetryWithToken =>
        new Suggestion.Show($"Test-ConsulPetSet {Name} -Token (Read-Host -AsSecureString)");

    public Suggestion Retry => new Suggestion.Show($"Test-ConsulPetSet {Name}");

    private Clues CreateClues()
    {
        Evidence facts = Find(SetEvidence.CauseFacts) ?? new();
        return new Clues(observation, facts with { Nodes = Find(SetEvidence.Nodes) ?? facts.Nodes });
    }

    // A restart for an unknown cause is a guess, so the other voters must be a healthy quorum.
    private bool HasQuorumWithout(ObservedPod pod)
    {
        if (Observation.Consul?.Quorum is not { Voters: > 1 } quorum)
        {
            return true;
        }

        int otherHealthyVoters = Voters.FindCounting(Observation).Count(peer => peer.Id != Matcher.FindRaftId(pod));
        return otherHealthyVoters >= quorum.Required;
    }

    // Kubernetes does not continue the rollout, and no command is running.
    private bool IsRolloutPaused()
    {
        if (!Workload.ControllerIsCurrent || Workload.HasOperation)
        {
            return false;
        }

        return Get(SetEvidence.Update).IsOnDelete
            || UpdateChecks.FindOutdatedPods(Observation).Any(pod => UpdateChecks.IsBelowPartition(Workload, pod));
    }
}
