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
    public async Task<string> SnapshotAsync(ConsulClient server, CancellationToken cancellationToken)
    {
        ConsulSnapshot saved = await SnapshotFile.SaveAsync(
            PathOf(server.Name, "snap"),
            overwrites: false,
            file => server.SaveSnapshotAsync(stale: true, file, null, cancellationToken),
            cancellationToken
        );
        return saved.Path;
    }

    /// <summary>
    /// Saves the Raft folder. This computer compresses it, because the server can have a low CPU limit, or no gzip.
    /// </summary>
    public Task<RaftArchive> ArchiveAsync(string server, RaftFolder data, CancellationToken cancellationToken)
    {
        string path = PathOf(server, "raft.tar.gz");
        return UserFile.WriteAsync(
            path,
            overwrites: false,
            async temporary =>
            {
                using FileStream file = UserFile.CreateSecret(temporary);
                await using (var gzip = new GZipStream(file, CompressionLevel.Fastest, leaveOpen: true))
                {
                    await data.CopyAsync(gzip, cancellationToken);
                }

                file.Flush(flushToDisk: true);
                return await RaftArchive.ReadAsync(server, path, file, cancellationToken);
            },
            ErrorId.SnapshotUnwritable,
            "Specify an existing folder that you can write to and that has enough space."
        );
    }

    private string PathOf(string server, string extension) =>
        Path.Combine(
            folder,
            $"{server}-{clock.GetUtcNow().ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture)}.{extension}"
        );
}
