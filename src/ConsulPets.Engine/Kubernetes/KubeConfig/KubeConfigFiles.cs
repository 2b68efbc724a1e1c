using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>The places in which kubectl looks for kubeconfig files.</summary>
internal static partial class KubeConfigFiles
{
    /// <summary>
    /// Returns the full paths in a value of $KUBECONFIG. On Windows, quotation marks protect a semicolon (Go's
    /// filepath.SplitList).
    /// </summary>
    public static string[] ParseList(string? list, bool isWindows)
    {
        IEnumerable<string> paths = isWindows
            ? WindowsEntry()
                .Matches(list ?? string.Empty)
                .Select(static entry => entry.Value.Replace("\"", null, StringComparison.Ordinal))
            : list?.Split(':') ?? [];
        return
        [
            .. paths
                .Select(static path => path.Trim())
                .Where(static path => path.Length > 0)
                .Select(UserFile.FullPath)
                .Distinct(),
        ];
    }

    /// <summary>
    /// Returns the file in the first home folder that has one (client-go, util/homedir). If none has, returns all
    /// candidates.
    /// </summary>
    public static string[] FindInHome(bool isWindows)
    {
        List<string?> homes = [FindVariable("HOME")];
        if (isWindows)
        {
            if (FindVariable("HOMEDRIVE") is { } drive && FindVariable("HOMEPATH") is { } folder)
            {
                homes.Add(drive + folder);
            }

            homes.Add(FindVariable("USERPROFILE"));
        }

        string[] files =
        [
            .. homes
                .OfType<string>()
                .DefaultIfEmpty(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile))
                .Select(static home => UserFile.FullPath(Path.Combine(home, ".kube", "config")))
                .Distinct(),
        ];
        return Array.Find(files, Path.Exists) is { } existingFile ? [existingFile] : files;

        static string? FindVariable(string name) =>
            Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
    }

    [GeneratedRegex("""(?:"[^"]*"?|[^;"])+""", RegexOptions.CultureInvariant)]
    private static partial Regex WindowsEntry();
}
