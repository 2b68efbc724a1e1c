using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>What a restart in place has added to the selector of the client Service.</summary>
internal sealed record TemporarySelector(string Service, IReadOnlyDictionary<string, string> Labels)
{
    /// <summary>Marks the Service. The same request changes its selector.</summary>
    public const string Annotation = "consulpets.io/temporary-selector";

    public const string PodNameLabel = "statefulset.kubernetes.io/pod-name";

    /// <summary>Null if the Service selects all servers that have <see cref="ServiceLabel"/>.</summary>
    public string? OnlyServer => Labels.GetValueOrDefault(PodNameLabel);

    /// <summary>The command that restores the selector in any state of the set.</summary>
    public Suggestion Fix => Suggestion.PatchService(Service, CreateRemovalPatch().ToJsonString());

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
