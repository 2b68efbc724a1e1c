using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Writes keys of a snapshot back. It stores no progress, because the next comparison finds what is left.
/// </summary>
/// <remarks>
/// The file is read three times: to verify, to compare, and to write. So no values stay in memory between these steps.
/// </remarks>
internal sealed class KeyRestorer(RestoreTarget target, SnapshotKeys keys)
{
    // What the user confirms, in the order of the file: 16 bytes for each key.
    private readonly Queue<(long Index, int Hash, KeyState State)> plan = [];

    public KeyTally Tally { get; } = new();

    private KeyWriter Writer => field ??= new(target, Report);

    /// <summary>Compares the keys with those of the set, and writes nothing.</summary>
    public async Task PlanAsync(CancellationToken cancellationToken)
    {
        target.Cluster.OnWaiting?.Invoke("comparing keys");
        await keys.ForEachBatchAsync(
            async batch =>
            {
                Dictionary<string, KeyEntry> liveKeys = await Writer.ReadAsync(
                    [.. batch.DistinctBy(static key => key.Name)],
                    cancellationToken
                );
                foreach (KeyEntry key in batch)
                {
                    KeyEntry? liveKey = liveKeys.GetValueOrDefault(key.Name);
                    KeyState state = KeyRestoreRules.Compare(key, liveKey);
                    plan.Enqueue((liveKey?.Index ?? 0, ComputeHash(key), state));
                    Report(state, key);
                }
            },
            cancellationToken
        );
    }

    public Task WriteAsync(bool creates, bool overwrites, CancellationToken cancellationToken)
    {
        target.Cluster.OnWaiting?.Invoke("writing keys");
        return keys.ForEachBatchAsync(WriteBatchAsync, cancellationToken);

        async Task WriteBatchAsync(IReadOnlyList<KeyEntry> batch)
        {
            List<KeyEntry> writes = [.. SelectConfirmedKeys(batch, creates, overwrites)];
            await target.Budget.ReserveAsync(writes, cancellationToken);
            await Writer.WriteAsync(writes, cancellationToken);
        }
    }

    private IEnumerable<KeyEntry> SelectConfirmedKeys(IReadOnlyList<KeyEntry> batch, bool creates, bool overwrites)
    {
        foreach (KeyEntry key in batch)
        {
            if (
                !plan.TryDequeue(out (long Index, int Hash, KeyState State) plannedKey)
                || plannedKey.Hash != ComputeHash(key)
            )
            {
                throw keys.CreateInvalidError("it was changed while the command ran");
            }

            bool shouldCreate = creates && plannedKey.State == KeyState.New;
            bool shouldOverwrite = overwrites && plannedKey.State == KeyState.Changed;
            if (shouldCreate || shouldOverwrite)
            {
                yield return key with
                {
                    Index = plannedKey.Index,
                };
            }
        }
    }

    private void Report(KeyState state, KeyEntry key)
    {
        Tally.Add(state, key);
        target.Cluster.OnVerbose?.Invoke($"{state}: {key}");
    }

    private static int ComputeHash(KeyEntry key)
    {
        var value = default(HashCode);
        value.AddBytes(key.Value);
        return HashCode.Combine(key.Name, key.Flags, value.ToHashCode());
    }
}
