using ConsulPets.Quorum;

namespace ConsulPets.Engine.Quorum;

/// <summary>
/// Saves the data of the survivors, and prepares the recovery of one. The archives come first, because they cost the
/// servers no memory.
/// </summary>
/// <param name="folder">A folder on this computer.</param>
/// <param name="onSaved">Receives the path of each file.</param>
internal sealed class SurvivorData(
    ClusterConnection cluster,
    ObservedWorkload workload,
    string folder,
    Func<string, Task>? onSaved
)
{
    private readonly SurvivorSaver saver = new(folder, cluster.Clock);
    private readonly Dictionary<(string Pod, RaftLog? Log), RaftArchive> archives = [];
    private (string Pod, RaftLog? Log)? prepared;

    public bool IsSaved { get; private set; }

    /// <exception cref="ConsulPetsException">
    /// SnapshotUnwritable, SnapshotInvalid, PodCommandFailed, and others.
    /// </exception>
    public async Task SaveAsync(PetSetObservation set, ObservedServer newest, CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedServer> servers = IsSaved ? [] : new Survivors(set).WithData;
        Dictionary<string, ConsulPetsException> withoutArchive = [];
        foreach (ObservedServer server in servers)
        {
            try
            {
                await ArchiveAsync(set, server, cancellationToken);
            }
            catch (ConsulPetsException exception)
                when (exception.ErrorId is ErrorId.PodCommandFailed or ErrorId.SnapshotInvalid)
            {
                // A snapshot is enough, unless the log must be recovered.
                withoutArchive[server.Pod] = exception;
            }
        }

        // If the server has dropped writes at its last start, its own snapshot makes that permanent. So the recovered
        // copy must be on its volume first.
        await PrepareAsync(set, newest, cancellationToken);
        foreach (ObservedServer server in servers)
        {
            if (
                await cluster.TryAsync($"{server.Pod} provides no snapshot", () =>
                    SnapshotAsync(set, server, cancellationToken)
                ) is
                { } path
            )
            {
                await ReportAsync(path);
            }
            else if (withoutArchive.TryGetValue(server.Pod, out ConsulPetsException? failure))
            {
                throw failure;
            }
        }

        IsSaved = true;
    }

    public bool IsPrepared(PetSetObservation set, ObservedServer server) =>
        !LogReplay.IsNeeded(server, PodOf(set, server)) || prepared == (PodOf(set, server).Uid, server.Log);

    /// <summary>
    /// Puts the result of <see cref="LogReplay"/> beside the Raft folder, unless it is there, or the log has nothing
    /// that Consul can drop.
    /// </summary>
    public async Task PrepareAsync(PetSetObservation set, ObservedServer server, CancellationToken cancellationToken)
    {
        RaftFolder data = FolderOf(set, server);
        bool isMissing = !IsPrepared(set, server) && !await data.HasSnapshotAsync(server, cancellationToken);
        if (isMissing && await ArchiveAsync(set, server, cancellationToken) is { HasMeshWrites: true } archive)
        {
            await ReplayAsync(set, server, archive, cancellationToken);
        }

        prepared = (PodOf(set, server).Uid, server.Log);
    }

    /// <summary>
    /// Moves that result into the Raft folder. Like <c>peers.json</c>, it makes the server the only voter at its next
    /// start.
    /// </summary>
    public Task InstallAsync(PetSetObservation set, ObservedServer server, CancellationToken cancellationToken) =>
        LogReplay.IsNeeded(server, PodOf(set, server))
            ? FolderOf(set, server).InstallSnapshotAsync(server, cancellationToken)
            : Task.CompletedTask;

    /// <summary>Notes that <see cref="RaftFolder.RemovePeersFileAsync"/> has removed that result.</summary>
    public void Forget() => prepared = null;

    private async Task ReplayAsync(
        PetSetObservation set,
        ObservedServer server,
        RaftArchive archive,
        CancellationToken cancellationToken
    )
    {
        RaftFolder data = FolderOf(set, server);
        SurvivorRoom room = await data.RoomAsync(cancellationToken);
        try
        {
            await using FileStream snapshot = TemporaryPath.CreateStream(folder);
            await new LogReplay(cluster, set, server, archive).RunAsync(room, snapshot, cancellationToken);
            await data.StoreSnapshotAsync(server, snapshot, cancellationToken);
        }
        catch (Exception exception)
            when (exception is ConsulPetsException { ErrorId: ErrorId.PodCommandFailed }
                || UserFile.IsProblem(exception)
            )
        {
            // The command would retry PodCommandFailed until its timeout.
            throw new ConsulPetsException(
                ErrorId.SnapshotUnwritable,
                $"Cannot store the recovered Raft log of '{server.Pod}'. {exception.Message}",
                $"Check that the server's volume and the folder '{folder}' have room for one more snapshot, "
                    + "then retry.",
                server.Pod,
                exception
            );
        }
    }

    private async Task<RaftArchive> ArchiveAsync(
        PetSetObservation set,
        ObservedServer server,
        CancellationToken cancellationToken
    )
    {
        if (!archives.TryGetValue((server.Pod, server.Log), out RaftArchive? archive))
        {
            cluster.OnWaiting?.Invoke($"saving the data of {server.Pod}");
            archive = await saver.ArchiveAsync(server.Pod, FolderOf(set, server), cancellationToken);
            archives[(server.Pod, server.Log)] = archive;
            await ReportAsync(archive.Path);
        }

        return archive;
    }

    private async Task<string?> SnapshotAsync(
        PetSetObservation set,
        ObservedServer server,
        CancellationToken cancellationToken
    )
    {
        SurvivorRoom room = await FolderOf(set, server).RoomAsync(cancellationToken);
        if (room with { Limit = room.Limit?.With(server.Start) } is { AllowsSnapshot: false })
        {
            cluster.OnDetail?.Invoke(
                $"{server.Pod} is not asked for a snapshot, because that could take it to its memory limit."
            );
            return null;
        }

        cluster.OnWaiting?.Invoke($"saving a snapshot of {server.Pod}");
        return await saver.SnapshotAsync(cluster.Agent(workload, PodOf(set, server)), cancellationToken);
    }

    private Task ReportAsync(string path) => onSaved?.Invoke(path) ?? Task.CompletedTask;

    private static ObservedPod PodOf(PetSetObservation set, ObservedServer server) =>
        set.Pods.First(pod => pod.Name == server.Pod);

    private RaftFolder FolderOf(PetSetObservation set, ObservedServer server) =>
        new(cluster.Api, workload, PodOf(set, server));
}
