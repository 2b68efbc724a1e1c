using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Changes the Pod template of an existing set, of this module, Helm, or a hand-written manifest. Other fields stay as
/// they are.
/// </summary>
internal static class PodTemplateEditor
{
    /// <summary>Returns the ConfigMaps without which the Consul container does not start.</summary>
    public static IReadOnlyList<string> ConfigMaps(JsonObject template) =>
        [
            .. ConsulContainer
                .ConfigMaps(JsonSerializer.SerializeToElement(template["spec"]))
                .Where(static reference => !reference.Is("optional"))
                .Select(static reference => reference.Text("name"))
                .Distinct(),
        ];

    /// <summary>Returns the values of the parameters that would create a template.</summary>
    public static TemplateChange Read(JsonObject template) =>
        new()
        {
            Values = (
                from setting in PodSetting.All
                let field = OwnerOf(template, setting)[setting.Field]
                    ?? (setting is { Owner: PodSetting.Container, Form: PodValue.Json } ? new JsonObject() : null)
                where field is not null
                select KeyValuePair.Create(setting, setting.ToValue(field))
            ).ToImmutableDictionary(),
        };

    /// <param name="configMap">
    /// The current and the new ConfigMap with the servers' configuration; null to keep it.
    /// </param>
    public static JsonObject Apply(
        JsonObject template,
        TemplateChange change,
        (string Old, string New)? configMap = null
    )
    {
        var edited = (JsonObject)template.DeepClone();
        foreach ((PodSetting setting, JsonNode value) in change.Ordered)
        {
            JsonObject owner = OwnerOf(edited, setting);
            JsonNode? before = owner[setting.Field];
            JsonNode after =
                setting.Form == PodValue.Entries ? TemplateChange.Merged(before, value) : setting.ToField(value);
            bool isRespelled =
                setting == PodSetting.Image
                && !change.RespellsImage
                && ImageReference.AreSame((string?)before, (string?)after);
            if (isRespelled || JsonNode.DeepEquals(before, after) || (before is null && PodSetting.IsEmpty(after)))
            {
                continue;
            }

            owner[setting.Field] = after;
            if (PodSetting.IsEmpty(after))
            {
                owner.Remove(setting.Field);
            }

            // Admission sets this number for the class, and rejects a number of another class (kubernetes,
            // plugin/pkg/admission/priority).
            if (setting.Field == "priorityClassName")
            {
                owner.Remove("priority");
            }
        }

        if (configMap is { } maps)
        {
            foreach (
                JsonObject volume in edited
                    .ObjectsAt("spec.volumes[].configMap")
                    .Where(volume => (string?)volume["name"] == maps.Old)
            )
            {
                volume["name"] = maps.New;
            }
        }

        return edited;
    }

    /// <summary>Returns a strategic merge patch that adds a part of a template to a set.</summary>
    public static JsonObject Patch(ObservedWorkload workload, JsonObject template) =>
        new()
        {
            ["apiVersion"] = KubernetesResource.Of(workload.Kind).ApiVersion,
            ["kind"] = $"{workload.Kind}",
            ["metadata"] = new JsonObject { ["name"] = workload.Name },
            ["spec"] = new JsonObject { ["template"] = template },
        };

    /// <summary>Returns the object of a template that has the field of a setting.</summary>
    public static JsonObject OwnerOf(JsonObject template, PodSetting setting) =>
        setting.Owner == PodSetting.Container
            ? template
                .ObjectsAt("spec.containers[]")
                .ElementAtOrDefault(ConsulContainer.IndexOf(JsonSerializer.SerializeToElement(template["spec"])))
                ?? []
            : template[setting.Owner] as JsonObject ?? [];
}
