using System.Runtime.CompilerServices;
using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Reads logs from nodes and servers that can fail at any time.</summary>
internal static class LogStreams
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns whether an exception is a failed request, not a defect or Ctrl-C.</summary>
    public static bool IsFailure(Exception exception) =>
        exception is ConsulPetsException or HttpRequestException or IOException or TimeoutException;

    /// <summary>Returns the lines of a container with the times that its node recorded.</summary>
    public static async IAsyncEnumerable<(DateTimeOffset Time, string Text)> ReadAsync(
        KubernetesApi api,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        DateTimeOffset? lastTime = null;
        IAsyncEnumerable<string> lines = ReadWithIdleTimeoutAsync(
            token => api.ReadLogAsync(request.Namespace, request.Pod, request.ToOptions(), token),
            cancellationToken
        );
        await foreach (string line in lines)
        {
            // Text after a carriage return has no time. Neither has the kubelet's message about a missing log, which
            // arrives with status 200.
            string[] parts = line.Split(' ', 2);
            DateTimeOffset? time = LogParser.ParseTime(parts[0]);
            if (time is not null)
            {
                lastTime = time;
                yield return (time.Value, parts.ElementAtOrDefault(1) ?? string.Empty);
            }
            else if (lastTime is not null)
            {
                yield return (lastTime.Value, line);
            }
            else
            {
                throw new IOException(line);
            }
        }
    }

    /// <summary>Adds the lines of a container to a list, which keeps them after a failure.</summary>
    public static async Task CopyAsync(
        KubernetesApi api,
        LogRequest request,
        List<(DateTimeOffset Time, string Text)> target,
        CancellationToken cancellationToken
    )
    {
        await foreach (var line in ReadAsync(api, request, cancellationToken))
        {
            target.Add(line);
        }
    }

    /// <summary>Returns the lines that matter among the last lines of a server.</summary>
    public static async Task<LogTail> ReadRecentAsync(
        KubernetesApi api,
        string namespaceName,
        ObservedPod pod,
        TimeSpan window,
        int maxLines,
        Func<string, bool> isRelevant,
        CancellationToken cancellationToken
    )
    {
        var request = new LogRequest(namespaceName, pod.Name, pod.Container, Since: window, MaxLines: maxLines);
        var lines = new List<(DateTimeOffset, string)>();
        await foreach (var line in ReadAsync(api, request, cancellationToken))
        {
            if (isRelevant(line.Text))
            {
                lines.Add(line);
            }
        }

        return new LogTail(pod.Name, pod.Container, LogTail.Parse(lines));
    }

    /// <summary>
    /// Returns the lines of a stream. A lost node does not end its streams, and some kubelets stop sending after they
    /// rotate a log.
    /// </summary>
    /// <exception cref="TimeoutException">No line arrived for a minute.</exception>
    public static async IAsyncEnumerable<string> ReadWithIdleTimeoutAsync(
        Func<CancellationToken, IAsyncEnumerable<string>> open,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var idleCancellation = new Deadline(Timeout.InfiniteTimeSpan, cancellationToken);
        await using IAsyncEnumerator<string> lines = open(idleCancellation.Token)
            .GetAsyncEnumerator(idleCancellation.Token);
        while (true)
        {
            try
            {
                idleCancellation.Restart(IdleTimeout);
                if (!await lines.MoveNextAsync())
                {
                    yield break;
                }

                idleCancellation.Restart(Timeout.InfiniteTimeSpan);
            }
            catch (OperationCanceledException exception) when (!cancellationToken.IsCancellationRequested)
            {
                throw new TimeoutException("No data arrived for a minute.", exception);
            }
            catch (InvalidDataException exception)
            {
                throw new IOException("The compressed response is damaged.", exception);
            }

            yield return lines.Current;
        }
    }
}
