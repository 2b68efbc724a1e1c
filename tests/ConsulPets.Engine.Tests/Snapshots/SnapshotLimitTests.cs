using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class SnapshotLimitTests
{
    private const int MiB = 1024 * 1024;
    private static readonly byte[] Recorded = File.ReadAllBytes(
        Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap")
    );
    private static readonly byte[] Header = [0x81, .. Text("LastIndex"), 1];

    [Theory]
    [InlineData(SnapshotRecordType.Register, 100)]
    [InlineData(SnapshotRecordType.Register, 1_000_000)]
    [InlineData(SnapshotRecordType.Key, 1_000_000)]
    [InlineData(SnapshotRecordType.Token, 1_000_000)]
    public async Task Nested_record_is_counted(byte type, int levels)
    {
        SnapshotContent content = await VerifyAsync(
            Snapshot([.. Header, type, 0x81, .. Text("X"), .. Filled(0x91, levels), 0xC0])
        );
        Assert.Equal(1, content.Count(type));
    }

    [Theory]
    [InlineData(0xDB)]
    [InlineData(0xDD)]
    public async Task Large_record_is_read_with_constant_memory(byte textOrList)
    {
        byte[] snapshot = Snapshot([
            .. Header,
            0,
            0x81,
            .. Text("X"),
            textOrList,
            .. Length(8 * MiB),
            .. Filled(1, 8 * MiB),
        ]);

        // A MemoryStream never waits, so all work stays on this thread.
        long before = GC.GetAllocatedBytesForCurrentThread();
        SnapshotContent content = await ReadAsync(snapshot);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * MiB);
        Assert.Equal((null, 1), (content.Problem, content.Count(SnapshotRecordType.Register)));
    }

    [Fact]
    public async Task Values_of_each_type_are_skipped_up_to_the_next_record()
    {
        byte[] values = Convert.FromHexString(
            "DC001F"
                + "7FE0C0C2C3"
                + "C40100C5000100C60000000100"
                + "C7010500C800010500C9000000010500"
                + "CA00000000CB0000000000000000"
                + "CC00CD0000CE00000000CF0000000000000000"
                + "D000D10000D200000000D30000000000000000"
                + "D40500D5050000D60500000000D7050000000000000000D80500000000000000000000000000000000"
                + "D90100DA000100"
                + "DE00010000DF000000010000"
                + "90"
        );
        SnapshotContent content = await VerifyAsync(
            Snapshot([.. Header, 3, .. values, SnapshotRecordType.ConfigEntry, 0xA6, .. Text("mesh"), 0x80])
        );
        Assert.Equal((2, "mesh"), (content.Records.Values.Sum(), Assert.Single(content.EntryKinds)));
    }

    [Fact]
    public async Task Names_of_servers_do_not_fill_the_memory()
    {
        byte[] service = [.. Text("Service"), 0x81, .. Text("Service"), .. Text("consul")];
        IEnumerable<byte> records = Enumerable
            .Range(0, 3000)
            .SelectMany(node => (byte[])[0, 0x82, .. Text("Node"), .. Text($"n{node}"), .. service]);
        SnapshotContent content = await VerifyAsync(Snapshot([.. Header, .. records]));
        Assert.Equal((3000, 1000), (content.Services, content.Servers.Count));
    }

    [Theory]
    [InlineData("Key", 4)]
    [InlineData("Value", 64)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Oversized_key_is_refused_only_if_it_is_selected(string field, int limit)
    {
        byte[] large =
        [
            2,
            0x81,
            .. Text(field),
            0xDB,
            .. Length((limit * MiB) + 1),
            .. Filled((byte)'a', (limit * MiB) + 1),
        ];
        byte[] snapshot = Snapshot([.. Header, .. large, 2, 0x81, .. Text("Key"), .. Text("small")]);
        Assert.Equal(2, (await VerifyAsync(snapshot, "small")).Count(SnapshotRecordType.Key));
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() => VerifyAsync(snapshot));
        Assert.Equal(ErrorId.SnapshotInvalid, error.ErrorId);
        Assert.Contains($"{limit} MiB", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Oversized_metadata_is_refused() =>
        Assert.Contains(
            "1 MiB",
            (await ReadAsync(Snapshot(Header, new string('1', MiB)))).Problem,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("2-55-999999999999999999")]
    [InlineData("\\ud800")]
    public async Task Impossible_time_is_unknown(string id) =>
        Assert.Null((await ReadAsync(Snapshot(Header, id))).Time);

    [Fact]
    public async Task Header_that_Consul_writes_from_8_GiB_is_accepted() =>
        Assert.Null((await ReadAsync(Snapshot(Header, isPax: true))).Problem);

    [Theory]
    [InlineData("gunzip")]
    [InlineData("gzip")]
    [InlineData("zip")]
    [InlineData("tar")]
    [InlineData("state.bin")]
    [InlineData("meta.json")]
    [InlineData("export")]
    [InlineData("manifest")]
    public async Task Other_kind_of_file_is_refused_with_the_expected_kind(string kind)
    {
        const string Export = "[\n\t{\n\t\t\"key\": \"app/a\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"MQ==\"\n\t}\n]";
        byte[] file = kind switch
        {
            "gunzip" => Gunzip(Recorded),
            "gzip" => Gzip(Recorded),
            "zip" => [.. "PK\u0003\u0004"u8, .. Recorded],
            "tar" => Gzip(Tar(false, ("consul.snap", Recorded))),
            "export" => Encoding.UTF8.GetBytes(Export),
            "manifest" => [.. "apiVersion: v1\nkind: Service\n"u8],
            _ => Entry(kind),
        };
        Assert.Contains(
            "is not a gzip archive from Save-ConsulSnapshot",
            (await ReadAsync(file)).Problem,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public Task Mutated_snapshot_is_read_or_refused()
    {
        (byte[] archive, byte[] state) = (Gunzip(Recorded), Entry("state.bin"));
        return Mutations.CheckAsync(600, random => VerifyAsync(
                random.Next(4) switch
                {
                    0 => Mutations.Mutate(Recorded, random),
                    1 => Gzip([.. Mutations.Mutate(archive[..1536], random), .. archive[1536..]]),
                    _ => Snapshot(Mutations.Mutate(state, random)),
                }
            ));
    }

    private static Task<SnapshotContent> ReadAsync(byte[] snapshot) =>
        SnapshotReader.ReadAsync(new MemoryStream(snapshot), default);

    private static async Task<SnapshotContent> VerifyAsync(byte[] snapshot, string key = "*") =>
        (await new SnapshotKeys(new MemoryStream(snapshot), "file", [key]).VerifyAsync(default)).Content;

    private static byte[] Text(string text) => [(byte)(0xA0 + text.Length), .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Length(int length) => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(length));

    private static byte[] Filled(byte value, int count)
    {
        byte[] bytes = new byte[count];
        Array.Fill(bytes, value);
        return bytes;
    }

    private static byte[] Snapshot(byte[] state, string id = "2-55-1798222962997", bool isPax = false)
    {
        byte[] meta = Encoding.UTF8.GetBytes(
            $$"""{"Version":1,"ID":"{{id}}","Index":55,"Term":2,"Size":{{state.Length}}}"""
        );
        string sums =
            $"{Convert.ToHexString(SHA256.HashData(meta))}  meta.json\n"
            + $"{Convert.ToHexString(SHA256.HashData(state))}  state.bin\n";
        return Gzip(
            Tar(isPax, ("meta.json", meta), ("state.bin", state), ("SHA256SUMS", Encoding.ASCII.GetBytes(sums)))
        );
    }

    private static byte[] Tar(bool isPax, params (string Name, byte[] Content)[] files)
    {
        using var result = new MemoryStream();
        using (var writer = new TarWriter(result))
        {
            foreach ((string name, byte[] content) in files)
            {
                TarEntry entry =
                    isPax && name == "state.bin"
                        ? new PaxTarEntry(TarEntryType.RegularFile, name)
                        : new UstarTarEntry(TarEntryType.RegularFile, name);
                entry.DataStream = new MemoryStream(content);
                writer.WriteEntry(entry);
            }
        }

        return result.ToArray();
    }

    private static byte[] Entry(string name)
    {
        using var reader = new TarReader(new MemoryStream(Gunzip(Recorded)));
        TarEntry entry;
        do
        {
            entry = reader.GetNextEntry()!;
        } while (entry.Name != name);

        byte[] content = new byte[entry.Length];
        entry.DataStream!.ReadExactly(content);
        return content;
    }

    private static byte[] Gzip(byte[] content)
    {
        using var result = new MemoryStream();
        using (var compressed = new GZipStream(result, CompressionLevel.Fastest))
        {
            compressed.Write(content);
        }

        return result.ToArray();
    }

    private static byte[] Gunzip(byte[] content)
    {
        using var result = new MemoryStream();
        using var compressed = new GZipStream(new MemoryStream(content), CompressionMode.Decompress);
        compressed.CopyTo(result);
        return result.ToArray();
    }
}
