using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

internal interface IController
{
    string Name { get; }

    Task RunAsync(CancellationToken cancellationToken);
}

/// <summary>
/// Compares all objects of one kind with their desired state whenever a watched object changes. Changes that arrive
/// during a round are combined, so a burst of changes costs few rounds.
/// </summary>
internal abstract class Controller(
    ControllerContext context,
    string name,
    ResourceKind kind,
    params ResourceKind[] relatedKinds
) : IController
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(10);

    private int failedRounds;

    public string Name => name;

    protected ControllerContext Context => context;

    protected ObjectRegistry Registry => context.Registry;

    protected DateTimeOffset Now => context.Registry.Clock.GetUtcNow();

    public virtual async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            // A watch ends if it falls too far behind, or if a fault ends all watches.
            using StoreWatch watch = Registry.Store.Watch(key =>
                key.Resource == kind.Plural || relatedKinds.Any(relatedKind => relatedKind.Plural == key.Resource)
            );
            while (true)
            {
                TimeSpan pause = SyncAll();
                bool shouldContinue = await WaitForChangeAsync(watch, pause, cancellationToken);
                if (!shouldContinue)
                {
                    break;
                }
                while (watch.Changes.TryRead(out _))
                {
                    // The next round reads the latest objects, not the changes.
                }
            }
        }
    }

    /// <summary>Runs before each round.</summary>
    protected virtual void BeginRound() { }

    protected virtual IEnumerable<StoredObject> ListObjects() => Registry.List(kind);

    /// <summary>
    /// Brings one object closer to its desired state. Returns when to check it again if nothing changes.
    /// </summary>
    protected abstract TimeSpan? Sync(StoredObject item);

    /// <summary>Changes an object, unless it was replaced by another one with the same name.</summary>
    protected void UpdateObject(StoredObject item, Action<JsonObject> change, WriteRequest request) =>
        Registry.Update(
            ResourceKinds.Find(item.Key.Group, item.Key.Resource)!,
            item.Namespace,
            item.Name,
            json =>
            {
                if (json.GetString("metadata", "uid") != item.Uid)
                {
                    return null;
                }

                change(json);
                return json;
            },
            request
        );

    protected void RecordEvent(StoredObject involvedObject, string type, string reason, string message) =>
        context.Events.Record(involvedObject, type, reason, message, name);

    // Returns false if the watch has ended, or if the controller is stopping.
    private async Task<bool> WaitForChangeAsync(StoreWatch watch, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutSource = new CancellationTokenSource(timeout, Registry.Clock);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
            timeoutSource.Token,
            cancellationToken
        );
        try
        {
            return await watch.Changes.WaitToReadAsync(linkedSource.Token);
        }
        catch (OperationCanceledException)
        {
            return !cancellationToken.IsCancellationRequested;
        }
        catch (RevisionExpiredException)
        {
            return false;
        }
    }

    private TimeSpan SyncAll()
    {
        TimeSpan pause = MaxPause;
        bool hasFailed = false;
        try
        {
            BeginRound();
        }
        catch (Exception exception)
        {
            // For example, another controller was faster. An unhandled exception would end the sandbox.
            hasFailed = true;
            context.Log($"{name}: {exception.Message}");
        }

        foreach (StoredObject item in ListObjects())
        {
            try
            {
                // An earlier step of this round may have changed or deleted the object.
                TimeSpan? requeueAfter = Registry.Store.Get(item.Key) is { } latestVersion ? Sync(latestVersion) : null;
                if (requeueAfter is not null && requeueAfter.Value < pause)
                {
                    pause = requeueAfter.Value;
                }
            }
            catch (Exception exception)
            {
                // One object must not stop the work on the others. 404 and 409 mean that another writer was faster.
                hasFailed = true;
                if (exception is not ApiException { Code: 404 or 409 })
                {
                    context.Log($"{name}: {item.Key}: {exception.Message}");
                }
            }
        }

        failedRounds = hasFailed ? failedRounds + 1 : 0;
        TimeSpan retryDelay = FirstRetryDelay * Math.Pow(2, Math.Min(failedRounds, 12));
        return hasFailed && retryDelay < pause ? retryDelay : pause;
    }
}
