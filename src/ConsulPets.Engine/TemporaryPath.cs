namespace ConsulPets.Engine;

/// <summary>
/// A file or folder that is deleted after its use, or when the process ends. Each temporary file of the module comes
/// from this class.
/// </summary>
internal sealed class TemporaryPath : IDisposable
{
    private TemporaryPath(string path)
    {
        FullName = path;
        ProcessEnd.Ending += DeleteAtProcessEnd;
    }

    public string FullName { get; }

    /// <summary>Creates a folder that only the current user can open.</summary>
    public static TemporaryPath CreateFolder() => new(Directory.CreateTempSubdirectory("consulpets-").FullName);

    /// <summary>Returns an unused name in the folder of a file, from which a rename is atomic.</summary>
    public static TemporaryPath Beside(string path) => new($"{path}.{Guid.NewGuid():n}");

    /// <summary>
    /// Creates a private file that the operating system deletes with its stream, also after SIGKILL. Prefer it if no
    /// path is needed.
    /// </summary>
    public static FileStream CreateStream(string? folder = null)
    {
        string path = Path.Combine(folder ?? Path.GetTempPath(), $"consulpets-{Guid.NewGuid():n}");
        if (OperatingSystem.IsWindows())
        {
            return UserFile.CreateSecret(path, FileOptions.DeleteOnClose);
        }

        // On Unix, DeleteOnClose needs a running process, but an open file needs no name.
        using var name = new TemporaryPath(path);
        return UserFile.CreateSecret(path);
    }

    public void Dispose()
    {
        Delete();
        ProcessEnd.Ending -= DeleteAtProcessEnd;
    }

    private void Delete()
    {
        if (Directory.Exists(FullName))
        {
            Directory.Delete(FullName, recursive: true);
        }
        else if (File.Exists(FullName))
        {
            File.Delete(FullName);
        }
    }

    // The command can create or rename a file in the folder meanwhile.
    private void DeleteAtProcessEnd()
    {
        for (int attempt = 0; attempt < 3; attempt++)
        {
            try
            {
                Delete();
                return;
            }
            catch (Exception exception) when (UserFile.IsFileError(exception))
            {
                // After the last attempt, nobody is left to receive an error.
            }
        }
    }
}
