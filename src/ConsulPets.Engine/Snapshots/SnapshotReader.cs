using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Reads a snapshot and verifies it completely, with constant memory. A follower can send a truncated one with status
/// 200, and only its content shows that (hashicorp/consul, agent/consul/snapshot_endpoint.go).
/// </summary>
internal sealed class SnapshotReader(Func<MessagePackReader, Task>? onKey, Action<byte, MessagePackReader>? onRecord)
{
    private const string MetadataFile = "meta.json";
    private const string StateFile = "state.bin";
    private const string ChecksumFile = "SHA256SUMS";

    // A tar archive consists of such blocks. The last two are empty, and TarReader stops after the first of them.
    // From 8 GiB, Consul uses the format Pax, which adds two blocks to the header of a file.
    private const int BlockBytes = 512;

    // Far above anything that Consul writes.
    private const int SmallFileBytes = 1024 * 1024;
    private const int MaxNames = 1000;
    private const long MaxTimestamp = 250_000_000_000_000; // The year 9892 in milliseconds.

    private readonly Dictionary<string, string> checksums = new(StringComparer.Ordinal);
    private readonly Dictionary<byte, int> recordCounts = [];
    private readonly HashSet<string> servers = new(StringComparer.Ordinal);
    private readonly HashSet<string> entryKinds = new(StringComparer.Ordinal);
    private (long Index, long Term, long? Size, string Id) metadata = (0, 0, null, string.Empty);
    private long stateSize;
    private string? expectedChecksums;
    private long archiveSize = 2 * BlockBytes;
    private string? datacenter;
    private MeshCASettings? caSettings;
    private string? trustDomain;
    private string[] serverIds = [];
    private Version? newestVersion;
    private int serviceCount;

    /// <param name="snapshot">The file.</param>
    /// <param name="onKey">Reads the record of each key, before the checksums are verified.</param>
    /// <param name="onRecord">
    /// Reads each record with its type instead. The content then has only the metadata and the numbers of records.
    /// </param>
    /// <returns>
    /// The content. If the snapshot is damaged, this is the part that could be read, with the problem.
    /// </returns>
    public static async Task<SnapshotContent> ReadAsync(
        Stream snapshot,
        CancellationToken cancellationToken,
        Func<MessagePackReader, Task>? onKey = null,
        Action<byte, MessagePackReader>? onRecord = null
    )
    {
        var reader = new SnapshotReader(onKey, onRecord);
        string? problem;
        try
        {
            problem = await reader.ReadArchiveAsync(snapshot, cancellationToken);
        }
        catch (EndOfStreamException)
        {
            problem = "it is incomplete";
        }
        catch (Exception exception)
            when (exception is InvalidDataException or FormatException or OverflowException or JsonException)
        {
            problem =
                reader.checksums.Count == 0
                    ? "it is damaged, or is not a gzip archive from Save-ConsulSnapshot or 'consul snapshot save'"
                    : $"it is damaged ({exception.Message.TrimEnd('.')})";
        }

        return reader.ToContent(problem);
    }

    private async Task<string?> ReadArchiveAsync(Stream snapshot, CancellationToken cancellationToken)
    {
        using var archive = new GZipStream(snapshot, CompressionMode.Decompress, leaveOpen: true);
        using var tar = new TarReader(archive, leaveOpen: true);
        while (Decode(() => tar.GetNextEntry()) is { } entry)
        {
            if (entry is { Name: MetadataFile or ChecksumFile, Length: > SmallFileBytes })
            {
                return $"its file {entry.Name} is larger than the limit of 1 MiB";
            }

            using var hash = SHA256.Create();
            using var data = new CryptoStream(
                entry.DataStream ?? Stream.Null,
                hash,
                CryptoStreamMode.Read,
                leaveOpen: true
            );
            switch (entry.Name)
            {
                case MetadataFile:
                    using (JsonDocument document = await JsonDocument.ParseAsync(data, default, cancellationToken))
                    {
                        JsonElement root = document.RootElement;
                        metadata = Decode(() =>
                            (root.Number("Index") ?? 0, root.Number("Term") ?? 0, root.Number("Size"), root.Text("ID"))
                        );
                        serverIds = Decode(() =>
                            root.Items("Configuration", "Servers").Select(static server => server.Text("ID")).ToArray()
                        );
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
            int headerBlocks = entry.Format == TarEntryFormat.Pax ? 3 : 1;
            long dataBlocks = (entry.Length + BlockBytes - 1) / BlockBytes;
            archiveSize += (headerBlocks + dataBlocks) * BlockBytes;
        }

        // Consul refuses an archive that an ordinary tar program has padded: "512 unread uncompressed bytes remain".
        byte[] trailer = new byte[BlockBytes + 1];
        int trailerLength = await archive.ReadAtLeastAsync(
            trailer,
            trailer.Length,
            throwOnEndOfStream: false,
            cancellationToken
        );
        if (trailerLength > BlockBytes)
        {
            throw new InvalidDataException("it was repacked with another program");
        }

        // GZipStream accepts a file that ends within the last 8 bytes. The last 4 are the size of the archive (RFC
        // 1952).
        snapshot.Seek(-sizeof(uint), SeekOrigin.End);
        byte[] size = new byte[sizeof(uint)];
        await snapshot.ReadExactlyAsync(size, cancellationToken);
        if (BinaryPrimitives.ReadUInt32LittleEndian(size) != (uint)archiveSize)
        {
            throw new EndOfStreamException();
        }

        return FindProblem();
    }

    // The libraries throw these for damaged data. TarReader also allocates as much memory as a header asks for.
    private static T Decode<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception exception)
            when (exception
                    is ArgumentException
                        or InvalidOperationException
                        or NotSupportedException
                        or OutOfMemoryException
            )
        {
            throw new InvalidDataException("a header is invalid", exception);
        }
    }

