using ConsulPets.Engine.Snapshots;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Saves the snapshot with which a set can return to its present version.</summary>
/// <param name="requestedPath">A new file or a folder. Null for a folder of the current user.</param>
/// <remarks>It is a local file, because a Secret holds only 1 MB and not every set has a backup volume.</remarks>
internal sealed class UpgradeSaver(ClusterConnection cluster, string? requestedPath)
{
    private static readonly TimeSpan MaxSnapshotAge = TimeSpan.FromSeconds(30);

    private (VersionChange Change, string Path, long Time)? lastSave;
    private bool? isAllowed;

    /// <summary>Receives the path of the file.</summary>
    public Action<string>? OnSaved { get; init; }

    /// <summary>Receives the new path of the file from an earlier attempt.</summary>
    public Action<string>? OnMoved { get; init; }

    /// <summary>
    /// Receives the reason why the file cannot be written. The change waits for the task, so that an exception prevents
    /// it.
    /// </summary>
    public Func<string, Task> OnUnwritable { get; init; } = static _ => Task.CompletedTask;

    /// <summary>
    /// Whether the user has asked for a snapshot by specifying its path. It is then saved before any change.
    /// </summary>
    public bool IsRequested => requestedPath is not null;

    public bool HasSaved { get; private set; }

    /// <summary>
    /// The location of the snapshot to return to, which the operation stores with its writes. Null if it stays.
    /// </summary>
    public UpgradeSnapshot? Record { get; private set; }

    /// <summary>Why the requested snapshot is not saved, for the result. Null if nothing prevents it.</summary>
    public string? SkipReason { get; set; }

    /// <summary>What the plan says about the location of the file.</summary>
    public string? PlanNote { get; init; }

    public string Destination { get; } = requestedPath ?? SnapshotFile.UserFolder;

    /// <summary>Checks the token once, so that the plan holds.</summary>
    /// <exception cref="ConsulPetsException">ConsulPermissionDenied, SnapshotExists.</exception>
    public async Task CheckAsync(VersionChange change, CancellationToken cancellationToken)
    {
        if (File.Exists(Destination) && !await IsSnapshotOfSetAsync(change, Destination, cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.SnapshotExists,
                $"Cannot save a snapshot before the update, because the file '{Destination}' already exists.",
                "Specify a new file or a folder with -SnapshotPath. "
                    + "If you have another recent snapshot, use -SkipSnapshot.",
                change.Workload.FullName
            );
        }

        isAllowed ??= await cluster
            .Agent(change.Workload, change.Servers[^1].Pod)
            .CanSaveSnapshotAsync(stale: !change.HasLeader, cancellationToken);
        if (isAllowed is false)
        {
            throw UpgradeRules.CreateNoSnapshotRefusal(change).ToException(change.Workload.FullName);
        }

        if (PlanNote is not null)
        {
            cluster.OnPlanNote?.Invoke(PlanNote);
        }
    }

    public FirstStep CreateStep(ObservedWorkload set) =>
        new(FirstStepKind.SaveSnapshot, new("save a snapshot of", set.Name, $"to {Destination}"));

    /// <summary>Returns whether the destination has a snapshot of a set already.</summary>
    public bool HasSnapshotOf(ObservedWorkload set) =>
        File.Exists(Destination)
        || (
            Directory.Exists(Destination)
            && Directory.EnumerateFiles(Destination, $"{set.Namespace}-{set.Name}-*.snap").Any()
        );

