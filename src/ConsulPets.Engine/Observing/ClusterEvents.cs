using System.Text.Json;
using System.Threading.Channels;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Combines the events of several watches into one signal to observe again. So a lost or repeated event does no harm, and a watch that ends can simply restart.
/// </summary>
internal sealed class ClusterEvents : IAsyncDisposable
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    // A watch can stay silent, for example if a proxy lost its end.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private readonly KubernetesApi api;
    private readonly string namespaceName;
    private readonly TimeProvider clock;
    private readonly Action<string>? onDetail;
    private readonly CancellationTokenSource watching = new();
    private readonly Channel<bool> events = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly List<Task> watches = [];

    public ClusterEvents(KubernetesApi api, string namespaceName, TimeProvider clock, Action<string>? onDetail)
    {
        this.api = api;
        this.namespaceName = namespaceName;
        this.clock = clock;
        this.onDetail = onDetail;
    }

    public ClusterEvents Watch(KubernetesResource resource, string? labelSelector, string? fieldSelector)
    {
        watches.Add(FollowAsync(resource, labelSelector, fieldSelector));
        return this;
    }

    /// <summary>Waits for the next event, but at most for the timeout and for 10 seconds.</summary>
    public async Task NextAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var pause = new CancellationTokenSource(timeout < LongestPause ? timeout : LongestPause, clock);
        using var until = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, pause.Token);
        try
        {
            await events.Reader.ReadAsync(until.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // No event arrived in time.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await watching.CancelAsync();
        await Task.WhenAll(watches);
        watching.Dispose();
    }

    private async Task FollowAsync(KubernetesResource resource, string? labelSelector, string? fieldSelector)
    {
        while (!watching.IsCancellationRequested)
        {
            try
            {
                await foreach ((string, JsonElement) _ in api.WatchAsync(resource, namespaceName, labelSelector, fieldSelector, watching.Token))
                {
                    events.Writer.TryWrite(true);
                }
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception exception) when (exception is ConsulPetsException or HttpRequestException or IOException or JsonException)
            {
                // The caller continues to observe, and reports the problem if it persists.
                onDetail?.Invoke($"watch of {resource.QualifiedName}: {exception.Message}");
            }

            await Task.Delay(RestartDelay, clock, watching.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
