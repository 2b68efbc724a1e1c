namespace ConsulPets.Observing;

/// <summary>
/// The servers that share the keys and the CA of a set without belonging to it. One that has failed can return, so it
/// counts too.
/// </summary>
internal static class OtherServers
{
    /// <summary>Returns the servers of other sets, or of virtual machines, in the set's datacenter.</summary>
    public static IReadOnlyList<ObservedMember> FindInDatacenter(PetSetObservation set)
    {
        var matcher = new ServerMatcher(set);
        return
        [
            .. (set.Consul?.Members ?? []).Where(member =>
                member.IsServer
                && IsAliveOrFailed(member)
                && matcher.FindPod(member) is null
                && !IsFailedServerOfSet(member, set.Workload)
            ),
        ];
    }

    /// <summary>Returns the servers of other datacenters. The observation must include the WAN pool.</summary>
    public static IReadOnlyList<ObservedMember> FindInOtherDatacenters(PetSetObservation set) =>
        [
            .. (set.Consul?.WanMembers ?? []).Where(member =>
                member.Datacenter != set.Consul!.Datacenter && IsAliveOrFailed(member)
            ),
        ];

    private static bool IsAliveOrFailed(ObservedMember member) =>
        member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Failed;

    private static bool IsFailedServerOfSet(ObservedMember member, ObservedWorkload workload) =>
        member.Status == ConsulMemberStatus.Failed
        && (PodNaming.ParseOrdinal(member.Name, workload.Name) is not null || workload.CanHaveServer(member.Name));
}
