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
        JsonObject container = PodTemplateEditor.OwnerOf(template, PodSetting.Image);
        if (
            (container["args"], container["volumeMounts"], template["spec"]?["volumes"])
                is not
                (JsonArray arguments, JsonArray mounts, JsonArray volumes)
            || IsIn(JsonSerializer.SerializeToElement(template["spec"]))
        )
        {
            return;
        }

        int secrets = arguments
            .Select(static argument => (string?)argument)
            .ToList()
            .IndexOf(PodTemplate.SecretsArgument);
        arguments.Insert(secrets < 0 ? arguments.Count : secrets, (JsonNode)Argument);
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
    public static JsonObject Apply(JsonObject mounted, string overlay)
    {
        JsonObject settings = mounted.DeepClone().AsObject();
        ServerConfiguration.Merge(settings, ServerConfiguration.TryParse(overlay) ?? []);
        return settings;
    }

    /// <summary>
    /// Returns the text that turns the mounted settings into the wanted ones, or the name of a setting for which there
    /// is none. A later file of Consul cannot remove a value, and adds to lists. It replaces some blocks and merges
    /// others (hashicorp/consul, agent/config/merge.go), so blocks are repeated in full.
    /// </summary>
    public static (string Text, string? Impossible) Between(JsonObject mounted, JsonObject wanted)
    {
        var overlay = new JsonObject();

        // Only a server without data reads bootstrap_expect.
        foreach (
            string name in mounted.Concat(wanted).Select(static setting => setting.Key).Except(["bootstrap_expect"])
        )
        {
            if (JsonNode.DeepEquals(mounted[name], wanted[name]))
            {
                continue;
            }

            // Each file adds its own service and its own check.
            if (
                !CanOverride(mounted[name], wanted[name])
                || (name.ToLowerInvariant() is "service" or "check" && mounted[name] is not null)
            )
            {
                return (string.Empty, name);
            }

            // Everyone who can list Pods reads their annotations.
            overlay[name] = wanted[name]?.DeepClone();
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

    private static bool CanOverride(JsonNode? mounted, JsonNode? wanted) =>
        mounted switch
        {
            null => true,
            JsonArray list => list.Count == 0,
            JsonObject block => block.All(setting => CanOverride(setting.Value, (wanted as JsonObject)?[setting.Key])),
            _ => wanted is not null,
        };

    private static void InsertAfterConfig(JsonArray list, JsonObject item) =>
        list.Insert(
            list.Select(static one => (string?)one!["name"]).ToList().IndexOf(PetSetVolumes.ConfigVolume) + 1,
            item
        );

    private static bool HasSecret(string path, JsonNode? setting) =>
        setting switch
        {
            JsonObject block => block.Any(one => HasSecret($"{path}.{one.Key}", one.Value)),
            JsonArray list => list.Any(item => HasSecret(path, item)),
            _ => setting?.GetValueKind() == JsonValueKind.String && SecretPatterns.CanBeSecret(path, (string)setting!),
        };
}
