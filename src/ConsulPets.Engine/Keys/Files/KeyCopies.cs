using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ConsulPets.Engine.Snapshots;

namespace ConsulPets.Engine.Keys;

/// <summary>The exports that keep what an import overwrites or deletes below one prefix of a target.</summary>
/// <param name="requestedPath">A new file or a folder. Null for a folder of the current user.</param>
internal sealed class KeyCopies(DataSource target, string? prefix, string? requestedPath)
{
    private const int KeptCopies = 10;
    private const string PathAdvice =
        "Specify a new file or a folder with -PreviousPath. To import without a copy, use -SkipCopy.";

    private readonly string fileStart = GetFileStart(target, prefix);

    public string Destination { get; } = requestedPath ?? SnapshotFile.UserFolder;

    private bool IsFolder =>
        requestedPath is null || Path.EndsInDirectorySeparator(requestedPath) || Directory.Exists(requestedPath);

    /// <exception cref="ConsulPetsException">InvalidArgument, OutFileExists.</exception>
    public void CheckDestination()
    {
        if (File.Exists(Destination))
        {
            throw CreateError(ErrorId.OutFileExists, $"The file '{Destination}' already exists.");
        }

        if (!IsFolder && KeySourceReader.IsYaml(Destination))
        {
            throw CreateError(ErrorId.InvalidArgument, $"The copy is JSON, but '{Destination}' would be read as YAML.");
        }
    }

    /// <summary>Writes a file that only its owner can read.</summary>
    /// <returns>The path of the file, and the number of its keys.</returns>
    /// <exception cref="ConsulPetsException">OutFileUnwritable, and the errors of the keys.</exception>
    public async Task<(string Path, int Count)> SaveAsync(IAsyncEnumerable<KeyEntry> keys)
    {
        // With milliseconds, the names keep their order even if a script imports several times in a second.
        string time = DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmssfff'Z'", CultureInfo.InvariantCulture);
        string path = IsFolder ? Path.Combine(Destination, $"{fileStart}{time}.json") : Destination;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            return (path, await KeyExport.WriteAsync(path, overwrites: false, keys));
        }
        catch (Exception exception)
            when (exception is ConsulPetsException { ErrorId: ErrorId.OutFileUnwritable }
                || UserFile.IsFileError(exception)
            )
        {
            throw CreateError(ErrorId.OutFileUnwritable, exception.Message);
        }
    }

    /// <summary>Deletes the target's oldest copies. It deletes nothing in a folder that the user has chosen.</summary>
    /// <param name="newPath">The copy that stays, even if the clock was set back.</param>
    public void DeleteOldCopies(string newPath, Action<string> onVerbose)
    {
        if (requestedPath is not null)
        {
            return;
        }

        try
        {
            IEnumerable<string> earlierCopies = Directory
                .GetFiles(Destination, $"{fileStart}*Z.json")
                .Where(path => path != newPath)
                .OrderDescending(StringComparer.Ordinal);
            foreach (string path in earlierCopies.Skip(KeptCopies - 1))
            {
                File.Delete(path);
            }
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            onVerbose($"cannot delete an old copy: {exception.Message}");
        }
    }

    // Pet sets in different clusters often have the same name.
    private static string GetFileStart(DataSource target, string? prefix)
    {
        string identity = $"{target.Cluster?.Api.Connection.Server} {target.Name} {prefix?.Trim('/')}";
        string hash = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 4);
        string name = target.Set is { Workload: var set } ? $"{set.Namespace}-{set.Name}" : "address";
        return $"{name}-{hash.ToLowerInvariant()}-keys-";
    }

    private ConsulPetsException CreateError(ErrorId id, string problem) =>
        new(
            id,
            $"Cannot save a copy of the keys before the import. {problem} Nothing was changed.",
            PathAdvice,
            Destination
        );
}
