using System.Globalization;
using System.Text;

namespace ConsulPets.Sessions;

/// <summary>The first line and the headers of a request or a response in HTTP/1 (RFC 9112).</summary>
internal sealed class HttpHead
{
    private readonly string[] firstLine;
    private readonly string[] headers;

    private HttpHead(string text)
    {
        Length = text.Length;

        // A line that starts with white space continues the previous header.
        string[] lines = text.Replace("\n ", " ", StringComparison.Ordinal)
            .Replace("\n\t", " ", StringComparison.Ordinal)
            .Split('\n', StringSplitOptions.TrimEntries);
        firstLine = lines[0].Split(' ', 3);
        headers = lines[1..];
    }

    /// <summary>The number of bytes, with the empty line at the end.</summary>
    public int Length { get; }

    public string Method => firstLine[0];

    public string Target => firstLine[1];

    /// <summary>Whether this is a response that precedes the real one, such as "100 Continue".</summary>
    public bool IsInterim => Status.StartsWith('1');

    private string Status => firstLine[1];

    /// <summary>Returns the head at the start of the data. Null if the head is not complete yet.</summary>
    /// <exception cref="InvalidDataException">The data is not HTTP/1.</exception>
    public static HttpHead? Parse(ReadOnlySpan<byte> data)
    {
        int length = 0;
        while (data[length..].IndexOf((byte)'\n') is >= 0 and int lineLength)
        {
            ReadOnlySpan<byte> line = data.Slice(length, lineLength).TrimEnd((byte)'\r');
            if (length == 0 && !IsFirstLine(Encoding.Latin1.GetString(line)))
            {
                throw new InvalidDataException("This port speaks only HTTP/1, without TLS.");
            }

            length += lineLength + 1;
            if (line.IsEmpty)
            {
                return new HttpHead(Encoding.Latin1.GetString(data[..length]));
            }
        }

        return null;
    }

    public IEnumerable<string> GetValues(string name) =>
        headers
            .Where(header => header.StartsWith($"{name}:", StringComparison.OrdinalIgnoreCase))
            .Select(header => header[(name.Length + 1)..].Trim());

    /// <exception cref="InvalidDataException">The length is not valid.</exception>
    public HttpBody GetRequestBody() => FindDeclaredBody() ?? HttpBody.OfLength(0);

    /// <param name="method">The method of the request that this response answers.</param>
    public HttpBody GetResponseBody(string? method)
    {
        if (method == "HEAD" || IsInterim || Status is "204" or "304")
        {
            return HttpBody.OfLength(0);
        }

        return FindDeclaredBody() ?? HttpBody.Endless();
    }

    private static bool IsFirstLine(string line) =>
        line.Split(' ') is [_, _, "HTTP/1.0" or "HTTP/1.1"] or ["HTTP/1.0" or "HTTP/1.1", _, ..];

    private HttpBody? FindDeclaredBody()
    {
        // Consul accepts no other encoding, and ignores the header in HTTP/1.0.
        if (GetValues("Transfer-Encoding").Any() && !firstLine.Contains("HTTP/1.0"))
        {
            return HttpBody.Chunked();
        }

        if (GetValues("Content-Length").FirstOrDefault() is not { } text)
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long length)
            ? HttpBody.OfLength(length)
            : throw new InvalidDataException("The header Content-Length is not a number.");
    }
}
