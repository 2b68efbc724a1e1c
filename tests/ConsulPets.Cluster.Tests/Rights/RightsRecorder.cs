using System.Collections.Concurrent;
using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Records the permissions that each account uses, from the diagnostic events of .NET's HTTP client.
/// </summary>
public sealed class RightsRecorder
    : IObserver<DiagnosticListener>,
        IObserver<KeyValuePair<string, object?>>,
        IDisposable
{
    private const string RequestStartEvent = "System.Net.Http.HttpRequestOut.Start";

    private readonly ConcurrentDictionary<(string Token, Right Right), bool> usedRights = new();
    private readonly ConcurrentBag<IDisposable> subscriptions = [];

    public RightsRecorder() => subscriptions.Add(DiagnosticListener.AllListeners.Subscribe(this));

    /// <summary>Returns the permissions that requests with a bearer token have used so far.</summary>
    public IReadOnlySet<Right> GetUsedRights(string bearerToken) =>
        usedRights.Keys.Where(item => item.Token == bearerToken).Select(static item => item.Right).ToHashSet();

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "HttpHandlerDiagnosticListener")
        {
            subscriptions.Add(
                value.Subscribe(this, static name =>
                    name == RequestStartEvent || name == "System.Net.Http.HttpRequestOut"
                )
            );
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Key != RequestStartEvent)
        {
            return;
        }

        var request = value.Value?.GetType().GetProperty("Request")?.GetValue(value.Value) as HttpRequestMessage;
        if (request?.Headers.Authorization is { Scheme: "Bearer", Parameter: { } token })
        {
            foreach (Right right in Right.FromRequest(request))
            {
                usedRights.TryAdd((token, right), true);
            }
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    public void Dispose()
    {
        foreach (IDisposable subscription in subscriptions)
        {
            subscription.Dispose();
        }
    }
}
