using System.Formats.Tar;

namespace ConsulPets.Engine.Keys;

/// <summary>Finds out what is behind a path, without opening it.</summary>
internal static class FileKinds
{
    // Linux has the same limit.
    private const int MaxLinks = 40;

    /// <summary>Returns a full path in which no part is a link. .NET resolves only the last part.</summary>
    /// <exception cref="IOException">The links form a loop.</exception>
    public static string GetRealPath(string fullPath)
    {
        int linkCount = 0;
        return Resolve(string.Empty, fullPath);

        string Resolve(string folder, string path)
        {
            string root = Path.GetPathRoot(path) ?? string.Empty;
            string current = root.Length > 0 ? root : folder;
            char[] separators = [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar];
            foreach (string part in path[root.Length..].Split(separators, StringSplitOptions.RemoveEmptyEntries))
            {
                string next = Path.GetFullPath(Path.Join(current, part));
                string? target = new FileInfo(next).LinkTarget;
                if (target is not null && ++linkCount > MaxLinks)
                {
                    throw new IOException($"The links of '{fullPath}' form a loop.");
                }

                current = target is null ? next : Resolve(current, target);
            }

            return current;
        }
    }

    /// <summary>Refuses a named pipe or a device, because a read can wait forever.</summary>
    /// <exception cref="IOException">The file does not exist, or is not a regular file.</exception>
    public static void RequireRegularFile(string realPath)
    {
        if (new FileInfo(realPath).Length > 0)
        {
            return;
        }

        // Such a file has no length. In .NET, only an archive reveals how it differs from an empty file.
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            writer.WriteEntry(realPath, "file");
        }

        archive.Position = 0;
        using var reader = new TarReader(archive);
        if (reader.GetNextEntry()?.EntryType != TarEntryType.RegularFile)
        {
            throw new IOException($"'{realPath}' is a pipe or a device, and not a regular file.");
        }
    }
}
