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

    /// <summary>Compares the keys with those of the set, and writes nothing.</summary>
    public async Task PlanAsync(CancellationToken cancellationToken)
    {
        target.Cluster.OnWaiting?.Invoke("comparing keys");
        await keys.ForEachBatchAsync(
            async batch =>
            {
                Dictionary<string, KeyEntry> liveKeys = await ReadAsync(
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
        return keys.ForEachBatchAsync(
            batch => WriteAsync([.. SelectConfirmedKeys(batch, creates, overwrites)], cancellationToken),
            cancellationToken
        );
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

    private async Task WriteAsync(List<KeyEntry> writes, CancellationToken cancellationToken)
    {
        // False means that a check-and-set has failed, and null that Consul has rejected the whole transaction.
        bool? isWritten = true;
        while (writes.Count > 0)
        {
            isWritten = await target.SendAsync(
                (consul, scope) => consul.WriteKeysAsync(writes, scope, cancellationToken),
                cancellationToken
            );
            if (isWritten is true or null)
            {
                break;
            }
            Dictionary<string, KeyEntry> liveKeys = await ReadAsync([.. writes], cancellationToken);
            foreach (KeyEntry key in writes.ToArray())
            {
                if (KeyRestoreRules.ClassifyRejection(key, liveKeys.GetValueOrDefault(key.Name)) is { } state)
                {
                    Report(state, key);
                    writes.Remove(key);
                }
            }
        }

        if (isWritten is null && writes.Count > 1)
        {
            await WriteAsync(writes[..(writes.Count / 2)], cancellationToken);
            await WriteAsync(writes[(writes.Count / 2)..], cancellationToken);
            return;
        }

        writes.ForEach(key => Report(isWritten is null ? KeyState.Rejected : KeyState.Restored, key));
    }

    // One name can fail a whole transaction, and the rules differ between versions. Halving the keys finds it.
    private async Task<Dictionary<string, KeyEntry>> ReadAsync(KeyEntry[] batch, CancellationToken cancellationToken)
    {
        Dictionary<string, KeyEntry>? liveKeys = await target.ReadAsync(
            _ => batch.Sum(static key => key.EncodedSize),
            TryReadAsync,
            cancellationToken
        );
        if (liveKeys is not null)
        {
            return liveKeys;
        }

        if (batch.Length == 1)
        {
            return new Dictionary<string, KeyEntry> { [batch[0].Name] = batch[0] with { IsRejected = true } };
        }

        int middle = batch.Length / 2;
        Dictionary<string, KeyEntry> firstHalf = await ReadAsync(batch[..middle], cancellationToken);
        Dictionary<string, KeyEntry> secondHalf = await ReadAsync(batch[middle..], cancellationToken);
        return new Dictionary<string, KeyEntry>([.. firstHalf, .. secondHalf]);

        // The values can have grown since the snapshot. So the keys are also halved until the largest usual values
        // would fit into the leader's memory.
        async Task<Dictionary<string, KeyEntry>?> TryReadAsync(ConsulClient consul, KeyScope? scope)
        {
            if (
                batch.Length > 1
                && ReadSize.EstimateKeys(batch.Length, KeyEntry.MaxTransactionBytes).Memory > target.FreeMemory
            )
            {
                return null;
            }

            return await consul.ReadKeysAsync(batch.Select(static key => key.Name), scope, cancellationToken);
        }
    }

    private void Report(KeyState state, KeyEntry key)
    {
        Tally.Add(state, key);
        target.Cluster.OnDetail?.Invoke($"{state}: {key}");
    }

    private static int ComputeHash(KeyEntry key)
    {
        var value = default(HashCode);
        value.AddBytes(key.Value);
        return HashCode.Combine(key.Name, key.Flags, value.ToHashCode());
    }
}
