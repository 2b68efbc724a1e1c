namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds out whether each server answers ordinary reads. A server that has answered is asked again only after it has
/// changed.
/// </summary>
internal sealed class ServingReader(ClusterConnection cluster)
{
    private static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(500);

    // A server that does not respond would otherwise delay each step for the others.
    private static readonly TimeSpan PauseAfterSilence = TimeSpan.FromSeconds(5);

    private readonly Dictionary<Identity, Attempt> known = [];

    /// <summary>Whether a server must also accept a new connection from another server.</summary>
    public bool TriesConnections { get; init; }

    /// <summary>How long a server has for the first attempt.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Returns the latest results, by the UID of each Pod.</summary>
    public IReadOnlyDictionary<string, ObservedReads> For(PetSetObservation set) =>
        set
            .Pods.Where(pod => known.ContainsKey(Identity.Of(pod)))
            .ToDictionary(static pod => pod.Uid, pod => known[Identity.Of(pod)].Reads);

    /// <returns>True if that took so long that the observation is outdated.</returns>
    public async Task<bool> AskAsync(PetSetObservation set, CancellationToken cancellationToken)
    {
        DateTimeOffset start = cluster.Clock.GetUtcNow();
        ObservedPod[] pods =
        [
            .. set.Pods.Where(pod =>
                pod is { Running: true, Deleting: false } && !(known.GetValueOrDefault(Identity.Of(pod))?.Next > start)
            ),
        ];
        Attempt[] attempts = await Task.WhenAll(pods.Select(pod => AskAsync(set, pod, start, cancellationToken)));
        foreach ((ObservedPod pod, Attempt attempt) in pods.Zip(attempts))
        {
            known[Identity.Of(pod)] = attempt;
        }

        return cluster.Clock.GetUtcNow() - start > Noticeable;
    }

    private async Task<Attempt> AskAsync(
        PetSetObservation set,
        ObservedPod pod,
        DateTimeOffset start,
        CancellationToken cancellationToken
    )
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Attempt? last = known.GetValueOrDefault(Identity.Of(pod));

        // A distant or busy server gets more time in the second attempt.
        timeoutSource.CancelAfter(last is null ? Patience : Timeout.InfiniteTimeSpan);
        ObservedReads reads;
        try
        {
            reads = await cluster
                .Agent(set.Workload, pod)
                .OrdinaryReadsAsync(stale: set.Consul is not { HasLeader: true }, timeoutSource.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            reads = new(ReadResult.Silent, "no response");
        }

        if (
            TriesConnections
            && reads.Result == ReadResult.Answered
            && await ConnectionProbe.RefusedAsync(cluster, set, pod, cancellationToken) is { } other
        )
        {
            reads = reads with
            {
                Result = ReadResult.Throttled,
                Message = $"it closes each new connection from {other}",
            };
        }

        DateTimeOffset now = cluster.Clock.GetUtcNow();
        DateTimeOffset since = last?.Reads.Result == reads.Result ? last.Since : now;
        DateTimeOffset next = reads.Result switch
        {
            ReadResult.Answered => DateTimeOffset.MaxValue,
            ReadResult.Silent when now - start > Noticeable => now
                + (last is null ? PauseAfterSilence : 3 * PauseAfterSilence),
            _ => now,
        };
        return new(reads with { Lasting = now - since }, since, next);
    }

    /// <param name="Since">When the server first had this result.</param>
    /// <param name="Next">When to ask it again.</param>
    private sealed record Attempt(ObservedReads Reads, DateTimeOffset Since, DateTimeOffset Next);

    // What changes with each step that can affect a server.
    private sealed record Identity(
        string Uid,
        string Container,
        string? Revision,
        string? ChangedBy,
        bool? IsComplete,
        bool Ready
    )
    {
        public static Identity Of(ObservedPod pod) =>
            new(pod.Uid, pod.ContainerId, pod.Revision, pod.Changed?.By, pod.Changed?.IsComplete, pod.Ready);
    }
}
