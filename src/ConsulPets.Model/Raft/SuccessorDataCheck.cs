namespace ConsulPets.Raft;

/// <summary>
/// Checks the data of a new leader. The leader answers most reads and provides the backups, so what it lacks is gone
/// for all clients.
/// </summary>
internal sealed class SuccessorDataCheck(PetSetObservation set, DataComparison data)
{
    private readonly ServerMatcher matcher = new(set);

    /// <inheritdoc cref="DataComparison.RankAsSuccessor"/>
    public int Rank(ObservedPeer peer) => data.RankAsSuccessor(GetPodName(peer), GetPodName(set.Consul!.Leader!));

    /// <summary>
    /// Refuses a successor that lacks data of the leader. Without a majority that has all data, the user may know
    /// better.
    /// </summary>
    /// <param name="isNamed">Whether the user has chosen the successor.</param>
    public PlanRefusal? CheckSuccessor(ObservedPeer successor, bool isNamed)
    {
        if (!LacksLeaderData(successor) || (isNamed && !data.HasCompleteMajority))
        {
            return null;
        }

        string otherVotersNote = isNamed ? string.Empty : " No other healthy voter has all data of the leader.";
        return new PlanRefusal(
            ErrorId.ServerDataDiffers,
            $"{data.Describe(GetPodName(successor))}, so it cannot become the leader.{otherVotersNote}",
            Advice.Run(
                $"Bring the data back first, as {DataComparison.Runbook} explains. To find the cure",
                $"Test-ConsulPetSet {set.Workload.Name} -Deep"
            )
        );
    }

    /// <summary>Returns the warning for a new leader that lacks data of the present one. Otherwise null.</summary>
    public string? FindWarning(ObservedPeer successor) =>
        LacksLeaderData(successor)
            ? $"{data.Describe(GetPodName(successor))}. While it leads, clients and backups lack that too. "
                + $"See {DataComparison.Runbook}."
            : null;

    private bool LacksLeaderData(ObservedPeer successor) =>
        data.IsBehind(GetPodName(successor), GetPodName(set.Consul!.Leader!));

    private string GetPodName(ObservedPeer peer) =>
        set.Pods.FirstOrDefault(pod => matcher.FindRaftId(pod) == peer.Id)?.Name ?? string.Empty;
}
