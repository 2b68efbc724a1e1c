using System.Text.Json;
using System.Text.Json.Serialization;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Faults;

/// <summary>What a fault does to a call.</summary>
internal enum FaultEffect
{
    Status,
    Drop,
    Hang,
    EndWatches,
    Expire,
}

/// <summary>A fault in requests and answers. The project's README.md describes the fields.</summary>
internal sealed record FaultRule
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public int Id { get; init; }

    public string? Verb { get; init; }

    public string? Resource { get; init; }

    public string? Subresource { get; init; }

    public string? Namespace { get; init; }

    public int Skip { get; init; }

    public int Times { get; init; } = int.MaxValue;

    public required FaultEffect Effect { get; init; }

    public int Code { get; init; } = 500;

    public int? RetryAfterSeconds { get; init; }

    /// <summary>How many calls matched, including the skipped ones.</summary>
    public int Seen { get; init; }

    public int Hits => Math.Clamp(Seen - Skip, 0, Times);

    [JsonIgnore]
    public ResourceKind? Kind =>
        Resource is null
            ? null
            : ResourceKinds.All.FirstOrDefault(kind => Resource == kind.Plural || Resource == kind.QualifiedName);

    public static FaultRule Parse(string json)
    {
        try
        {
            FaultRule rule = JsonSerializer.Deserialize<FaultRule>(json, Options)!;
            if (rule.Resource is not null && rule.Kind is null)
            {
                throw ApiException.BadRequest($"resource \"{rule.Resource}\" is not served");
            }

            return rule;
        }
        catch (JsonException exception)
        {
            throw ApiException.BadRequest($"the body is not a fault: {exception.Message}");
        }
    }

    public static byte[] ToJson(object faults) => JsonSerializer.SerializeToUtf8Bytes(faults, Options);

    public bool Matches(RequestInfo request)
    {
        if (Verb is not null && Verb != request.Verb)
        {
            return false;
        }

        if (Kind is not null && Kind != request.Kind)
        {
            return false;
        }

        if (Namespace is not null && Namespace != request.Namespace)
        {
            return false;
        }

        return request.Subresource == (Subresource ?? string.Empty);
    }
}
