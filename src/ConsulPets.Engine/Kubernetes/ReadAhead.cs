using System.Diagnostics;

namespace ConsulPets.Engine.Kubernetes;

internal delegate Task<HttpResponseMessage> HttpSender(HttpRequestMessage request, CancellationToken cancellationToken);

/// <summary>The requests that an observation needed last time. It contains no responses.</summary>
internal sealed class ReadHistory
{
    public IReadOnlyList<(object Key, Func<CancellationToken, Task<HttpResponseMessage>> Send)> Reads { get; set; } =
    [];
}

/// <summary>
/// Sends all requests of the previous observation at once, so that the next one needs a single round trip. The
/// observation runs as always: workload, Pods, token, Consul. It receives an early response only if it sends exactly
/// the same request, so each answer confirms the hints for the next.
/// </summary>
/// <remarks>
/// This applies to the method that creates the object and to all that it calls, until the object is disposed.
/// </remarks>
internal sealed class ReadAhead : IDisposable
{
    private const int MostReads = 64;
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);
    private static readonly AsyncLocal<ReadAhead?> Current = new();

    private readonly ReadHistory history;
    private readonly List<(object Key, Func<CancellationToken, Task<HttpResponseMessage>> Send)> reads = [];
    private readonly List<(object Key, Task<HttpResponseMessage> Response, Task<long> Arrival)> early = [];
    private bool isEnded;

    public ReadAhead(ReadHistory history, CancellationToken cancellationToken)
    {
        this.history = history;
        Current.Value = this;
        foreach ((object key, Func<CancellationToken, Task<HttpResponseMessage>> send) in history.Reads)
        {
            Task<HttpResponseMessage> response = send(cancellationToken);
            early.Add(
                (key, response, response.ContinueWith(static _ => Stopwatch.GetTimestamp(), TaskScheduler.Default))
            );
        }
    }

    /// <summary>
    /// Makes all further requests wait for a new response. Code that asks again to see a change calls this first.
    /// </summary>
    public static void End() => Current.Value?.Dispose();

    /// <summary>Sends a request that only reads and whose response ends, unless it was sent already.</summary>
    /// <param name="target">The connection.</param>
    /// <param name="send">
    /// Sends a request with a timeout. Later commands call it too, so it must not refer to this one.
    /// </param>
    public static Task<HttpResponseMessage> SendAsync(
        object target,
        HttpRequestMessage request,
        HttpSender send,
        CancellationToken cancellationToken
    ) => Current.Value?.Take(target, request, send)?.WaitAsync(cancellationToken) ?? send(request, cancellationToken);

    public void Dispose()
    {
        lock (reads)
        {
            isEnded = true;
            history.Reads = [.. reads.Take(MostReads)];
            early.ForEach(static unused => unused.Response.ContinueWith(Discard, TaskScheduler.Default));
            early.Clear();
        }

        static void Discard(Task<HttpResponseMessage> response) =>
            (response.IsCompletedSuccessfully ? response.Result : null)?.Dispose();
    }

    private Task<HttpResponseMessage>? Take(object target, HttpRequestMessage request, HttpSender send)
    {
        lock (reads)
        {
            if (isEnded)
            {
                return null;
            }

            object key = (target, request.RequestUri!.OriginalString, request.Headers.ToString());
            HttpRequestMessage original = request.CopyFor(request.RequestUri);
            reads.Add((key, token => send(original.CopyFor(original.RequestUri), token)));

            // If the observation had to wait, for example for a server that is down, the other responses are no longer
            // fresh.
            int index = early.FindIndex(one =>
                one.Key.Equals(key)
                && !(one.Arrival.IsCompleted && Stopwatch.GetElapsedTime(one.Arrival.Result) > LongestWait)
            );
            if (index < 0)
            {
                return null;
            }

            Task<HttpResponseMessage> response = early[index].Response;
            early.RemoveAt(index);
            return response;
        }
    }
}
