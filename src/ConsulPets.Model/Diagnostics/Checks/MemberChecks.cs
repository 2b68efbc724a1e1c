using ConsulPets.Operations;
using ConsulPets.Stale;

namespace ConsulPets.Diagnostics;

internal static class MemberChecks
{
    public static CheckVerdict CheckMembers(CheckSubject subject)
    {
        ObservedConsul consul = subject.GetConsul(needsRaft: false);
        ObservedMember[] servers = [.. consul.Members.Where(static member => member.IsServer)];
        int aliveCount = servers.Count(static member => member.Status == ConsulMemberStatus.Alive);
        return CheckIsolatedServers(subject.Observation)
            ?? CheckFailedServers(subject, servers)
            ?? CheckLeavingServers(subject)
            ?? CheckMissingServers(subject, aliveCount)
            ?? CheckServerCount(subject, servers, aliveCount);
    }

    private static CheckVerdict? CheckFailedServers(CheckSubject subject, ObservedMember[] servers)
    {
        ObservedMember[] failedServers =
        [
            .. servers.Where(static member => member.Status == ConsulMemberStatus.Failed),
        ];
        if (failedServers.Length == 0)
        {
            return null;
        }

        string[] names = failedServers.GetNames();
        var verdict = CheckVerdict.Failed($"Failed in gossip: {Phrases.List(names)}.", null, names);
        if (FindStaleNames(subject, failedServers) is not [_, ..] staleNames)
        {
            return verdict with { Fix = SuggestFixForFailedMember(subject, failedServers[0]) };
        }

        verdict = verdict.Append($"Without a Pod: {Phrases.List(staleNames)}.");
        return verdict with { Fix = SuggestStaleRemoval(subject.Observation) };
    }

    // An operation corrects this by itself (GossipRejoin).
    private static CheckVerdict? CheckLeavingServers(CheckSubject subject)
    {
        PetSetObservation set = subject.Observation;
        ObservedPod? pod = set.Pods.FirstOrDefault(pod => PetSetHealth.IsReportedAsLeaving(pod, set, subject.Matcher));
        if (pod is null)
        {
            return null;
        }

        bool isLeavingInGossip = subject.Matcher.FindMember(pod)!.Status == ConsulMemberStatus.Leaving;
        string reporter = isLeavingInGossip ? set.Consul!.AnsweredBy : "the leader";
        string detail = $"{pod.Name} runs, but {reporter} reports it as leaving.";
        return CheckVerdict.Failed(detail, subject.SuggestRecovery(pod), pod.Name);
    }

    private static CheckVerdict? CheckMissingServers(CheckSubject subject, int aliveCount)
    {
        ObservedPod[] missingPods = subject.Observation.FindPods(pod =>
            pod.Running && subject.Matcher.FindMember(pod) is not { Status: ConsulMemberStatus.Alive }
        );
        if (missingPods.Length == 0)
        {
            return null;
        }

        string[] names = missingPods.GetNames();
        string detail =
            $"Alive in gossip: {aliveCount} of {Phrases.Count(aliveCount + names.Length, "server")}. "
            + $"Missing: {Phrases.List(names)}. That is the view of {subject.Observation.Consul!.AnsweredBy}.";
        ObservedPod? overduePod = missingPods.FirstOrDefault(pod => !subject.IsStarting(pod));
        return overduePod is null
            ? CheckVerdict.Warning(detail, subject.SuggestWait(), names)
            : CheckVerdict.Failed(detail, subject.SuggestRecovery(overduePod), names);
    }

    private static CheckVerdict CheckServerCount(CheckSubject subject, ObservedMember[] servers, int aliveCount)
    {
        if (FindStaleNames(subject, servers) is [_, ..] staleNames)
        {
            string problem = $"Left, but still listed: {Phrases.List(staleNames)}.";
            return CheckVerdict.Warning(problem, SuggestStaleRemoval(subject.Observation), staleNames);
        }

        int expectedCount = Math.Max(servers.Length, subject.Workload.Replicas);
        string detail = $"Alive in gossip: {aliveCount} of {Phrases.Count(expectedCount, "server")}.";
        if (aliveCount >= expectedCount)
        {
            CheckVerdict verdict = subject.RecentLogs.NameGaps(CheckVerdict.Passed(detail));
            return BlockedUdp.Find(subject) ?? verdict.Append(DescribeFailedClients(subject));
        }

        // The check 'Pods' suggests the command for servers that do not run.
        bool isMajorityAlive = aliveCount > subject.Workload.Replicas / 2;
        return isMajorityAlive ? CheckVerdict.Warning(detail) : CheckVerdict.Failed(detail);
    }

