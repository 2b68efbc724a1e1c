using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>Values that replace those of a user's manifest. Null keeps the manifest's value.</summary>
internal sealed record ManifestOverrides(
    string? Name,
    int? Replicas,
    string? Image,
    string? Namespace,
    string? StorageClass = null,
    string? StorageSize = null
)
{
    /// <summary>Sets the image, the volumes, and the number of servers.</summary>
    public void Apply(IReadOnlyList<JsonObject> objects, JsonObject workload, ManifestChanges changes)
    {
        JsonElement json = PreparedManifest.ToElement(workload);
        int index = ConsulContainer.IndexOf(json.GetProperty("spec").GetProperty("template").GetProperty("spec"));
        JsonObject container = workload.ObjectsAt("spec.template.spec.containers[]")[index];
        string path = FormattableString.Invariant($"spec.template.spec.containers[{index}]");
        if (Image is not null)
        {
            changes.Add(workload, $"{path}.image", (string?)container["image"], Image, "-Image");
            container["image"] = Image;
        }

        if (StorageClass is not null || StorageSize is not null)
        {
            SetStorage(workload, changes);
        }

        if (Replicas is not { } serverCount)
        {
            return;
        }

        string countText = serverCount.ToString(CultureInfo.InvariantCulture);
        if (PreparedManifest.GetKind(workload) == "StatefulSet")
        {
            changes.Add(
                workload,
                "spec.replicas",
                workload["spec"]!["replicas"]?.ToJsonString(),
                countText,
                "-Replicas"
            );
            workload["spec"]!["replicas"] = serverCount;
        }

        // With another bootstrap_expect than the number of servers, they may never elect a leader.
        foreach (string field in (string[])["command", "args"])
        {
            SetBootstrapExpect(workload, container[field] as JsonArray ?? [], $"{path}.{field}", countText, changes);
        }

        IReadOnlyList<string> mountedConfigMaps = new TemplateReferences(json).ConfigMaps;
        foreach (JsonObject item in objects)
        {
            if (
                PreparedManifest.GetKind(item) == "ConfigMap"
                && mountedConfigMaps.Contains(PreparedManifest.GetName(item))
            )
            {
                SetBootstrapExpect(item, serverCount, changes);
            }
        }
    }

    private void SetStorage(JsonObject workload, ManifestChanges changes)
    {
        const string Path = "spec.volumeClaimTemplates[0].spec";
        if (
            workload.ObjectsAt("spec.volumeClaimTemplates[]") is not [var claim]
            || claim.ObjectsAt("spec.resources.requests") is not [var requests]
        )
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "-StorageClass and -StorageSize need a manifest with exactly one complete entry in "
                    + "volumeClaimTemplates.",
                "Omit these parameters, and change the volumes in the manifest.",
                PreparedManifest.GetName(workload)
            );
        }

        if (StorageClass is not null)
        {
            changes.Add(
                workload,
                $"{Path}.storageClassName",
                claim["spec"]!["storageClassName"]?.ToString(),
                StorageClass,
                "-StorageClass"
            );
            claim["spec"]!["storageClassName"] = StorageClass;

            // Kubernetes prefers the old annotation to the field.
            (claim["metadata"]?["annotations"] as JsonObject)?.Remove("volume.beta.kubernetes.io/storage-class");
        }

        if (StorageSize is not null)
        {
            Quantity.CheckVolumeSize(StorageSize);
            changes.Add(
                workload,
                $"{Path}.resources.requests.storage",
                requests["storage"]?.ToString(),
                StorageSize,
                "-StorageSize"
            );
            requests["storage"] = StorageSize;
        }
    }

    private static void SetBootstrapExpect(
        JsonObject workload,
        JsonArray arguments,
        string path,
        string countText,
        ManifestChanges changes
    )
    {
        bool followsOption = false;
        for (int index = 0; index < arguments.Count; index++)
        {
            string text = $"{arguments[index]}";
            string newText = followsOption ? countText : BootstrapSettings.ArgumentRegex().Replace(text, countText);
            followsOption = text is "-bootstrap-expect" or "--bootstrap-expect";
            if (newText != text)
            {
                arguments[index] = newText;
                changes.Add(workload, FormattableString.Invariant($"{path}[{index}]"), text, newText, "-Replicas");
            }
        }
    }

    private static void SetBootstrapExpect(JsonObject configMap, int serverCount, ManifestChanges changes)
    {
        foreach ((string file, JsonNode? content) in (configMap["data"] as JsonObject ?? []).ToArray())
        {
            string text = $"{content}";
            if (BootstrapSettings.Read(text) is { } currentCount && currentCount != serverCount)
            {
                configMap["data"]![file] = BootstrapSettings.Change(text, serverCount);
                changes.Add(
                    configMap,
                    $"data['{file}'].bootstrap_expect",
                    $"{currentCount}",
                    $"{serverCount}",
                    "-Replicas"
                );
            }
        }
    }
}
