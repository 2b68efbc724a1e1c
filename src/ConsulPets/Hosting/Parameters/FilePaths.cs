using System.Management.Automation;

namespace ConsulPets.Hosting;

/// <summary>Turns PowerShell's paths into those of files. Only the pipeline thread can call these methods.</summary>
internal static class FilePaths
{
    /// <summary>Returns the full path of a file, which does not have to exist.</summary>
    public static string Resolve(SessionState session, string path)
    {
        string fullPath = session.Path.GetUnresolvedProviderPathFromPSPath(path, out ProviderInfo provider, out _);
        if (provider.Name == "FileSystem")
        {
            return fullPath;
        }

        throw ErrorRecords.InvalidArgument(
            $"The location of '{path}' is not in the file system, but in the provider {provider.Name}.",
            "Specify the full path of a file, or change to a folder with Set-Location.",
            path
        );
    }

    /// <summary>Refuses to replace a folder, or to replace a file without -Force. Any thread can call this.</summary>
    public static void RequireNew(string? fullPath, bool force)
    {
        if (Directory.Exists(fullPath) || (File.Exists(fullPath) && !force))
        {
            throw new ConsulPetsException(
                ErrorId.OutFileExists,
                $"'{fullPath}' already exists.",
                "Specify a new file, or use -Force to replace a file.",
                fullPath
            );
        }
    }

    /// <summary>
    /// Returns the full paths of the files that match a wildcard. A path without wildcards does not have to exist.
    /// </summary>
    public static string[] Match(SessionState session, string path, bool isLiteral)
    {
        string fullPath = Resolve(session, path);
        return isLiteral || !WildcardPattern.ContainsWildcardCharacters(path)
            ? [fullPath]
            : [.. session.Path.GetResolvedProviderPathFromPSPath(path, out _)];
    }
}
