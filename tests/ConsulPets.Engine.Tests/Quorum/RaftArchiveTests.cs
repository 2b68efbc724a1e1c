using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using ConsulPets.Engine.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

/// <summary>The archive of the Raft folder, which a repair saves if a server cannot take a snapshot.</summary>
public sealed class RaftArchiveTests : FakeClusterTest
{
    private static readonly Dictionary<string, byte[]> Unusable = new()
    {
        ["no output"] = [],
        ["text"] = "tar: not found"u8.ToArray(),
        ["no files"] = Compress(new byte[1024]),
        ["no log"] = Pack("raft/peers.info", "raft/snapshots/2-9-1/state.bin", "raft/wal/"),
        ["empty log"] = Compress(Tar(0, "raft/raft.db")),
        ["gzip ends in a file"] = Pack("raft/raft.db", "raft/snapshots/2-9-1/state.bin")[..^2000],
        ["gzip ends in its checksum"] = Pack("raft/raft.db")[..^5],
        ["wrong checksum"] = WithWrongChecksum(Pack("raft/raft.db")),
        ["tar ends in a file"] = Compress(Tar(4096, "raft/raft.db")[..2048]),
        ["tar ends after a file"] = Compress(Tar(4096, "raft/raft.db")[..^1024]),
    };

    private FakeSurvivors servers = null!;

    public static TheoryData<string> Faults => [.. Unusable.Keys];

    private string Folder => Directory.CreateDirectory(Path.Combine(Lab.Server.Folder, "saved")).FullName;

    /// <summary>Returns a compressed archive. A name that ends with a slash is a folder.</summary>
    internal static byte[] Pack(params string[] names) => Compress(Tar(4096, names));

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        servers = new FakeSurvivors(Lab, 42, 0, 0);
        Lab.Server.On("GET", ".*/v1/snapshot", 500, "cannot take snapshot now");
    }

    [Theory]
    [InlineData("raft/raft.db")]
    [InlineData("raft/wal/00000000000000000001-0000000000000000.wal")]
    public async Task Archive_with_either_log_store_is_saved(string log)
    {
        servers.Archive = Pack("raft/", log, "raft/peers.info");
        string path = await SaveAsync();
        Assert.Equal([path], Directory.GetFiles(Folder));
        Assert.Equal(servers.Archive, await File.ReadAllBytesAsync(path, Token));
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
        string tar = FormattableString.Invariant($"tar() {{ if [ \"$1\" = --version ]; then echo '{version}'; else return {code}; fi; }}");
        using Process shell = Process.Start("sh", ["-c", $"{tar}; {servers.LastScript}"]);
        await shell.WaitForExitAsync(Token);
        Assert.Equal(succeeds, shell.ExitCode == 0);
    }

    private static byte[] Tar(int size, params string[] names)
    {
        using var result = new MemoryStream();
        using (var tar = new TarWriter(result))
        {
            foreach (string name in names)
            {
                tar.WriteEntry(
                    name.EndsWith('/')
                        ? new GnuTarEntry(TarEntryType.Directory, name)
                        : new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(RandomNumberGenerator.GetBytes(size)) }
                );
            }
        }

        return result.ToArray();
    }

    private static byte[] Compress(byte[] content)
    {
        using var result = new MemoryStream();
        using (var gzip = new GZipStream(result, CompressionLevel.Fastest))
        {
            gzip.Write(content);
        }

        return result.ToArray();
    }

    private static byte[] WithWrongChecksum(byte[] gzip)
    {
        gzip[^8]++;
        return gzip;
    }

    private async Task<string> SaveAsync()
    {
        PetSetObservation set = await Lab.Cluster.Observer.ObserveAsync(await Lab.WorkloadAsync(), new ConsulQuestions(), Token);
        var data = new RaftFolder(Lab.Api, set.Workload, set.Pods[0]);
        return await new SurvivorSaver(Folder, TimeProvider.System).SaveAsync(Lab.Cluster.Agent(set.Workload, set.Pods[0]), data, Token);
    }
}
