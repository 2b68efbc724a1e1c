using System.Text;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Backups;

/// <summary>Copies a stored backup to this machine.</summary>
internal sealed class StoredBackup(ClusterConnection cluster, ConsulBackup backup)
{
    /// <summary>Saves the backup to a file that only the current user can read.</summary>
    public async Task<ConsulSnapshot> SaveAsync(string path, bool overwrites, CancellationToken cancellationToken)
    {
        ConsulSnapshot snapshot;
        try
        {
            snapshot = await SnapshotFile.SaveAsync(path, overwrites, ReceiveAsync, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.SnapshotInvalid)
        {
            throw new ConsulPetsException(
                exception.ErrorId,
                exception.Message,
                "Retry. If the error persists, the backup is damaged. Use an older one.",
                backup.Name,
                exception
            );
        }

        return snapshot with
        {
            Namespace = backup.Namespace,
            Context = backup.Context,
            KubeConfig = backup.KubeConfig,
            PetSet = backup.PetSet,
        };

        async Task<long?> ReceiveAsync(Stream file)
        {
            if (backup.Remote is { } destination)
            {
                var remoteBackups = new RemoteBackups(cluster, backup.Namespace!, destination);
                await remoteBackups.CopyToAsync(backup.Series!, backup.Name, file, cancellationToken);
            }
            else
            {
                var volume = new BackupVolume(cluster, backup.Namespace!, backup.PetSet);
                await volume.CopyToAsync(backup.Name, file, cancellationToken);
            }
            return null;
        }
    }

    /// <summary>Saves the manifest of the set beside the file of a backup. It never replaces another file.</summary>
    /// <returns>The path. Null if the backup has no manifest.</returns>
    public async Task<string?> SaveManifestAsync(string snapshotPath, CancellationToken cancellationToken)
    {
        if (backup is not { Remote: { } destination, Manifest: { } name })
        {
            return null;
        }

        using var content = new MemoryStream();
        await new RemoteBackups(cluster, backup.Namespace!, destination).CopyToAsync(
            backup.Series!,
            name,
            content,
            cancellationToken
        );
        string text = Encoding.UTF8.GetString(content.ToArray());
        string path = $"{snapshotPath}.yaml";
        if (File.Exists(path) && await File.ReadAllTextAsync(path, cancellationToken) != text)
        {
            path = SnapshotFile.GetTimestampedPath(path, DateTime.UtcNow);
        }

        await ManifestFile.WriteAsync(path, text, createsFolder: false, isSecret: false, cancellationToken);
        return path;
    }

    /// <summary>Runs code with the path of a temporary copy that only the current user can read.</summary>
    public async Task UseTemporaryCopyAsync(Func<string, Task> work, CancellationToken cancellationToken)
    {
        using TemporaryPath folder = TemporaryPath.CreateFolder();
        string path = Path.Combine(folder.FullName, backup.Name);
        await SaveAsync(path, overwrites: false, cancellationToken);
        await work(path);
    }
}
