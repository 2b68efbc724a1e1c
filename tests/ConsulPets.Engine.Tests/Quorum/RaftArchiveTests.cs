using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using ConsulPets.Engine.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

/// <summary>The archive of the Raft folder, which a repair saves before anything else.</summary>
public sealed class RaftArchiveTests : FakeClusterTest
{
    private static readonly Dictionary<string, byte[]> Unusable = new()
    {
        ["no output"] = [],
        ["text"] = "tar: not found"u8.ToArray(),
        ["no files"] = new byte[1024],
        ["no log"] = Pack("raft/peers.info", "raft/snapshots/2-9-1/state.bin", "raft/wal/"),
        ["empty log"] = Tar([], "raft/raft.db"),
        ["tar ends in a file"] = Pack("raft/raft.db")[..2048],
        ["tar ends after a file"] = Pack("raft/raft.db")[..^1024],
    };

    private FakeSurvivors servers = null!;

    public static TheoryData<string> Faults => [.. Unusable.Keys];

    private string Folder => Directory.CreateDirectory(Path.Combine(Lab.Server.Folder, "saved")).FullName;

    /// <summary>Returns an archive whose files name a proxy. A name that ends with a slash is a folder.</summary>
    internal static byte[] Pack(params string[] names) => Tar([.. new byte[4096], .. "connect-proxy"u8], names);

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        servers = new FakeSurvivors(Lab, 42, 0, 0);
    }

    [Theory]
    [InlineData("raft/raft.db")]
    [InlineData("raft/wal/00000000000000000001-0000000000000000.wal")]
    public async Task Archive_with_either_log_store_is_saved(string log)
    {
        servers.Archive = Pack("raft/", log, "raft/peers.info");
        RaftArchive archive = await SaveAsync();
        Assert.Equal([archive.Path], Directory.GetFiles(Folder));
        using var gzip = new GZipStream(File.OpenRead(archive.Path), CompressionMode.Decompress);
        byte[] content = new byte[archive.Bytes];
        await gzip.ReadExactlyAsync(content, Token);
        Assert.Equal(servers.Archive, content);
    }

    [Theory]
    [InlineData(0, "Native\u00c3", true)]
    [InlineData(0, "Native\u00c2", false)]
    [InlineData(32_730, "service-intentions", true)]
    public async Task Mesh_write_is_found_anywhere_in_the_log(int position, string text, bool isMesh)
    {
        servers.Archive = Tar(
            [.. new byte[position], .. Encoding.Latin1.GetBytes(text), .. new byte[100_000]],
            "raft/raft.db"
        );
        Assert.Equal(isMesh, (await SaveAsync()).HasMeshWrites);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task Unusable_archive_is_an_error_and_leaves_no_file(string fault)
    {
        servers.Archive = Unusable[fault];
        await FailsAsync(ErrorId.SnapshotInvalid, SaveAsync);
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [LinuxTheory]
    [InlineData("tar (GNU tar) 1.34", 1, true)]
    [InlineData("tar (GNU tar) 1.34", 2, false)]
    [InlineData("tar (busybox) 1.37.0", 0, true)]
    [InlineData("tar (busybox) 1.37.0", 1, false)]
    [InlineData("tar (busybox) 1.37.0", 137, false)]
    public async Task Exit_code_1_is_harmless_only_for_GNU_tar(string version, int code, bool succeeds)
    {
        await SaveAsync();
        string tar = FormattableString.Invariant(
            $"tar() {{ if [ \"$1\" = --version ]; then echo '{version}'; else return {code}; fi; }}"
        );
        using Process shell = Process.Start("sh", ["-c", $"{tar}; {servers.LastScript}", Folder]);
        await shell.WaitForExitAsync(Token);
        Assert.Equal(succeeds, shell.ExitCode == 0);
    }

    internal static byte[] Tar(byte[] content, params string[] names)
    {
        using var result = new MemoryStream();
        using (var tar = new TarWriter(result))
        {
            foreach (string name in names)
            {
                tar.WriteEntry(
                    name.EndsWith('/')
                        ? new GnuTarEntry(TarEntryType.Directory, name)
                        : new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) }
                );
            }
        }

        return result.ToArray();
    }

    private async Task<RaftArchive> SaveAsync()
    {
        PetSetObservation set = await Lab.Cluster.Observer.ObserveAsync(
            await Lab.WorkloadAsync(),
            new ConsulReadOptions(),
            Token
        );
        var data = new RaftFolder(Lab.Api, set.Workload, set.Pods[0]);
        return await new SurvivorSaver(Folder, TimeProvider.System).SaveArchiveAsync(set.Pods[0].Name, data, Token);
    }
}
