using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class SnapshotReaderTests
{
    private const string WrongState = "the checksum of state.bin is wrong";

    private static readonly byte[] Recorded = File.ReadAllBytes(
        Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap")
    );

    [Fact]
    public async Task Content_is_what_consul_snapshot_inspect_reports()
    {
        SnapshotContent content = await ReadAsync(Recorded);
        Assert.Null(content.Problem);
        Assert.Equal(
            (28, 3, "dc1", new Version(1, 22, 0)),
            (content.Index, content.Term, content.Datacenter, content.ConsulVersion)
        );
        Assert.Equal(DateTimeOffset.FromUnixTimeMilliseconds(1797517664270), content.Time);
        Assert.Equal(["consul-0", "consul-1", "consul-2"], content.Servers.Order());
        Assert.Equal(3, content.Services);
        Assert.Equal(
            "Register 9, KVS 1, Autopilot 1, ConnectCA 1, ConnectCAProviderState 1, ConnectCAConfig 1, "
                + "Index 21, ChunkingState 1, FederationState 1, SystemMetadata 3",
            string.Join(
                ", ",
                content
                    .Records.OrderBy(static pair => pair.Key)
                    .Select(static pair => $"{SnapshotRecordType.GetName(pair.Key)} {pair.Value}")
            )
        );
    }

    [Fact]
    public async Task Settings_of_the_mesh_CA_have_the_same_hashes_as_in_the_API()
    {
        var api = JsonElement.Parse("""{"Provider":"consul","Config":{"leaf_cert_ttl":"72h","PrivateKey":""}}""");

        MeshCASettings saved = (await ReadAsync(Recorded)).CASettings!;

        Assert.Equal("consul", saved.Provider);
        Assert.Contains(Assert.Single(MeshCAJson.ParseSettings(api)!.Hashes), saved.Hashes);
    }

    [Fact]
    public async Task Truncated_snapshot_is_incomplete_wherever_it_ends()
    {
        for (int length = 0; length < Recorded.Length; length += 13)
        {
            Assert.True(
                (await ReadAsync(Recorded[..length])).Problem is not null,
                $"{length} of {Recorded.Length} bytes are accepted"
            );
        }
    }

    [Theory]
    [InlineData("meta.json", "the checksum of meta.json is wrong")]
    [InlineData("state.bin", WrongState)]
    public async Task Changed_file_has_a_wrong_checksum(string file, string problem)
    {
        byte[] changed = Repack(
            (name, content) =>
            {
                if (name == file)
                {
                    // A digit stays a digit, so the file can still be parsed.
                    int digit = content.AsSpan().LastIndexOfAnyInRange((byte)'1', (byte)'8');
                    content[digit]++;
                }

                return content;
            }
        );
        Assert.Equal(problem, (await ReadAsync(changed)).Problem);
    }

    [Fact]
    public async Task Missing_file_makes_it_incomplete()
    {
        foreach (string file in (string[])["meta.json", "state.bin", "SHA256SUMS"])
        {
            Assert.Equal(
                "it is incomplete",
                (await ReadAsync(Repack((name, content) => name == file ? null : content))).Problem
            );
        }
    }

    [Fact]
    public async Task Padding_of_an_ordinary_tar_program_is_reported()
    {
        Assert.Null((await ReadAsync(Repack((_, content) => content))).Problem);
        string? problem = (await ReadAsync(Repack((_, content) => content, padding: 512))).Problem;
        Assert.Equal("it is damaged (it was repacked with another program)", problem);
    }

    [Fact]
    public async Task Output_of_a_health_check_can_contain_control_characters()
    {
        SnapshotContent content = await ReadAsync(
            ChangeState(static state => state.Replace("Agent alive", "\u001b[32mAgent ", StringComparison.Ordinal))
        );
        Assert.Equal((WrongState, 3), (content.Problem, content.Services));
    }

    [Fact]
    public async Task Services_of_a_cluster_peer_do_not_decide_the_datacenter()
    {
        // The first record is a node. "\u00a0" is an empty text, and "\u00a1" starts one with a character.
        var peer = new Regex("dc1(.*?PeerName)\u00a0", RegexOptions.Singleline);
        SnapshotContent content = await ReadAsync(ChangeState(state => peer.Replace(state, "dc2$1\u00a1p", 1)));
        Assert.Equal((WrongState, "dc1"), (content.Problem, content.Datacenter));
    }

    [Theory]
    [InlineData("Namespace", "default", "ab")]
    [InlineData("Partition", "ab", "default")]
    public async Task Key_of_Consul_Enterprise_is_selected_only_in_its_scope(
        string field,
        string partition,
        string namespaceName
    )
    {
        // The new field is as long as the one that it replaces.
        string sums = string.Empty;
        using var file = new MemoryStream(
            Repack(
                (name, content) =>
                {
                    string text = Regex.Replace(
                        Encoding.Latin1.GetString(content),
                        "\u00abCreateIndex[\0-\u007f]",
                        $"\u00a9{field}\u00a2ab"
                    );
                    byte[] changed = Encoding.Latin1.GetBytes(name == "SHA256SUMS" ? sums : text);
                    sums += $"{Convert.ToHexString(SHA256.HashData(changed))}  {name}\n";
                    return changed;
                }
            )
        );
        Assert.Empty(
            (await new SnapshotKeys(file, "file", ["*"], new(partition, namespaceName)).VerifyAsync(default)).Unmatched
        );
        Assert.Single(
            (await new SnapshotKeys(file, "file", ["*"], new("default", "default")).VerifyAsync(default)).Unmatched
        );
    }

    // Only the checksum shows the change, so everything could be read.
    private static byte[] ChangeState(Func<string, string> change) =>
        Repack(
            (name, content) =>
                name == "state.bin" ? Encoding.Latin1.GetBytes(change(Encoding.Latin1.GetString(content))) : content
        );

    private static async Task<SnapshotContent> ReadAsync(byte[] snapshot)
    {
        using var stream = new MemoryStream(snapshot);
        return await SnapshotReader.ReadAsync(stream, default);
    }

    private static byte[] Repack(Func<string, byte[], byte[]?> change, int padding = 0)
    {
        using var result = new MemoryStream();
        using (var compressed = new GZipStream(result, CompressionLevel.Fastest, leaveOpen: true))
        {
            using (var writer = new TarWriter(compressed, leaveOpen: true))
            using (var reader = new TarReader(new GZipStream(new MemoryStream(Recorded), CompressionMode.Decompress)))
            {
                while (reader.GetNextEntry() is { } entry)
                {
                    using var content = new MemoryStream();
                    entry.DataStream!.CopyTo(content);
                    if (change(entry.Name, content.ToArray()) is { } changed)
                    {
                        writer.WriteEntry(
                            new UstarTarEntry(TarEntryType.RegularFile, entry.Name)
                            {
                                DataStream = new MemoryStream(changed),
                            }
                        );
                    }
                }
            }

            compressed.Write(new byte[padding]);
        }

        return result.ToArray();
    }
}
