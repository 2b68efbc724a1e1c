using System.Globalization;
using ConsulPets.Operations;
using ConsulPets.Security;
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
    public const string LostDataAdvice =
        $"Continue without the missing servers only if their data is destroyed, as {Runbook} explains.";

    // A new Pod or a restarted container needs time until its server responds.
    private static readonly TimeSpan MaxStartupTime = TimeSpan.FromMinutes(1);

    public static Decision<QuorumRepairStep> Decide(QuorumRepairObservation observation)
    {
        PetSetObservation set = observation.Set;
        LeaderDiagnosis? diagnosis = LeaderDiagnosis.Diagnose(set);
        if (diagnosis?.Loss == LeaderLoss.TwoClusters)
        {
            return RefuseTwoClusters(set, diagnosis);
        }

        if (observation.HasPeersFile is not { } hasPeersFile)
        {
            return new(WaitReason: $"{observation.RecoveryServer} cannot run commands yet");
        }

        if (hasPeersFile && diagnosis is not { Loss: LeaderLoss.MajorityLost })
        {
            // Other servers have returned. This one must not leave them at its next start.
            return new(QuorumRepairStep.RemovePeersFile, observation.RecoveryServer);
        }

        if (
            !hasPeersFile
            && set.Consul is not { HasLeader: true }
            && set.Servers.Any(server => server.Pod == observation.RecoveryServer && IsOnlyVoter(server))
        )
        {
            // The other survivors still have the previous configuration. None of them must become another only voter.
            return new(WaitReason: $"{observation.RecoveryServer} is not the leader yet");
        }

        if (set.Consul is { HasLeader: true })
        {
            if (CheckLeaderHasData(observation) is { } refusal)
            {
                return refusal;
            }

            bool isFullRepair = observation.IsStarted && !observation.OnlyRejoins;
            if (isFullRepair || GossipRejoin.FindIsolatedServers(set).Count > 0)
            {
                return DecideWithLeader(observation);
            }

            return FindRejoinStep(set) ?? new();
        }

        return DecideWithoutLeader(observation, diagnosis);
    }

    private static Decision<QuorumRepairStep> DecideWithoutLeader(
        QuorumRepairObservation observation,
        LeaderDiagnosis? diagnosis
    )
    {
        PetSetObservation set = observation.Set;
        ObservedPod[] crashingPods = [.. set.Pods.Where(pod => IsCrashing(pod, observation))];
        ObservedPod? crashingPod = crashingPods.FirstOrDefault(pod =>
            !observation.ServersWithOtherFault.Contains(pod.Name)
        ) ?? crashingPods.FirstOrDefault();
        if (crashingPod is not null && diagnosis is not { Loss: LeaderLoss.Election })
        {
            return observation.ServersWithOtherFault.Contains(crashingPod.Name)
                ? RefuseCrashingServer(set, crashingPod.Name)
                : new Decision<QuorumRepairStep>(QuorumRepairStep.MovePeersFile, crashingPod.Name);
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
        string? restartingServer = observation.RecoveryServer ?? observation.UnblockedServers.FirstOrDefault();
        return diagnosis?.Loss switch
        {
            LeaderLoss.ServersCanReturn or null when isSettling && observation.RecoveryServer is null => new(
                WaitReason: "the servers have not elected a leader yet"
            ),
            LeaderLoss.Election => new(WaitReason: diagnosis.Detail),
            LeaderLoss.NotJoined => JoinSurvivors(set),
            LeaderLoss.MajorityLost => DecideWithoutMajority(observation, new Survivors(set)),
            _ when restartingServer is not null => new(
                WaitReason: diagnosis?.Detail ?? DescribePendingRestart(set, restartingServer)
            ),
            LeaderLoss.ServersCanReturn => new(Refusal: RefuseWhileServersCanReturn(set, diagnosis)),
            _ => new(Refusal: ConsulPreconditions.Check(set)),
        };
    }

    public static PlanRefusal RefuseCrashingServer(PetSetObservation set, string server)
    {
        Advice advice = Advice.Run(
            "To find the reason",
            Suggestion.ShowFacts(set.Workload.Name).ToCommand(set.Workload)
        );
        IEnumerable<string> copies = set.Servers.Select(static other =>
            other switch
            {
                { HasData: false } => $" {other.Pod} is empty.",
                { Log: { } log } => FormattableString.Invariant($" {other.Pod} has data up to index {log.Index}."),
                _ => $" {other.Pod} has data.",
            }
        );
        return new PlanRefusal(
            ErrorId.ServersCanReturn,
            $"A repair cannot start {server}, because the reason for its crash is not a damaged peers.json."
                + string.Concat(copies),
            set.Servers.Any(static other => other.HasData) ? advice + $". {LostDataAdvice}" : advice
        );
    }

    /// <summary>Returns the servers that respond, but that gossip reports as leaving.</summary>
    public static string[] GetServersReportedAsLeaving(PetSetObservation set)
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
        observation is { RecoveryServer: null, Set.Consul.HasLeader: true }
        && GossipRejoin.FindIsolatedServers(observation.Set).Count == 0;

    /// <summary>
    /// Returns why a repair cannot start with this first decision. Null if it can start, or continue.
    /// </summary>
    public static PlanRefusal? CheckCanStart(
        QuorumRepairObservation observation,
        Decision<QuorumRepairStep> firstDecision
    )
    {
        if (firstDecision.Refusal is not null)
        {
            return firstDecision.Refusal;
        }

        if (firstDecision.WaitReason is null || observation.IsStarted)
        {
            return null;
        }

        return ConsulPreconditions.Check(observation.Set);
    }

    /// <summary>
    /// Returns whether a refusal can end by itself. Just after a loss, servers start, elect, report the previous
    /// leader, or do not respond.
    /// </summary>
    public static bool IsTransient(PlanRefusal refusal, PetSetObservation set) =>
        refusal.ErrorId switch
        {
            ErrorId.NoConsulLeader or ErrorId.ConsulHealthUnknown => !LeaderDiagnosis.IsElectionOverdue(set),
            ErrorId.ConsulUnreachable => set.Servers.Count > 0,
            ErrorId.ServersCanReturn => set.Pods.Any(pod =>
                set.ObservedAt - (pod.RunningSince ?? pod.Created) < MaxStartupTime
                && !OperationView.IsStuck(pod)
                && set.Servers.All(server => server.Pod != pod.Name)
            ),
            _ => false,
        };

    /// <summary>
    /// Returns whether a complete repair has left the same data on all servers. Their logs are whole, so a restart
    /// brings back what one lacks.
    /// </summary>
    /// <param name="guardedSurvivor">The survivor, if its recovery has relied on the start guard.</param>
    public static Decision<QuorumRepairStep> VerifyRepair(
        PetSetObservation set,
        DataComparison data,
        string? guardedSurvivor = null
    )
    {
        if (data.WaitReason is { } reason)
        {
            return new(WaitReason: $"comparing the data of the servers: {reason}");
        }

        if (ServerStart.FindUnguardedServers(set).Contains(guardedSurvivor))
        {
            return new PlanRefusal(
                ErrorId.ServerDataDiffers,
                $"'{set.Workload.Name}' has a leader again, but the start guard of {guardedSurvivor} failed, "
                    + "so intentions and proxies can be missing.",
                "Keep the saved Raft archive, which has all data. "
                    + "To see what is missing, run Compare-ConsulSnapshot with a saved snapshot or a backup."
            );
        }

        if (data.IncompleteServers is [var server, ..])
        {
            return PlanRefusal.Suggest(
                set.Workload,
                ErrorId.ServerDataDiffers,
                $"'{set.Workload.Name}' has a leader again, but {data.Describe(server)}.",
                ("let it apply its Raft log again", new Suggestion.Restart(data.IncompleteServers))
            );
        }

        return new();
    }

    /// <summary>Refuses to call a set repaired whose leader has started empty.</summary>
    /// <param name="evidence">Full sentences.</param>
    public static PlanRefusal RefuseNewCluster(ObservedWorkload workload, string evidence)
    {
        string kind = workload.Kind.ToString().ToLowerInvariant();
        Advice endRepair = Advice.Run(
            "Then, to end the repair",
            $"kubectl annotate {kind} {workload.Name} {UnfinishedOperation.RepairAnnotation}-"
        );
        return new PlanRefusal(
            ErrorId.DataLost,
            $"'{workload.Name}' has a leader, but not the data of the surviving server. {evidence}",
            $"Restart no server, keep the files that the repair has saved, and follow {DataLossAdvice.Runbook}. "
                + endRepair.Format(workload.Scope)
        );
    }

    // The log of a leader that continues the survivor's data is at least as long. That of a voter that has returned
    // lacks only what was never committed.
    private static PlanRefusal? CheckLeaderHasData(QuorumRepairObservation observation)
    {
        PetSetObservation set = observation.Set;
        ObservedServer? leader = set.Servers.FirstOrDefault(server => server.NodeId == set.Consul!.Leader?.Id);
        if (leader?.Log is not { } log || observation.SurvivorIndex is not { } index || log.Index >= index)
        {
            return null;
        }

        string evidence =
            Invariant($"The log of {leader.Pod} ends at index {log.Index}, and the survivor's ended at {index}. ")
            + "Probably, empty servers have started a new cluster.";
        return observation.MissingVoters.Contains(leader.NodeId) ? null : RefuseNewCluster(set.Workload, evidence);
    }

    // A server that has left Raft can have one other voter in its configuration.
    private static bool IsOnlyVoter(ObservedServer server) =>
        server.Peers == 1 && server.Voters.All(voter => voter == server.NodeId);

    private static string DescribePendingRestart(PetSetObservation set, string server)
    {
        ObservedPod? stoppedPod = set.Pods.FirstOrDefault(pod => pod.Name == server && !pod.Running);
        ContainerTermination? termination = stoppedPod
            ?.Containers.FirstOrDefault(container => container.Name == stoppedPod.Container)
            ?.End;
        if (termination is null || set.ObservedAt - termination.Finished < MaxStartupTime)
        {
            return $"{server} is restarting";
        }

        string reason = $"Kubernetes delays the restart of {server} by up to 5 minutes";
        bool losesDataWithPod = set
            .Pods.Where(static pod => !pod.KeepsData)
            .Concat(PodBoundData.FromObservation(set).Pods)
            .Any(pod => pod.Name == server);
        return losesDataWithPod
            ? reason
            : Advice.Run($"{reason}. To restart it now", $"kubectl delete pod {server}").Format(set.Workload.Scope);
    }

    // The repaired server needs its file when it restarts.
    private static bool IsCrashing(ObservedPod pod, QuorumRepairObservation observation) =>
        pod.IsInCrashLoop
        && pod.Name != observation.RecoveryServer
        && !observation.UnblockedServers.Contains(pod.Name)
        && !observation.Set.LostServers.Contains(pod.Name, StringComparer.OrdinalIgnoreCase);

    private static Decision<QuorumRepairStep> DecideWithLeader(QuorumRepairObservation observation)
    {
        PetSetObservation set = observation.Set;

        // A server that was alone when it started does not look for the others again.
        ObservedServer? leader = set.Servers.FirstOrDefault(server => server.NodeId == set.Consul!.Leader?.Id);
        string[] isolatedServers = [.. GossipRejoin.FindIsolatedServers(set).Select(static server => server.Pod)];
        if (leader is not null && isolatedServers.Length > 0)
        {
            return new(QuorumRepairStep.JoinServers, leader.Pod, isolatedServers);
        }

        if (FindRejoinStep(set) is { } rejoin)
        {
            return rejoin;
        }

        WaitVerdict stability = WaitRules.Evaluate(WaitCondition.Stable, set);
        if (!stability.IsMet && set.Consul is { Peers: null, IsDenied: true })
        {
            return new(
                WaitReason: "there is a leader, but the token cannot read the voters. "
                    + "If that persists, run the command again without -Token, or with a token that has operator:read"
            );
        }

        if (!stability.IsMet)
        {
            return new(WaitReason: stability.Missing);
        }

        return observation.RecoveryServer is null ? new() : new(QuorumRepairStep.EndRepair, observation.RecoveryServer);
    }

    // A server that joins again announces that it is alive, which corrects gossip (GossipRejoin).
    private static Decision<QuorumRepairStep>? FindRejoinStep(PetSetObservation set)
    {
        string? leavingServer = GetServersReportedAsLeaving(set).FirstOrDefault();
        string[] joinTargets =
        [
            .. from server in set.Servers
            where
                server.Pod != leavingServer
                && (server.NodeId == set.Consul!.Leader?.Id || server.Pod == set.Consul.AnsweredBy)
            select server.Pod,
        ];
        return leavingServer is null || joinTargets.Length == 0
            ? null
            : new(QuorumRepairStep.JoinServers, leavingServer, joinTargets);
    }

    private static Decision<QuorumRepairStep> DecideWithoutMajority(
        QuorumRepairObservation observation,
        Survivors survivors
    )
    {
        PetSetObservation set = observation.Set;
        if (set.Servers.Any(static server => server.Leader is not null))
        {
            // Until this server steps down, it appends writes that are never committed.
            return new(WaitReason: "a server still reports the previous leader");
        }

        ObservedServer newestSurvivor = survivors.ServersWithData.FirstOrDefault(server =>
            server.Pod == observation.RecoveryServer && server.Log == survivors.NewestServer!.Log
        ) ?? survivors.NewestServer!;
        ObservedServer? unreadableServer = survivors.ServersWithData.FirstOrDefault(static server =>
            server.Log is null || server.Member?.RaftAddress is null
        );
        if (unreadableServer is not null)
        {
            return new PlanRefusal(
                ErrorId.ConsulPermissionDenied,
                $"The token cannot read the Raft log of '{unreadableServer.Pod}', "
                    + "so the server with the newest data is unknown.",
                "Specify a token with the permission agent:write, with -Token. "
                    + "After a restart without a leader, a server accepts only the token "
                    + $"acl.tokens.agent_recovery (agent_master before Consul 1.11). To add it, see {Runbook}."
            );
        }

        // The servers that have lost their data could not join the survivor.
        if (NewServerKey.CheckCanJoin(set.Workload, observation.GossipKeys, isRequired: false) is { } keyRefusal)
        {
            return keyRefusal;
        }

        if (
            observation.RecoveryServer is { } recoveryServer
            && recoveryServer != newestSurvivor.Pod
            && observation.HasPeersFile == true
        )
        {
            return new(QuorumRepairStep.RemovePeersFile, recoveryServer);
        }

        if (PreventSecondCluster(observation, survivors, newestSurvivor) is { } precaution)
        {
            return precaution;
        }

        // An annotation can be left from an earlier loss. The file is written after the data is saved.
        bool mustSaveData = observation.HasPeersFile is false && !observation.IsSaved;
        if (observation.RecoveryServer != newestSurvivor.Pod || mustSaveData)
        {
            return new(QuorumRepairStep.StartRepair, newestSurvivor.Pod);
        }

        QuorumRepairStep step = observation.HasPeersFile is true
            ? QuorumRepairStep.RestartServer
            : QuorumRepairStep.WritePeersFile;
        return new(step, newestSurvivor.Pod);
    }

    // While the survivor restarts, the empty servers could bootstrap a cluster of their own. An empty server stops
    // trying to bootstrap once it has met the survivor in gossip and has received its list of peers (hashicorp/consul,
    // agent/consul/server_serf.go, maybeBootstrap).
    private static Decision<QuorumRepairStep>? PreventSecondCluster(
        QuorumRepairObservation observation,
        Survivors survivors,
        ObservedServer newestSurvivor
    )
    {
        PetSetObservation set = observation.Set;
        int size = set.Workload.Replicas;
        int emptyCount = Math.Max(size - survivors.ServersWithData.Count, 0);
        if (observation.Bootstrap.Fixed is { } fixedExpect && fixedExpect < size && fixedExpect <= emptyCount)
        {
            return RefuseFixedBootstrapExpect(set, fixedExpect, emptyCount);
        }

        if (observation.Bootstrap.Configured.Any(bootstrapExpect => bootstrapExpect < size))
        {
            return new(QuorumRepairStep.SetBootstrapExpect, set.Workload.Name);
        }

        string[] serversToJoin = [.. set.Servers.Where(CouldBootstrap).Select(static server => server.Pod)];
        return serversToJoin.Length == 0 ? null : new(QuorumRepairStep.JoinServers, newestSurvivor.Pod, serversToJoin);

        bool CouldBootstrap(ObservedServer server)
        {
            bool hasEnoughPeers = GetBootstrapExpect(server) is { } bootstrapExpect && bootstrapExpect <= emptyCount;
            bool hasNotMetSurvivor =
                server.AliveMemberIds is not null && !server.AliveMemberIds.Contains(newestSurvivor.NodeId);
            return !server.HasData && hasEnoughPeers && hasNotMetSurvivor;
        }
    }

    private static int? GetBootstrapExpect(ObservedServer server) =>
        int.TryParse(server.Member?.Tags.GetValueOrDefault("expect"), out int bootstrapExpect) ? bootstrapExpect : null;

    private static Decision<QuorumRepairStep> JoinSurvivors(PetSetObservation set)
    {
        IReadOnlyList<ObservedServer> survivors = new Survivors(set).ServersWithData;
        return new(
            QuorumRepairStep.JoinServers,
            survivors[0].Pod,
            [.. survivors.Skip(1).Select(static server => server.Pod)]
        );
    }

    // A repair cannot be undone, so none of the suggested commands abandons the data of the missing servers.
    private static PlanRefusal RefuseWhileServersCanReturn(PetSetObservation set, LeaderDiagnosis diagnosis)
    {
        PlanRefusal refusal = PlanRefusal.Suggest(
            set.Workload,
            ErrorId.ServersCanReturn,
            $"The majority of the servers of '{set.Workload.Name}' may still return. {diagnosis.Detail}",
            (diagnosis.Purpose, diagnosis.Fix)
        );
        return refusal with { Advice = refusal.Advice + $". {LostDataAdvice}" };
    }

    // Indexes of different clusters cannot be compared, so only the user knows which data to keep.
    private static PlanRefusal RefuseTwoClusters(PetSetObservation set, LeaderDiagnosis diagnosis)
    {
        IEnumerable<string> commands = set
            .Pods.Where(pod => set.Servers.Any(server => server.HasData && server.Pod == pod.Name))
            .Select(pod =>
                set.Workload.Scope.FormatCommand(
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

    private static PlanRefusal RefuseFixedBootstrapExpect(PetSetObservation set, int bootstrapExpect, int emptyCount) =>
        new(
            ErrorId.BootstrapExpectNotManaged,
            string.Create(
                CultureInfo.InvariantCulture,
                $"With bootstrap_expect {bootstrapExpect}, "
                    + $"the {emptyCount} empty servers of '{set.Workload.Name}' could start a second cluster. "
            ) + "The value is in the command line or in an immutable ConfigMap, so this command cannot change it.",
            "Set the update strategy to OnDelete. Then set "
                + Invariant(
                    $"bootstrap_expect to {set.Workload.Replicas} in the manifest, apply it, and delete the empty Pods."
                )
        );
}
