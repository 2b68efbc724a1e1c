using System.Globalization;

namespace ConsulPets;

/// <summary>A response of Consul's HTTP API.</summary>
public sealed record ConsulApiResponse
{
    /// <summary>The Pod or address that responded.</summary>
    public required string Server { get; init; }

    /// <summary>The HTTP status.</summary>
    public required int StatusCode { get; init; }

    /// <summary>The headers. Their names are not case-sensitive.</summary>
    public required IReadOnlyDictionary<string, string> Headers
    {
        get;
        init => field = new ResultDictionary<string>(value);
    }

    /// <summary>The index for the next blocking query. Null if the endpoint has none.</summary>
    public long? Index =>
        long.TryParse(Headers.GetValueOrDefault("X-Consul-Index"), CultureInfo.InvariantCulture, out long index)
            ? index
            : null;

    /// <summary>The body as objects, text, or bytes. Null if it is empty or was saved to a file.</summary>
    public object? Content { get; init; }
}
