using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>Reads all keys of a folder, of a file with settings, or of an export.</summary>
internal static class KeySourceReader
{
    /// <param name="prefixText">The prefix as the user has typed it, or null.</param>
    /// <exception cref="ConsulPetsException">KeySourceInvalid, KeySourceUnreadable, InvalidArgument.</exception>
    public static KeySource Read(
        string path,
        string? prefixText,
        Action<string> onVerbose,
        CancellationToken cancellationToken
    )
    {
        var keys = new KeySourceBuilder(path, KeyImportRules.ParsePrefix(prefixText), cancellationToken);
        try
        {
            string realPath = FileKinds.GetRealPath(path);
            if (Directory.Exists(realPath))
            {
                new KeyFolderReader(realPath, keys, onVerbose).Read();
            }
            else if (IsYaml(path))
            {
                FileKinds.RequireRegularFile(realPath);
                new KeyYamlReader(keys).Read(realPath);
            }
            else
            {
                FileKinds.RequireRegularFile(realPath);
                new KeyJsonReader(keys).Read(realPath);
            }
        }
        catch (InvalidTextException exception)
        {
            throw UserFile.CreateReadError(ErrorId.KeySourceInvalid, path, "Save the file as UTF-8.", exception);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw CreateReadError(path, exception);
        }

        return keys.Build();
    }

    public static bool IsYaml(string path) => Path.GetExtension(path).ToLowerInvariant() is ".yaml" or ".yml";

    private static ConsulPetsException CreateReadError(string path, Exception exception)
    {
        const string Action = "Specify an existing folder, JSON file, or YAML file that you can read completely.";
        if (!Directory.Exists(path))
        {
            return UserFile.CreateReadError(ErrorId.KeySourceUnreadable, path, Action, exception);
        }

        string message = $"Cannot read the folder '{path}'. {exception.Message}";
        return new ConsulPetsException(ErrorId.KeySourceUnreadable, message, Action, path, exception);
    }
}
