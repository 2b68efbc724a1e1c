using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>What a restart in place has added to the selector of a Service.</summary>
internal sealed record TemporarySelector(string Service, IReadOnlyDictionary<string, string> Labels)
{
    /// <summary>
    /// Marks the Service. The same request changes its selector. The value is "true" for the set's own Service, and the
    /// added label for a Service of HashiCorp's chart.
    /// </summary>
    public const string Annotation = "consulpets.io/temporary-selector";

    public const string PodNameLabel = "statefulset.kubernetes.io/pod-name";

    /// <summary>The label of the client agents of HashiCorp's chart.</summary>
    public static readonly (string Key, string Value) AgentLabel = ("component", "client");

    public bool SelectsOnlyAgents => Labels.ContainsKey(AgentLabel.Key);

    /// <summary>Null if the Service selects client agents, or all servers with <see cref="ServiceLabel"/>.</summary>
    public string? OnlyServer => Labels.GetValueOrDefault(PodNameLabel);

    /// <summary>The command that restores the selector in any state of the set.</summary>
    public Suggestion Fix => CreateFix([Service]);

    /// <summary>What can happen while a Service has the selector.</summary>
    public string Risk =>
        this switch
        {
            { OnlyServer: { } server } => $"If {server} stops, applications cannot reach Consul.",
            { SelectsOnlyAgents: true } => "Without a ready client agent, applications cannot reach Consul.",
            _ => "A server without this label gets no requests.",
        };

    /// <summary>Prefers a Service that depends on a single server. Returns null if all selectors are null.</summary>
    public static TemporarySelector? FindMostUrgent(IEnumerable<TemporarySelector?> selectors) =>
        selectors.OfType<TemporarySelector>().MinBy(static selector => selector.OnlyServer is null ? 1 : 0);

    public bool Selects(ObservedPod server) =>
        !SelectsOnlyAgents && (OnlyServer is null ? server.HasServingLabel == true : server.Name == OnlyServer);

    public bool HasSameLabels(TemporarySelector? other) => $"{other}" == $"{this}";

    /// <summary>Returns the command that restores several Services with these labels.</summary>
    public Suggestion CreateFix(IEnumerable<string> services) =>
        Suggestion.PatchServices(services, CreateRemovalPatch().ToJsonString());

    /// <summary>Returns the merge patch that restores the selector.</summary>
    public JsonObject CreateRemovalPatch()
    {
        var selector = new JsonObject();
        foreach (string key in Labels.Keys)
        {
            selector[key] = null;
        }

        return new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Annotation] = null } },
            ["spec"] = new JsonObject { ["selector"] = selector },
        };
    }

    public override string ToString() => string.Join(',', Labels.Select(static label => $"{label.Key}={label.Value}"));
}
