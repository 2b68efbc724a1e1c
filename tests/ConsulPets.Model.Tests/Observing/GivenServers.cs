namespace ConsulPets.Model.Tests.Observing;

/// <summary>Sets without a leader, described by what each server reports.</summary>
internal static class GivenServers
{
    /// <summary>A server with the data of the given voters, in one gossip pool with them.</summary>
    public static ObservedServer Survivor(string name, long index = 50, long term = 2, params string[] voters) =>
        new()
        {
            Pod = name,
            Peers = voters.Length,
            Member = Member(name, Given.Id(name)),
            Log = new RaftLog(term, index),
            Voters = [.. voters.Select(Given.Id)],
            Members = [.. voters.Select(static voter => Given.Member(voter))],
            AliveMemberIds = [.. voters.Select(Given.Id)],
        };

    /// <summary>A server that has lost its volume, and started again without data.</summary>
    public static ObservedServer Empty(string name) =>
        new()
        {
            Pod = name,
            Peers = 0,
            Member = Member(name, $"new-id-of-{name}"),
            Log = new RaftLog(0, 0),
            AliveMemberIds = [$"new-id-of-{name}"],
        };

    public static PetSetObservation Leaderless(int replicas, params ObservedServer[] servers) =>
        Given.Healthy(replicas).NoLeader() with
        {
            Servers = servers,
        };

    private static ObservedMember Member(string name, string id) => Given.Member(name, id: id).Tagged("port", "8300");
}
