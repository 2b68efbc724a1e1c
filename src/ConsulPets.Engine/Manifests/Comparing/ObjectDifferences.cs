using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>Compares an object in the cluster with its manifest, and hides secret values.</summary>
internal static class ObjectDifferences
{
    private const int MaxValueLength = 200;

    /// <param name="live">The object in the cluster; null if it does not exist.</param>
    public static IEnumerable<ConsulPetSetDifference> Between(
        (string Namespace, string Name) set,
        KubernetesResource resource,
        JsonElement? live,
        JsonObject desired
    )
    {
        string name = desired.Name();
        if (live is not { } existing)
        {
            return [Difference(string.Empty, null, "exists")];
        }

        existing = StartGuard.AsIn(desired, existing);

        // The defaults of other kinds are unknown, so compare only the fields that the manifest contains.
        return FieldDifference
            .Between(
                ObjectNormalizer.Normalize(resource, existing, forComparing: true),
                ObjectNormalizer.Normalize(resource, desired, forComparing: true)
            )
            .Where(field =>
                (field.Desired is not null || ApiDefaults.AreKnown(resource.Kind)) && !IsToolMetadata(field, set.Name)
            )
            .Select(field =>
                Difference(
                    field.Path,
                    Text(resource, field.Path, field.Live),
                    Text(resource, field.Path, field.Desired)
                )
            );

        ConsulPetSetDifference Difference(string path, string? liveValue, string? desiredValue) =>
            new()
            {
                PetSet = set.Name,
                Namespace = set.Namespace,
                Kind = resource.Kind,
                Name = name,
                Path = path,
                Live = liveValue,
                Desired = desiredValue,
            };
    }

    // Labels and annotations that tools, including this module, add to objects are not differences.
    private static bool IsToolMetadata(FieldDifference field, string set)
    {
        if (field.Desired is not null || !field.Path.Contains("metadata.", StringComparison.Ordinal))
        {
            return false;
        }

        string key = field.Path.Split('\'') is [_, { } quoted, ..]
            ? quoted
            : field.Path[(field.Path.LastIndexOf('.') + 1)..];
        string? value = field.Live?.ToString();
        return ManagingTool.IsTrackingMetadata(key, value)
            || key.StartsWith("consulpets.io/", StringComparison.Ordinal)
            || (
                field.Path.StartsWith("metadata.", StringComparison.Ordinal)
                && PetSetLabels.All(set).GetValueOrDefault(key) == value
            );
    }

    private static string? Text(KubernetesResource resource, string path, JsonNode? value)
    {
        if (value is null)
        {
            return null;
        }

        if (resource.Kind == "Secret" || PlaintextSecrets.IsSecret(path, value))
        {
            return "(secret)";
        }

        string text =
            value.GetValueKind() == JsonValueKind.String
                ? value.GetValue<string>()
                : value.ToJsonString(JsonObjects.Readable);
        return text.Length <= MaxValueLength ? text : text[..(MaxValueLength - 1)] + "…";
    }
}
