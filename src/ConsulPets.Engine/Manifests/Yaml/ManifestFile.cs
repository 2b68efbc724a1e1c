using System.Text;

namespace ConsulPets.Engine.Manifests;

internal static class ManifestFile
{
    // A character has at most four bytes.
    private const int MaxFileSize = 4 * UserFile.MaxLength;

    /// <summary>Returns the text of a file.</summary>
    /// <exception cref="ConsulPetsException">ManifestUnreadable, ManifestTooLarge, ManifestInvalid.</exception>
    public static async Task<string> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Length > MaxFileSize)
            {
                throw new ManifestErrors(path).CreateTooLargeError(
                    FormattableString.Invariant($"The file has {file.Length} bytes, and the limit is {MaxFileSize}")
                );
            }

            return await Task.Run(() => UserFile.ReadText(path, MaxFileSize), cancellationToken);
        }
        catch (InvalidTextException exception)
        {
            throw UserFile.CreateReadError(
                ErrorId.ManifestInvalid,
                path,
                "Specify a YAML or JSON file that is saved as UTF-8.",
                exception
            );
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw UserFile.CreateReadError(
                ErrorId.ManifestUnreadable,
                path,
                "Specify an existing YAML or JSON file.",
                exception
            );
        }
    }

    /// <summary>Writes a file. If writing fails, an existing file stays as it is.</summary>
    /// <param name="isSecret">Whether only the current user can read the file.</param>
    public static Task WriteAsync(
        string path,
        string text,
        bool createsFolder,
        bool isSecret,
        CancellationToken cancellationToken
    )
    {
        return UserFile.WriteAsync(
            path,
            overwrites: true,
            WriteAsync,
            ErrorId.ManifestUnwritable,
            "Specify a file in an existing folder to which you can write."
        );

        async Task<bool> WriteAsync(string temporaryPath)
        {
            if (createsFolder)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            }

            using FileStream file = isSecret ? UserFile.CreateSecret(temporaryPath) : File.Create(temporaryPath);
            await file.WriteAsync(Encoding.UTF8.GetBytes(text), cancellationToken);
            return true;
        }
    }
}