    private static string? DescribeFailedClients(CheckSubject subject)
    {
        int count = LeftoverRules.GetFailedClients(subject.Observation).Count();
        if (count == 0)
        {
            return null;
        }

        return $"Failed: {Phrases.Count(count, "client agent")}. That does not harm the servers, and DNS omits the "
            + "services of a failed agent. To list the failed agents that have no Pod, run: "
            + subject.Workload.Scope.FormatCommand($"Find-StalePet {subject.Name} -Kind Client");
    }

    /// <summary>
    /// Returns the result for servers that still run alone after their start. Null if there are none.
    /// </summary>
    public static CheckVerdict? CheckIsolatedServers(PetSetObservation set)
    {
        ObservedServer[] isolatedServers = [.. GossipRejoin.FindIsolatedServers(set).Where(HadTimeToJoin)];
        if (isolatedServers is not [var firstServer, ..])
        {
            return null;
        }

        string[] names = isolatedServers.GetNames();
        string? cause =
            firstServer.JoinAddresses is [var joinAddress] && NamesPod(joinAddress)
                ? $" When it starts, {firstServer.Pod} joins only '{joinAddress}'. "
                    + "Set 'retry_join' to the name of the Service."
                : null;
        string problem = $"{Phrases.ListWithVerb(names, "runs, but is", "run, but are")} not connected to the others.";
        return CheckVerdict.Failed(problem + cause, new Suggestion.Repair(), names);

        bool NamesPod(string address) =>
            set.Pods.Any(pod => pod.Name == address.Split('.', ':')[0] || pod.HasAddress(address));

        bool HadTimeToJoin(ObservedServer server)
        {
            ObservedPod pod = set.Pods.First(pod => pod.Name == server.Pod);
            return set.ObservedAt - pod.StartedAt >= PetSetHealth.MaxStartTime;
        }
    }

    public static CheckVerdict CheckNodeNames(CheckSubject subject) =>
        FindDuplicateName(subject.Observation)
        ?? subject.CheckConsulIsReadable(needsRaft: false)
        ?? CheckVerdict
            .Passed("All node names are unique.")
            .NameUnread("the name", FindSilentServers(subject.Observation));

    private static IEnumerable<string> FindSilentServers(PetSetObservation set) =>
        set.Pods.GetNames().Except(set.Servers.Where(static server => server.Member is not null).GetNames());

    /// <summary>
    /// Returns the result for servers with the same node name. Gossip accepts only one of them. Null if all names are
    /// unique.
    /// </summary>
    public static CheckVerdict? FindDuplicateName(PetSetObservation set)
    {
        IGrouping<string, string>? duplicate = set
            .Servers.Where(static server => server.Member is not null)
            .GroupBy(static server => server.Member!.Name, static server => server.Pod)
            .FirstOrDefault(static group => group.Count() > 1);
        if (duplicate is null)
        {
            return null;
        }

        string[] podNames = [.. duplicate];
        string hostNetworkNote = set.Workload.HostNetwork
            ? "On the host's network, Consul uses the host name as the node name by default. "
            : string.Empty;
        return CheckVerdict.Failed(
            $"{Phrases.List(podNames)} have the same node name '{duplicate.Key}', so only one of them can join. "
                + hostNetworkNote
                + "Specify the name of the Pod with the argument -node in the Pod template.",
            null,
            podNames
        );
    }

    public static CheckVerdict CheckRaftPeers(CheckSubject subject)
    {
        ObservedConsul consul = subject.GetConsul();

        if (CheckStalePeers(subject.Observation) is { } staleVerdict)
        {
            return staleVerdict;
        }

        // A Pod that has not joined gossip yet can be the server of such a peer.
        IEnumerable<string> peerIds = consul.Peers!.Select(static peer => peer.Id);
        string[] unmatchedIds = [.. peerIds.Where(id => !consul.Members.Any(member => member.NodeId == id))];
        return unmatchedIds.Length > 0
            ? CheckVerdict.Unknown(
                $"Not in gossip: {Phrases.List(unmatchedIds)}. "
                    + "Such a Raft peer might belong to a server that has not joined yet.",
                subject.SuggestWait()
            )
            : CheckVerdict.Passed("All Raft peers are in gossip.");
    }

    /// <summary>Returns the result for Raft peers without a server. Null if there are none.</summary>
    public static CheckVerdict? CheckStalePeers(PetSetObservation set)
    {
        string?[] staleIds = [.. StaleRules.Find(set).Select(static entry => entry.NodeId)];
        ObservedPeer[] stalePeers = [.. set.Consul!.Peers!.Where(peer => staleIds.Contains(peer.Id))];
        string[] names = [.. stalePeers.Select(static peer => peer.NameOrId)];
        string? consequence = stalePeers.Any(static peer => peer.IsVoter)
            ? " Voters among them still count toward quorum."
            : null;
        string detail = $"Raft peers without a server: {Phrases.List(names)}.{consequence}";
        return stalePeers.Length == 0 ? null : CheckVerdict.Failed(detail, SuggestStaleRemoval(set), names);
    }

