namespace ConsulPets.Raft;

/// <summary>
/// Judges a new leader by its data. The leader answers most reads and provides the backups, so what it lacks is gone
/// for all clients.
/// </summary>
internal sealed class LeaderData(PetSetObservation set, DataComparison data)
{
    private readonly ServerMatcher matcher = new(set);

    /// <inheritdoc cref="DataComparison.RankAsSuccessor"/>
    public int Rank(ObservedPeer peer) => data.RankAsSuccessor(NameOf(peer), NameOf(set.Consul!.Leader!));

    /// <summary>
    /// Refuses a successor that lacks data of the leader. Without a majority that has all data, the user may know
    /// better.
    /// </summary>
    /// <param name="isNamed">Whether the user has chosen the successor.</param>
    public PlanRefusal? Refusal(ObservedPeer successor, bool isNamed)
    {
        if (!Loses(successor) || (isNamed && !data.HasWholeMajority))
        {
            return null;
        }

        string others = isNamed ? string.Empty : " No other healthy voter has all data of the leader.";
        return new(
            ErrorId.ServerDataDiffers,
            $"{data.Describe(NameOf(successor))}, so it cannot become the leader.{others}",
            Advice.Run(
                $"Bring the data back first, as {DataComparison.Runbook} explains. To find the cure",
                $"Test-ConsulPetSet {set.Workload.Name} -Deep"
            )
        );
    }

    /// <summary>Returns the warning for a new leader that lacks data of the present one. Otherwise null.</summary>
    public string? Warning(ObservedPeer successor) =>
        Loses(successor)
            ? $"{data.Describe(NameOf(successor))}. While it leads, clients and backups lack that too. "
                + $"See {DataComparison.Runbook}."
            : null;

    private bool Loses(ObservedPeer successor) => data.IsBehind(NameOf(successor), NameOf(set.Consul!.Leader!));

    private string NameOf(ObservedPeer peer) =>
        set.Pods.FirstOrDefault(pod => matcher.IdOf(pod) == peer.Id)?.Name ?? string.Empty;
}
