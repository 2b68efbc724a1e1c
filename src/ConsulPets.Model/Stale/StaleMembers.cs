namespace ConsulPets.Stale;

/// <summary>Relates the members that a user has selected to the stale items that a search has found.</summary>
internal static class StaleMembers
{
    private const string Client = "Client";

    /// <summary>Returns the kinds of stale items that the members can be.</summary>
    public static string[] GetKinds(IEnumerable<ConsulMember> members) => [.. members.SelectMany(GetKinds).Distinct()];

    /// <summary>Returns whether an item stands for a member. A WAN name ends with the datacenter.</summary>
    public static bool IsMatch(StalePet item, ConsulMember member) =>
        item.NodeId == member.NodeId && (item.Name == member.Name || $"{item.Name}.{member.Datacenter}" == member.Name);

    /// <summary>Returns whether a member is a client that has left. Consul has removed its node and services.</summary>
    public static bool IsClientThatLeft(ConsulMember member) =>
        member is { Type: Client, Status: nameof(ConsulMemberStatus.Left) };

    /// <summary>Returns why a member that no search has found stale must stay. Null if the member is gone.</summary>
    public static PlanRefusal? FindRefusal(ConsulMember member, PetSetObservation set)
    {
        if (set.Consul is not { FilteredByAcls: false } consul)
        {
            return ConsulPreconditions.Check(set);
        }

        ObservedMember? current = consul
            .Members.Concat(consul.WanMembers ?? [])
            .FirstOrDefault(other => other.Name == member.Name);
        if (current is null)
        {
            return null;
        }

        string reason = current switch
        {
            { Status: ConsulMemberStatus.Alive } => "it is alive",
            { Status: ConsulMemberStatus.Leaving } => "it is still leaving",
            { IsServer: true } =>
                $"the server can return, or nothing proves that it was a Pod of {set.Workload.FullName}",
            _ => "a Pod can bring the client back, or nothing proves that it was a Pod of this Kubernetes cluster",
        };
        return new PlanRefusal(
            ErrorId.MemberNotStale,
            $"'{member.Name}' was not removed, because {reason}.",
            Advice.Run("To remove only what is stale", $"Remove-StalePet {set.Workload.Name}")
        );
    }

    private static string[] GetKinds(ConsulMember member) =>
        member.Type == Client ? [StalePetKind.Client] : [StalePetKind.Member, StalePetKind.WanMember];
}
