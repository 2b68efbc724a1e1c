using System.Globalization;
using ConsulPets.Keys;
using ConsulPets.Operations;
using static System.FormattableString;

namespace ConsulPets.Quorum;

/// <summary>
/// Decides the next step of a repair. Only the survivor with the newest log restarts as the only voter. It has every
/// entry that the other survivors know to be committed, so Raft can add them with their data, as it adds any server
/// that was unavailable. Without a majority, no other server can be elected meanwhile.
/// </summary>
internal static class QuorumRepairPlanner
{
    private const string Runbook = "docs/runbooks/no-leader.md in the module folder";

    /// <summary>What to do if the data of a server can never return.</summary>
    public const string IfLost =
        $"Continue without the missing servers only if their data is destroyed, as {Runbook} explains.";

    // A new Pod needs time until its server responds.
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(1);

    public static Decision<QuorumRepairStep> Decide(QuorumRepairObservation observation)
    {
        PetSetObservation set = observation.Set;
        LeaderDiagnosis? diagnosis = LeaderDiagnosis.Of(set);
        if (diagnosis?.Loss == LeaderLoss.TwoClusters)
        {
            return OfTwoClusters(set, diagnosis);
        }

        if (observation.HasPeersFile is not { } hasPeersFile)
        {
            return new(Waiting: $"{observation.Repaired} cannot run commands yet");
        }

        if (hasPeersFile && diagnosis?.Loss != LeaderLoss.MajorityLost)
        {
            // Other servers have returned. This one must not leave them at its next start.
            return new(QuorumRepairStep.RemovePeersFile, observation.Repaired);
        }

        if (
            !hasPeersFile
            && set.Consul is not { HasLeader: true }
            && set.Servers.Any(server => server.Pod == observation.Repaired && IsOnlyVoter(server))
        )
        {
            // The other survivors still have the previous configuration. None of them must become another only voter.
            return new(Waiting: $"{observation.Repaired} is not the leader yet");
        }

        if (set.Consul is { HasLeader: true })
        {
            return (observation.IsStarted && !observation.OnlyRejoins) || GossipRejoin.Alone(set).Count > 0
                ? WithLeader(observation)
                : Rejoin(set) ?? new();
        }

        if (
            diagnosis?.Loss != LeaderLoss.Election
            && set.Pods.FirstOrDefault(pod => IsCrashing(pod, observation)) is { } crashing
        )
        {
            return new(QuorumRepairStep.MovePeersFile, crashing.Name);
        }

        if (BootstrapRules.CanBeConnected(set))
        {
            return new(
                QuorumRepairStep.JoinServers,
                set.Servers[0].Pod,
                [.. set.Servers.Skip(1).Select(static server => server.Pod)]
            );
        }

        // After a join, leaders come and go while they correct the addresses, and each reports another list of voters.
        bool isSettling = observation.IsStarted && set.Pods.Count(static pod => pod.Running) >= set.Workload.Replicas;
        return diagnosis?.Loss switch
        {
            LeaderLoss.ServersCanReturn or null when isSettling && observation.Repaired is null => new(
                Waiting: "the servers have not elected a leader yet"
            ),
            LeaderLoss.Election => new(Waiting: diagnosis.Detail),
            LeaderLoss.NotJoined => Join(set),
            LeaderLoss.MajorityLost => WithoutMajority(observation, new Survivors(set)),
            _ when (observation.Repaired ?? observation.Cured.FirstOrDefault()) is { } server => new(
                Waiting: diagnosis?.Detail ?? NotRestarted(set, server)
            ),
            LeaderLoss.ServersCanReturn => new(Refusal: OfReturn(set, diagnosis)),
            _ => new(Refusal: ConsulPreconditions.Refusal(set)),
        };
    }

