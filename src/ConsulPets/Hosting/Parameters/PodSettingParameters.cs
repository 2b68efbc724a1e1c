using System.Collections;
using System.Collections.Immutable;
using System.Management.Automation;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Hosting;

/// <summary>Reads the parameters that <see cref="PodSetting"/> lists.</summary>
internal static class PodSettingParameters
{
    /// <summary>
    /// Returns the values for an existing set. An empty value removes a field, and null removes a label or an
    /// annotation.
    /// </summary>
    public static TemplateChange ReadForUpdate(PSCmdlet cmdlet) =>
        Read(cmdlet.MyInvocation.BoundParameters.GetValueOrDefault, isNew: false);

    /// <summary>Returns the values for a new set. Empty ones count only where they replace a default.</summary>
    /// <param name="argument">Returns the value of a parameter, or null.</param>
    public static TemplateChange ReadForNewSet(Func<string, object?> argument) => Read(argument, isNew: true);

    /// <summary>Returns what the plan says about the values.</summary>
    public static IEnumerable<string> GetNotes(TemplateChange change) =>
        Quantity
            .DescribeMistypedRequests(change.Values.GetValueOrDefault(PodSetting.Resources))
            .Concat(SpreadConstraints.GetNotes(change));

    private static TemplateChange Read(Func<string, object?> getArgument, bool isNew)
    {
        var values = new Dictionary<PodSetting, JsonNode>();
        foreach (PodSetting setting in PodSetting.All)
        {
            object? argument = getArgument(setting.Parameter);
            if (argument is null)
            {
                continue;
            }

            JsonNode value = ToJson(setting, argument is PSObject wrapper ? wrapper.BaseObject : argument, isNew);
            if (!isNew || !PodSetting.IsEmpty(value) || setting.Owner == PodSetting.Container)
            {
                values.Add(setting, value);
            }
        }

        return new TemplateChange { Values = values.ToImmutableDictionary() };
    }

    private static JsonNode ToJson(PodSetting setting, object argument, bool isNew) =>
        setting.Form switch
        {
            PodValueKind.Text => JsonValue.Create((string)argument),
            PodValueKind.Entries when !isNew => JsonSerializer.SerializeToNode(
                JsonValues.ToLabelChanges((Hashtable)argument)
            )!,
            PodValueKind.Entries or PodValueKind.Map => JsonSerializer.SerializeToNode(
                JsonValues.ToLabels((Hashtable)argument)
            )!,
            _ => ParseAndValidate(setting, argument),
        };

    private static JsonNode ParseAndValidate(PodSetting setting, object argument)
    {
        JsonNode value = JsonNode.Parse(
            JsonValues.ToJson(argument, setting.Parameter),
            documentOptions: JsonObjects.Deep
        )!;
        PodSettingFields.Normalize(setting, value);
        if (setting == PodSetting.Resources)
        {
            Quantity.CheckResources(value);
        }

        return setting == PodSetting.TopologySpread ? SpreadConstraints.Parse(value.AsArray()) : value;
    }
}
