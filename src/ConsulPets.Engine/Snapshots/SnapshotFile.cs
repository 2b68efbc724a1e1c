using System.Globalization;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>Snapshots on this computer.</summary>
internal static class SnapshotFile
{
    /// <summary>Opens a snapshot file for reading.</summary>
    /// <exception cref="ConsulPetsException">SnapshotUnreadable.</exception>
    public static FileStream Open(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, UserFile.BufferBytes);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            string? backupHint = Path.HasExtension(path)
                ? null
                : " For the backups of a pet set, use Get-ConsulBackup.";
            throw UserFile.CreateReadError(
                ErrorId.SnapshotUnreadable,
                path,
                $"Specify a snapshot file that you can read.{backupHint}",
                exception
            );
        }
    }

    /// <summary>Reads and verifies a snapshot file.</summary>
    /// <exception cref="ConsulPetsException">SnapshotUnreadable.</exception>
    public static async Task<SnapshotContent> ReadAsync(string path, CancellationToken cancellationToken)
    {
        using FileStream file = Open(path);
        return await SnapshotReader.ReadAsync(file, cancellationToken);
    }

    /// <summary>
    /// The folder for safety copies. The current folder can be read-only, or a checkout that a pipeline publishes.
    /// </summary>
    public static string UserFolder =>
        Path.GetFullPath(
            Path.Combine(
                Environment.GetFolderPath(
                    Environment.SpecialFolder.LocalApplicationData,
                    Environment.SpecialFolderOption.DoNotVerify
                ),
                "ConsulPets",
                "snapshots"
            )
        );

    /// <summary>Creates a default folder.</summary>
    /// <param name="parameter">The parameter that selects another folder.</param>
    /// <exception cref="ConsulPetsException">SnapshotUnwritable.</exception>
    public static void CreateFolder(string folder, string parameter)
    {
        try
        {
            Directory.CreateDirectory(folder);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw new ConsulPetsException(
                ErrorId.SnapshotUnwritable,
                $"Cannot create the folder '{folder}' for a copy of the data. {exception.Message}",
                $"Specify a folder that you can write to with -{parameter}.",
                folder,
                exception
            );
        }
    }

    /// <summary>
    /// Returns the path for a new snapshot. In an existing folder, the file gets the name and the time.
    /// </summary>
    public static string ResolvePath(string path, string name) =>
        Directory.Exists(path) ? GetTimestampedPath(Path.Combine(path, $"{name}.snap"), DateTime.UtcNow) : path;

    /// <summary>Returns a path that no file has, with a time before its extension.</summary>
    public static string GetTimestampedPath(string path, DateTime utc)
    {
        string time = utc.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string candidatePath = $"{Path.ChangeExtension(path, null)}-{time}{Path.GetExtension(path)}";
        return File.Exists(candidatePath) ? GetTimestampedPath(path, utc.AddSeconds(1)) : candidatePath;
    }

    /// <summary>
    /// Saves a snapshot that only the current user can read. The file gets its name after the snapshot was verified.
    /// </summary>
    /// <param name="receive">
    /// Writes the snapshot to the stream. Returns the index that it must have, or null if that is unknown.
    /// </param>
    /// <exception cref="ConsulPetsException">
    /// SnapshotExists, SnapshotInvalid, SnapshotUnwritable, and the errors of <paramref name="receive"/>.
    /// </exception>
    public static async Task<ConsulSnapshot> SaveAsync(
        string path,
        bool overwrites,
        Func<Stream, Task<long?>> receive,
        CancellationToken cancellationToken
    )
    {
        if (!overwrites && File.Exists(path))
        {
            throw new ConsulPetsException(
                ErrorId.SnapshotExists,
                $"The file '{path}' already exists.",
                "Specify another path, or use -Force to replace the file.",
                path
            );
        }

        return await UserFile.WriteAsync(
            path,
            overwrites,
            async temporaryPath =>
            {
                using FileStream file = UserFile.CreateSecret(temporaryPath);
                long? expectedIndex = await receive(file);
                file.Flush(flushToDisk: true);
                file.Position = 0;
                SnapshotContent content = await SnapshotReader.ReadAsync(file, cancellationToken);
                if (content.Problem is not null)
                {
                    throw CreateInvalidError(content.Problem, path);
                }

                if (expectedIndex is not null && expectedIndex != content.Index)
                {
                    throw CreateInvalidError("its index differs from the one that the server reported", path);
                }

                return content.ToSnapshot(path, file.Length);
            },
            ErrorId.SnapshotUnwritable,
            "Specify a file in an existing folder that you can write to and that has enough space."
        );
    }

    private static ConsulPetsException CreateInvalidError(string problem, string path) =>
        new(
            ErrorId.SnapshotInvalid,
            $"The snapshot that arrived cannot be used: {problem}.",
            Advice.UnknownCause,
            path
        );
}
