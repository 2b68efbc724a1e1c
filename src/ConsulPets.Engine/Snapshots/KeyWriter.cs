using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>The servers to which a <see cref="KeyWriter"/> sends its requests.</summary>
internal interface IKeyTarget
{
    /// <summary>The memory that the leader has for a request of <see cref="ReadAsync"/>.</summary>
    long FreeMemory { get; }

    /// <summary>Sends a write, and repeats it after a temporary failure. Check-and-set makes that safe.</summary>
    Task<T> SendAsync<T>(Func<ConsulClient, KeyScope?, Task<T>> send, CancellationToken cancellationToken);

    /// <summary>Sends a read that grows with the data to the leader, while the leader has enough free memory.</summary>
    Task<T> ReadAsync<T>(
        Func<DataSizes, long> estimateBytes,
        Func<ConsulClient, KeyScope?, Task<T>> read,
        CancellationToken cancellationToken
    );
}

/// <summary>Reads, writes, and deletes keys in transactions.</summary>
/// <param name="report">Receives the result of each write.</param>
internal sealed class KeyWriter(IKeyTarget target, Action<KeyState, KeyEntry> report)
{
    private long? maxValueBytes;

    /// <summary>Whether a key that has changed also stops the other keys of its transaction.</summary>
    public bool IsAllOrNothing { get; init; }

    /// <summary>Returns whether a rejected write counts as done if the key already has its content.</summary>
    public Func<KeyEntry, bool> AcceptsEqualKey { get; init; } = static _ => true;

    /// <summary>Writes the keys of one transaction. It leaves out each key that has changed or is rejected.</summary>
    public async Task WriteAsync(List<KeyEntry> writes, CancellationToken cancellationToken)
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
            bool hasSkippedKey = false;
            foreach (KeyEntry key in writes.ToArray())
            {
                if (KeyRestoreRules.ClassifyRejection(key, liveKeys.GetValueOrDefault(key.Name)) is { } state)
                {
                    KeyState result = state == KeyState.Restored && !AcceptsEqualKey(key) ? KeyState.Conflict : state;
                    report(result, key);
                    writes.Remove(key);
                    hasSkippedKey |= result != KeyState.Restored;
                }
            }

            if (IsAllOrNothing && hasSkippedKey)
            {
                return;
            }
        }

        if (isWritten is null && writes.Count > 1)
        {
            await WriteAsync(writes[..(writes.Count / 2)], cancellationToken);
            await WriteAsync(writes[(writes.Count / 2)..], cancellationToken);
            return;
        }

        writes.ForEach(key => report(isWritten is null ? KeyState.Rejected : KeyState.Restored, key));
    }

    /// <summary>Returns the keys that exist, and those whose name Consul rejects.</summary>
    /// <remarks>
    /// One name can fail a whole transaction, and the rules differ between versions. Halving the keys finds it.
    /// </remarks>
    public async Task<Dictionary<string, KeyEntry>> ReadAsync(KeyEntry[] batch, CancellationToken cancellationToken)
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

        // The size of the live values is unknown. So the keys are also halved until the largest allowed values would
        // fit into the leader's memory.
        async Task<Dictionary<string, KeyEntry>?> TryReadAsync(ConsulClient consul, KeyScope? scope)
        {
            if (batch.Length > 1 && target.FreeMemory < long.MaxValue)
            {
                maxValueBytes ??= await consul.ReadMaxValueBytesAsync(cancellationToken)
                    ?? KeyEntry.MaxTransactionBytes;
                if (ReadSize.EstimateKeys(batch.Length, maxValueBytes.Value).Memory > target.FreeMemory)
                {
                    return null;
                }
            }

            return await consul.ReadKeysAsync(batch.Select(static key => key.Name), scope, cancellationToken);
        }
    }
}
