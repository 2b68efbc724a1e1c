namespace ConsulPets.Observing;

/// <summary>
/// Distinguishes the set that client agents have used from a set that runs on a copy of its data. The data is the same
/// in both, so the evidence comes from Kubernetes.
/// </summary>
internal static class VolumeOrigin
{
    // One known agent is enough for all agents that gossip with it.
    private const int MaxRecordedAgents = 200;

    // The time of a file comes from the node, and the time of a claim from the API server.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    /// <summary>Returns the record for the claim of a running server.</summary>
    public static AgentRecord CreateRecord(PetSetObservation set, ObservedPod pod, ObservedClaim claim)
    {
        IEnumerable<string> agentIds = (set.Consul?.Members ?? [])
            .Where(static member => member is { IsServer: false, Status: ConsulMemberStatus.Alive })
            .Select(static member => member.NodeId)
            .OfType<string>()
            .Union(GetRecordedAgents(claim));
        string? serverId = claim.AgentRecord is null
            ? new ServerMatcher(set).FindMember(pod)?.NodeId
            : FindOwnRecord(claim)?.ServerId;
        return new AgentRecord(claim.Uid, serverId, [.. agentIds.Take(MaxRecordedAgents)]);
    }

    /// <summary>Returns the node IDs of the agents that a command has seen with the server of this claim.</summary>
    public static IReadOnlyList<string> GetRecordedAgents(ObservedClaim claim) => FindOwnRecord(claim)?.AgentIds ?? [];

    /// <summary>Returns whether all data of a server was written on the volume that it is on now.</summary>
    /// <param name="firstStart">When Consul has created the data. Null if that is unknown.</param>
    public static bool IsOriginal(PetSetObservation set, ObservedPod pod, DateTimeOffset? firstStart)
    {
        // A claim that was not read proves nothing.
        DateTimeOffset? earliestStart = pod.DataClaim is null ? set.Workload.Created - ClockTolerance : null;
        if (set.Claims.FirstOrDefault(claim => claim.Name == pod.DataClaim) is { } dataClaim)
        {
            string? serverId = new ServerMatcher(set).FindMember(pod)?.NodeId;
            bool hasOtherFiles = dataClaim.AgentRecord is { } record && record.ServerId != serverId;
            earliestStart = hasOtherFiles ? null : FindEarliestStart(dataClaim);
        }

        return firstStart is not null && earliestStart is not null && firstStart.Value >= earliestStart.Value;
    }

    /// <summary>Returns the time before which data on a claim is a copy. Null if any data can be a copy.</summary>
    public static DateTimeOffset? FindEarliestStart(ObservedClaim claim)
    {
        bool hasCopiedRecord = claim.AgentRecord is not null && FindOwnRecord(claim) is null;
        return claim.IsSupplied || hasCopiedRecord ? null : claim.Created - ClockTolerance;
    }

    private static AgentRecord? FindOwnRecord(ObservedClaim claim) =>
        claim.AgentRecord?.ClaimUid == claim.Uid ? claim.AgentRecord : null;
}