    // After a header, each record is a byte for its type and a MessagePack value.
    private async Task ReadStateAsync(Stream state, CancellationToken cancellationToken)
    {
        var reader = new MessagePackReader(state, UserFile.BufferBytes, cancellationToken);
        reader.Skip();
        while (reader.HasMore)
        {
            byte type = reader.ReadByte();
            if (type >= 128)
            {
                throw new InvalidDataException("a record has no type");
            }
            if (onRecord is not null)
            {
                onRecord(type, reader);
            }
            else if (type == SnapshotRecordType.Register)
            {
                AddRegistration(reader);
            }
            else if (type == SnapshotRecordType.Key && onKey is not null)
            {
                await onKey(reader);
            }
            else if (type == SnapshotRecordType.MeshCAConfiguration)
            {
                JsonElement configuration = JsonSerializer.SerializeToElement(reader.ReadJson());
                caSettings = MeshCAJson.ParseSettings(configuration);
                trustDomain = configuration.TextOrNull("ClusterID") is [_, ..] cluster ? $"{cluster}.consul" : null;
            }
            else if (type == SnapshotRecordType.ConfigEntry)
            {
                AddEntryKind(reader, cancellationToken);
            }
            else
            {
                reader.Skip();
            }

            recordCounts[type] = recordCounts.GetValueOrDefault(type) + 1;
        }
    }

    private void AddEntryKind(MessagePackReader reader, CancellationToken cancellationToken)
    {
        // The value is encoded twice, and starts with the kind.
        byte[] entryStart = reader.ReadBytes(BlockBytes);
        if (entryStart.Length > 0 && entryKinds.Count < MaxNames)
        {
            var entryReader = new MessagePackReader(new MemoryStream(entryStart), BlockBytes, cancellationToken);
            entryKinds.Add(entryReader.ReadText());
        }
    }

    private void AddRegistration(MessagePackReader reader)
    {
        Dictionary<string, string> fields = [];
        ReadField(string.Empty);
        if (FindField("/PeerName") is not null)
        {
            // Another cluster shares this service, and its datacenter can have another name.
            return;
        }

        datacenter ??= FindField("/Datacenter");
        serviceCount += fields.ContainsKey("/Service/Service") ? 1 : 0;
        if (FindField("/Service/Service") == "consul" && servers.Count < MaxNames)
        {
            servers.Add(FindField("/Node") ?? string.Empty);
            string? versionText = FindField("/Service/Meta/version")?.Split('-', '+')[0];
            if (
                Version.TryParse(versionText, out Version? serverVersion)
                && (newestVersion is null || serverVersion > newestVersion)
            )
            {
                newestVersion = serverVersion;
            }
        }

        string? FindField(string path) => fields.GetValueOrDefault(path) is [_, ..] text ? text : null;

        object? ReadField(string path)
        {
            switch (path)
            {
                case "" or "/Service" or "/Service/Meta":
                    return reader.ReadFields(name => ReadField($"{path}/{name}"));
                case "/PeerName" or "/Datacenter" or "/Node" or "/Service/Service" or "/Service/Meta/version":
                    fields[path] = reader.ReadText();
                    return fields;
                default:
                    return null;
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

        return metadata.Size == stateSize ? null : $"the size of {StateFile} is wrong";
    }

    private SnapshotContent ToContent(string? problem) =>
        new()
        {
            Index = metadata.Index,
            Term = metadata.Term,
            Time =
                long.TryParse(metadata.Id.Split('-')[^1], out long time) && time < MaxTimestamp
                    ? DateTimeOffset.FromUnixTimeMilliseconds(time)
                    : null,
            Checksum = checksums.GetValueOrDefault(StateFile),
            Datacenter = datacenter,
            ConsulVersion = newestVersion,
            Servers = servers,
            ServerIds = serverIds,
            TrustDomain = trustDomain,
            Records = recordCounts,
            EntryKinds = entryKinds,
            Services = serviceCount,
            CASettings = caSettings,
            Problem = problem,
        };
}
