using System.Runtime.CompilerServices;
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
    private readonly Dictionary<string, string> prefixByRejectedName = [];
    private readonly RejectedKeys rejectedKeys;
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
        rejectedKeys = new RejectedKeys(source);
        writer = new KeyWriter(target, SetResult)
        {
            IsAllOrNothing = kind == KeyEditKind.Import,

            // Without a lost response, the equal content is from another client.
            AcceptsEqualKey = key => target.UnconfirmedWrites > 0 || !ownKeyNames.Contains(key.Name),
        };
        budget = source is { Cluster: { } cluster, Set: { } set } ? new WriteBudget(cluster, set) : null;
        Report = new KeyEditReport(description, kind);
    }

    public DataSource Source => source;

    public KeyEditReport Report { get; }

    /// <summary>Whether an import can put the replaced keys back only with -Force.</summary>
    public bool UndoNeedsForce { get; private set; }

    /// <summary>Counts a key that the caller has already found to be equal.</summary>
    public void AddEqualKey(string name) => SetState(KeyState.Same, new KeyEntry(name, []));

    /// <summary>Compares the keys, and writes nothing.</summary>
    /// <param name="location">The location with which the source was opened.</param>
    public async Task PlanAsync(KeyEdit[] edits, DataLocation location, bool force, CancellationToken cancellationToken)
    {
        long maxValueBytes = await ReadMaxValueBytesAsync(edits, cancellationToken);
        HashSet<string> selectedNames = [.. edits.Select(static edit => edit.Name)];
        foreach (KeyEdit[] batch in edits.Chunk(KeyEntry.MaxTransactionOperations))
        {
            KeyEntry[] names = [.. batch.Select(static edit => new KeyEntry(edit.Name, []))];
            Dictionary<string, KeyEntry> liveKeys = await writer.ReadAsync(names, cancellationToken);
            foreach (KeyEdit edit in batch)
            {
                KeyEntry? liveKey = liveKeys.GetValueOrDefault(edit.Name);
                RejectedKey? rejectedKey = null;
                if (kind == KeyEditKind.Delete && liveKey is { IsRejected: true })
                {
                    rejectedKey = await rejectedKeys.FindAsync(edit.Name, selectedNames, cancellationToken);
                    if (rejectedKey.Obstacle is { } obstacle)
                    {
                        Report.Explain(edit.Name, obstacle);
                    }
                    else
                    {
                        liveKey = rejectedKey.Entry;
                    }
                }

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
                if (state == KeyState.Unwanted && rejectedKey is { Prefix: { } prefix })
                {
                    prefixByRejectedName[key.Name] = prefix;
                }
                else if (KeyEditReport.IsPending(state))
                {
                    writes.Add(key);
                }

                UndoNeedsForce |= KeyImportRules.NeedsForceToUndo(state, liveKey);

                if (isOwnSet)
                {
                    ownKeyNames.Add(key.Name);
                }
            }
        }
    }

    /// <param name="cancellationToken">Stops after the current transaction, so that its result is known.</param>
    public async Task WriteAsync(CancellationToken cancellationToken)
    {
        await new SnapshotKeys(source.Name, writes).ForEachBatchAsync(
            batch => WriteBatchAsync(batch, cancellationToken),
            cancellationToken
        );
        await DeleteRejectedKeysAsync(cancellationToken);
    }

    /// <summary>Streams the keys that the plan overwrites or deletes. The plan does not keep their values.</summary>
    public async IAsyncEnumerable<KeyEntry> ReadReplacedKeysAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (KeyEntry[] batch in GetBatches(KeyEditReport.IsReplaced))
        {
            Dictionary<string, KeyEntry> liveKeys = await writer.ReadAsync(batch, cancellationToken);
            foreach (KeyEntry key in liveKeys.Values)
            {
                yield return key;
            }
        }
    }

    /// <summary>Reads the keys again that were written, or that were already equal.</summary>
    public async Task ForEachResultAsync(Func<IEnumerable<ConsulKey>, Task> onKeys, CancellationToken cancellationToken)
    {
        foreach (KeyEntry[] batch in GetBatches(KeyEditReport.IsDone))
        {
            Dictionary<string, KeyEntry> liveKeys = await writer.ReadAsync(batch, cancellationToken);
            await onKeys(liveKeys.Values.Select(key => new ConsulKey(key, source.Location)));
        }
    }

    private IEnumerable<KeyEntry[]> GetBatches(Func<KeyState, bool> isSelected) =>
        Report
            .GetNames(isSelected)
            .Select(static name => new KeyEntry(name, []))
            .Chunk(KeyEntry.MaxTransactionOperations);

    // These keys come last, because other keys of the same command can share their prefixes.
    private async Task DeleteRejectedKeysAsync(CancellationToken cancellationToken)
    {
        HashSet<string> selectedNames = [.. prefixByRejectedName.Keys];
        foreach ((string name, string prefix) in prefixByRejectedName)
        {
            string? obstacle = await rejectedKeys.DeleteAsync(prefix, selectedNames, cancellationToken);
            if (obstacle is not null)
            {
                Report.Explain(name, obstacle);
            }

            SetState(obstacle is null ? KeyState.Deleted : KeyState.Rejected, new KeyEntry(name, []));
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
