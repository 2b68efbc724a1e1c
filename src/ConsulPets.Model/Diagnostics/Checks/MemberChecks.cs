using ConsulPets.Leftovers;
using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

internal static class MemberChecks
{
    public static CheckVerdict Members(CheckSubject subject)
    {
        if (subject.ConsulUnknown(needsRaft: false) is { } unknown)
        {
            return unknown;
        }

        if (NotConnected(subject.Observation) is { } alone)
        {
            return alone;
        }

        ObservedConsul consul = subject.Observation.Consul!;
        ObservedMember[] servers = [.. consul.Members.Where(static member => member.IsServer)];
        ObservedMember[] failed = [.. servers.Where(static member => member.Status == ConsulMemberStatus.Failed)];
        if (failed.Length > 0)
        {
            string[] names = [.. failed.Select(static member => member.Name)];
            string[] withoutPod =
            [
                .. failed.Where(member => IsStale(subject, member)).Select(static member => member.Name),
            ];
            string reason = withoutPod.Length > 0 ? $" Without a Pod: {Phrases.List(withoutPod)}." : string.Empty;
            return CheckVerdict.Failed(
                $"Failed in gossip: {Phrases.List(names)}.{reason}",
                withoutPod.Length > 0 ? RemoveStale(subject.Observation) : FailedFix(subject, failed[0]),
                names
            );
        }

        // An operation corrects this by itself (GossipRejoin).
        if (
            subject.Observation.Pods.FirstOrDefault(pod =>
                PetSetHealth.IsReportedAsLeaving(pod, subject.Observation, subject.Matcher)
            ) is
            { } leaving
        )
        {
            string reporter =
                subject.Matcher.Member(leaving)!.Status == ConsulMemberStatus.Leaving
                    ? consul.AnsweredBy
                    : "the leader";
            return CheckVerdict.Failed(
                $"{leaving.Name} runs, but {reporter} reports it as leaving.",
                subject.Recover(leaving),
                leaving.Name
            );
        }

        string[] stale = [.. servers.Where(member => IsStale(subject, member)).Select(static member => member.Name)];
        int alive = servers.Count(static member => member.Status == ConsulMemberStatus.Alive);
        ObservedPod[] missing =
        [
            .. subject.Observation.Pods.Where(pod =>
                pod.Running && subject.Matcher.Member(pod) is not { Status: ConsulMemberStatus.Alive }
            ),
        ];
        if (missing.Length > 0)
        {
            string[] names = [.. missing.Select(static pod => pod.Name)];
            string detail =
                $"Alive in gossip: {alive} of {Phrases.Count(alive + names.Length, "server")}. "
                + $"Missing: {Phrases.List(names)}.";
            return missing.All(subject.IsStarting)
                ? CheckVerdict.Warning(detail, subject.Wait(), names)
                : CheckVerdict.Failed(detail, subject.Recover(missing.First(pod => !subject.IsStarting(pod))), names);
        }

        // The check 'Pods' suggests the command for servers that do not run.
        int expected = Math.Max(servers.Length - stale.Length, subject.Workload.Replicas);
        string count = $"Alive in gossip: {alive} of {Phrases.Count(expected, "server")}.";
        return stale.Length > 0
                ? CheckVerdict.Warning(
                    $"Left, but still listed: {Phrases.List(stale)}.",
                    RemoveStale(subject.Observation),
                    stale
                )
            : alive >= expected ? BlockedUdp.Find(subject) ?? CheckVerdict.Passed(count + FailedClients(subject))
            : alive > subject.Workload.Replicas / 2 ? CheckVerdict.Warning(count, null)
            : CheckVerdict.Failed(count, null);
    }

    private static string? FailedClients(CheckSubject subject) =>
        LeftoverRules.FailedClients(subject.Observation).Count() is > 0 and var failed
            ? $" Failed: {Phrases.Count(failed, "client agent")}. To list the failed agents that have no Pod, run: "
                + subject.Workload.Scope.Locate($"Find-StalePet {subject.Name} -Kind Client")
            : null;

