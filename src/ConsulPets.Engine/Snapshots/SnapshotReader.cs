using System.Buffers;
using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Snapshots;
using MessagePack;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Reads a snapshot and verifies it completely, with constant memory. A follower can send a truncated one with status 200, and only its content shows that
/// (hashicorp/consul, agent/consul/snapshot_endpoint.go).
/// </summary>
internal sealed partial class SnapshotReader(Func<ReadOnlySequence<byte>, Task>? onKey)
{
    private const string MetadataFile = "meta.json";
    private const string StateFile = "state.bin";
    private const string ChecksumFile = "SHA256SUMS";

    // A tar archive consists of such blocks. The last two are empty, and TarReader stops after the first of them.
    private const int Block = 512;

    private readonly Dictionary<string, string> checksums = new(StringComparer.Ordinal);
    private readonly Dictionary<byte, int> records = [];
    private readonly HashSet<string> servers = new(StringComparer.Ordinal);
    private readonly HashSet<string> entryKinds = new(StringComparer.Ordinal);
    private JsonElement metadata;
    private long stateSize;
    private string? expectedChecksums;
    private long archiveSize = 2 * Block;
    private string? datacenter;
    private Version? version;
    private int services;

    /// <param name="snapshot">The file.</param>
    /// <param name="onKey">Receives the record of each key, before the checksums are verified.</param>
    /// <returns>The content. If the snapshot is damaged, this is the part that could be read, with the problem.</returns>
    public static async Task<SnapshotContent> ReadAsync(Stream snapshot, CancellationToken cancellationToken, Func<ReadOnlySequence<byte>, Task>? onKey = null)
    {
        var reader = new SnapshotReader(onKey);
        string? problem = null;
        try
        {
            await reader.ReadArchiveAsync(snapshot, cancellationToken);
            problem = reader.FindProblem();
        }
        catch (EndOfStreamException)
        {
            problem = "it is incomplete";
        }
        catch (Exception exception)
            when (exception is InvalidDataException or FormatException or OverflowException or JsonException or MessagePackSerializationException)
        {
            problem = reader.checksums.Count == 0 ? "it is damaged or not a snapshot" : $"it is damaged ({exception.Message.TrimEnd('.')})";
        }

        return reader.ToContent(problem);
    }

