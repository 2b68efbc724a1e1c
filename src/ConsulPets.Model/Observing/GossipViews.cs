namespace ConsulPets.Observing;

/// <summary>
/// Merges the member lists of several agents. An agent that joined after a member left does not know that member, so
/// one list can miss stale members.
/// </summary>
internal static class GossipViews
{
    /// <summary>A member that any agent reports as alive is alive.</summary>
    public static IReadOnlyList<ObservedMember> Merge(IEnumerable<IReadOnlyList<ObservedMember>> views)
    {
        return
        [
            .. views
                .SelectMany(static view => view)
                .GroupBy(static member => member.Name, StringComparer.Ordinal)
                .Select(static reports => reports.OrderBy(static member => GetRank(member.Status)).First()),
        ];
    }

    private static int GetRank(ConsulMemberStatus status) =>
        status switch
        {
            ConsulMemberStatus.Alive => 0,
            ConsulMemberStatus.Leaving => 1,
            ConsulMemberStatus.Failed => 2,
            ConsulMemberStatus.Left => 3,
            _ => 4,
        };
}
