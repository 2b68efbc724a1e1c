using ConsulPets.Engine.Snapshots;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Saves the snapshot with which a set can return to its present version.</summary>
/// <param name="place">A new file or a folder. Null for a folder of the current user.</param>
/// <remarks>It is a local file, because a Secret holds only 1 MB and not every set has a backup volume.</remarks>
internal sealed class UpgradeSaver(ClusterConnection cluster, string? place)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(30);

    private (VersionChange Change, string Path, long Time)? saved;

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
    /// Whether the user has asked for a snapshot by naming its place. It is then saved before any change.
    /// </summary>
    public bool IsRequested => place is not null;

    public bool HasSaved { get; private set; }

    /// <summary>
    /// The place of the snapshot to return to, which the operation stores with its writes. Null if it stays.
    /// </summary>
    public UpgradeSnapshot? Record { get; private set; }

    /// <summary>Why the requested snapshot is not saved, for the result. Null if nothing prevents it.</summary>
    public string? Omission { get; set; }

    /// <summary>What the plan says about the place of the file.</summary>
    public string? Remark { get; init; }

    /// <summary>Whether the token may save a snapshot. Null before <see cref="CheckAsync"/>.</summary>
    public bool? IsAllowed { get; private set; }

    // Not the current folder, which can be read-only, or a checkout that a pipeline publishes.
    public string Place { get; } =
        place
        ?? Path.GetFullPath(
            Path.Combine(
                Environment.GetFolderPath(
                    Environment.SpecialFolder.LocalApplicationData,
                    Environment.SpecialFolderOption.DoNotVerify
                ),
                "ConsulPets",
                "snapshots"
            )
        );

    /// <summary>Checks the token once, so that the plan holds. Returns a warning, or null.</summary>
    /// <exception cref="ConsulPetsException">ConsulPermissionDenied, SnapshotExists.</exception>
    public async Task<string?> CheckAsync(VersionChange change, CancellationToken cancellationToken)
    {
        if (File.Exists(Place) && !await IsEarlierAsync(change, Place, cancellationToken))
        {
            throw new ConsulPetsException(
                ErrorId.SnapshotExists,
                $"Cannot save a snapshot before the update, because the file '{Place}' already exists.",
                "Specify a new file or a folder with -SnapshotPath. "
                    + "If you have another recent snapshot, use -SkipSnapshot.",
                change.Workload.FullName
            );
        }

        IsAllowed ??= await cluster
            .Agent(change.Workload, change.Servers[^1].Pod)
            .MaySaveSnapshotAsync(stale: !change.HasLeader, cancellationToken);
        if (IsAllowed == true && Remark is not null)
        {
            cluster.OnRemark?.Invoke(Remark);
        }

        return IsAllowed == true ? null
            : place is null ? UpgradeRules.NoSnapshotWarning
            : throw UpgradeRules.NoSnapshotRefusal(change).ToException(change.Workload.FullName);
    }

    public FirstStep Step(ObservedWorkload set) =>
        new(FirstStepKind.SaveSnapshot, new("save a snapshot of", set.Name, $"to {Place}"));

    /// <summary>Returns whether the place has a snapshot of a set already.</summary>
    public bool HasFileOf(ObservedWorkload set) =>
        File.Exists(Place)
        || (Directory.Exists(Place) && Directory.EnumerateFiles(Place, $"{set.Namespace}-{set.Name}-*.snap").Any());

    /// <summary>
    /// Saves it before anything is written, so that a failure changes nothing. No existing file is lost.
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
            Directory.CreateDirectory(place is null ? Place : Path.GetDirectoryName(Place) ?? Place);
            string file = SnapshotFile.PathFor(Place, $"{workload.Namespace}-{workload.Name}-{change.From.Number}");
            if (File.Exists(file) && !isUpgrade)
            {
                file = SnapshotFile.Beside(file, DateTime.UtcNow);
            }

            await (
                File.Exists(file) && await IsEarlierAsync(change, file, cancellationToken)
                    ? ReplaceAsync(change, file, cancellationToken)
                    : WriteAsync(change, file, cancellationToken)
            );
        }
        catch (Exception exception)
            when (exception is ConsulPetsException { EndsCommand: false } || UserFile.IsProblem(exception))
        {
            var cause = exception as ConsulPetsException;
            string action = cause is null or { ErrorId: ErrorId.SnapshotExists }
                ? "Specify a new file or a folder with -SnapshotPath."
                : Phrases.Sentence(cause.RecommendedAction);
            throw new ConsulPetsException(
                cause?.ErrorId ?? ErrorId.SnapshotUnwritable,
                $"Cannot save a snapshot before the update, so '{workload.Name}' was not changed. {exception.Message}",
                $"{action} If you have another recent snapshot, use -SkipSnapshot.",
                workload.FullName,
                exception
            );
        }

        string path = saved!.Value.Path;
        HasSaved = true;
        OnSaved?.Invoke(path);

        // During a rollout, the data can already contain records of the newer version. The earlier snapshot stays the
        // one to return to.
        if (isUpgrade && change.From == change.Servers[^1].Build && !(change.To?.Series < change.From.Series))
        {
            Record = RecordOf(change, path);
        }
    }

    /// <summary>Saves it again if the first server is about to change, and the operation has waited for that.</summary>
    /// <returns>Whether it was saved, so that the observation is outdated.</returns>
    public async Task<bool> RenewAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        if (
            saved is not var (change, path, time)
            || step.Kind
                is not (
                    OperationStepKind.PauseCleanup
                    or OperationStepKind.RestartInPlace
                    or OperationStepKind.DeletePod
                    or OperationStepKind.SetPartition
                )
        )
        {
            return false;
        }

        bool isOutdated =
            cluster.Clock.GetElapsedTime(time) >= Fresh && !set.Pods.Any(pod => pod.Image == change.Image);
        if (isOutdated)
        {
            await WriteAsync(change, path, cancellationToken);
        }

        saved = null;
        return isOutdated;
    }

    private async Task WriteAsync(VersionChange change, string path, CancellationToken cancellationToken)
    {
        await new SnapshotSaver(cluster, change.Workload, stale: !change.HasLeader).SaveAsync(
            path,
            overwrites: saved is not null,
            cancellationToken
        );
        saved = (change, path, cluster.Clock.GetTimestamp());
    }

    // A script expects the newest data at its path. The earlier file moves only when the new one is complete.
    private async Task ReplaceAsync(VersionChange change, string path, CancellationToken cancellationToken)
    {
        string fresh = SnapshotFile.Beside(path, DateTime.UtcNow);
        await WriteAsync(change, fresh, cancellationToken);
        string earlier = SnapshotFile.Beside(path, File.GetLastWriteTimeUtc(path));
        File.Move(path, earlier);
        File.Move(fresh, path);
        saved = saved!.Value with { Path = path };
        OnMoved?.Invoke(earlier);
    }

    // A script can name the same file for each of its updates.
    private static async Task<bool> IsEarlierAsync(
        VersionChange change,
        string path,
        CancellationToken cancellationToken
    ) =>
        change.Workload.UpgradeSnapshot == RecordOf(change, path)
        || (await SnapshotFile.ReadAsync(path, cancellationToken))
            .Servers.Intersect(change.Servers.Select(static server => server.Pod.Name))
            .Any();

    private static UpgradeSnapshot RecordOf(VersionChange change, string path) =>
        new(change.FromImage, $"{change.From}", path, Environment.MachineName);
}
