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

        return await UserFile.WriteAsync(
            path,
            overwrites: false,
            async temporary =>
            {
                using FileStream file = UserFile.CreateSecret(temporary);
                await data.CopyAsync(file, cancellationToken);
                file.Flush(flushToDisk: true);
                return await RaftArchive.FindProblemAsync(file, cancellationToken) is { } problem ? throw Invalid(server.Name, problem) : path;
            },
            ErrorId.SnapshotUnwritable,
            "Specify an existing folder that you can write to and that has enough space."
        );
    }

    private static ConsulPetsException Invalid(string server, string problem) =>
        new(
            ErrorId.SnapshotInvalid,
            $"The repair has not started, because the archive of the Raft folder of '{server}' cannot be used: {problem}.",
            Advice.Run("Retry. If the error persists, check the volume and the memory of the server. To check its Pod", $"kubectl describe pod {server}"),
            server
        );
}
