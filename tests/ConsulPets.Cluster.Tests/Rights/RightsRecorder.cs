using System.Collections.Concurrent;
using System.Diagnostics;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// Notes what the commands ask of the API server, by the account that they ask as: .NET's HTTP client tells of every
/// request that it sends.
/// </summary>
public sealed class RightsRecorder
    : IObserver<DiagnosticListener>,
        IObserver<KeyValuePair<string, object?>>,
        IDisposable
{
    private const string Started = "System.Net.Http.HttpRequestOut.Start";

    private readonly ConcurrentDictionary<(string Token, Right Right), bool> noted = new();
    private readonly ConcurrentBag<IDisposable> subscriptions = [];

    public RightsRecorder() => subscriptions.Add(DiagnosticListener.AllListeners.Subscribe(this));

    /// <summary>What was asked with a bearer token so far.</summary>
    public IReadOnlySet<Right> Of(string bearerToken) =>
        noted.Keys.Where(item => item.Token == bearerToken).Select(static item => item.Right).ToHashSet();

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "HttpHandlerDiagnosticListener")
        {
            subscriptions.Add(
                value.Subscribe(this, static name => name == Started || name == "System.Net.Http.HttpRequestOut")
            );
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (
            value.Key == Started
            && value.Value?.GetType().GetProperty("Request")?.GetValue(value.Value)
                is HttpRequestMessage { Headers.Authorization: { Scheme: "Bearer", Parameter: { } token } } request
        )
        {
            foreach (Right right in Right.Of(request))
            {
                noted.TryAdd((token, right), true);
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
