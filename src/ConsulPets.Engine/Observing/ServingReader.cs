namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds out whether each server answers ordinary reads. A server that has answered is asked again only after it has
/// changed.
/// </summary>
internal sealed class ServingReader(ClusterConnection cluster)
{
    private static readonly TimeSpan SlowResponseTime = TimeSpan.FromMilliseconds(500);

    // A server that does not respond would otherwise delay each step for the others.
    private static readonly TimeSpan PauseAfterSilence = TimeSpan.FromSeconds(5);

    private readonly Dictionary<PodIdentity, Attempt> lastAttempts = [];

    /// <summary>Whether a server must also accept a new connection from another server.</summary>
    public bool ProbesConnections { get; init; }

    /// <summary>How long a server has for the first attempt.</summary>
    public TimeSpan FirstAttemptTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns the latest results, by the UID of each Pod.</summary>
    public IReadOnlyDictionary<string, ObservedReads> GetResults(PetSetObservation set) =>
        set
            .Pods.Where(pod => lastAttempts.ContainsKey(PodIdentity.FromPod(pod)))
            .ToDictionary(static pod => pod.Uid, pod => lastAttempts[PodIdentity.FromPod(pod)].Reads);

    public async Task ProbeAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        DateTimeOffset start = cluster.Clock.GetUtcNow();
        ObservedPod[] pods = [.. set.Pods.Where(pod => pod is { Running: true, Deleting: false } && IsDue(pod, start))];
        Attempt[] attempts = await Task.WhenAll(
            pods.Select(pod => ProbeServerAsync(set, pod, start, cancellationToken))
        );
        foreach ((ObservedPod pod, Attempt attempt) in pods.Zip(attempts))
        {
            lastAttempts[PodIdentity.FromPod(pod)] = attempt;
        }
    }

    private bool IsDue(ObservedPod pod, DateTimeOffset now)
    {
        Attempt? lastAttempt = lastAttempts.GetValueOrDefault(PodIdentity.FromPod(pod));
        return lastAttempt is null || lastAttempt.Next <= now;
    }

    private async Task<Attempt> ProbeServerAsync(
        PetSetObservation set,
        ObservedPod pod,
        DateTimeOffset start,
        CancellationToken cancellationToken
    )
    {
        Attempt? lastAttempt = lastAttempts.GetValueOrDefault(PodIdentity.FromPod(pod));

        // A distant or busy server gets more time in the second attempt.
        TimeSpan timeout = lastAttempt is null ? FirstAttemptTimeout : Timeout.InfiniteTimeSpan;
        using var timeoutSource = new Deadline(timeout, cancellationToken);
        ObservedReads reads;
        try
        {
            reads = await cluster
                .Agent(set.Workload, pod)
                .ProbeReadsAsync(stale: set.Consul is not { HasLeader: true }, timeoutSource.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            reads = new(ReadResult.NoResponse, "no response");
        }

        if (ProbesConnections && reads.Result == ReadResult.Answered)
        {
            string? refusedServer = await ConnectionProbe.FindRefusedServerAsync(cluster, set, pod, cancellationToken);
            if (refusedServer is not null)
            {
                reads = reads with
                {
                    Result = ReadResult.Throttled,
                    Message = $"it closes each new connection from {refusedServer}",
                };
            }
        }

        DateTimeOffset now = cluster.Clock.GetUtcNow();
        DateTimeOffset since = lastAttempt?.Reads.Result == reads.Result ? lastAttempt.Since : now;
        DateTimeOffset nextAttemptAt = reads.Result switch
        {
            ReadResult.Answered => DateTimeOffset.MaxValue,
            ReadResult.NoResponse when now - start > SlowResponseTime => now
                + (lastAttempt is null ? PauseAfterSilence : 3 * PauseAfterSilence),
            _ => now,
        };
        return new(reads with { Duration = now - since }, since, nextAttemptAt);
    }

    /// <param name="Since">When the server first had this result.</param>
    /// <param name="Next">When to ask it again.</param>
    private sealed record Attempt(ObservedReads Reads, DateTimeOffset Since, DateTimeOffset Next);

    // What changes with each step that can affect a server.
    private sealed record PodIdentity(
        string Uid,
        string Container,
        string? Revision,
        string? ChangedBy,
        bool? IsComplete,
        bool Ready
    )
    {
        public static PodIdentity FromPod(ObservedPod pod) =>
            new(
                pod.Uid,
                pod.ContainerId,
                pod.Revision,
                pod.LastInPlaceChange?.ChangedBy,
                pod.LastInPlaceChange?.IsComplete,
                pod.Ready
            );
    }
}
