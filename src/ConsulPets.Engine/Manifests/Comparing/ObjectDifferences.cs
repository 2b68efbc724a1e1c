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
        if (live is not { } liveObject)
        {
            return [CreateDifference(string.Empty, null, "exists")];
        }

        liveObject = StartGuard.AlignWithManifest(desired, liveObject);

        JsonObject normalizedLive = ObjectNormalizer.Normalize(resource, liveObject, forComparing: true);
        JsonObject normalizedDesired = ObjectNormalizer.Normalize(resource, desired, forComparing: true);

        // If the defaults of a kind are unknown, compare only the fields that the manifest contains.
        return FieldDifference
            .Between(normalizedLive, normalizedDesired)
            .Where(field => field.Desired is not null || ApiDefaults.AreKnown(resource.Kind))
            .Where(field => !IsToolMetadata(field, set.Name))
            .Select(Describe);

        // Only its quotation marks tell the text "8500" from the number.
        ConsulPetSetDifference Describe(FieldDifference field)
        {
            bool quotesText = field.Live?.ToString() == field.Desired?.ToString();
            return CreateDifference(
                field.Path,
                FormatValue(resource, field.Path, field.Live, quotesText),
                FormatValue(resource, field.Path, field.Desired, quotesText)
            );
        }

        ConsulPetSetDifference CreateDifference(string path, string? liveValue, string? desiredValue) =>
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

        string key = GetMetadataKey(field.Path);
        string? value = field.Live?.ToString();
        if (ManagingTool.IsTrackingMetadata(key, value) || key.StartsWith("consulpets.io/", StringComparison.Ordinal))
        {
            return true;
        }

        bool isTopLevel = field.Path.StartsWith("metadata.", StringComparison.Ordinal);
        return isTopLevel && PetSetLabels.GetAll(set).GetValueOrDefault(key) == value;
    }

    // The path is like "metadata.labels['example.com/key']" or "metadata.labels.key".
    private static string GetMetadataKey(string path)
    {
        string[] parts = path.Split('\'');
        return parts.Length > 1 ? parts[1] : path[(path.LastIndexOf('.') + 1)..];
    }

    private static string? FormatValue(KubernetesResource resource, string path, JsonNode? value, bool quotesText)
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
            value.GetValueKind() == JsonValueKind.String && !quotesText
                ? value.GetValue<string>()
                : value.ToJsonString(JsonObjects.Readable);
        return text.Length <= MaxValueLength ? text : text[..(MaxValueLength - 1)] + "…";
    }
}