    /// <summary>
    /// Returns the result for servers that still run alone after their start. Null if there are none.
    /// </summary>
    public static CheckVerdict? NotConnected(PetSetObservation set)
    {
        ObservedServer[] alone =
        [
            .. GossipRejoin
                .Alone(set)
                .Where(server =>
                    set.Taken - set.Pods.First(pod => pod.Name == server.Pod).Started >= PetSetHealth.LongestStart
                ),
        ];
        if (alone is not [var first, ..])
        {
            return null;
        }

        string[] names = [.. alone.Select(static server => server.Pod)];
        string cause =
            first.Joins is [var only] && only.Split('.', ':')[0] != set.Workload.ServiceName
                ? $" When it starts, {first.Pod} joins only '{only}'. Set 'retry_join' to the name of the Service."
                : string.Empty;
        return CheckVerdict.Failed(
            $"{Phrases.List(names)} {(names.Length == 1 ? "runs, but is" : "run, but are")} not connected "
                + $"to the others.{cause}",
            new Suggestion.Repair(),
            names
        );
    }

    public static CheckVerdict NodeNames(CheckSubject subject) =>
        SameName(subject.Observation)
        ?? subject.ConsulUnknown(needsRaft: false)
        ?? CheckVerdict.Passed("All node names are unique.");

    /// <summary>
    /// Returns the result for servers with the same node name. Gossip accepts only one of them. Null if all names are
    /// unique.
    /// </summary>
    public static CheckVerdict? SameName(PetSetObservation set) =>
        set
            .Servers.Where(static server => server.Member is not null)
            .GroupBy(static server => server.Member!.Name, static server => server.Pod)
            .FirstOrDefault(static same => same.Count() > 1)
            is { } same
            ? CheckVerdict.Failed(
                $"{Phrases.List([.. same])} have the same node name '{same.Key}', so only one of them can join. "
                    + (
                        set.Workload.HostNetwork
                            ? "On the host's network, Consul uses the host name as the node name by default. "
                            : string.Empty
                    )
                    + "Specify the name of the Pod with the argument -node in the Pod template.",
                null,
                [.. same]
            )
            : null;

    public static CheckVerdict RaftPeers(CheckSubject subject)
    {
        if (subject.ConsulUnknown() is { } unknown)
        {
            return unknown;
        }

        if (StalePeers(subject.Observation) is { } stale)
        {
            return stale;
        }

        // A Pod that has not joined gossip yet can be the server of such a peer.
        ObservedConsul consul = subject.Observation.Consul!;
        string[] unmatched =
        [
            .. consul
                .Peers!.Where(peer => !consul.Members.Any(member => member.NodeId == peer.Id))
                .Select(static peer => peer.Id),
        ];
        return unmatched.Length > 0
            ? CheckVerdict.Unknown(
                $"Not in gossip: {Phrases.List(unmatched)}. "
                    + "Such a Raft peer might belong to a server that has not joined yet.",
                subject.Wait()
            )
            : CheckVerdict.Passed("All Raft peers are in gossip.");
    }

    /// <summary>Returns the result for Raft peers without a server. Null if there are none.</summary>
    public static CheckVerdict? StalePeers(PetSetObservation set)
    {
        IReadOnlyList<StalePet> found = StaleRules.Find(set);
        ObservedPeer[] stale = [.. set.Consul!.Peers!.Where(peer => found.Any(stale => stale.NodeId == peer.Id))];
        string[] names = [.. stale.Select(static peer => peer.IsNamed ? peer.Name : peer.Id)];
        string consequence = stale.Any(static peer => peer.IsVoter)
            ? " Voters among them still count toward quorum."
            : string.Empty;
        return stale.Length == 0
            ? null
            : CheckVerdict.Failed(
                $"Raft peers without a server: {Phrases.List(names)}.{consequence}",
                RemoveStale(set),
                names
            );
    }