    /// <summary>Returns the servers that respond, but that gossip reports as leaving.</summary>
    public static string[] ReportedAsLeaving(PetSetObservation set)
    {
        var matcher = new ServerMatcher(set);
        return
        [
            .. set
                .Pods.Where(pod => PetSetHealth.IsReportedAsLeaving(pod, set, matcher))
                .Select(static pod => pod.Name)
                .Intersect(set.Servers.Select(static server => server.Pod)),
        ];
    }

    /// <summary>Returns whether a repair that starts now has nothing to do but to correct gossip.</summary>
    public static bool OnlyRejoins(QuorumRepairObservation observation) =>
        observation is { Repaired: null, Set.Consul.HasLeader: true } && GossipRejoin.Alone(observation.Set).Count == 0;

    /// <summary>
    /// Returns why a repair cannot start with this first decision. Null if it can start, or continue.
    /// </summary>
    public static PlanRefusal? StartRefusal(QuorumRepairObservation observation, Decision<QuorumRepairStep> first) =>
        first.Refusal
        ?? (first.Waiting is null || observation.IsStarted ? null : ConsulPreconditions.Refusal(observation.Set));

    /// <summary>
    /// Returns whether a refusal can pass without help. Just after a loss, servers start, elect, report the previous
    /// leader, or do not respond.
    /// </summary>
    public static bool CanPass(PlanRefusal refusal, PetSetObservation set) =>
        refusal.ErrorId switch
        {
            ErrorId.NoConsulLeader or ErrorId.ConsulHealthUnknown => !LeaderDiagnosis.HasLasted(set),
            ErrorId.ConsulUnreachable => set.Servers.Count > 0,
            ErrorId.ServersCanReturn => set.Pods.Any(pod =>
                set.Taken - pod.Created < LongestStart
                && !OperationView.IsStuck(pod)
                && set.Servers.All(server => server.Pod != pod.Name)
            ),
            _ => false,
        };

    /// <summary>
    /// Returns whether a complete repair has left the same data on all servers. Their logs are whole, so a restart
    /// brings back what one lacks.
    /// </summary>
    /// <param name="trusted">The survivor, if its recovery has relied on the start guard.</param>
    public static Decision<QuorumRepairStep> AfterRepair(
        PetSetObservation set,
        DataComparison data,
        string? trusted = null
    ) =>
        data switch
        {
            { Waiting: { } reason } => new(Waiting: $"comparing the data of the servers: {reason}"),
            _ when ServerStart.UnguardedIn(set).Contains(trusted) => new(
                Refusal: new(
                    ErrorId.ServerDataDiffers,
                    $"'{set.Workload.Name}' has a leader again, but the start guard of {trusted} failed, "
                        + "so intentions and proxies can be missing.",
                    "Keep the saved Raft archive, which has all data. "
                        + "To see what is missing, run Compare-ConsulSnapshot with a saved snapshot or a backup."
                )
            ),
            { Incomplete: [var server, ..] } => new(
                Refusal: PlanRefusal.Suggest(
                    set.Workload,
                    ErrorId.ServerDataDiffers,
                    $"'{set.Workload.Name}' has a leader again, but {data.Describe(server)}.",
                    ("let it apply its Raft log again", new Suggestion.Restart(data.Incomplete))
                )
            ),
            _ => new(),
        };

    // A server that has left Raft can have one other voter in its configuration.
    private static bool IsOnlyVoter(ObservedServer server) =>
        server.Peers == 1 && server.Voters.All(voter => voter == server.NodeId);

    private static string NotRestarted(PetSetObservation set, string server)
    {
        ObservedPod? stopped = set.Pods.FirstOrDefault(pod => pod.Name == server && !pod.Running);
        ContainerEnd? end = stopped?.Containers.FirstOrDefault(container => container.Name == stopped.Container)?.End;
        if (end is null || set.Taken - end.Finished < LongestStart)
        {
            return $"{server} is restarting";
        }

        string waiting = $"Kubernetes delays the restart of {server} by up to 5 minutes";
        bool endsWithPod = set
            .Pods.Where(static pod => !pod.KeepsData)
            .Concat(PodBoundData.Of(set).Pods)
            .Any(pod => pod.Name == server);
        return endsWithPod
            ? waiting
            : Advice.Run($"{waiting}. To restart it now", $"kubectl delete pod {server}").In(set.Workload.Scope);
    }

