using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ConsulPets.Engine.Observing;

/// <summary>Reads and writes the state of an operation in an annotation of the workload.</summary>
internal static class OperationAnnotation
{
    public const string Name = OperationState.AnnotationName;

    private static readonly JsonSerializerOptions SerializerOptions = new(JsonSerializerDefaults.Web)
    {
        Converters =
        {
            new JsonStringEnumConverter<UpdateMethod>(LegacyState.MethodNames),
            new JsonStringEnumConverter(),
        },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static string Write<T>(T state) => JsonSerializer.Serialize(state, SerializerOptions);

    /// <param name="target">The workload as <c>namespace/name</c>, for the error.</param>
    /// <returns>The state; null if no operation is in progress.</returns>
    public static OperationState? Read(
        IReadOnlyDictionary<string, string> annotations,
        PetSetKind kind,
        string target
    ) => Read<OperationState>(Name, annotations.GetValueOrDefault(Name), kind, target);

    /// <returns>
    /// The state; null if there is none, or if another version of the module wrote it in another form.
    /// </returns>
    public static T? TryRead<T>(string? text)
        where T : class
    {
        try
        {
            return string.IsNullOrEmpty(text) ? null : Parse<T>(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="name">The name of the annotation, for the error.</param>
    /// <param name="text">Its value; null or empty if there is none.</param>
    /// <param name="target">The workload as <c>namespace/name</c>, for the error.</param>
    public static T? Read<T>(string name, string? text, PetSetKind kind, string target)
        where T : class
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        try
        {
            return Parse<T>(text) ?? throw CreateInvalidStateError(name, kind, target, null);
        }
        catch (JsonException exception)
        {
            throw CreateInvalidStateError(name, kind, target, exception);
        }
    }

    /// <summary>Returns a hash of a stored Pod template. The order of fields does not matter.</summary>
    public static string ComputeHash(JsonElement template)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            WriteCanonical(template, writer);
        }

        return Convert.ToHexString(SHA256.HashData(bytes.ToArray()), 0, 8).ToLowerInvariant();
    }

    private static T? Parse<T>(string text)
    {
        var json = JsonNode.Parse(text);
        if (typeof(T) == typeof(OperationState) && json is JsonObject fields)
        {
            LegacyState.ConvertToCurrent(fields);
        }

        return json.Deserialize<T>(SerializerOptions);
    }

    private static void WriteCanonical(JsonElement element, Utf8JsonWriter writer)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (
                    JsonProperty field in element
                        .EnumerateObject()
                        .OrderBy(static field => field.Name, StringComparer.Ordinal)
                )
                {
                    writer.WritePropertyName(field.Name);
                    WriteCanonical(field.Value, writer);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (JsonElement item in element.EnumerateArray())
                {
                    WriteCanonical(item, writer);
                }

                writer.WriteEndArray();
                break;
            default:
                element.WriteTo(writer);
                break;
        }
    }

    private static ConsulPetsException CreateInvalidStateError(
        string name,
        PetSetKind kind,
        string target,
        Exception? cause
    ) =>
        new(
            ErrorId.OperationStateInvalid,
            $"This version of the module cannot read the annotation {name} of '{target}'.",
            Advice.Run(
                "Install the latest version of the module. If no operation is in progress",
                $"kubectl annotate {kind.ToString().ToLowerInvariant()} {target.Split('/')[^1]} {name}-"
            ),
            target,
            cause
        );
}