    /// <summary>
    /// Saves the snapshot before anything is written, so that a failure changes nothing. No existing file is lost.
    /// </summary>
    /// <param name="isUpgrade">
    /// False for a snapshot that is only requested. The one from before the last upgrade then stays the one to return
    /// to.
    /// </param>
    public async Task SaveAsync(VersionChange change, CancellationToken cancellationToken, bool isUpgrade = true)
    {
        ObservedWorkload workload = change.Workload;
        try
        {
            // A path that ends with a separator is a folder itself.
            string? requestedFolder = IsRequested ? Path.GetDirectoryName(Destination) : null;
            Directory.CreateDirectory(requestedFolder ?? Destination);
            string file = SnapshotFile.ResolvePath(
                Destination,
                $"{workload.Namespace}-{workload.Name}-{change.From.Number}"
            );
            if (File.Exists(file) && !isUpgrade)
            {
                file = SnapshotFile.GetTimestampedPath(file, DateTime.UtcNow);
            }

            if (File.Exists(file) && await IsSnapshotOfSetAsync(change, file, cancellationToken))
            {
                await ReplaceAsync(change, file, cancellationToken);
            }
            else
            {
                await WriteAsync(change, file, cancellationToken);
            }
        }
        catch (Exception exception)
            when (exception is ConsulPetsException { EndsCommand: false } || UserFile.IsFileError(exception))
        {
            var cause = exception as ConsulPetsException;
            string action = cause is null or { ErrorId: ErrorId.SnapshotExists }
                ? "Specify a new file or a folder with -SnapshotPath."
                : Phrases.EndWithPeriod(cause.RecommendedAction);
            throw new ConsulPetsException(
                cause?.ErrorId ?? ErrorId.SnapshotUnwritable,
                $"Cannot save a snapshot before the update, so '{workload.Name}' was not changed. {exception.Message}",
                $"{action} If you have another recent snapshot, use -SkipSnapshot.",
                workload.FullName,
                exception
            );
        }

        string path = lastSave!.Value.Path;
        HasSaved = true;
        OnSaved?.Invoke(path);

        // During a rollout, the data can already contain records of the newer version. The earlier snapshot stays the
        // one to return to.
        bool allRunSameVersion = change.From == change.Servers[^1].Build;
        bool isDowngrade = change.To is not null && change.To.Series < change.From.Series;
        if (isUpgrade && allRunSameVersion && !isDowngrade)
        {
            Record = CreateRecord(change, path);
        }
    }

    /// <summary>
    /// Saves the snapshot again if the first server is about to change, and the operation has waited for that.
    /// </summary>
    /// <returns>Whether it was saved, so that the observation is outdated.</returns>
    public async Task<bool> RenewAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        bool startsServerChange =
            step.Kind
            is OperationStepKind.PauseCleanup
                or OperationStepKind.RestartInPlace
                or OperationStepKind.DeletePod
                or OperationStepKind.SetPartition;
        if (lastSave is null || !startsServerChange)
        {
            return false;
        }

        (VersionChange change, string path, long savedAt) = lastSave.Value;

        bool isOutdated =
            cluster.Clock.GetElapsedTime(savedAt) >= MaxSnapshotAge && !set.Pods.Any(pod => pod.Image == change.Image);
        if (isOutdated)
        {
            await WriteAsync(change, path, cancellationToken);
        }

        lastSave = null;
        return isOutdated;
    }

    private async Task WriteAsync(VersionChange change, string path, CancellationToken cancellationToken)
    {
        await new SnapshotSaver(cluster, change.Workload, stale: !change.HasLeader).SaveAsync(
            path,
            overwrites: lastSave is not null,
            cancellationToken
        );
        lastSave = (change, path, cluster.Clock.GetTimestamp());
    }

    // A script expects the newest data at its path. The earlier file moves only when the new one is complete.
    private async Task ReplaceAsync(VersionChange change, string path, CancellationToken cancellationToken)
    {
        string temporaryPath = SnapshotFile.GetTimestampedPath(path, DateTime.UtcNow);
        await WriteAsync(change, temporaryPath, cancellationToken);
        string archivePath = SnapshotFile.GetTimestampedPath(path, File.GetLastWriteTimeUtc(path));
        File.Move(path, archivePath);
        File.Move(temporaryPath, path);
        lastSave = lastSave!.Value with { Path = path };
        OnMoved?.Invoke(archivePath);
    }

    // A script can name the same file for each of its updates.
    private static async Task<bool> IsSnapshotOfSetAsync(
        VersionChange change,
        string path,
        CancellationToken cancellationToken
    )
    {
        if (change.Workload.UpgradeSnapshot == CreateRecord(change, path))
        {
            return true;
        }

        IEnumerable<string> snapshotServers = (await SnapshotFile.ReadAsync(path, cancellationToken)).Servers;
        return change.Servers.Any(server => snapshotServers.Contains(server.Pod.Name));
    }

    private static UpgradeSnapshot CreateRecord(VersionChange change, string path) =>
        new(change.FromImage, $"{change.From}", path, Environment.MachineName);
}