    /// <summary>
    /// Raft takes two members with one node ID for one server. Members that left do not count, as in Consul
    /// (hashicorp/consul, agent/consul/merge.go).
    /// </summary>
    public static CheckVerdict NodeIds(CheckSubject subject)
    {
        if (subject.ConsulUnknown(needsRaft: false) is { } unknown)
        {
            return unknown;
        }

        ObservedMember[] members =
        [
            .. subject.Observation.Consul!.Members.Where(static member =>
                member.Status != ConsulMemberStatus.Left && member.NodeId is not null
            ),
        ];
        if (
            members.GroupBy(static member => member.NodeId).FirstOrDefault(static same => same.Skip(1).Any())
            is not { } duplicate
        )
        {
            return CheckVerdict.Passed("All node IDs are unique.");
        }

        ObservedMember[] same = [.. duplicate.OrderBy(static member => member.Name, PetNameOrder.Instance)];
        string[] names = [.. same.Select(static member => member.Name)];
        return CheckVerdict.Failed(
            $"{string.Join(" and ", names)} have the same node ID {duplicate.Key}.",
            DuplicateFix(subject, same),
            names
        );
    }

    // Raft knows the address of the right server. The other one has a copy of its data, and needs an empty volume.
    private static Suggestion? DuplicateFix(CheckSubject subject, ObservedMember[] same)
    {
        if (same.FirstOrDefault(static member => member.Status == ConsulMemberStatus.Failed) is { } failed)
        {
            return IsStale(subject, failed) ? RemoveStale(subject.Observation) : Show(subject, [failed]);
        }

        ObservedMember[] copies = [.. same.Where(subject.Matcher.IsCopy)];
        ObservedPod? pod =
            copies.Length == 1 ? subject.Observation.Pods.FirstOrDefault(pod => pod.Name == copies[0].Name) : null;
        if (pod is null)
        {
            // It is not certain which one is the copy, so the command deletes nothing.
            return Show(subject, copies.Length > 0 ? copies : same);
        }

        return pod.Claims.Count == 0 ? new Suggestion.Restart([pod.Name]) : new Suggestion.Reset([pod.Name]);
    }

    private static Suggestion? FailedFix(CheckSubject subject, ObservedMember member)
    {
        ObservedPod? pod = subject.Observation.Pods.FirstOrDefault(pod =>
            subject.Matcher.Member(pod)?.Name == member.Name || pod.Name == member.Name
        );
        if (pod is not null)
        {
            return subject.Recover(pod);
        }

        // A server outside the set can return. Only its owner knows.
        return PetName.Ordinal(member.Name, subject.Name) is { } ordinal && subject.Workload.Wants(ordinal)
            ? subject.Wait()
            : Show(subject, [member]);
    }

    // Without a leader, members and peers without a server can be the voters that must return.
    private static Suggestion? RemoveStale(PetSetObservation set)
    {
        if (set.Consul is not { HasLeader: true })
        {
            return null;
        }

        return StaleRules.Find(set).Any(CanBeOutside)
            ? new Suggestion.Show($"Find-StalePet {set.Workload.Name}")
            : new Suggestion.RemoveStale();

        // Only its volume proves that a failed server was a Pod, and not a virtual machine with such a name.
        bool CanBeOutside(StalePet stale) =>
            stale is { Kind: StalePetKind.Member, MemberStatus: nameof(ConsulMemberStatus.Failed) }
            && set.Workload.Kind == PetSetKind.StatefulSet
            && !set.Claims.Any(claim => claim.Ordinal == PetName.Ordinal(stale.Name, set.Workload.Name));
    }

    private static Suggestion.Show Show(CheckSubject subject, IEnumerable<ObservedMember> members)
    {
        IEnumerable<string> names = members.Select(static member => member.Name);
        return new Suggestion.Show($"Get-ConsulMember {names} -PetSet {subject.Name} | Format-List");
    }

    private static bool IsStale(CheckSubject subject, ObservedMember member) =>
        subject.Stale.Any(stale => stale.Kind == StalePetKind.Member && stale.Name == member.Name);
}
