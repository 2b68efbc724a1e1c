using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The labels of a set's objects: those that Kubernetes recommends, so that other tools understand them.
/// </summary>
internal static class PetSetLabels
{
    public const string ManagedBy = "app.kubernetes.io/managed-by";

    public const string Name = "app.kubernetes.io/name";

    /// <summary>Argo CD can replace its value with the name of the Application, except in Pods.</summary>
    public const string Instance = "app.kubernetes.io/instance";

    /// <summary>Selects the objects of all sets that this module has created.</summary>
    public const string AllSetsSelector = $"{Name}=consul,{Component}=server,{ManagedBy}={Manager}";

    /// <summary>Marks a workload as Consul servers with the value <c>server</c>, if nothing else shows it.</summary>
    public const string Component = "app.kubernetes.io/component";

    /// <summary>The value of <see cref="ManagedBy"/> for objects of this module.</summary>
    public const string Manager = "consulpets";

    public static bool IsManagedByModule(JsonElement item) => item.Labels().GetValueOrDefault(ManagedBy) == Manager;

    /// <summary>Returns the labels that select a set's Pods. They cannot be changed while the set exists.</summary>
    public static Dictionary<string, string> GetSelector(string set) =>
        new(StringComparer.Ordinal)
        {
            [Name] = "consul",
            [Instance] = set,
            [Component] = "server",
        };

    /// <summary>Returns the labels of every object of a set.</summary>
    public static Dictionary<string, string> GetAll(string set) =>
        new(GetSelector(set), StringComparer.Ordinal) { [ManagedBy] = Manager };

    /// <summary>Returns the selector as a query parameter of the API.</summary>
    public static string FormatSelector(string set) =>
        string.Join(',', GetSelector(set).Select(static label => $"{label.Key}={label.Value}"));

    /// <summary>Returns labels as JSON.</summary>
    public static JsonObject ToJson(IEnumerable<KeyValuePair<string, string>> labels) =>
        new(labels.Select(static label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));

    /// <summary>Returns labels as JSON. Required labels replace the user's.</summary>
    public static JsonObject ToJson(
        IEnumerable<KeyValuePair<string, string>> labels,
        Dictionary<string, string> requiredLabels
    ) => ToJson(labels.Where(label => !requiredLabels.ContainsKey(label.Key)).Concat(requiredLabels));
}
