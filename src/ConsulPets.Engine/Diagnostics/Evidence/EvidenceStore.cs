using System.Collections.Concurrent;
using System.Text.Json;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>What a read costs. <see cref="EvidenceStore.CollectAsync"/> reads in this order.</summary>
internal enum ReadCost
{
    /// <summary>All of these start at once, because the API server can be far away.</summary>
    Small,

    /// <summary>
    /// These do not contact the servers, and run beside all later reads. Each has deleted its Pods before an error ends
    /// the command.
    /// </summary>
    Pods,

    /// <summary>These grow with Consul's data, so they run one at a time.</summary>
    Large,

    /// <summary>Test writes and test traffic come last, so that no other read sees their effects.</summary>
    Test,
}

/// <summary>
/// Has one row for each key, starts each read once, and turns a failure into a result. It never reads again, so no
/// planner may use it.
/// </summary>
/// <param name="defaultTimeout">For a read without its own. Null leaves the limit to each request.</param>
internal sealed class EvidenceStore(
    ClusterConnection cluster,
    TimeSpan? defaultTimeout,
    CancellationToken cancellationToken
)
{
    /// <summary>The timeout for a read that is not worth waiting for.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(20);

    private readonly List<Row> rows = [];
    private readonly ConcurrentDictionary<object, Lazy<Task>> reads = new();
    private readonly ConcurrentQueue<(string Part, string Reason)> unreadParts = new();

    public ClusterConnection Cluster => cluster;

    public CancellationToken StopToken => cancellationToken;

    /// <summary>When the reads began.</summary>
    public DateTimeOffset Now { get; } = cluster.Clock.GetUtcNow();

    /// <summary>The parts of a page that were not read.</summary>
    public IEnumerable<(string Part, string Reason)> UnreadParts => unreadParts;

    /// <summary>Adds the row of a read whose failure becomes its result.</summary>
    /// <param name="read">Returns null if there is nothing to read.</param>
    /// <param name="applies">False to send no request.</param>
    public void Add<T, TValue>(
        EvidenceKey<T> key,
        Func<CancellationToken, Task<TValue>> read,
        bool applies = true,
        TimeSpan? timeout = null
    )
        where T : class
        where TValue : T? =>
        AddComposite(key, _ => RunAsync<T>(async token => applies ? await read(token) : null, timeout));

    /// <summary>
    /// Adds the row of a reader that limits and tolerates its own requests. What it throws ends the command.
    /// </summary>
    public void AddComposite<T>(
        EvidenceKey<T> key,
        Func<CancellationToken, Task<Result<T>>> read,
        ReadCost cost = ReadCost.Small
    )
        where T : class
    {
        reads[key] = new(() => read(cancellationToken));
        rows.Add(new Row(key, cost, async evidence => evidence.WithResult(key, await ReadAsync(key))));
    }

    /// <summary>Adds the row of such a reader that returns its value, or null if there is nothing to read.</summary>
    public void AddComposite<T, TValue>(
        EvidenceKey<T> key,
        Func<CancellationToken, Task<TValue>> read,
        ReadCost cost = ReadCost.Small
    )
        where T : class
        where TValue : T? => AddComposite<T>(key, async token => TolerantRead.ToResult<T>(await read(token)), cost);

    /// <summary>Returns the result for a key. The first call starts the read.</summary>
    public Task<Result<T>> ReadAsync<T>(EvidenceKey<T> key)
        where T : class => (Task<Result<T>>)reads[key].Value;

    /// <summary>Returns the value for a key, or null if there is none.</summary>
    public async Task<T?> FindAsync<T>(EvidenceKey<T> key)
        where T : class => (await ReadAsync(key)).IfRead();

    /// <summary>Returns the value of a composite reader that always has one.</summary>
    public async Task<T> GetAsync<T>(EvidenceKey<T> key)
        where T : class => await FindAsync(key) ?? throw new InvalidOperationException($"Cannot read {key.Name}.");

    public bool HasStarted<T>(EvidenceKey<T> key)
        where T : class => reads[key].IsValueCreated;

    /// <summary>Reads all rows in the order of their cost, and returns their results.</summary>
    public async Task<CollectedEvidence> CollectAsync()
    {
        await Task.WhenAll(StartEach(ReadCost.Small));
        Task podReads = Task.WhenAll(StartEach(ReadCost.Pods));
        try
        {
            foreach (Task read in StartEach(ReadCost.Large).Concat(StartEach(ReadCost.Test)))
            {
                await read;
            }
        }
        finally
        {
            await podReads.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        CollectedEvidence evidence = CollectedEvidence.Empty;
        foreach (Row row in rows)
        {
            evidence = await row.AddResultAsync(evidence);
        }

        return evidence;

        // A read starts only when the enumeration reaches it.
        IEnumerable<Task> StartEach(ReadCost cost) =>
            rows.Where(row => row.Cost == cost).Select(row => reads[row.Key].Value);
    }

    /// <summary>Returns the result of a read without a key, such as one for a single Pod.</summary>
    public Task<Result<T>> TryAsync<T>(Func<CancellationToken, Task<T>> read, TimeSpan? timeout = null)
        where T : class => RunAsync<T>(async token => await read(token), timeout);

    /// <summary>Returns the value of a read that is not worth waiting for, or the default after a failure.</summary>
    public Task<T?> ReadOptionalAsync<T>(Func<CancellationToken, Task<T>> read) =>
        cluster.ReadOptionalAsync(read, cancellationToken);

    /// <summary>Returns the value of a read that starts once for equal IDs.</summary>
    /// <param name="token">Ends only the wait of this caller, because another one can have more time.</param>
    public Task<T> ShareAsync<T>(object id, Func<CancellationToken, Task<T>> read, CancellationToken token)
    {
        Task sharedRead = reads.GetOrAdd(id, new Lazy<Task>(() => read(cancellationToken))).Value;
        return ApiWait.MarkIfCanceledAsync(((Task<T>)sharedRead).WaitAsync(token));
    }

    /// <summary>Returns a Kubernetes object, or null if it does not exist. Equal requests share one read.</summary>
    public Task<JsonElement?> FindObjectAsync(
        KubernetesResource kind,
        string namespaceName,
        string name,
        CancellationToken token
    ) =>
        ShareAsync(
            kind.Path(namespaceName, name),
            stop => cluster.Api.FindAsync(kind, namespaceName, name, stop),
            token
        );

    /// <inheritdoc cref="ClusterConnection.GetAsync"/>
    public async Task<JsonElement> GetWorkloadAsync(ObservedWorkload set, CancellationToken token) =>
        await FindObjectAsync(KubernetesResource.FromKind(set.Kind), set.Namespace, set.Name, token)
        ?? throw PetSetObserver.CreateNotFoundError(set.Namespace, set.Name);

    /// <summary>Returns a list of Kubernetes objects. Equal requests share one read.</summary>
    public Task<IReadOnlyList<JsonElement>> ListObjectsAsync(
        KubernetesResource kind,
        string? namespaceName,
        string? labels,
        string? fields,
        CancellationToken token
    ) =>
        ShareAsync(
            (kind, namespaceName, labels, fields),
            stop => cluster.Api.ListAsync(kind, namespaceName, labels, fields, stop),
            token
        );

    /// <summary>Returns such a list, or why it cannot be read.</summary>
    public Task<Result<IReadOnlyList<JsonElement>>> ListAsync(
        KubernetesResource kind,
        string? namespaceName,
        string? labels = null,
        string? fields = null,
        TimeSpan? timeout = null
    ) => TryAsync(token => ListObjectsAsync(kind, namespaceName, labels, fields, token), timeout);

    /// <summary>Returns the objects with a name. This needs only the permission to list them.</summary>
    public Task<Result<IReadOnlyList<JsonElement>>> ListNamedAsync(
        KubernetesResource kind,
        string? namespaceName,
        string name
    ) => ListAsync(kind, namespaceName, fields: $"metadata.name={name}");

    /// <summary>Returns a list that is not worth waiting for, or null after a failure.</summary>
    public Task<IReadOnlyList<JsonElement>?> ListOptionalAsync(
        KubernetesResource kind,
        string? namespaceName,
        string? labels = null
    ) => ReadOptionalAsync(token => ListObjectsAsync(kind, namespaceName, labels, null, token));

    /// <summary>Reads a part of a page. After a failure, it records the part as unread, and returns false.</summary>
    public async Task<bool> TryPartAsync(string part, Func<CancellationToken, Task> read, TimeSpan? timeout = null)
    {
        ObservedFailure? failure = await cluster.RunOptionalAsync(read, cancellationToken, timeout ?? PartTimeout);
        if (failure is not null)
        {
            bool isForbidden = failure.ErrorId == ErrorId.KubernetesForbidden;
            AddUnread(part, isForbidden ? "The account lacks the permission." : failure.Message);
        }

        return failure is null;
    }

    /// <summary>Returns the value of a part of a page, or the default after a failure.</summary>
    public async Task<T?> ReadPartAsync<T>(string part, Func<CancellationToken, Task<T>> read, TimeSpan? timeout = null)
    {
        T? value = default;
        await TryPartAsync(part, async token => value = await read(token), timeout);
        return value;
    }

    /// <summary>Lists objects for a page. After a failure, it records them as unread, and returns none.</summary>
    public async Task<IReadOnlyList<JsonElement>> ListPartAsync(
        KubernetesResource kind,
        string namespaceName,
        string? labels = null,
        string? fields = null
    ) =>
        await ReadPartAsync($"{kind.Kind} objects in {namespaceName}", token =>
            ListObjectsAsync(kind, namespaceName, labels, fields, token)
        ) ?? [];

    public void AddUnread(string part, string reason) => unreadParts.Enqueue((part, reason));

    private Task<Result<T>> RunAsync<T>(Func<CancellationToken, Task<T?>> read, TimeSpan? timeout)
        where T : class =>
        (timeout ?? defaultTimeout) is { } limit
            ? cluster.ReadEvidenceAsync(read, cancellationToken, limit)
            : TolerantRead.RunAsync(() => read(cancellationToken));

    private sealed record Row(
        object Key,
        ReadCost Cost,
        Func<CollectedEvidence, Task<CollectedEvidence>> AddResultAsync
    );
}
