using System.Globalization;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Quorum;

/// <summary>Saves what a server without a leader has: a snapshot or, if it restarted since it had a leader, its Raft folder.</summary>
/// <param name="folder">A folder on this computer.</param>
internal sealed class SurvivorSaver(string folder, TimeProvider clock)
{
    /// <returns>The path of the file. Only the current user can read it.</returns>
    public async Task<string> SaveAsync(ConsulClient server, RaftFolder data, CancellationToken cancellationToken)
    {
        string time = clock.GetUtcNow().ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string path = Path.Combine(folder, $"{server.Name}-{time}");
        try
        {
            ConsulSnapshot saved = await SnapshotFile.SaveAsync(
                $"{path}.snap",
                overwrites: false,
                file => server.SaveSnapshotAsync(stale: true, file, null, cancellationToken),
                cancellationToken
            );
            return saved.Path;
        }
        catch (ConsulPetsException exception) when (exception is { EndsCommand: false, ErrorId: not (ErrorId.SnapshotUnwritable or ErrorId.SnapshotExists) })
        {
            path += ".raft.tar.gz";
        }

        try
        {
            using FileStream file = UserFile.CreateSecret(path);
            await data.CopyAsync(file, cancellationToken);
            file.Flush(flushToDisk: true);
            return path;
        }
        catch
        {
            File.Delete(path);
            throw;
        }
    }
}