    // The repaired server needs its file when it restarts.
    private static bool IsCrashing(ObservedPod pod, QuorumRepairObservation observation) =>
        pod is { Running: false, Phase: "CrashLoopBackOff" }
        && pod.Name != observation.Repaired
        && !observation.Cured.Contains(pod.Name)
        && !observation.Set.LostServers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase);

    private static Decision<QuorumRepairStep> WithLeader(QuorumRepairObservation observation)
    {
        PetSetObservation set = observation.Set;

        // A server that was alone when it started does not look for the others again.
        ObservedServer? leader = set.Servers.FirstOrDefault(server => server.NodeId == set.Consul!.Leader?.Id);
        string[] alone = [.. GossipRejoin.Alone(set).Select(static server => server.Pod)];
        if (leader is not null && alone.Length > 0)
        {
            return new(QuorumRepairStep.JoinServers, leader.Pod, alone);
        }

        if (Rejoin(set) is { } rejoin)
        {
            return rejoin;
        }

        WaitVerdict stable = WaitRules.Judge(WaitCondition.Stable, set);
        return !stable.IsMet ? new(Waiting: stable.Missing)
            : observation.Repaired is { } repaired ? new(QuorumRepairStep.EndRepair, repaired)
            : new();
    }

    // A server that joins again announces that it is alive, which corrects gossip (GossipRejoin).
    private static Decision<QuorumRepairStep>? Rejoin(PetSetObservation set)
    {
        string? leaving = ReportedAsLeaving(set).FirstOrDefault();
        string[] others =
        [
            .. from server in set.Servers
            where
                server.Pod != leaving
                && (server.NodeId == set.Consul!.Leader?.Id || server.Pod == set.Consul.AnsweredBy)
            select server.Pod,
        ];
        return leaving is null || others.Length == 0 ? null : new(QuorumRepairStep.JoinServers, leaving, others);
    }

    private static Decision<QuorumRepairStep> WithoutMajority(QuorumRepairObservation observation, Survivors survivors)
    {
        PetSetObservation set = observation.Set;
        if (set.Servers.Any(static server => server.Leader is not null))
        {
            // Until this server steps down, it appends writes that are never committed.
            return new(Waiting: "a server still reports the previous leader");
        }

        ObservedServer newest = survivors.WithData.FirstOrDefault(server =>
            server.Pod == observation.Repaired && server.Log == survivors.Newest!.Log
        ) ?? survivors.Newest!;
        if (
            survivors.WithData.FirstOrDefault(static server =>
                server.Log is null || server.Member?.RaftAddress is null
            ) is
            { } unknown
        )
        {
            return new(
                Refusal: new(
                    ErrorId.ConsulPermissionDenied,
                    $"The token cannot read the Raft log of '{unknown.Pod}', "
                        + "so the server with the newest data is unknown.",
                    "Specify a token with the permission agent:write, with -Token. "
                        + "After a restart without a leader, a server accepts only the token "
                        + $"acl.tokens.agent_recovery (agent_master before Consul 1.11). To add it, see {Runbook}."
                )
            );
        }

        // The servers that have lost their data could not join the survivor.
        if (NewServerKey.Refusal(set.Workload, observation.GossipKeys, isRequired: false) is { } differs)
        {
            return differs;
        }

        if (observation.Repaired is { } repaired && repaired != newest.Pod && observation.HasPeersFile == true)
        {
            return new(QuorumRepairStep.RemovePeersFile, repaired);
        }

        // While the survivor restarts, nobody tells the empty servers that there is a cluster. A server that has met it
        // knows (hashicorp/consul, agent/consul/server_serf.go, maybeBootstrap).
        int size = set.Workload.Replicas;
        int empty = Math.Max(size - survivors.WithData.Count, 0);
        if (observation.Bootstrap.Fixed < size && observation.Bootstrap.Fixed <= empty)
        {
            return OfBootstrapExpect(set, observation.Bootstrap.Fixed.Value, empty);
        }

        if (observation.Bootstrap.Configured.Any(expected => expected < size))
        {
            return new(QuorumRepairStep.SetBootstrapExpect, set.Workload.Name);
        }

        string[] unaware =
        [
            .. set
                .Servers.Where(server =>
                    !server.HasData && Expects(server) <= empty && server.Alive?.Contains(newest.NodeId) == false
                )
                .Select(static server => server.Pod),
        ];
        return unaware.Length > 0 ? new(QuorumRepairStep.JoinServers, newest.Pod, unaware)
            // An annotation can be left from an earlier loss. The file is written after the data is saved.
            : observation.Repaired != newest.Pod || (observation.HasPeersFile == false && !observation.IsSaved)
                ? new(QuorumRepairStep.StartRepair, newest.Pod)
            : new(
                observation.HasPeersFile == true ? QuorumRepairStep.RestartServer : QuorumRepairStep.WritePeersFile,
                newest.Pod
            );
    }

    private static int? Expects(ObservedServer server) =>
        int.TryParse(server.Member?.Tags.GetValueOrDefault("expect"), out int expected) ? expected : null;

    private static Decision<QuorumRepairStep> Join(PetSetObservation set)
    {
        IReadOnlyList<ObservedServer> survivors = new Survivors(set).WithData;
        return new(
            QuorumRepairStep.JoinServers,
            survivors[0].Pod,
            [.. survivors.Skip(1).Select(static server => server.Pod)]
        );
    }

    // Nobody can undo a repair. So no command here gives up the missing data, even if somebody runs all of them.
    private static PlanRefusal OfReturn(PetSetObservation set, LeaderDiagnosis diagnosis)
    {
        PlanRefusal refusal = PlanRefusal.Suggest(
            set.Workload,
            ErrorId.ServersCanReturn,
            $"The majority of the servers of '{set.Workload.Name}' is not permanently lost. {diagnosis.Detail}",
            (diagnosis.Purpose, diagnosis.Fix)
        );
        return refusal with { Advice = refusal.Advice + $". {IfLost}" };
    }

    // Indexes of different clusters cannot be compared, so only the user knows which data to keep.
    private static PlanRefusal OfTwoClusters(PetSetObservation set, LeaderDiagnosis diagnosis)
    {
        IEnumerable<string> commands = set
            .Pods.Where(pod => set.Servers.Any(server => server.HasData && server.Pod == pod.Name))
            .Select(pod =>
                set.Workload.Scope.Locate(
                    $"kubectl exec {pod.Name} -- tar -czf - -C {pod.DataFolder} raft > {pod.Name}.tar.gz"
                )
            );
        return new(
            ErrorId.TwoClusters,
            $"'{set.Workload.Name}' cannot be repaired. {diagnosis.Detail}",
            $"To decide which data to keep, see {Runbook}. First, save the data of each server: "
                + $"{string.Join("; ", commands)}"
        );
    }

    private static PlanRefusal OfBootstrapExpect(PetSetObservation set, int expected, int empty) =>
        new(
            ErrorId.BootstrapExpectNotManaged,
            string.Create(
                CultureInfo.InvariantCulture,
                $"With bootstrap_expect {expected}, the {empty} empty servers of '{set.Workload.Name}' could "
                    + $"start a second cluster. "
            ) + "The value is in the command line or in an immutable ConfigMap, so this command cannot change it.",
            "Set the update strategy to OnDelete. Then set "
                + Invariant(
                    $"bootstrap_expect to {set.Workload.Replicas} in the manifest, apply it, and delete the empty Pods."
                )
        );
}
