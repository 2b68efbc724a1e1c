using ConsulPets.Engine.Snapshots;
using ConsulPets.Keys;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>Compares keys with those of one Consul cluster, and then writes or deletes them.</summary>
internal sealed class KeyEditor
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly List<KeyEntry> writes = [];
    private readonly HashSet<string> ownKeyNames = [];
    private readonly DataSource source;
    private readonly KeyEditKind kind;
    private readonly LiveKeyTarget target;
    private readonly KeyWriter writer;
    private readonly WriteBudget? budget;
    private readonly Action<string> onVerbose;

    /// <param name="description">The pet set or the address, as part of a sentence.</param>
    public KeyEditor(DataSource source, string description, KeyEditKind kind, Action<string> onVerbose)
    {
        this.source = source;
        this.kind = kind;
        this.onVerbose = onVerbose;
        target = new LiveKeyTarget(source);
        writer = new KeyWriter(target, SetResult)
        {
            IsAllOrNothing = kind == KeyEditKind.Import,

            // Without a lost response, the equal content is from another client.
            AcceptsEqualKey = key => target.UnconfirmedWrites > 0 || !ownKeyNames.Contains(key.Name),
        };
        budget = source is { Cluster: { } cluster, Set: { } set } ? new WriteBudget(cluster, set) : null;
        Report = new KeyEditReport(description, kind);
    }

    public KeyEditReport Report { get; }

    /// <summary>Counts a key that the caller has already found to be equal.</summary>
    public void AddEqualKey(string name) => SetState(KeyState.Same, new KeyEntry(name, []));

    /// <summary>Compares the keys, and writes nothing.</summary>
    /// <param name="location">The location with which the source was opened.</param>
    public async Task PlanAsync(KeyEdit[] edits, DataLocation location, bool force, CancellationToken cancellationToken)
    {
        long maxValueBytes = await ReadMaxValueBytesAsync(edits, cancellationToken);
        foreach (KeyEdit[] batch in edits.Chunk(KeyEntry.MaxTransactionOperations))
        {
            KeyEntry[] names = [.. batch.Select(static edit => new KeyEntry(edit.Name, []))];
            Dictionary<string, KeyEntry> liveKeys = await writer.ReadAsync(names, cancellationToken);
            foreach (KeyEdit edit in batch)
            {
                KeyEntry? liveKey = liveKeys.GetValueOrDefault(edit.Name);
                bool isOwnSet =
                    edit.LastRead is var (origin, _)
                    && (origin.IsSameAs(location) || origin.IsSameAs(source.Location))
                    && !origin.HasOtherServersThan(source.Location);
                KeyState state = edit.Compare(liveKey, isOwnSet, force, maxValueBytes);
                if (kind == KeyEditKind.Import && state == KeyState.Missing)
                {
                    continue;
                }

                KeyEntry key = edit.ToEntry(liveKey);
                SetState(state, key);
                if (KeyEditReport.IsPending(state))
                {
                    writes.Add(key);
                }

                if (isOwnSet)
                {
                    ownKeyNames.Add(key.Name);
                }
            }
        }
    }

    /// <param name="cancellationToken">Stops after the current transaction, so that its result is known.</param>
    public Task WriteAsync(CancellationToken cancellationToken) =>
        new SnapshotKeys(source.Name, writes).ForEachBatchAsync(
            batch => WriteBatchAsync(batch, cancellationToken),
            cancellationToken
        );

    /// <summary>Reads the keys again that were written, or that were already equal.</summary>
    public async Task ForEachResultAsync(Func<IEnumerable<ConsulKey>, Task> onKeys, CancellationToken cancellationToken)
    {
        IEnumerable<KeyEntry> names = Report
            .GetNames(KeyEditReport.IsDone)
            .Select(static name => new KeyEntry(name, []));
        foreach (KeyEntry[] batch in names.Chunk(KeyEntry.MaxTransactionOperations))
        {
            Dictionary<string, KeyEntry> liveKeys = await writer.ReadAsync(batch, cancellationToken);
            await onKeys(liveKeys.Values.Select(key => new ConsulKey(key, source.Location)));
        }
    }

    private async Task WriteBatchAsync(IReadOnlyList<KeyEntry> batch, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (Report.IsBlocked)
        {
            return;
        }

        if (budget is not null)
        {
            await budget.ReserveAsync(batch.Where(static key => !key.IsDeletion), cancellationToken);
        }

        int earlierUnconfirmedWrites = target.UnconfirmedWrites;
        using var lateStop = new Deadline(Timeout.InfiniteTimeSpan, CancellationToken.None);
        Task write = writer.WriteAsync([.. batch], lateStop.Token);
        await write.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The write is still in progress only after Ctrl-C.
        lateStop.Restart(StopTimeout);
        try
        {
            await write;
        }
        catch (Exception) when (target.UnconfirmedWrites > earlierUnconfirmedWrites)
        {
            foreach (KeyEntry key in batch.Where(key => KeyEditReport.IsPending(Report[key.Name])))
            {
                SetState(KeyState.Unconfirmed, key);
            }

            throw;
        }
    }

    // If the token cannot read the limit, Consul itself refuses the value.
    private async Task<long> ReadMaxValueBytesAsync(KeyEdit[] edits, CancellationToken cancellationToken)
    {
        bool hasLargeValue = edits.Any(static edit => edit.Value?.Length > KeyEntry.MaxTransactionBytes);
        long? limit = hasLargeValue ? await source.Agent.ReadMaxValueBytesAsync(cancellationToken) : null;
        return limit ?? long.MaxValue;
    }

    private void SetResult(KeyState state, KeyEntry key) =>
        SetState(state == KeyState.Restored && key.IsDeletion ? KeyState.Deleted : state, key);

    private void SetState(KeyState state, KeyEntry key)
    {
        Report[key.Name] = state;
        onVerbose($"{KeyEditReport.GetLabel(state)}: {key}");
    }
}