    /// <summary>
    /// Raft takes two members with one node ID for one server. Members that left do not count, as in Consul
    /// (hashicorp/consul, agent/consul/merge.go).
    /// </summary>
    public static CheckVerdict CheckNodeIds(CheckSubject subject)
    {
        IGrouping<string?, ObservedMember>? duplicate = subject
            .GetConsul(needsRaft: false)
            .Members.Where(static member => member.Status != ConsulMemberStatus.Left && member.NodeId is not null)
            .GroupBy(static member => member.NodeId)
            .FirstOrDefault(static group => group.Count() > 1);
        if (duplicate is null)
        {
            return CheckVerdict.Passed("All node IDs are unique.");
        }

        ObservedMember[] members = [.. duplicate.OrderBy(static member => member.Name, PodNameComparer.Instance)];
        string[] names = members.GetNames();
        Suggestion? fix = SuggestFixForDuplicateId(subject, members);
        string? loss = fix is Suggestion.Reset reset
            ? $" A reset deletes the data of {Phrases.List(reset.Servers)}, and copies that of the other servers."
            : null;
        string detail = $"{string.Join(" and ", names)} have the same node ID {duplicate.Key}.{loss}";
        return CheckVerdict.Failed(detail, fix, names);
    }

    // Raft knows the address of the right server. The other one has a copy of its data, and needs an empty volume.
    private static Suggestion? SuggestFixForDuplicateId(CheckSubject subject, ObservedMember[] membersWithSameId)
    {
        ObservedMember? failedMember = membersWithSameId.FirstOrDefault(static member =>
            member.Status == ConsulMemberStatus.Failed
        );
        if (failedMember is not null)
        {
            return IsStale(subject, failedMember)
                ? SuggestStaleRemoval(subject.Observation)
                : SuggestShowMembers(subject, [failedMember]);
        }

        ObservedMember[] copies = [.. membersWithSameId.Where(subject.Matcher.IsCopy)];
        ObservedPod? pod =
            copies.Length == 1 ? subject.Observation.Pods.FirstOrDefault(pod => pod.Name == copies[0].Name) : null;
        if (pod is null)
        {
            // It is not certain which one is the copy, so the command deletes nothing.
            return SuggestShowMembers(subject, copies.Length > 0 ? copies : membersWithSameId);
        }

        return pod.Claims.Count == 0 ? new Suggestion.Restart([pod.Name]) : new Suggestion.Reset([pod.Name]);
    }

    private static Suggestion? SuggestFixForFailedMember(CheckSubject subject, ObservedMember member)
    {
        ObservedPod? pod = subject.Observation.Pods.FirstOrDefault(pod =>
            subject.Matcher.FindMember(pod)?.Name == member.Name || pod.Name == member.Name
        );
        if (pod is not null)
        {
            return subject.SuggestRecovery(pod);
        }

        // A server outside the set can return. Only its owner knows.
        return
            PodNaming.ParseOrdinal(member.Name, subject.Name) is { } ordinal
            && subject.Workload.IncludesOrdinal(ordinal)
            ? subject.SuggestWait()
            : SuggestShowMembers(subject, [member]);
    }

    // Without a leader, members and peers without a server can be the voters that must return.
    private static Suggestion? SuggestStaleRemoval(PetSetObservation set)
    {
        if (set.Consul is not { HasLeader: true })
        {
            return null;
        }

        return StaleRules.Find(set).Any(CanBeExternalServer)
            ? new Suggestion.Show($"Find-StalePet {set.Workload.Name}")
            : new Suggestion.RemoveStale();

        // Only its volume proves that a failed server was a Pod, and not a virtual machine with such a name.
        bool CanBeExternalServer(StalePet entry) =>
            entry is { Kind: StalePetKind.Member, MemberStatus: nameof(ConsulMemberStatus.Failed) }
            && set.Workload.Kind == PetSetKind.StatefulSet
            && !set.Claims.Any(claim => claim.Ordinal == PodNaming.ParseOrdinal(entry.Name, set.Workload.Name));
    }

    private static Suggestion.Show SuggestShowMembers(CheckSubject subject, IEnumerable<ObservedMember> members) =>
        new($"Get-ConsulMember {members.GetNames()} -PetSet {subject.Name} | Format-List");

    private static string[] FindStaleNames(CheckSubject subject, ObservedMember[] members) =>
        members.Where(member => IsStale(subject, member)).GetNames();

    private static bool IsStale(CheckSubject subject, ObservedMember member) =>
        subject.StaleEntries.Any(entry => entry.Kind == StalePetKind.Member && entry.Name == member.Name);
}
