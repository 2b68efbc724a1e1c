using System.Diagnostics;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Saves snapshots of a pet set to files.</summary>
/// <param name="stale">Whether to save the data of one server, which also works without a leader.</param>
internal sealed class SnapshotSaver(ClusterConnection cluster, ObservedWorkload workload, bool stale)
{
    private const int LeastAttempts = 3;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ConsulWriteTimeout = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Saves a snapshot. If it arrives incomplete, or if a server fails, this method asks the next server.
    /// </summary>
    /// <param name="path">The full path of the file.</param>
    public async Task<ConsulSnapshot> SaveAsync(string path, bool overwrites, CancellationToken cancellationToken)
    {
        Task<ConsulClient[]> asking = ServersAsync(cancellationToken);
        await Task.WhenAll(
            asking,
            stale ? Task.CompletedTask : new MergeReader(cluster).RefuseAsync(workload, cancellationToken)
        );
        ConsulClient[] servers = await asking;
        int attempts = Math.Max(LeastAttempts, servers.Length);
        for (int attempt = 1; ; attempt++)
        {
            ConsulClient server = servers[(attempt - 1) % servers.Length];
            long started = cluster.Clock.GetTimestamp();
            try
            {
                ConsulSnapshot saved = await SnapshotFile.SaveAsync(
                    path,
                    overwrites,
                    file => ReceiveAsync(server, file, cancellationToken),
                    cancellationToken
                );
                return saved with
                {
                    Namespace = workload.Namespace,
                    Context = cluster.Api.Connection.Context,
                    KubeConfig = cluster.Api.Connection.Choice.KubeConfig,
                    PetSet = workload.Name,
                };
            }
            catch (ConsulPetsException exception)
                when (CanPass(exception) && cluster.Clock.GetElapsedTime(started) >= ConsulWriteTimeout)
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
            catch (ConsulPetsException exception) when (attempt < attempts && CanPass(exception))
            {
                cluster.OnDetail?.Invoke($"{server.Name}: {exception.Message}");
                if (!stale && await WaitForLeaderAsync(cancellationToken) is { Consul: not { HasLeader: true } } set)
                {
                    throw set is { Consul: null, ConsulRefusal: null }
                        ? ConsulPreconditions.Refusal(set)!.ToException(workload.Name)
                        : NoLeader(exception);
                }
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.NoConsulLeader && !stale)
            {
                throw NoLeader(exception);
            }
        }
    }

    private static bool CanPass(ConsulPetsException exception) =>
        !exception.EndsCommand
        && exception.ErrorId
            is ErrorId.SnapshotInvalid
                or ErrorId.PodUnreachable
                or ErrorId.ConsulRequestFailed
                or ErrorId.NoConsulLeader;

    private ConsulPetsException NoLeader(ConsulPetsException cause) =>
        new(
            ErrorId.NoConsulLeader,
            $"'{workload.Name}' has no leader, so its newest data is unknown.",
            Advice.Run("To save the data of one server now", $"Save-ConsulSnapshot {workload.Name} -Stale"),
            workload.Name,
            cause
        );

    // If the leader is lost, the other servers cannot return a snapshot before they have elected a new one.
    private Task<PetSetObservation> WaitForLeaderAsync(CancellationToken cancellationToken) =>
        cluster.Observer.RepeatAsync(
            () =>
                cluster.Observer.ObserveAsync(workload, new ConsulQuestions(ToleratesRefusal: true), cancellationToken),
            static set => set.Consul?.HasLeader != true && !LeaderDiagnosis.HasLasted(set),
            cancellationToken
        );

    private async Task<long?> ReceiveAsync(ConsulClient server, Stream file, CancellationToken cancellationToken)
    {
        cluster.OnWaiting?.Invoke($"{server.Name} is preparing the snapshot, and sends it only when it is complete");
        long reported = Stopwatch.GetTimestamp();
        long? index = await server.SaveSnapshotAsync(
            stale,
            file,
            received =>
            {
                if (Stopwatch.GetElapsedTime(reported) >= ReportInterval)
                {
                    reported = Stopwatch.GetTimestamp();
                    cluster.OnWaiting?.Invoke(
                        FormattableString.Invariant($"{received / 1e6:0.0} MB received from {server.Name}")
                    );
                }
            },
            cancellationToken
        );
        cluster.OnWaiting?.Invoke(FormattableString.Invariant($"verifying {file.Length / 1e6:0.0} MB"));
        return index;
    }

    /// <summary>Returns the running servers. The leader is first, then the server with the newest data.</summary>
    private async Task<ConsulClient[]> ServersAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.PodsAsync(workload, cancellationToken);
        (ConsulClient Server, (bool IsLeader, long Index) State)[] running = await Task.WhenAll(
            PetSetObserver.AskingOrder(pods).Select(pod => AskAsync(cluster.Agent(workload, pod)))
        );
        return running.Length > 0
            ? [.. running.OrderByDescending(static server => server.State).Select(static server => server.Server)]
            : throw ConsulPreconditions
                .Refusal(
                    new PetSetObservation
                    {
                        Taken = default,
                        Workload = workload,
                        Pods = pods,
                    }
                )!
                .ToException(workload.Name);

        // Without an answer, the server is the last choice.
        async Task<(ConsulClient, (bool, long))> AskAsync(ConsulClient server) =>
            (
                server,
                await cluster.TryAsync(server.Name, async () =>
                    ((bool, long)?)await server.RaftStateAsync(cancellationToken)
                ) ?? (false, -1)
            );
    }
}
