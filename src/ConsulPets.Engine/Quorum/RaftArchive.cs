using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Quorum;

/// <summary>A verified and compressed archive from <see cref="RaftFolder.CopyAsync"/> on this computer.</summary>
/// <param name="Bytes">Its size without compression.</param>
/// <param name="DataBytes">The bytes that are not zero. Even an empty log can have a file of 64 MiB.</param>
/// <param name="HasMeshWrites">Whether the log can have entries that Consul drops at its start.</param>
internal sealed partial record RaftArchive(string Path, long Bytes, long DataBytes, bool HasMeshWrites)
{
    // A tar archive ends with two empty blocks, and TarReader stops after the first of them.
    private const int BlockBytes = 512;

    // Longer than each match of MeshWritePattern, which can lie across two reads.
    private const int OverlapBytes = 32;

    /// <summary>Reads the archive to its end, with constant memory.</summary>
    /// <exception cref="ConsulPetsException">SnapshotInvalid, if it is incomplete or has no Raft log.</exception>
    public static async Task<RaftArchive> ReadAsync(
        string server,
        string path,
        Stream file,
        CancellationToken cancellationToken
    )
    {
        try
        {
            (long bytes, long zeros) = await MeasureAsync(file, cancellationToken);
            file.Position = 0;
            using var content = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
            using var tar = new TarReader(content, leaveOpen: true);
            bool hasLog = false;
            bool hasMeshWrites = false;
            while (await tar.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
            {
                bool isLogFile =
                    entry.Name == "raft/raft.db" || entry.Name.StartsWith("raft/wal/", StringComparison.Ordinal);
                if (isLogFile && entry.Length > 0)
                {
                    hasLog = true;
                    hasMeshWrites = hasMeshWrites || await HasMeshWriteAsync(entry.DataStream!, cancellationToken);
                }
            }

            await content.ReadExactlyAsync(new byte[BlockBytes], cancellationToken);
            return hasLog
                ? new RaftArchive(path, bytes, bytes - zeros, hasMeshWrites)
                : throw CreateInvalidArchiveError(
                    server,
                    "it contains no Raft log, which is 'raft.db' or the folder 'wal'"
                );
        }
        catch (Exception exception)
            when (exception is EndOfStreamException or InvalidDataException or FormatException or OverflowException)
        {
            throw CreateInvalidArchiveError(server, "it is incomplete or damaged");
        }
    }

    private static async Task<(long Bytes, long Zeros)> MeasureAsync(Stream file, CancellationToken cancellationToken)
    {
        file.Position = 0;
        using var content = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
        byte[] buffer = new byte[UserFile.BufferBytes];
        long size = 0;
        long zeros = 0;
        while (await content.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            size += count;
            zeros += buffer.AsSpan(0, count).Count((byte)0);
        }

        return (size, zeros);
    }

    private static async Task<bool> HasMeshWriteAsync(Stream log, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[32 * 1024];
        while (await log.ReadAsync(buffer.AsMemory(OverlapBytes), cancellationToken) is > 0 and var count)
        {
            if (MeshWritePattern().IsMatch(Encoding.Latin1.GetString(buffer, 0, OverlapBytes + count)))
            {
                return true;
            }

            Array.Copy(buffer, count, buffer, 0, OverlapBytes);
        }

        return false;
    }

    private static ConsulPetsException CreateInvalidArchiveError(string server, string problem) =>
        new(
            ErrorId.SnapshotInvalid,
            $"The repair has not started, because the archive of the Raft folder of '{server}' cannot be used: "
                + $"{problem}.",
            Advice.Run(
                "Retry. If the error persists, check the volume and the memory of the server. To check its Pod",
                $"kubectl describe pod {server}"
            ),
            server
        );

    // "Mutation" is a field of a changed intention. C3 is "true" in MessagePack.
    [GeneratedRegex(
        @"service-(intentions|defaults|resolver|router|splitter)|connect-proxy|terminating-gateway|Mutation|Native\xC3"
    )]
    private static partial Regex MeshWritePattern();
}
