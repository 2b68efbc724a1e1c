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
    params ResourceKind[] related
) : IController
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(10);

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
                key.Resource == kind.Plural || related.Any(other => other.Plural == key.Resource)
            );
            while (await WaitAsync(watch, SyncAll(), cancellationToken))
            {
                while (watch.Changes.TryRead(out _))
                {
                    // The next round reads the latest objects, not the changes.
                }
            }
        }
    }

    /// <summary>Runs before each round.</summary>
    protected virtual void BeginRound() { }

    protected virtual IEnumerable<StoredObject> Items() => Registry.List(kind);

    /// <summary>
    /// Brings one object closer to its desired state. Returns when to check it again if nothing changes.
    /// </summary>
    protected abstract TimeSpan? Sync(StoredObject item);

    /// <summary>Changes an object, unless it was replaced by another one with the same name.</summary>
    protected void Change(StoredObject item, Action<JsonObject> change, WriteRequest request) =>
        Registry.Update(
            ResourceKinds.Find(item.Key.Group, item.Key.Resource)!,
            item.Namespace,
            item.Name,
            json =>
            {
                if (json.Text("metadata", "uid") != item.Uid)
                {
                    return null;
                }

                change(json);
                return json;
            },
            request
        );

    protected void Event(StoredObject about, string type, string reason, string message) =>
        context.Events.Record(about, type, reason, message, name);

    // False if the watch has ended, or if the controller is to end.
    private async Task<bool> WaitAsync(StoreWatch watch, TimeSpan longest, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(longest, Registry.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await watch.Changes.WaitToReadAsync(either.Token);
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
        TimeSpan pause = LongestPause;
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

        foreach (StoredObject item in Items())
        {
            try
            {
                // An earlier step of this round may have changed or deleted the object.
                TimeSpan? next = Registry.Store.Get(item.Key) is { } latest ? Sync(latest) : null;
                pause = next < pause ? next.Value : pause;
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
        TimeSpan retry = FirstRetry * Math.Pow(2, Math.Min(failedRounds, 12));
        return hasFailed && retry < pause ? retry : pause;
    }
}
