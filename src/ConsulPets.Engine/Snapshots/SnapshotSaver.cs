using System.Diagnostics;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Saves snapshots of a pet set to files.</summary>
/// <param name="stale">Whether to save the data of one server, which also works without a leader.</param>
internal sealed class SnapshotSaver(ClusterConnection cluster, ObservedWorkload workload, bool stale)
{
    private const int MinAttempts = 3;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ConsulWriteTimeout = TimeSpan.FromMinutes(15);

    private bool hasServerWithLoadedData;

    /// <summary>
    /// Saves a snapshot. If it arrives incomplete, or if a server fails, this method asks the next server.
    /// </summary>
    /// <param name="path">The full path of the file.</param>
    public async Task<ConsulSnapshot> SaveAsync(string path, bool overwrites, CancellationToken cancellationToken)
    {
        Task<SnapshotSources> sourcesTask = SnapshotSources.FindAsync(cluster, workload, stale, cancellationToken);
        Task mergeCheck = stale
            ? Task.CompletedTask
            : new MergeReader(cluster).EnsureNotMergedAsync(workload, cancellationToken);
        await Task.WhenAll(sourcesTask, mergeCheck);
        SnapshotSources sources = await sourcesTask;
        hasServerWithLoadedData = sources.HasLoadedData;
        int attempts = Math.Max(MinAttempts, sources.Pods.Count);
        for (int attempt = 1; ; attempt++)
        {
            ObservedPod source = sources.Pods[(attempt - 1) % sources.Pods.Count];
            ConsulClient server = cluster.Agent(workload, source);
            long startTime = cluster.Clock.GetTimestamp();
            try
            {
                ConsulSnapshot snapshot = await SnapshotFile.SaveAsync(
                    path,
                    overwrites,
                    file => ReceiveAsync(server, sources.IsStale, file, cancellationToken),
                    cancellationToken
                );
                if (sources.MissingData is { } gap)
                {
                    cluster.OnWarning?.Invoke($"The snapshot is incomplete: {gap}. See {DataComparison.Runbook}.");
                }

                IEnumerable<ObservedPod> silentPods = sources.SilentPods.Where(pod => pod.Name != source.Name);
                snapshot = await PreferNewerAsync(snapshot, path, silentPods, cancellationToken);
                return snapshot with
                {
                    MissingData = sources.MissingData ?? snapshot.MissingData,
                    Namespace = workload.Namespace,
                    Context = cluster.Api.Connection.Context,
                    KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
                    PetSet = workload.Name,
                };
            }
            catch (ConsulPetsException exception)
                when (IsTransient(exception) && cluster.Clock.GetElapsedTime(startTime) >= ConsulWriteTimeout)
            {
                // Another attempt would take as long.
                throw new ConsulPetsException(
                    exception.ErrorId,
                    $"{exception.Message} The download took at least 15 minutes. "
                        + "By default, Consul 1.22.5 and later end a download after 15 minutes.",
                    "Retry with a faster connection, or increase 'http_config.write_timeout' in the "
                        + "configuration of the servers.",
                    exception.Target,
                    exception
                );
            }
            catch (ConsulPetsException exception) when (attempt < attempts && IsTransient(exception))
            {
                cluster.OnVerbose?.Invoke($"{server.Name}: {exception.Message}");
                if (!stale)
                {
                    await RequireLeaderAsync(exception, cancellationToken);
                }
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.NoConsulLeader && !stale)
            {
                throw CreateNoLeaderError(exception);
            }
        }
    }

    // The file is complete at this point, so a server that hangs or fails cannot prevent the copy.
    private async Task<ConsulSnapshot> PreferNewerAsync(
        ConsulSnapshot snapshot,
        string path,
        IEnumerable<ObservedPod> silentPods,
        CancellationToken cancellationToken
    )
    {
        List<string> uncomparedServers = [];
        foreach (ObservedPod pod in silentPods)
        {
            using TemporaryPath otherFile = TemporaryPath.Beside(path);
            ConsulSnapshot? otherSnapshot = await cluster.TryAsync(pod.Name, async () =>
            {
                // This request has a short timeout, unlike the one for a snapshot.
                ConsulClient server = cluster.Agent(workload, pod);
                await server.FindLeaderAddressAsync(cancellationToken);
                return await SnapshotFile.SaveAsync(
                    otherFile.FullName,
                    overwrites: true,
                    file => ReceiveAsync(server, isStale: true, file, cancellationToken),
                    cancellationToken
                );
            });
            if (otherSnapshot is null)
            {
                uncomparedServers.Add(pod.Name);
            }
            else if (otherSnapshot.Index > snapshot.Index)
            {
                File.Move(otherFile.FullName, path, overwrite: true);
                snapshot = otherSnapshot with { Path = path };
            }
        }

        if (uncomparedServers.Count == 0)
        {
            return snapshot;
        }

        string gap = $"{Phrases.List(uncomparedServers)} returned no snapshot, and can have newer data";
        cluster.OnWarning?.Invoke($"The snapshot can be outdated: {gap}. Save another one when all servers respond.");
        return snapshot with { MissingData = gap };
    }

    private static bool IsTransient(ConsulPetsException exception) =>
        !exception.EndsCommand
        && exception.ErrorId
            is ErrorId.SnapshotInvalid
                or ErrorId.PodUnreachable
                or ErrorId.ConsulRequestFailed
                or ErrorId.NoConsulLeader;

    private ConsulPetsException CreateNoLeaderError(ConsulPetsException cause) =>
        new(
            ErrorId.NoConsulLeader,
            $"'{workload.Name}' has no leader, so its newest data is unknown.",
            hasServerWithLoadedData
                ? Advice.Run("To save the data of one server now", $"Save-ConsulSnapshot {workload.Name} -Stale")
                : Advice.UnknownCause,
            workload.Name,
            cause
        );

    // If the leader is lost, the other servers cannot return a snapshot before they have elected a new one.
    private async Task RequireLeaderAsync(ConsulPetsException cause, CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.RepeatAsync(
            () =>
                cluster.Observer.ObserveAsync(
                    workload,
                    new ConsulReadOptions(ToleratesRefusal: true),
                    cancellationToken
                ),
            static attempt => attempt.Consul is not { HasLeader: true } && !LeaderDiagnosis.IsElectionOverdue(attempt),
            cancellationToken
        );
        if (set.Consul is { HasLeader: true })
        {
            return;
        }

        if (set.Consul is null && set.ConsulRefusal is null)
        {
            throw ConsulPreconditions.Check(set)!.ToException(workload.Name);
        }

        throw CreateNoLeaderError(cause);
    }

    private async Task<long?> ReceiveAsync(
        ConsulClient server,
        bool isStale,
        Stream file,
        CancellationToken cancellationToken
    )
    {
        cluster.OnWaiting?.Invoke($"{server.Name} is preparing the snapshot, and sends it only when it is complete");
        long lastReportTime = Stopwatch.GetTimestamp();
        long? index = await server.SaveSnapshotAsync(
            isStale,
            file,
            receivedBytes =>
            {
                if (Stopwatch.GetElapsedTime(lastReportTime) >= ReportInterval)
                {
                    lastReportTime = Stopwatch.GetTimestamp();
                    cluster.OnWaiting?.Invoke(
                        FormattableString.Invariant($"{receivedBytes / 1e6:0.0} MB received from {server.Name}")
                    );
                }
            },
            cancellationToken
        );
        cluster.OnWaiting?.Invoke(FormattableString.Invariant($"verifying {file.Length / 1e6:0.0} MB"));
        return index;
    }
}
