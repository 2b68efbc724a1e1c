using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using ConsulPets.Sandbox.ConsulBinaries;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ConsulPets.Sandbox.Tests.ConsulBinaries;

public sealed class ConsulFinderTests : IDisposable
{
    // No program listens on port 9.
    private static readonly Uri Nowhere = new("http://127.0.0.1:9/");

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-test-").FullName;
    private readonly ConsulSearch search;

    public ConsulFinderTests() =>
        search = new ConsulSearch
        {
            Folders = [Path.Combine(folder, "bin"), Path.Combine(folder, "local")],
            Cache = Path.Combine(folder, "cache"),
            ReleaseSite = Nowhere,
        };

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [UnixFact]
    public async Task Programs_are_found_in_the_documented_order()
    {
        string old = Program("cache/1.8.7/consul", "Consul v1.8.7+dfsg1");
        Assert.Equal(old, await FindAsync(search));
        string cached = Program("cache/1.10.1/consul", "Consul v1.10.1");
        Assert.Equal(cached, await FindAsync(search));
        string onPath = Program("local/consul", "Consul v1.9.0");
        Program("bin/consul", "Vault v1.0.0");
        Assert.Equal(onPath, await FindAsync(search));
        string named = Program("named", "Consul v1.7.0");
        Assert.Equal(named, await FindAsync(search with { Program = named }));
        Assert.Equal(old, await FindAsync(search with { Version = "1.8.7" }));

        using var finder = new ConsulFinder(search with { Program = named });
        Assert.Equal(
            ["1.7.0", "1.9.0", "1.10.1", "1.8.7"],
            (await finder.FindAllAsync(CancellationToken.None)).Select(static binary => binary.Version)
        );
    }

    [UnixFact]
    public async Task A_named_program_that_is_not_Consul_is_an_error()
    {
        Program("bin/consul", "Consul v1.21.4");
        string vault = Program("vault", "Vault v1.0.0");
        InvalidOperationException failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            FindAsync(search with { Program = vault })
        );
        Assert.Contains(vault, failure.Message, StringComparison.Ordinal);
    }

    [UnixFact]
    public async Task The_official_release_is_downloaded_only_with_its_published_checksum()
    {
        byte[] archive = Archive("#!/bin/sh\necho Consul v1.20.3\n");
        await using WebApplication site = await PublishAsync(archive, SHA256.HashData(archive));
        using var finder = new ConsulFinder(search with { ReleaseSite = new Uri(site.Urls.First()) });
        Assert.Equal(
            new ConsulBinary("1.20.3", Path.Combine(search.Cache, "1.20.3", "consul")),
            await finder.FindAsync("1.20.3", CancellationToken.None)
        );
        Assert.Equal(["1.20.3"], Directory.GetFileSystemEntries(search.Cache).Select(Path.GetFileName));

        Directory.Delete(search.Cache, recursive: true);
        await using WebApplication changed = await PublishAsync(archive, SHA256.HashData([1]));
        using var careful = new ConsulFinder(search with { ReleaseSite = new Uri(changed.Urls.First()) });
        Assert.Null(await careful.FindAsync("1.20.3", CancellationToken.None));
        Assert.Empty(Directory.GetFileSystemEntries(search.Cache));
    }

    [Theory]
    [InlineData("latest")]
    [InlineData("1.20")]
    [InlineData("1.20.3/../..")]
    public async Task Only_exact_versions_are_downloaded(string version)
    {
        using var finder = new ConsulFinder(search);
        Assert.Null(await finder.FindAsync(version, CancellationToken.None));
        Assert.False(Directory.Exists(search.Cache));
    }

    private static async Task<string> FindAsync(ConsulSearch search)
    {
        using var finder = new ConsulFinder(search);
        return (await finder.FindAsync(CancellationToken.None)).Path;
    }

    private static byte[] Archive(string program)
    {
        using var bytes = new MemoryStream();
        using (var archive = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            using Stream entry = archive.CreateEntry("consul").Open();
            entry.Write(Encoding.UTF8.GetBytes(program));
        }

        return bytes.ToArray();
    }

    private static async Task<WebApplication> PublishAsync(byte[] archive, byte[] checksum)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        WebApplication site = builder.Build();
        string[] names =
        [
            .. new[] { "linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64" }.Select(static system =>
                $"consul_1.20.3_{system}.zip"
            ),
        ];
        site.MapGet("/1.20.3/consul_1.20.3_SHA256SUMS", () =>
            string.Concat(names.Select(name => $"{Convert.ToHexStringLower(checksum)}  {name}\n"))
        );
        site.MapGet("/1.20.3/{name}", (string name) =>
            names.Contains(name) ? Results.Bytes(archive) : Results.NotFound()
        );
        await site.StartAsync();
        return site;
    }

    // A shell writes the file: a program cannot start while this process, or a copy of it that another test forks, has
    // it open for writing.
    private string Program(string name, string output)
    {
        string path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using Process shell = Process.Start(
            "sh",
            ["-c", $"printf '#!/bin/sh\\necho \"{output}\"\\n' >'{path}'; chmod +x '{path}'"]
        );
        shell.WaitForExit();
        return path;
    }
}
