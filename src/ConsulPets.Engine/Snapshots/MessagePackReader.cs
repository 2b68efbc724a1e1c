using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace ConsulPets.Engine.Snapshots;

/// <summary>
/// Reads MessagePack values (msgpack.org) with constant memory and limited recursion. The library MessagePack-CSharp
/// holds a whole value in memory, and overflows the stack on a deep one. Each method consumes one value, and returns an
/// empty result if the value has another type.
/// </summary>
internal sealed class MessagePackReader(Stream stream, int bufferBytes, CancellationToken cancellationToken)
{
    private const int MaxFingerprintDepth = 64;
    private const int MaxJsonDepth = 60;
    private const int MaxJsonTextBytes = 8 * 1024 * 1024;

    private readonly byte[] buffer = new byte[bufferBytes];
    private int bufferPosition;
    private int bufferLength;
    private long bytesBeforeBuffer;

    /// <summary>The number of bytes that have been consumed.</summary>
    public long Position => bytesBeforeBuffer + bufferPosition;

    public bool HasMore => bufferPosition < bufferLength || TryFillBuffer();

    /// <summary>Returns a byte that is not part of a value.</summary>
    public byte ReadByte() => HasMore ? buffer[bufferPosition++] : throw new EndOfStreamException();

    public void Skip() => ConsumeBody(ReadHeader(), []);

    /// <summary>Returns a number that is not negative.</summary>
    public long ReadNumber() => ConsumeBody(ReadHeader(), []).Value;

    /// <summary>Returns a name or another short text, up to 1 KiB.</summary>
    public string ReadText() => Encoding.UTF8.GetString(ReadBytes(limit: 1024));

    /// <summary>Returns the start of a text or of binary data.</summary>
    public byte[] ReadBytes(int limit)
    {
        Header header = ReadHeader();
        byte[] bytes = new byte[Math.Min(header.ByteCount, limit)];
        ConsumeBody(header, bytes);
        return bytes;
    }

    /// <summary>
    /// Returns the reader for the next value: this one, or another one if the value was encoded once more as binary
    /// data.
    /// </summary>
    public MessagePackReader Unwrap(int limit) =>
        IsBytes(Peek()) ? new MessagePackReader(new MemoryStream(ReadBytes(limit)), 4096, cancellationToken) : this;

    /// <summary>
    /// Passes the name of each field of a map to a function, which reads its value or returns null to skip it.
    /// </summary>
    public MessagePackReader ReadFields(Func<string, object?> read)
    {
        Header header = ReadHeader();
        if (!header.IsMap)
        {
            ConsumeBody(header, []);
            return this;
        }

        for (long items = header.ItemCount; items > 0; items -= 2)
        {
            if (read(ReadText()) is null)
            {
                Skip();
            }
        }

        return this;
    }

    /// <summary>Calls a function for each item of a list, which reads the item.</summary>
    public MessagePackReader ReadItems(Action read)
    {
        Header header = ReadHeader();
        if (header.IsMap)
        {
            ConsumeBody(header, []);
            return this;
        }

        Advance(header.ByteCount, []);
        for (long items = header.ItemCount; items > 0; items--)
        {
            read();
        }

        return this;
    }

    /// <summary>
    /// Returns a number that changes with the value. Consul writes maps in any order, and each version adds fields. So
    /// the order of fields does not count, and an empty value gives zero, like a missing one.
    /// </summary>
    public ulong ReadFingerprint(int depth = 0)
    {
        Header header = ReadHeader();
        if (depth == MaxFingerprintDepth)
        {
            ConsumeBody(header, []);
            return 0;
        }

        ulong result = (ulong)header.Value + (ulong)header.Constant;
        for (long bytes = header.ByteCount; bytes > 0; bytes--)
        {
            result = Mix(result, ReadByte());
        }

        for (long items = header.ItemCount; items > 0; items -= header.IsMap ? 2 : 1)
        {
            ulong item = ReadFingerprint(depth + 1);
            result = header.IsMap ? result + HashField(item, ReadFingerprint(depth + 1)) : Mix(result, item);
        }

        return result;
    }

    /// <summary>
    /// Returns a whole value. Consul stores texts and binary data alike, so what is not UTF-8 becomes a list of
    /// numbers.
    /// </summary>
    /// <exception cref="InvalidDataException">The value is nested too deeply.</exception>
    public JsonNode? ReadJson(int depth = 0)
    {
        if (depth >= MaxJsonDepth)
        {
            throw new InvalidDataException("a config entry is nested too deeply");
        }

        byte code = Peek();
        if (IsBytes(code))
        {
            byte[] bytes = ReadBytes(MaxJsonTextBytes);
            return Utf8.IsValid(bytes)
                ? Encoding.UTF8.GetString(bytes)
                : new JsonArray([.. bytes.Select(static number => (JsonNode)number)]);
        }

        bool isScalar = code is < 0x80 or (>= 0xC0 and < 0xDC) or >= 0xE0;
        if (isScalar)
        {
            return ReadScalar(code);
        }

        Header header = ReadHeader();
        JsonNode result = header.IsMap ? new JsonObject() : new JsonArray();
        for (long items = header.ItemCount; items > 0; items -= header.IsMap ? 2 : 1)
        {
            JsonNode? item = ReadJson(depth + 1);
            if (header.IsMap)
            {
                result[$"{item}"] = ReadJson(depth + 1);
            }
            else
            {
                result.AsArray().Add(item);
            }
        }

        return result;
    }

