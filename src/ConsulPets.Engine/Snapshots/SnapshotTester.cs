using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Restores a snapshot into a temporary server. The caller holds the set's Lease.</summary>
internal sealed class SnapshotTester(ClusterConnection cluster, ObservedWorkload workload)
{
    public TemporaryServer Server { get; init; } = new(cluster, workload);

    /// <summary>
    /// More work with the server after it has restored the snapshot. It receives the duration of the restore.
    /// </summary>
    public Func<ConsulClient, TimeSpan, Task>? OnRestored { get; init; }

    /// <param name="path">The file.</param>
    /// <param name="snapshot">Its content.</param>
    public Task<SnapshotTest> TestAsync(string path, SnapshotContent snapshot, CancellationToken cancellationToken)
    {
        return Server.UseAsync(TestAsync, cancellationToken);

        async Task<SnapshotTest> TestAsync(ConsulClient agent)
        {
            cluster.OnWaiting?.Invoke("restoring the snapshot into a temporary server");
            try
            {
                using FileStream file = SnapshotFile.Open(path);
                long startTime = cluster.Clock.GetTimestamp();
                await agent.RestoreSnapshotAsync(file, cancellationToken);
                if (OnRestored is not null)
                {
                    await OnRestored(agent, cluster.Clock.GetElapsedTime(startTime));
                }
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulRequestFailed)
            {
                return new SnapshotTest(null, exception.Message.TrimEnd('.'));
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.PodUnreachable)
            {
                string exitReason = await Server.ReadExitReasonAsync(exception, cancellationToken);
                return new SnapshotTest(null, $"the server crashed: {exitReason.TrimEnd('.')}");
            }

            cluster.OnWaiting?.Invoke("comparing the restored data with the snapshot");
            SnapshotContent restoredContent = await ReadAsync(agent, cancellationToken);
            IReadOnlyList<string> missingRecords = RestoreRules.DescribeMissingRecords(snapshot, restoredContent);
            return new SnapshotTest(
                restoredContent,
                missingRecords.Count == 0
                    ? null
                    : $"records are missing after the restore: {string.Join(", ", missingRecords)}"
            );
        }
    }

    /// <summary>Reads the records of a running server through a temporary file.</summary>
    public static async Task<SnapshotContent> ReadAsync(
        ConsulClient server,
        CancellationToken cancellationToken,
        bool stale = false
    )
    {
        using FileStream file = TemporaryPath.CreateStream();
        await server.SaveSnapshotAsync(stale, file, onReceived: null, cancellationToken);
        file.Position = 0;
        SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken);
        if (content.Problem is null)
        {
            return content;
        }
        throw new ConsulPetsException(
            ErrorId.ConsulRequestFailed,
            $"The snapshot from '{server.Name}' cannot be used: {content.Problem}.",
            Advice.UnknownCause,
            server.Name
        );
    }
}
