using System.Collections.Concurrent;
using System.Text.Json;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>The logs of the servers of one set. A server that fails does not stop the others.</summary>
/// <param name="includesServer">Selects servers by name.</param>
internal sealed class PetSetLog(
    ClusterConnection cluster,
    ObservedWorkload set,
    LogQuery query,
    Func<string, bool> includesServer
)
{
    // Requests fail for a moment during each restart.
    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, ContainerLog> logs = new();
    private readonly ConcurrentDictionary<string, (long Since, bool IsReported)> failures = new();

    /// <summary>Returns the lines that exist now, and warns about each log that is missing.</summary>
    public async Task<IEnumerable<ConsulPetLogEntry>> ReadAsync(CancellationToken cancellationToken)
    {
        LogSource[] allSources = await ListSourcesAsync(cancellationToken);
        LogSource[] sources = [.. allSources.Where(IsSelected)];
        string testCommand = set.Scope.FormatCommand($"Test-ConsulPetSet {set.Name}");
        if (allSources.Length == 0)
        {
            cluster.OnWarning?.Invoke(
                $"'{set.Name}' has no matching Pods, so there are no logs. To check the set, run: {testCommand}"
            );
        }
        else if (sources.Length == 0)
        {
            string containerNames = string.Join(", ", allSources.Select(static source => source.Container).Distinct());
            throw new ConsulPetsException(
                ErrorId.ContainerNotFound,
                $"The Pods of '{set.Name}' have no container '{query.Container}'.",
                $"Specify one of these: {containerNames}.",
                query.Container
            );
        }

        HashSet<string> podsWithLog =
        [
            .. sources.Where(static item => item.HasLog).Select(static item => item.Pod.Name),
        ];
        foreach (LogSource source in sources.Where(source => !podsWithLog.Contains(source.Pod.Name)))
        {
            cluster.OnWarning?.Invoke(
                $"'{source.Name}' has no log, because it has not started ({source.Pod.Phase}). "
                    + $"To find the cause, run: {testCommand}"
            );
        }

        LogSource[] readableSources = [.. sources.Where(source => query.Previous ? source.HasEndedRun : source.HasLog)];
        if (readableSources.Length == 0 && podsWithLog.Count > 0)
        {
            cluster.OnWarning?.Invoke(
                "There is no previous log, because no selected container has restarted in its Pod. "
                    + "For the current log, omit -Previous."
            );
        }

        IEnumerable<ConsulPetLogEntry>[] containerLogs = await Task.WhenAll(
            readableSources.Select(source => ReadAsync(source, cancellationToken))
        );
        return containerLogs.SelectMany(static entries => entries);
    }

    /// <summary>
    /// Writes new lines until it is canceled. Each second, it looks for new containers, and opens ended streams again.
    /// </summary>
    public async Task FollowAsync(Func<ConsulPetLogEntry, ValueTask> write, CancellationToken cancellationToken)
    {
        var streams = new Dictionary<string, Task>();
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            while (true)
            {
                LogSource[] sources = [];
                await TryReadAsync($"the Pods of '{set.Name}'", async () =>
                    sources = await ListSourcesAsync(cancellation.Token)
                );
                foreach (LogSource source in sources.Where(ShouldFollow))
                {
                    await KeepOpenAsync($"the log of '{source.Name}'", () =>
                        GetLog(source).FollowAsync(source, write, cancellation.Token)
                    );
                    bool needsDebugLog = query.Level is { } level && level < ConsulLogLevel.Info;
                    if (needsDebugLog && source is { IsConsul: true, IsRunning: true })
                    {
                        await KeepOpenAsync($"the debug log of '{source.Name}'", () =>
                            GetLog(source).MonitorAsync(source, write, cancellation.Token)
                        );
                    }
                }

                await Task.Delay(TimeSpan.FromSeconds(1), cluster.Clock, cancellation.Token);
            }
        }
        finally
        {
            await cancellation.CancelAsync();
            await Task.WhenAll(streams.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task KeepOpenAsync(string description, Func<Task> read)
        {
            Task stream = streams.GetValueOrDefault(description, Task.CompletedTask);
            if (stream.IsCompleted)
            {
                await stream;
                streams[description] = TryReadAsync(description, read);
            }
        }
    }

    private bool ShouldFollow(LogSource source) =>
        source.HasLog && (IsSelected(source) || logs.ContainsKey(source.Name));

    private bool IsSelected(LogSource source) =>
        query.Container is null ? source.IsConsul || source.BlocksStart : source.Container == query.Container;

    private ContainerLog GetLog(LogSource source) =>
        logs.GetOrAdd(source.Name, _ => new ContainerLog(cluster, set, query));

    private async Task<LogSource[]> ListSourcesAsync(CancellationToken token)
    {
        var pods = await cluster.Api.ListAsync(KubernetesResource.Pods, set.Namespace, set.Selector, null, token);
        return [.. pods.Where(pod => BelongsToSet(pod) && includesServer(pod.Name())).SelectMany(LogSource.FromPod)];
    }

    // The name of the owner decides, because a change of storage replaces the StatefulSet.
    private bool BelongsToSet(JsonElement pod) =>
        pod.Owners().Any(owner => owner.Text("name") == set.Name && owner.Text("kind") == $"{set.Kind}")
        || (set.Kind == PetSetKind.StatefulSet && PodNaming.ParseOrdinal(pod.Name(), set.Name) is not null);

    private async Task<IEnumerable<ConsulPetLogEntry>> ReadAsync(LogSource source, CancellationToken cancellationToken)
    {
        try
        {
            return await GetLog(source).ReadAsync(source, cancellationToken);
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

    private async Task TryReadAsync(string description, Func<Task> read)
    {
        try
        {
            await read();
            failures.TryRemove(description, out _);
        }
        catch (Exception exception) when (exception is TimeoutException or IOException)
        {
            // The stream was open, and became silent or was cut off.
            cluster.OnVerbose?.Invoke($"{description}: {exception.Message}");
            failures.TryRemove(description, out _);
        }
        catch (Exception exception)
            when (LogStreams.IsFailure(exception)
                && exception is not ConsulPetsException { ErrorId: ErrorId.KubernetesUnauthorized }
            )
        {
            (long firstFailure, bool isReported) = failures.GetOrAdd(
                description,
                (cluster.Clock.GetTimestamp(), false)
            );
            string? action = exception is ConsulPetsException { Kind: ErrorKind.PermissionDenied } denial
                ? denial.RecommendedAction
                : null;
            if (!isReported && (action is not null || cluster.Clock.GetElapsedTime(firstFailure) > WarningDelay))
            {
                failures[description] = (firstFailure, true);
                string advice = action ?? "The command keeps trying.";
                cluster.OnWarning?.Invoke($"Cannot read {description}. {exception.Message} {advice}");
            }
        }
    }
}
