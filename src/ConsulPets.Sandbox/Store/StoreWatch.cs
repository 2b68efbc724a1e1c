using System.Threading.Channels;

namespace ConsulPets.Sandbox.Store;

/// <summary>The type of a change, as watches name it.</summary>
internal enum ChangeKind
{
    Added,

    Modified,

    Deleted,
}

/// <summary>A write to the store.</summary>
/// <param name="Kind">The type of the change.</param>
/// <param name="After">
/// The object after the write. A deleted object has its last state and the revision of its deletion.
/// </param>
/// <param name="Before">The object before the write. Null for a new object.</param>
internal sealed record Change(ChangeKind Kind, StoredObject After, StoredObject? Before);

/// <summary>
/// The store no longer remembers the changes that a watch needs. The watcher must list again (HTTP 410).
/// </summary>
internal sealed class RevisionExpiredException(long requestedRevision, long oldestRevision)
    : Exception($"too old resource version: {requestedRevision} ({oldestRevision})");

/// <summary>An open watch.</summary>
internal sealed class StoreWatch : IDisposable
{
    private readonly Action onDispose;

    internal StoreWatch(ChannelReader<Change> changes, Action onDispose)
    {
        Changes = changes;
        this.onDispose = onDispose;
    }

    /// <summary>The changes in order. The store completes the channel when it ends the watch.</summary>
    public ChannelReader<Change> Changes { get; }

    public void Dispose() => onDispose();
}
