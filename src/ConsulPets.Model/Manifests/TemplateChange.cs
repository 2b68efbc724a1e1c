using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace ConsulPets.Manifests;

/// <summary>The changes to a Pod template. What is missing keeps its value.</summary>
internal sealed record TemplateChange
{
    /// <summary>The values of the parameters. An empty one removes its field.</summary>
    public ImmutableDictionary<PodSetting, JsonNode> Values { get; init; } =
        ImmutableDictionary<PodSetting, JsonNode>.Empty;

    public string? Image
    {
        get => (string?)Values.GetValueOrDefault(PodSetting.Image);
        init => Values = value is null ? Values : Values.SetItem(PodSetting.Image, value);
    }

    /// <summary>Consul configuration as a JSON object. It is merged into the servers' configuration.</summary>
    public string? ServerConfigJson { get; init; }

    /// <summary>Whether the Pods get a probe that waits until their server is a voter.</summary>
    public bool ReadyWhenVoting { get; init; }

    /// <summary>Whether the chart's servers also get the recovery token that this probe needs.</summary>
    public bool AddsProbeToken { get; init; }

    /// <summary>Whether the Pods have the start guard. Null to add it only if they are replaced anyway.</summary>
    public bool? HasGuard { get; init; }

    /// <summary>Whether the guard gets the script of this version.</summary>
    public bool RenewsGuard { get; init; }

    /// <summary>
    /// Whether the user wants the guard even if the servers run scripts (<see cref="ServerStart.RunsScripts"/>).
    /// </summary>
    public bool IsGuardRequested { get; init; }

    /// <summary>Whether the image changes although the new name is only another spelling of the present one.</summary>
    public bool RespellsImage { get; init; }

    /// <summary>The values in the order of <see cref="PodSetting.All"/>.</summary>
    public IEnumerable<(PodSetting Setting, JsonNode Value)> OrderedValues =>
        PodSetting.All.Where(Values.ContainsKey).Select(setting => (setting, Values[setting]));

    /// <summary>Returns these changes on top of others.</summary>
    public TemplateChange ApplyTo(TemplateChange baseChange)
    {
        ImmutableDictionary<PodSetting, JsonNode> values = baseChange.Values;
        foreach ((PodSetting setting, JsonNode value) in OrderedValues)
        {
            JsonNode newValue =
                setting.Form == PodValueKind.Entries
                    ? MergeEntries(baseChange.Values.GetValueOrDefault(setting), value)
                    : value;
            values = values.SetItem(setting, newValue);
        }

        return new() { Values = values, ServerConfigJson = ServerConfigJson ?? baseChange.ServerConfigJson };
    }

    /// <summary>Returns the labels or the annotations after a change.</summary>
    public static JsonObject MergeEntries(JsonNode? entries, JsonNode changes)
    {
        JsonObject merged = entries?.DeepClone() as JsonObject ?? [];
        foreach ((string name, JsonNode? value) in changes.AsObject())
        {
            if (value is null)
            {
                merged.Remove(name);
            }
            else
            {
                merged[name] = value.DeepClone();
            }
        }

        return merged;
    }
}
