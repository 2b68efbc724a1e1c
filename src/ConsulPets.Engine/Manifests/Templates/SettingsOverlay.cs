using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Gives a running Pod the settings of another ConfigMap, because a Pod cannot change its volumes. An annotation of the
/// Pod holds the difference. The downward API shows it as a file, which Consul reads after the ConfigMap. A new Pod has
/// the right ConfigMap, so its file is empty.
/// </summary>
/// <remarks>
/// A second file cannot remove a value or replace a list, and everyone who lists Pods reads it. Such changes and
/// secrets need a new Pod.
/// </remarks>
internal static class SettingsOverlay
{
    public const string AnnotationName = "consulpets.io/settings";
    public const string Folder = "/consul/changes";
    public const string File = "settings.json";
    public const string Argument = $"-config-file={Folder}/{File}";

    private const string Volume = "changes";

    public static bool IsIn(JsonElement podSpec) => ConsulContainer.Find(podSpec).Texts("args").Contains(Argument);

    /// <summary>
    /// Adds the file to the template of a set from parameters, at the places where it is in a new set.
    /// </summary>
    public static void AddTo(JsonObject template)
    {
        JsonObject container = PodTemplateEditor.GetParentObject(template, PodSetting.Image);
        if (
            container["args"] is not JsonArray arguments
            || container["volumeMounts"] is not JsonArray mounts
            || template["spec"]?["volumes"] is not JsonArray volumes
        )
        {
            return;
        }

        if (IsIn(JsonSerializer.SerializeToElement(template["spec"])))
        {
            return;
        }

        int secretsIndex = arguments
            .Select(static argument => (string?)argument)
            .ToList()
            .IndexOf(PodTemplate.SecretsArgument);
        arguments.Insert(secretsIndex < 0 ? arguments.Count : secretsIndex, (JsonNode)Argument);
        InsertAfterConfig(mounts, new JsonObject { ["name"] = Volume, ["mountPath"] = Folder });
        var field = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["fieldPath"] = $"metadata.annotations['{AnnotationName}']",
        };
        var files = new JsonObject
        {
            ["items"] = new JsonArray(new JsonObject { ["path"] = File, ["fieldRef"] = field }),
        };
        InsertAfterConfig(volumes, new JsonObject { ["name"] = Volume, ["downwardAPI"] = files });
    }

    /// <summary>Returns the settings that a server reads from both files.</summary>
    public static JsonObject Apply(JsonObject mountedSettings, string overlay)
    {
        JsonObject settings = mountedSettings.DeepClone().AsObject();
        ServerConfiguration.Merge(settings, ServerConfiguration.TryParse(overlay) ?? []);
        return settings;
    }

    /// <summary>
    /// Returns the text that turns the mounted settings into the desired ones, or the name of a setting that an overlay
    /// cannot change. A later file of Consul cannot remove a value, and adds to lists. It replaces some blocks and
    /// merges others (hashicorp/consul, agent/config/merge.go), so blocks are repeated in full.
    /// </summary>
    public static (string Text, string? UnsupportedSetting) Compute(
        JsonObject mountedSettings,
        JsonObject desiredSettings
    )
    {
        var overlay = new JsonObject();

        // Only a server without data reads bootstrap_expect.
        IEnumerable<string> names = mountedSettings
            .Concat(desiredSettings)
            .Select(static setting => setting.Key)
            .Except(["bootstrap_expect"]);
        foreach (string name in names)
        {
            if (JsonNode.DeepEquals(mountedSettings[name], desiredSettings[name]))
            {
                continue;
            }

            // Each file adds its own service and its own check.
            bool wouldDuplicate = name.ToLowerInvariant() is "service" or "check" && mountedSettings[name] is not null;
            if (!CanOverride(mountedSettings[name], desiredSettings[name]) || wouldDuplicate)
            {
                return (string.Empty, name);
            }

            // Everyone who can list Pods reads their annotations.
            overlay[name] = desiredSettings[name]?.DeepClone();
            if (
                HasSecret(name, overlay[name])
                || SecretPatterns.Find(overlay.ToJsonString(JsonObjects.Readable)).Count > 0
            )
            {
                return (string.Empty, name);
            }
        }

        return (overlay.Count == 0 ? string.Empty : overlay.ToJsonString(JsonObjects.Readable), null);
    }

    private static bool CanOverride(JsonNode? mountedValue, JsonNode? desiredValue) =>
        mountedValue switch
        {
            null => true,
            JsonArray list => list.Count == 0,
            JsonObject block => block.All(setting =>
                CanOverride(setting.Value, (desiredValue as JsonObject)?[setting.Key])
            ),
            _ => desiredValue is not null,
        };

    private static void InsertAfterConfig(JsonArray list, JsonObject item)
    {
        List<string?> names = [.. list.Select(static entry => (string?)entry!["name"])];
        list.Insert(names.IndexOf(PetSetVolumes.ConfigVolume) + 1, item);
    }

    private static bool HasSecret(string path, JsonNode? setting) =>
        setting switch
        {
            JsonObject block => block.Any(entry => HasSecret($"{path}.{entry.Key}", entry.Value)),
            JsonArray list => list.Any(item => HasSecret(path, item)),
            _ => setting?.GetValueKind() == JsonValueKind.String && SecretPatterns.CanBeSecret(path, (string)setting!),
        };
}
