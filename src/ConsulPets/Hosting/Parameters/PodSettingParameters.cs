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
    public static TemplateChange ForUpdate(PSCmdlet cmdlet) =>
        Read(cmdlet.MyInvocation.BoundParameters.GetValueOrDefault, isNew: false);

    /// <summary>Returns the values for a new set. Empty ones count only where they replace a default.</summary>
    /// <param name="argument">Returns the value of a parameter, or null.</param>
    public static TemplateChange ForNewSet(Func<string, object?> argument) => Read(argument, isNew: true);

    /// <summary>Returns what the plan says about the values.</summary>
    public static IEnumerable<string> Notes(TemplateChange change) =>
        Quantity.RequestNotes(change.Values.GetValueOrDefault(PodSetting.Resources));

    private static TemplateChange Read(Func<string, object?> argument, bool isNew) =>
        new()
        {
            Values = (
                from setting in PodSetting.All
                let given = argument(setting.Parameter)
                where given is not null
                let value = Value(setting, given is PSObject wrapped ? wrapped.BaseObject : given, isNew)
                where !isNew || !PodSetting.IsEmpty(value) || setting.Owner == PodSetting.Container
                select KeyValuePair.Create(setting, value)
            ).ToImmutableDictionary(),
        };

    private static JsonNode Value(PodSetting setting, object given, bool isNew) =>
        setting.Form switch
        {
            PodValue.Text => JsonValue.Create((string)given),
            PodValue.Entries when !isNew => JsonSerializer.SerializeToNode(JsonValues.Changes((Hashtable)given))!,
            PodValue.Entries or PodValue.Map => JsonSerializer.SerializeToNode(JsonValues.Map((Hashtable)given))!,
            _ => Json(setting, given),
        };

    private static JsonNode Json(PodSetting setting, object given)
    {
        JsonNode value = JsonNode.Parse(JsonValues.Text(given, setting.Parameter), documentOptions: JsonObjects.Deep)!;
        if (setting == PodSetting.Resources)
        {
            Quantity.CheckResources(value);
        }

        return value;
    }
}
