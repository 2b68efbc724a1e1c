using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;

namespace ConsulPets.Engine.Quorum;

/// <summary>Verifies an archive from <see cref="RaftFolder.CopyAsync"/>, with constant memory.</summary>
internal static class RaftArchive
{
    // A tar archive ends with two empty blocks, and TarReader stops after the first of them.
    private const int Block = 512;

    /// <summary>Reads the archive to its end.</summary>
    /// <returns>Why it cannot be used, as part of a sentence. Null if it is complete and contains the Raft log.</returns>
    public static async Task<string?> FindProblemAsync(Stream file, CancellationToken cancellationToken)
    {
        try
        {
            await VerifyCompressionAsync(file, cancellationToken);
            return await HasLogAsync(file, cancellationToken) ? null : "it contains no Raft log, which is 'raft.db' or the folder 'wal'";
        }
        catch (Exception exception) when (exception is EndOfStreamException or InvalidDataException or FormatException or OverflowException)
        {
            return "it is incomplete or damaged";
        }
    }

    // GZipStream verifies the checksum, but accepts a file that ends before it. The last 4 bytes are the size of the content (RFC 1952).
    private static async Task VerifyCompressionAsync(Stream file, CancellationToken cancellationToken)
    {
        file.Position = 0;
        using var content = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
        byte[] buffer = new byte[UserFile.BufferBytes];
        long size = 0;
        while (await content.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            size += count;
        }

        file.Position = Math.Max(0, file.Length - sizeof(uint));
        await file.ReadExactlyAsync(buffer.AsMemory(0, sizeof(uint)), cancellationToken);
        if (BinaryPrimitives.ReadUInt32LittleEndian(buffer) != (uint)size)
        {
            throw new EndOfStreamException();
        }
    }

    private static async Task<bool> HasLogAsync(Stream file, CancellationToken cancellationToken)
    {
        file.Position = 0;
        using var content = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
        using var tar = new TarReader(content, leaveOpen: true);
        bool hasLog = false;
        while (await tar.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
        {
            hasLog |= entry.Length > 0 && (entry.Name == "raft/raft.db" || entry.Name.StartsWith("raft/wal/", StringComparison.Ordinal));
        }

        await content.ReadExactlyAsync(new byte[Block], cancellationToken);
        return hasLog;
    }
}
