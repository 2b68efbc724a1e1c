using System.Globalization;
using System.IO.Compression;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Quorum;

/// <summary>Saves what a server without a leader has. Only the current user can read the files.</summary>
/// <param name="folder">A folder on this computer.</param>
internal sealed class SurvivorSaver(string folder, TimeProvider clock)
{
    /// <summary>
    /// Saves a snapshot, and returns its path. A server that has restarted since it had a leader refuses.
    /// </summary>
    public async Task<string> SaveSnapshotAsync(ConsulClient server, CancellationToken cancellationToken)
    {
        ConsulSnapshot snapshot = await SnapshotFile.SaveAsync(
            BuildPath(server.Name, "snap"),
            overwrites: false,
            file => server.SaveSnapshotAsync(stale: true, file, null, cancellationToken),
            cancellationToken
        );
        return snapshot.Path;
    }

    /// <summary>
    /// Saves the Raft folder. This computer compresses it, because the server can have a low CPU limit, or no gzip.
    /// </summary>
    public Task<RaftArchive> SaveArchiveAsync(string server, RaftFolder raftFolder, CancellationToken cancellationToken)
    {
        string path = BuildPath(server, "raft.tar.gz");
        return UserFile.WriteAsync(
            path,
            overwrites: false,
            async temporaryPath =>
            {
                using FileStream file = UserFile.CreateSecret(temporaryPath);
                await using (var gzip = new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true))
                {
                    await raftFolder.CopyAsync(gzip, cancellationToken);
                }

                file.Flush(flushToDisk: true);
                return await RaftArchive.ReadAsync(server, path, file, cancellationToken);
            },
            ErrorId.SnapshotUnwritable,
            "Specify an existing folder that you can write to and that has enough space."
        );
    }

    private string BuildPath(string server, string extension)
    {
        string timestamp = clock.GetUtcNow().ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        return Path.Combine(folder, $"{server}-{timestamp}.{extension}");
    }
}
