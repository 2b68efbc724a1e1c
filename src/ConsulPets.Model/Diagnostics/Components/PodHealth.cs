namespace ConsulPets.Diagnostics;

/// <summary>
/// States what healthy means for a Pod of a component: it works, its containers do not keep exiting, and none has run
/// out of memory within the last hour. Each other state is a fault, unless the table excuses it for a while.
/// </summary>
internal static class PodHealth
{
    /// <summary>How long a rollout or a drain can take to replace a Pod.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(2);

    /// <summary>How long a new node can take to become ready and to pull an image.</summary>
    public static readonly TimeSpan MaxCreationTime = TimeSpan.FromMinutes(10);

    /// <summary>How long a node can take to return from its maintenance, or to be replaced.</summary>
    public static readonly TimeSpan MaxNodeWait = TimeSpan.FromMinutes(30);

    // These apply only while another Pod of the component works. The first matching row counts.
    private static readonly (Func<PodState, bool> Applies, TimeSpan Limit)[] Excuses =
    [
        (static pod => pod.IsOnUnreadyNode, MaxNodeWait),
        // A DaemonSet cannot move its Pod to another node.
        (static pod => pod is { IsUnschedulable: true, Owner.Kind: not "DaemonSet" }, MaxNodeWait),
        (static pod => pod is { HasStarted: false, Problem: null, IsLostAgent: false }, MaxCreationTime),
    ];

    /// <summary>
    /// Returns the time from which the state of a Pod counts. A container that had to wait for its image needs its
    /// usual time to become ready, but a restart gives it no more time.
    /// </summary>
    public static DateTimeOffset FindStartOfState(DateTimeOffset changed, DateTimeOffset? started, int restarts) =>
        restarts == 0 && started is { } firstStart && firstStart > changed ? firstStart : changed;

    public static bool HasLastingFault(PodState pod, bool hasWorkingPeer, DateTimeOffset now)
    {
        if (pod.IsWorking || pod.HasRecentFault)
        {
            return pod.HasRecentFault;
        }

        TimeSpan limit = Excuses
            .Where(excuse => hasWorkingPeer && excuse.Applies(pod))
            .Select(static excuse => excuse.Limit)
            .FirstOrDefault(GracePeriod);
        return now - pod.Since >= limit;
    }
}