    private async Task ReadArchiveAsync(Stream snapshot, CancellationToken cancellationToken)
    {
        using var archive = new GZipStream(snapshot, CompressionMode.Decompress, leaveOpen: true);
        using var tar = new TarReader(archive, leaveOpen: true);
        while (await tar.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
        {
            using var hash = SHA256.Create();
            using var data = new CryptoStream(entry.DataStream ?? Stream.Null, hash, CryptoStreamMode.Read, leaveOpen: true);
            switch (entry.Name)
            {
                case MetadataFile:
                    using (JsonDocument document = await JsonDocument.ParseAsync(data, default, cancellationToken))
                    {
                        metadata = document.RootElement.Clone();
                    }

                    break;
                case StateFile:
                    stateSize = entry.Length;
                    await ReadStateAsync(data, cancellationToken);
                    break;
                case ChecksumFile:
                    using (var reader = new StreamReader(data, Encoding.ASCII, leaveOpen: true))
                    {
                        expectedChecksums = await reader.ReadToEndAsync(cancellationToken);
                    }

                    break;
                default:
                    throw new InvalidDataException($"it contains the unknown file '{entry.Name}'");
            }

            await data.CopyToAsync(Stream.Null, cancellationToken);
            checksums[entry.Name] = Convert.ToHexString(hash.Hash!);
            archiveSize += Block + ((entry.Length + Block - 1) / Block * Block);
        }

        // Consul refuses an archive that an ordinary tar program has padded: "512 unread uncompressed bytes remain".
        byte[] rest = new byte[Block + 1];
        if (await archive.ReadAtLeastAsync(rest, rest.Length, throwOnEndOfStream: false, cancellationToken) > Block)
        {
            throw new InvalidDataException("it was repacked with another program");
        }

        // GZipStream accepts a file that ends within the last 8 bytes. The last 4 are the size of the archive (RFC 1952).
        snapshot.Seek(-sizeof(uint), SeekOrigin.End);
        byte[] size = new byte[sizeof(uint)];
        await snapshot.ReadExactlyAsync(size, cancellationToken);
        if (BinaryPrimitives.ReadUInt32LittleEndian(size) != (uint)archiveSize)
        {
            throw new EndOfStreamException();
        }
    }

    // Each record is a byte for its type and a MessagePack value. The types are below 128, where such a byte is a MessagePack number.
    private async Task ReadStateAsync(Stream state, CancellationToken cancellationToken)
    {
        using var reader = new MessagePackStreamReader(state, leaveOpen: true);
        await reader.ReadAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken) is { } first)
        {
            byte type = new MessagePackReader(first).ReadByte();
            ReadOnlySequence<byte> value = await reader.ReadAsync(cancellationToken) ?? throw new EndOfStreamException();
            records[type] = records.GetValueOrDefault(type) + 1;
            if (type == SnapshotRecordType.Register)
            {
                AddRegistration(value);
            }
            else if (type == SnapshotRecordType.Key && onKey is not null)
            {
                await onKey(value);
            }
            else if (SnapshotRecordType.NameOf(type) == "ConfigEntry" && new MessagePackReader(value).ReadBytes() is { } entry)
            {
                // The value is encoded twice, and starts with the kind.
                entryKinds.Add(new MessagePackReader(entry).ReadString() ?? string.Empty);
            }
        }

        if (!reader.RemainingBytes.IsEmpty)
        {
            throw new EndOfStreamException();
        }
    }

    private void AddRegistration(ReadOnlySequence<byte> value)
    {
        // The output of a health check can contain control characters, which the library does not escape (MessagePack-CSharp#1715).
        using var document = JsonDocument.Parse(ControlCharacters().Replace(MessagePackSerializer.ConvertToJson(value), " "));
        JsonElement registration = document.RootElement;
        if (registration.Text("PeerName").Length > 0)
        {
            // Another cluster shares this service, and its datacenter can have another name.
            return;
        }

        datacenter ??= registration.TextOrNull("Datacenter");
        if (registration.Find("Service") is not { } service)
        {
            return;
        }

        services++;
        if (service.Text("Service") == "consul")
        {
            servers.Add(registration.Text("Node"));
            if (Version.TryParse(service.Text("Meta", "version").Split('-', '+')[0], out Version? found) && !(found <= version))
            {
                version = found;
            }
        }
    }

    private string? FindProblem()
    {
        if (expectedChecksums is null || !checksums.ContainsKey(MetadataFile) || !checksums.ContainsKey(StateFile))
        {
            return "it is incomplete";
        }

        foreach (string file in (string[])[MetadataFile, StateFile])
        {
            if (!expectedChecksums.Contains($"{checksums[file]}  {file}", StringComparison.OrdinalIgnoreCase))
            {
                return $"the checksum of {file} is wrong";
            }
        }

        return metadata.Number("Size") == stateSize ? null : $"the size of {StateFile} is wrong";
    }

    private SnapshotContent ToContent(string? problem) =>
        new()
        {
            Index = metadata.Number("Index") ?? 0,
            Term = metadata.Number("Term") ?? 0,
            Time = long.TryParse(metadata.Text("ID").Split('-')[^1], out long milliseconds) ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null,
            Datacenter = datacenter,
            ConsulVersion = version,
            Servers = servers,
            Records = records,
            EntryKinds = entryKinds,
            Services = services,
            Problem = problem,
        };

    [GeneratedRegex("[\\x00-\\x1F]")]
    private static partial Regex ControlCharacters();
}