    /// <summary>Returns what a field adds to the fingerprint of its map.</summary>
    public static ulong HashField(ulong name, ulong value) => value == 0 ? 0 : Mix(Mix(0, name), value);

    public static ulong HashText(string text) => text.Aggregate(0UL, static (result, letter) => Mix(result, letter));

    private static ulong Mix(ulong result, ulong value)
    {
        result = (result + value + 1) * 0x9E3779B97F4A7C15;
        return result ^ (result >> 29);
    }

    private static bool IsBytes(byte code) =>
        code is (>= 0xA0 and < 0xC0) or (>= 0xC4 and < 0xC7) or (>= 0xD9 and < 0xDC);

    private byte Peek() => HasMore ? buffer[bufferPosition] : throw new EndOfStreamException();

    private JsonNode? ReadScalar(byte code)
    {
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        long number = ConsumeBody(ReadHeader(), bytes).Value;
        return code switch
        {
            < 0x80 or (>= 0xCC and < 0xD0) => (ulong)number,
            0xC2 or 0xC3 => code == 0xC3,
            0xCA when BinaryPrimitives.ReadSingleBigEndian(bytes) is var floatValue && float.IsFinite(floatValue) =>
                floatValue,
            0xCB when BinaryPrimitives.ReadDoubleBigEndian(bytes) is var doubleValue && double.IsFinite(doubleValue) =>
                doubleValue,
            0xD0 => (sbyte)number,
            0xD1 => (short)number,
            0xD2 => (int)number,
            0xD3 => number,
            >= 0xE0 => (sbyte)code,
            _ => (JsonNode?)null,
        };
    }

    private Header ReadHeader() =>
        ReadByte() switch
        {
            < 0x80 and var code => new(Value: code),
            < 0x90 and var code => new(ItemCount: 2 * (code - 0x80), IsMap: true),
            < 0xA0 and var code => new(ItemCount: code - 0x90),
            < 0xC0 and var code => new(ByteCount: code - 0xA0),
            0xC1 => throw new InvalidDataException("a record is not valid MessagePack"),
            < 0xC3 => default, // Null or false.
            (0xC3 or >= 0xE0) and var code => new(Constant: code), // True, or a small negative number.
            < 0xC7 and var code => new(ByteCount: ReadUnsigned(1 << (code - 0xC4))),
            < 0xCA and var code => new(ByteCount: ReadUnsigned(1 << (code - 0xC7)) + 1), // An extension with its type.
            < 0xCC and var code => new(ByteCount: 4 << (code - 0xCA)), // A floating-point number.
            < 0xD4 and var code => new(Value: ReadUnsigned(1 << (code % 4))),
            < 0xD9 and var code => new(ByteCount: (1 << (code - 0xD4)) + 1), // An extension with its type.
            < 0xDC and var code => new(ByteCount: ReadUnsigned(1 << (code - 0xD9))),
            < 0xDE and var code => new(ItemCount: ReadUnsigned(2 << (code - 0xDC))),
            var code => new(ItemCount: 2 * ReadUnsigned(2 << (code - 0xDE)), IsMap: true),
        };

    // Nested values need no stack, because only their number matters.
    private Header ConsumeBody(Header header, Span<byte> destination)
    {
        Advance(header.ByteCount, destination);
        for (long items = header.ItemCount; items > 0; items--)
        {
            Header item = ReadHeader();
            Advance(item.ByteCount, []);
            items += item.ItemCount;
        }

        return header;
    }

    private void Advance(long bytes, Span<byte> destination)
    {
        while (bytes > 0)
        {
            if (!HasMore)
            {
                throw new EndOfStreamException();
            }

            int count = (int)Math.Min(bytes, bufferLength - bufferPosition);
            int copyCount = Math.Min(count, destination.Length);
            buffer.AsSpan(bufferPosition, copyCount).CopyTo(destination);
            destination = destination[copyCount..];
            bufferPosition += count;
            bytes -= count;
        }
    }

    private long ReadUnsigned(int bytes) => bytes == 0 ? 0 : (ReadUnsigned(bytes - 1) << 8) | ReadByte();

    private bool TryFillBuffer()
    {
        cancellationToken.ThrowIfCancellationRequested();
        int count = stream.Read(buffer);
        bytesBeforeBuffer += bufferLength;
        bufferPosition = 0;
        bufferLength = count;
        return bufferLength > 0;
    }

    /// <summary>The start of a value: the number of bytes or nested values that follow, or the value itself.</summary>
    private readonly record struct Header(
        long ByteCount = 0,
        long ItemCount = 0,
        long Value = 0,
        bool IsMap = false,
        byte Constant = 0
    );
}
