using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Sandbox.Api.Wire;

/// <summary>Reads the parts of requests.</summary>
internal static class Requests
{
    private static readonly JsonDocumentOptions StrictJsonOptions = new()
    {
        AllowDuplicateProperties = false,
        MaxDepth = 256,
    };

    public static string? GetString(this IQueryCollection query, string name) =>
        query[name].ToString() is { Length: > 0 } text ? text : null;

    /// <summary>Returns whether a parameter is set, also without a value, and not false.</summary>
    public static bool IsFlagSet(this IQueryCollection query, string name) =>
        query.ContainsKey(name)
        && !query[name].ToString().Equals("false", StringComparison.OrdinalIgnoreCase)
        && query[name] != "0";

    public static long? GetNumber(this IQueryCollection query, string name)
    {
        string? text = query.GetString(name);
        if (text is null)
        {
            return null;
        }

        if (!long.TryParse(text, CultureInfo.InvariantCulture, out long number))
        {
            throw ApiException.BadRequest($"{name} must be a whole number, not \"{text}\"");
        }

        return number;
    }

    /// <summary>Returns the JSON object in the body, or null for an empty body.</summary>
    public static async Task<JsonObject?> ReadObjectAsync(this HttpRequest request) =>
        await request.ReadJsonAsync() switch
        {
            null => null,
            JsonObject json => json,
            _ => throw ApiException.BadRequest("the body must be a JSON object"),
        };

    public static async Task<JsonNode?> ReadJsonAsync(this HttpRequest request)
    {
        // `kubectl create <kind>` of version 1.34 sends protobuf, and does not retry with JSON.
        if (request.ContentType is not null && request.ContentType.Contains("protobuf", StringComparison.Ordinal))
        {
            throw new ApiException(
                415,
                "UnsupportedMediaType",
                "the body must be JSON. Append to kubectl create: --dry-run=client -o yaml | "
                    + "kubectl apply --server-side -f -"
            );
        }

        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, request.HttpContext.RequestAborted);
        try
        {
            return body.Length == 0
                ? null
                : JsonNode.Parse(body.GetBuffer().AsSpan(0, (int)body.Length), documentOptions: StrictJsonOptions);
        }
        catch (JsonException exception)
        {
            throw ApiException.BadRequest($"the body is not valid JSON: {exception.Message}");
        }
    }
}
