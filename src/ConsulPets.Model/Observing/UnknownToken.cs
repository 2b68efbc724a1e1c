namespace ConsulPets.Observing;

/// <summary>
/// Tells a token that Consul has forgotten from one that it does not know yet. In both cases, an agent answers only
/// questions about itself, as if there were no leader.
/// </summary>
internal static class UnknownToken
{
    // The first leader creates the token, and servers that have just started learn it within seconds.
    public static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns whether the server that answered has just started. While it applies its log, it can know a token without
    /// its policies.
    /// </summary>
    public static bool CanBeLearned(PetSetObservation set) =>
        set.Pods.Any(pod => pod.Name == set.Consul?.AnsweredBy && set.Taken - pod.RunningSince <= LongestDelay);

    /// <summary>
    /// Returns the view of an agent, which denies the rest of it if the servers have a leader and should know the
    /// token.
    /// </summary>
    /// <param name="problem">What is wrong with the token. Null if it is valid.</param>
    public static ObservedConsul? Explain(
        ObservedConsul? view,
        IReadOnlyList<ObservedServer> servers,
        IReadOnlyList<ObservedPod> pods,
        string? problem,
        DateTimeOffset now
    ) =>
        problem is not null
        && view is { HasLeader: false, IsTokenUnknown: true }
        && servers.Select(static server => server.Leader).OfType<string>().FirstOrDefault() is { } leader
        && pods.All(pod => now - (pod.RunningSince ?? pod.Started) > LongestDelay)
            ? view with
            {
                LeaderAddress = leader,
                Peers = null,
                PeersAreStale = false,
                IsDenied = true,
            }
            : view;
}
