using System.Globalization;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using NamespacedName = (string Namespace, string Name);

namespace ConsulPets.Sandbox.Store;

/// <summary>
/// Keeps the objects in memory. Each write has its own revision. The store remembers the latest changes, so that a
/// watch can start at a revision that was listed before. All members are thread-safe.
/// </summary>
internal sealed class ObjectStore
{
    /// <summary>
    /// The number of remembered changes. Watches that start at an older revision are refused, as after a compaction of
    /// etcd.
    /// </summary>
    public const int RememberedChanges = 4096;

    /// <summary>The number of changes that can wait for a slow watcher before its watch ends.</summary>
    public const int WaitingChanges = 8192;

    private static readonly Comparer<NamespacedName> ByNamespaceAndName = Comparer<NamespacedName>.Create(
        static (left, right) =>
            string.CompareOrdinal(left.Namespace, right.Namespace) is var order and not 0
                ? order
                : string.CompareOrdinal(left.Name, right.Name)
    );

    private readonly Lock gate = new();
    private readonly Dictionary<
        (string Group, string Resource),
        SortedDictionary<NamespacedName, StoredObject>
    > kinds = [];
    private readonly Queue<Change> history = new();
    private readonly List<Watcher> watchers = [];
    private long forgotten;

    /// <summary>The revision of the latest write. It starts above zero because zero means "any" in a request.</summary>
    public long Revision { get; private set; } = 1;

    public int Watchers
    {
        get
        {
            lock (gate)
            {
                return watchers.Count;
            }
        }
    }

    public StoredObject? Get(ObjectKey key)
    {
        lock (gate)
        {
            return Kind(key.Group, key.Resource).GetValueOrDefault((key.Namespace, key.Name));
        }
    }

    /// <summary>
    /// Returns the objects of a kind by namespace and name, and the revision of the list. A missing namespace means all
    /// namespaces.
    /// </summary>
    public (IReadOnlyList<StoredObject> Items, long Revision) List(
        string group,
        string resource,
        string? namespaceName = null
    )
    {
        lock (gate)
        {
            return (
                [
                    .. Kind(group, resource)
                        .Values.Where(item => string.IsNullOrEmpty(namespaceName) || item.Namespace == namespaceName),
                ],
                Revision
            );
        }
    }

    /// <summary>Writes an object unless it changed since the caller read it.</summary>
    /// <param name="expected">The object that the caller read. Null for a new object.</param>
    /// <param name="json">
    /// The object to write. The store sets its <c>resourceVersion</c>. The caller must not change it afterwards.
    /// </param>
    /// <returns>The written object, or null if the object changed.</returns>
    public StoredObject? Write(ObjectKey key, StoredObject? expected, JsonObject json)
    {
        lock (gate)
        {
            if (!ReferenceEquals(Get(key), expected))
            {
                return null;
            }

            StoredObject written = Next(key, json);
            Kind(key.Group, key.Resource)[(key.Namespace, key.Name)] = written;
            Publish(new Change(expected is null ? ChangeKind.Added : ChangeKind.Modified, written, expected));
            return written;
        }
    }

    /// <summary>Removes an object unless it changed since the caller read it.</summary>
    /// <returns>The last state with the revision of the removal, or null if the object changed.</returns>
    public StoredObject? Remove(StoredObject expected)
    {
        lock (gate)
        {
            if (!ReferenceEquals(Get(expected.Key), expected))
            {
                return null;
            }

            StoredObject removed = Next(expected.Key, expected.Copy());
            Kind(expected.Key.Group, expected.Key.Resource).Remove((expected.Namespace, expected.Name));
            Publish(new Change(ChangeKind.Deleted, removed, expected));
            return removed;
        }
    }

    /// <summary>
    /// Watches changes. The watch fails with <see cref="RevisionExpiredException"/> if the reader is too slow.
    /// </summary>
    /// <param name="wanted">Selects keys. It runs under the lock of the store.</param>
    /// <param name="after">The revision after which the watch starts. Null for now.</param>
    /// <exception cref="RevisionExpiredException">The store no longer remembers the changes since then.</exception>
    public StoreWatch Watch(Func<ObjectKey, bool> wanted, long? after = null)
    {
        lock (gate)
        {
            if (after < forgotten)
            {
                throw new RevisionExpiredException(after.Value, forgotten);
            }

            var watcher = new Watcher(
                wanted,
                Channel.CreateBounded<Change>(new BoundedChannelOptions(WaitingChanges) { SingleReader = true })
            );
            foreach (
                Change change in history.Where(change =>
                    change.After.Revision > (after ?? Revision) && wanted(change.After.Key)
                )
            )
            {
                watcher.Channel.Writer.TryWrite(change);
            }

            watchers.Add(watcher);
            return new StoreWatch(watcher.Channel.Reader, () => End([watcher]));
        }
    }

    /// <summary>Ends watches, as an API server does when it restarts.</summary>
    /// <param name="which">A key that the watches select. Null for all watches.</param>
    /// <returns>The number of ended watches.</returns>
    public int EndWatches(ObjectKey? which = null)
    {
        lock (gate)
        {
            return End([.. watchers.Where(watcher => which is null || watcher.Wanted(which))]);
        }
    }

    /// <summary>Forgets all remembered changes, as a compaction of etcd does.</summary>
    public void Compact()
    {
        lock (gate)
        {
            history.Clear();
            forgotten = Revision;
        }
    }

    private SortedDictionary<NamespacedName, StoredObject> Kind(string group, string resource)
    {
        if (!kinds.TryGetValue((group, resource), out SortedDictionary<NamespacedName, StoredObject>? objects))
        {
            kinds[(group, resource)] = objects = new SortedDictionary<NamespacedName, StoredObject>(ByNamespaceAndName);
        }

        return objects;
    }

    private StoredObject Next(ObjectKey key, JsonObject json)
    {
        Revision++;
        json.Make("metadata")["resourceVersion"] = Revision.ToString(CultureInfo.InvariantCulture);
        return new StoredObject(key, json, Revision);
    }

    private void Publish(Change change)
    {
        history.Enqueue(change);
        while (history.Count > RememberedChanges)
        {
            forgotten = history.Dequeue().After.Revision;
        }

        Watcher[] slow =
        [
            .. watchers.Where(watcher => watcher.Wanted(change.After.Key) && !watcher.Channel.Writer.TryWrite(change)),
        ];
        End(slow, new RevisionExpiredException(change.After.Revision, change.After.Revision));
    }

    private int End(IReadOnlyCollection<Watcher> ended, Exception? reason = null)
    {
        lock (gate)
        {
            foreach (Watcher watcher in ended)
            {
                watchers.Remove(watcher);
                watcher.Channel.Writer.TryComplete(reason);
            }

            return ended.Count;
        }
    }

    private sealed class Watcher(Func<ObjectKey, bool> wanted, Channel<Change> channel)
    {
        public Func<ObjectKey, bool> Wanted => wanted;

        public Channel<Change> Channel => channel;
    }
}
