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
    private const int MaxReads = 128;
    private static readonly AsyncLocal<ReadAhead?> Current = new();

    private readonly ReadHistory history;
    private readonly List<(object Key, Func<CancellationToken, Task<HttpResponseMessage>> Send)> reads = [];
    private readonly List<(object Key, Task<HttpResponseMessage> Response, Task<long> Arrival)> earlyReads = [];
    private bool isEnded;

    public ReadAhead(ReadHistory history, CancellationToken cancellationToken)
    {
        this.history = history;
        Current.Value = this;
        foreach ((object key, Func<CancellationToken, Task<HttpResponseMessage>> send) in history.Reads)
        {
            Task<HttpResponseMessage> response = send(cancellationToken);
            Task<long> arrival = response.ContinueWith(static _ => Freshness.Now, TaskScheduler.Default);
            earlyReads.Add((key, response, arrival));
        }
    }

    /// <summary>
    /// Makes all further requests wait for a new response. Code that asks again to see a change calls this first.
    /// </summary>
    public static void DiscardPrefetchedResponses() => Current.Value?.Dispose();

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
    )
    {
        Task<HttpResponseMessage>? earlyResponse = Current.Value?.TakeEarlyResponse(target, request, send);
        return earlyResponse is null ? send(request, cancellationToken) : earlyResponse.WaitAsync(cancellationToken);
    }

    public void Dispose()
    {
        lock (reads)
        {
            isEnded = true;
            history.Reads = [.. reads.Take(MaxReads)];
            earlyReads.ForEach(static read => read.Response.ContinueWith(Discard, TaskScheduler.Default));
            earlyReads.Clear();
        }

        static void Discard(Task<HttpResponseMessage> response)
        {
            if (response.IsCompletedSuccessfully)
            {
                response.Result.Dispose();
            }
        }
    }

    private static bool IsTooOld(Task<long> arrival) => arrival.IsCompleted && !Freshness.IsFresh(arrival.Result);

    private Task<HttpResponseMessage>? TakeEarlyResponse(object target, HttpRequestMessage request, HttpSender send)
    {
        lock (reads)
        {
            if (isEnded)
            {
                return null;
            }

            object key = (target, request.RequestUri!.OriginalString, request.Headers.ToString());
            HttpRequestMessage requestCopy = request.CopyFor(request.RequestUri);
            reads.Add((key, token => send(requestCopy.CopyFor(requestCopy.RequestUri), token)));

            // If the observation had to wait, for example for a server that is down, the other responses are no longer
            // fresh.
            int index = earlyReads.FindIndex(read => read.Key.Equals(key) && !IsTooOld(read.Arrival));
            if (index < 0)
            {
                return null;
            }

            Task<HttpResponseMessage> response = earlyReads[index].Response;
            earlyReads.RemoveAt(index);
            return response;
        }
    }
}
