using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ConsulPets.Sandbox.ConsulBinaries;

/// <summary>
/// The programs that HashiCorp publishes: an archive for each system and processor, and a file with their checksums.
/// </summary>
internal static class OfficialRelease
{
    /// <summary>Downloads a program, verifies its checksum, and returns its path.</summary>
    public static async Task<string> DownloadAsync(
        Uri site,
        string version,
        string folder,
        CancellationToken cancellationToken
    )
    {
        string system = GetSystemName();
        string processor = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        string archive = $"consul_{version}_{system}_{processor}.zip";
        using var client = new HttpClient(new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(5) })
        {
            Timeout = TimeSpan.FromMinutes(10),
        };
        string checksums = await client.GetStringAsync(
            new Uri(site, $"{version}/consul_{version}_SHA256SUMS"),
            cancellationToken
        );
        byte[] content = await client.GetByteArrayAsync(new Uri(site, $"{version}/{archive}"), cancellationToken);
        string checksum = Convert.ToHexStringLower(SHA256.HashData(content));
        if (!checksums.Contains($"{checksum}  {archive}", StringComparison.OrdinalIgnoreCase))
        {
            throw new InvalidDataException($"{archive} does not have its published checksum.");
        }

        string program = Path.Combine(folder, ConsulSearch.FileName);
        await using var zip = new ZipArchive(new MemoryStream(content));
        ZipArchiveEntry entry = zip.GetEntry(ConsulSearch.FileName)
            ?? throw new InvalidDataException($"{archive} does not contain {ConsulSearch.FileName}.");
        await entry.ExtractToFileAsync(program, cancellationToken);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(program, (UnixFileMode)0b111_101_101);
        }

        return program;
    }

    private static string GetSystemName()
    {
        if (OperatingSystem.IsWindows())
        {
            return "windows";
        }

        return OperatingSystem.IsMacOS() ? "darwin" : "linux";
    }
}
