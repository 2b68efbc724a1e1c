using System.ComponentModel;
using System.Text.RegularExpressions;
using ConsulPets.Sandbox.Hosting;

namespace ConsulPets.Sandbox.ConsulBinaries;

/// <summary>
/// Finds Consul programs in this order: the named program, PATH, the cache, the official release, Debian's package.
/// A program counts only if it runs and prints its version.
/// </summary>
internal sealed partial class ConsulFinder(ConsulSearch search, Action<string>? progress = null) : IDisposable
{
    private const string VersionPattern = @"[0-9]+\.[0-9]+\.[0-9]+(?:-(?:alpha|beta|rc)\.?[0-9]*)?";

    private readonly SemaphoreSlim downloadLock = new(1);

    /// <summary>Returns the preferred program. Downloads one if this machine has none.</summary>
    /// <exception cref="InvalidOperationException">No program can be found or downloaded.</exception>
    public async Task<ConsulBinary> FindAsync(CancellationToken cancellationToken) =>
        (await FindAllAsync(cancellationToken))[0];

    /// <summary>
    /// Returns one program for each version on this machine, the preferred program first. Downloads one if this machine
    /// has none.
    /// </summary>
    /// <exception cref="InvalidOperationException">No program can be found or downloaded.</exception>
    public async Task<IReadOnlyList<ConsulBinary>> FindAllAsync(CancellationToken cancellationToken)
    {
        IEnumerable<string> paths = search
            .Folders.Select(static folder => Path.Combine(folder, ConsulSearch.FileName))
            .Concat(ListCachedPrograms());
        ConsulBinary?[] probeResults = await Task.WhenAll(paths.Select(path => ProbeAsync(path, cancellationToken)));
        ConsulBinary[] binaries = [.. probeResults.OfType<ConsulBinary>()];
        ConsulBinary preferredBinary = await ChooseOrDownloadAsync(binaries, cancellationToken);
        return [.. binaries.Prepend(preferredBinary).DistinctBy(static binary => binary.Version)];
    }

    /// <summary>
    /// Returns the program of one exact version from the cache or the official release, or null if it is not available.
    /// </summary>
    public async Task<ConsulBinary?> FindAsync(string version, CancellationToken cancellationToken)
    {
        // The version comes from the tag of an image and becomes part of a path and an address.
        if (!ExactVersion().IsMatch(version))
        {
            return null;
        }

        await downloadLock.WaitAsync(cancellationToken);
        try
        {
            return await ProbeAsync(GetCachePath(version), cancellationToken)
                ?? await DownloadAsync(CreateReleaseDownloader(version), cancellationToken);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            progress?.Invoke($"Cannot download Consul {version}: {exception.Message}");
            return null;
        }
        finally
        {
            downloadLock.Release();
        }
    }

    public void Dispose() => downloadLock.Dispose();

    private async Task<ConsulBinary> ChooseOrDownloadAsync(ConsulBinary[] binaries, CancellationToken cancellationToken)
    {
        if (search.Program is not null)
        {
            return await ProbeAsync(search.Program, cancellationToken)
                ?? throw new InvalidOperationException(
                    $"'{search.Program}' is not a Consul program that runs on this machine."
                );
        }

        ConsulBinary? match = binaries.FirstOrDefault(binary =>
            search.Version is null || binary.Version == search.Version
        );
        return match ?? await DownloadAsync(cancellationToken);
    }

    private static async Task<ConsulBinary?> ProbeAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            string output = File.Exists(path)
                ? await ExternalProgram.RunAsync(path, ["version"], cancellationToken)
                : string.Empty;
            Match match = PrintedVersion().Match(output);
            return match.Success ? new ConsulBinary(match.Groups[1].Value, Path.GetFullPath(path)) : null;
        }
        catch (Exception exception) when (exception is IOException or Win32Exception)
        {
            return null;
        }
    }

    private async Task<ConsulBinary> DownloadAsync(CancellationToken cancellationToken)
    {
        var sources = new Dictionary<string, Func<string, CancellationToken, Task<string>>>
        {
            ["the official release"] = CreateReleaseDownloader(search.Version ?? ConsulRelease.Version),
        };
        if (search.Version is null or DebianPackage.Version)
        {
            sources["Debian's package"] = DebianPackage.DownloadAsync;
        }

        string failures = string.Empty;
        foreach ((string name, Func<string, CancellationToken, Task<string>> download) in sources)
        {
            try
            {
                progress?.Invoke($"Downloading Consul from {name}.");
                return await DownloadAsync(download, cancellationToken);
            }
            catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
            {
                failures += $"{Environment.NewLine}Cannot use {name}: {exception.Message}";
            }
        }

        throw new InvalidOperationException(
            $"Cannot find Consul. Install it, or set CONSUL_BINARY to the path of a Consul program.{failures}"
        );
    }

    // Several processes may download at once. Each moves a complete program to its final place.
    private async Task<ConsulBinary> DownloadAsync(
        Func<string, CancellationToken, Task<string>> download,
        CancellationToken cancellationToken
    )
    {
        string folder = Directory.CreateDirectory(Path.Combine(search.Cache, $"download-{Guid.NewGuid():n}")).FullName;
        try
        {
            string program = await download(folder, cancellationToken);
            ConsulBinary binary = await ProbeAsync(program, cancellationToken)
                ?? throw new IOException("The program does not run on this machine.");
            string cachePath = GetCachePath(binary.Version);
            Directory.CreateDirectory(Path.GetDirectoryName(cachePath)!);
            File.Move(program, cachePath, overwrite: true);
            return binary with { Path = cachePath };
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private Func<string, CancellationToken, Task<string>> CreateReleaseDownloader(string version) =>
        (folder, cancellationToken) =>
            ConsulBinaries.OfficialRelease.DownloadAsync(search.ReleaseSite, version, folder, cancellationToken);

    private string GetCachePath(string version) => Path.Combine(search.Cache, version, ConsulSearch.FileName);

    private IEnumerable<string> ListCachedPrograms()
    {
        if (!Directory.Exists(search.Cache))
        {
            return [];
        }

        return Directory
            .GetDirectories(search.Cache)
            .Select(static folder => Path.GetFileName(folder))
            .Where(static version => ExactVersion().IsMatch(version))
            .OrderByDescending(static version => System.Version.Parse(version.Split('-')[0]))
            .Select(GetCachePath);
    }

    // A distribution adds its own suffix: "Consul v1.8.7+dfsg1".
    [GeneratedRegex($@"\AConsul v?({VersionPattern})")]
    private static partial Regex PrintedVersion();

    [GeneratedRegex($@"\A{VersionPattern}\z")]
    private static partial Regex ExactVersion();
}
