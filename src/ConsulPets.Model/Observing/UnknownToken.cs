namespace ConsulPets.Observing;

/// <summary>
/// Distinguishes a token that Consul has forgotten from one that it does not know yet. In both cases, an agent answers
/// only questions about itself, as if there were no leader.
/// </summary>
internal static class UnknownToken
{
    // The first leader creates the token, and servers that have just started learn it within seconds.
    public static readonly TimeSpan MaxReplicationDelay = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns whether the server that answered has just started. While it applies its log, it can know a token without
    /// its policies.
    /// </summary>
    public static bool CanStillReplicate(PetSetObservation set) =>
        set
            .Pods.Where(pod => pod.Name == set.Consul?.AnsweredBy)
            .Any(pod => pod.RunningSince is { } startTime && set.ObservedAt - startTime <= MaxReplicationDelay);

    /// <summary>
    /// Returns an agent's view, marked as denied if the servers have a leader and should know the token by now.
    /// </summary>
    /// <param name="problem">What is wrong with the token. Null if it is valid.</param>
    public static ObservedConsul? MarkDeniedIfOverdue(
        ObservedConsul? view,
        IReadOnlyList<ObservedServer> servers,
        IReadOnlyList<ObservedPod> pods,
        string? problem,
        DateTimeOffset now
    )
    {
        if (problem is null || view is not { HasLeader: false, IsTokenUnknown: true })
        {
            return view;
        }

        string? leaderAddress = servers.Select(static server => server.Leader).OfType<string>().FirstOrDefault();
        bool shouldKnowToken = pods.All(pod => now - (pod.RunningSince ?? pod.StartedAt) > MaxReplicationDelay);
        if (leaderAddress is null || !shouldKnowToken)
        {
            return view;
        }

        return view with
        {
            LeaderAddress = leaderAddress,
            Peers = null,
            PeersAreStale = false,
            IsDenied = true,
        };
    }
}
