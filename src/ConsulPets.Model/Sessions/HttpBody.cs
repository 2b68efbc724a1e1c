using System.Globalization;
using System.Text;

namespace ConsulPets.Sessions;

/// <summary>Finds the end of a body in HTTP/1 while its bytes pass, without keeping them.</summary>
internal sealed class HttpBody
{
    // This is the limit of Go's HTTP server for the size of a chunk with its extensions.
    private const int MaxLineLength = 4096;

    private readonly StringBuilder line = new();
    private long remainingBytes;
    private Line nextLine;

    private HttpBody(long length, Line nextLine)
    {
        remainingBytes = length;
        this.nextLine = nextLine;
    }

    // What follows the remaining bytes.
    private enum Line
    {
        None,
        ChunkSize,
        ChunkEnd,
        Trailer,
    }

    public bool IsComplete => remainingBytes == 0 && nextLine == Line.None;

    public static HttpBody OfLength(long length) => new(length, Line.None);

    public static HttpBody Chunked() => new(0, Line.ChunkSize);

    /// <summary>Creates a body that ends only with its connection.</summary>
    public static HttpBody Endless() => OfLength(long.MaxValue);

    /// <summary>Returns how many of the next bytes belong to the body.</summary>
    /// <exception cref="InvalidDataException">A chunk has no valid size.</exception>
    public int Consume(ReadOnlySpan<byte> data)
    {
        int count = 0;
        while (count < data.Length && !IsComplete)
        {
            if (remainingBytes > 0)
            {
                int length = (int)Math.Min(remainingBytes, data.Length - count);
                remainingBytes -= length;
                count += length;
                continue;
            }

            char character = (char)data[count++];
            if (character == '\n')
            {
                EndLine(line.ToString().Trim());
                line.Clear();
            }
            else if (line.Length < MaxLineLength)
            {
                line.Append(character);
            }
        }

        return count;
    }

    private static long ParseSize(string text)
    {
        string digits = text.Split(';')[0].Trim();
        bool isNumber = long.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long size);
        return isNumber && size >= 0 ? size : throw new InvalidDataException("A chunk has no valid size.");
    }

    private void EndLine(string text)
    {
        switch (nextLine)
        {
            case Line.ChunkSize:
                remainingBytes = ParseSize(text);
                nextLine = remainingBytes == 0 ? Line.Trailer : Line.ChunkEnd;
                break;
            case Line.ChunkEnd:
                nextLine = Line.ChunkSize;
                break;
            case Line.Trailer when text.Length == 0:
                nextLine = Line.None;
                break;
        }
    }
}
