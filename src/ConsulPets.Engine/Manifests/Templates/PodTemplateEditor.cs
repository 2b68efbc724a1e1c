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
    public static IReadOnlyList<string> GetRequiredConfigMaps(JsonObject template) =>
        [
            .. ConsulContainer
                .GetConfigMapReferences(JsonSerializer.SerializeToElement(template["spec"]))
                .Where(static reference => !reference.Is("optional"))
                .Select(static reference => reference.Text("name"))
                .Distinct(),
        ];

    /// <summary>Returns the values of the parameters that would create a template.</summary>
    public static TemplateChange Read(JsonObject template)
    {
        var values = new Dictionary<PodSetting, JsonNode>();
        foreach (PodSetting setting in PodSetting.All)
        {
            JsonNode? field = GetParentObject(template, setting)[setting.Field];
            if (field is not null)
            {
                values[setting] = setting.ToValue(field);
            }
            else if (setting is { Owner: PodSetting.Container, Form: PodValueKind.Json })
            {
                values[setting] = setting.ToValue(new JsonObject());
            }
        }

        return new TemplateChange { Values = values.ToImmutableDictionary() };
    }

    /// <param name="configMap">
    /// The current and the new ConfigMap with the servers' configuration; null to keep it.
    /// </param>
    public static JsonObject Apply(
        JsonObject template,
        TemplateChange change,
        (string Old, string New)? configMap = null
    )
    {
        var newTemplate = (JsonObject)template.DeepClone();
        foreach ((PodSetting setting, JsonNode value) in change.OrderedValues)
        {
            JsonObject parent = GetParentObject(newTemplate, setting);
            JsonNode? oldValue = parent[setting.Field];
            JsonNode newValue =
                setting.Form == PodValueKind.Entries
                    ? TemplateChange.MergeEntries(oldValue, value)
                    : setting.ToField(value);
            bool keepsEquivalentImage =
                setting == PodSetting.Image
                && !change.RespellsImage
                && ImageReference.AreSame((string?)oldValue, (string?)newValue);
            if (
                keepsEquivalentImage
                || JsonNode.DeepEquals(oldValue, newValue)
                || (oldValue is null && PodSetting.IsEmpty(newValue))
            )
            {
                continue;
            }

            parent[setting.Field] = newValue;
            if (PodSetting.IsEmpty(newValue))
            {
                parent.Remove(setting.Field);
            }

            // Admission sets this number for the class, and rejects a number of another class (kubernetes,
            // plugin/pkg/admission/priority).
            if (setting.Field == "priorityClassName")
            {
                parent.Remove("priority");
            }
        }

        if (configMap is { } names)
        {
            foreach (JsonObject volume in newTemplate.ObjectsAt("spec.volumes[].configMap"))
            {
                if ((string?)volume["name"] == names.Old)
                {
                    volume["name"] = names.New;
                }
            }
        }

        return newTemplate;
    }

    /// <summary>Returns a strategic merge patch that adds a part of a template to a set.</summary>
    public static JsonObject CreatePatch(ObservedWorkload workload, JsonObject template) =>
        new()
        {
            ["apiVersion"] = KubernetesResource.FromKind(workload.Kind).ApiVersion,
            ["kind"] = $"{workload.Kind}",
            ["metadata"] = new JsonObject { ["name"] = workload.Name },
            ["spec"] = new JsonObject { ["template"] = template },
        };

    /// <summary>Returns the object of a template that has the field of a setting.</summary>
    public static JsonObject GetParentObject(JsonObject template, PodSetting setting)
    {
        if (setting.Owner != PodSetting.Container)
        {
            return template[setting.Owner] as JsonObject ?? [];
        }

        int index = ConsulContainer.IndexOf(JsonSerializer.SerializeToElement(template["spec"]));
        return template.ObjectsAt("spec.containers[]").ElementAtOrDefault(index) ?? [];
    }
}
