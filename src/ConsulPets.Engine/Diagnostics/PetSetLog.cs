using System.Collections.Concurrent;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The logs of the servers of one set. A server that fails does not stop the others.</summary>
/// <param name="includes">Selects servers by name.</param>
internal sealed class PetSetLog(
    ClusterConnection cluster,
    ObservedWorkload set,
    LogQuery query,
    Func<string, bool> includes
)
{
    // Requests fail for a moment during each restart.
    private static readonly TimeSpan QuietFailure = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, ContainerLog> logs = new();
    private readonly ConcurrentDictionary<string, (long Since, bool IsReported)> failures = new();

    /// <summary>Returns the lines that exist now, and warns about each log that is missing.</summary>
    public async Task<IEnumerable<ConsulPetLogEntry>> ReadAsync(CancellationToken cancellationToken)
    {
        LogSource[] all = await SourcesAsync(cancellationToken);
        LogSource[] sources = [.. all.Where(IsSelected)];
        string show = set.Scope.Locate($"Test-ConsulPetSet {set.Name}");
        if (all.Length == 0)
        {
            cluster.OnWarning?.Invoke(
                $"'{set.Name}' has no matching Pods, so there are no logs. To check the set, run: {show}"
            );
        }
        else if (sources.Length == 0)
        {
            throw new ConsulPetsException(
                ErrorId.ContainerNotFound,
                $"The Pods of '{set.Name}' have no container '{query.Container}'.",
                $"Specify one of these: {string.Join(", ", all.Select(static source => source.Container).Distinct())}.",
                query.Container
            );
        }

        foreach (
            LogSource source in sources.Where(source =>
                !sources.Any(other => other.Pod.Name == source.Pod.Name && other.HasLog)
            )
        )
        {
            cluster.OnWarning?.Invoke(
                $"'{source.Name}' has no log, because it has not started ({source.Pod.Phase}). "
                    + $"To find the cause, run: {show}"
            );
        }

        LogSource[] readable = [.. sources.Where(source => query.Previous ? source.HasEndedRun : source.HasLog)];
        if (readable.Length == 0 && sources.Any(static source => source.HasLog))
        {
            cluster.OnWarning?.Invoke(
                "There is no previous log, because no selected container has restarted in its Pod. "
                    + "For the current log, omit -Previous."
            );
        }

        return (await Task.WhenAll(readable.Select(source => ReadAsync(source, cancellationToken)))).SelectMany(
            static entries => entries
        );
    }

    /// <summary>
    /// Writes new lines until it is canceled. Each second, it looks for new containers, and opens ended streams again.
    /// </summary>
    public async Task FollowAsync(Func<ConsulPetLogEntry, ValueTask> write, CancellationToken cancellationToken)
    {
        var streams = new Dictionary<string, Task>();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            while (true)
            {
                LogSource[] sources = [];
                await TryAsync($"the Pods of '{set.Name}'", async () => sources = await SourcesAsync(ending.Token));
                foreach (
                    LogSource source in sources.Where(source =>
                        source.HasLog && (IsSelected(source) || logs.ContainsKey(source.Name))
                    )
                )
                {
                    await KeepOpenAsync($"the log of '{source.Name}'", () =>
                        LogOf(source).FollowAsync(source, write, ending.Token)
                    );
                    if (query.Level < ConsulLogLevel.Info && source is { IsConsul: true, IsRunning: true })
                    {
                        await KeepOpenAsync($"the debug log of '{source.Name}'", () =>
                            LogOf(source).MonitorAsync(source, write, ending.Token)
                        );
                    }
                }

                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, ending.Token);
            }
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(streams.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task KeepOpenAsync(string what, Func<Task> read)
        {
            Task stream = streams.GetValueOrDefault(what, Task.CompletedTask);
            if (stream.IsCompleted)
            {
                await stream;
                streams[what] = TryAsync(what, read);
            }
        }
    }

    private bool IsSelected(LogSource source) =>
        query.Container is null ? source.IsConsul || source.BlocksStart : source.Container == query.Container;

    private ContainerLog LogOf(LogSource source) =>
        logs.GetOrAdd(source.Name, _ => new ContainerLog(cluster, set, query));

    private async Task<LogSource[]> SourcesAsync(CancellationToken cancellationToken) =>
        [
            .. (await LogSource.PodsAsync(cluster.Api, set, cancellationToken))
                .SelectMany(LogSource.Of)
                .Where(source => includes(source.Pod.Name)),
        ];

    private async Task<IEnumerable<ConsulPetLogEntry>> ReadAsync(LogSource source, CancellationToken cancellationToken)
    {
        try
        {
            return await LogOf(source).ReadAsync(source, cancellationToken);
        }
        catch (Exception exception)
            when (LogStreams.IsFailure(exception)
                && exception is not ConsulPetsException { ErrorId: ErrorId.KubernetesForbidden }
            )
        {
            cluster.OnWarning?.Invoke(
                $"Cannot read the log of '{source.Name}' from node '{source.Pod.Node}'. {exception.Message}"
            );
            return [];
        }
    }

    private async Task TryAsync(string what, Func<Task> read)
    {
        try
        {
            await read();
            failures.TryRemove(what, out _);
        }
        catch (Exception exception) when (exception is TimeoutException or IOException)
        {
            // The stream was open, and became silent or was cut off.
            cluster.OnDetail?.Invoke($"{what}: {exception.Message}");
            failures.TryRemove(what, out _);
        }
        catch (Exception exception)
            when (LogStreams.IsFailure(exception)
                && exception is not ConsulPetsException { ErrorId: ErrorId.KubernetesUnauthorized }
            )
        {
            (long since, bool isReported) = failures.GetOrAdd(what, (cluster.Clock.GetTimestamp(), false));
            string? action = exception is ConsulPetsException { Kind: ErrorKind.PermissionDenied } denied
                ? denied.RecommendedAction
                : null;
            if (!isReported && (action is not null || cluster.Clock.GetElapsedTime(since) > QuietFailure))
            {
                failures[what] = (since, true);
                cluster.OnWarning?.Invoke(
                    $"Cannot read {what}. {exception.Message} {action ?? "The command keeps trying."}"
                );
            }
        }
    }
}
