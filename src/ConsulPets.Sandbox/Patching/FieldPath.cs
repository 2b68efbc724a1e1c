using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Patching;

/// <summary>
/// Names the fields of objects. A path is a series of steps in the format of <c>fieldsV1</c>, separated by line breaks:
/// <c>f:spec</c> is a field, <c>k:{"name":"consul"}</c> is an item of a list that has keys, and <c>v:"x"</c> is an item
/// of a set.
/// </summary>
internal static class FieldPath
{
    private const char Separator = '\n';

    // Finalizers are the only list of strings that is merged.
    private const string Set = "finalizers";
    private const string Ports = "ports";

    // From the types of Kubernetes (+listMapKey). Field names are sufficient here, because a name means the same list
    // in all kinds that the sandbox serves. All other lists are one value.
    private static readonly Dictionary<string, string[]> Keys = new(StringComparer.Ordinal)
    {
        ["conditions"] = ["type"],
        ["containers"] = ["name"],
        ["env"] = ["name"],
        ["ephemeralContainers"] = ["name"],
        ["hostAliases"] = ["ip"],
        ["imagePullSecrets"] = ["name"],
        ["initContainers"] = ["name"],
        ["ownerReferences"] = ["uid"],
        [Ports] = ["port", "protocol"],
        ["secrets"] = ["name"],
        ["topologySpreadConstraints"] = ["topologyKey", "whenUnsatisfiable"],
        ["volumeDevices"] = ["devicePath"],
        ["volumeMounts"] = ["mountPath"],
        ["volumes"] = ["name"],
    };

    private static readonly string[] OwnedMetadata = ["annotations", "finalizers", "labels", "ownerReferences"];

    /// <summary>Returns whether a list is merged by item.</summary>
    public static bool IsMerged(string list) => list == Set || Keys.ContainsKey(list);

    /// <summary>Returns the step to an item of a merged list.</summary>
    public static string Step(string list, JsonNode? item)
    {
        if (list == Set || item is not JsonObject fields)
        {
            return "v:" + (item?.ToJsonString(JsonText.Options) ?? "null");
        }

        IEnumerable<string> keys =
            list == Ports && fields.ContainsKey("containerPort") ? ["containerPort", "protocol"] : Keys[list];
        JsonObject values = new(
            keys.Select(key => KeyValuePair.Create(key, fields[key]?.DeepClone() ?? (key == "protocol" ? "TCP" : null)))
        );
        return "k:" + values.ToJsonString(JsonText.Options);
    }

    /// <summary>Appends a step to a path.</summary>
    public static string Join(string path, string step) => path.Length == 0 ? step : path + Separator + step;

    /// <summary>
    /// Returns the steps below a value. A scalar, an empty object, and a list that is one value have none.
    /// </summary>
    /// <param name="step">The step to the value.</param>
    /// <param name="value">The value.</param>
    public static IEnumerable<(string Step, JsonNode? Value)> Below(string step, JsonNode? value) =>
        value switch
        {
            JsonObject fields => fields.Select(static field => ("f:" + field.Key, field.Value)),
            JsonArray list when IsMerged(step[2..]) => list.Select(item => (Step(step[2..], item), item)),
            _ => [],
        };

    /// <summary>Returns the fields that managers can own, with their values: the status, or everything else.</summary>
    public static Dictionary<string, JsonNode?> Of(JsonObject? json, string? subresource)
    {
        var fields = new Dictionary<string, JsonNode?>(StringComparer.Ordinal);
        foreach ((string name, JsonNode? value) in json ?? [])
        {
            if (name is not ("apiVersion" or "kind" or "metadata") && (name == "status") == (subresource == "status"))
            {
                Collect("f:" + name, "f:" + name, value, fields);
            }
        }

        foreach (string name in subresource == "status" ? [] : OwnedMetadata)
        {
            if (json.At("metadata", name) is { } value)
            {
                Collect(Join("f:metadata", "f:" + name), "f:" + name, value, fields);
            }
        }

        return fields;
    }

    /// <summary>Returns the fields that are new or have another value.</summary>
    public static IEnumerable<string> Changes(Dictionary<string, JsonNode?> before, Dictionary<string, JsonNode?> after)
    {
        foreach ((string path, JsonNode? value) in after)
        {
            // An empty object requires only that the object exists.
            bool isSame = before.TryGetValue(path, out JsonNode? earlier)
                ? JsonNode.DeepEquals(earlier, value)
                : value is JsonObject
                    && before.Keys.Any(other => other.StartsWith(path + Separator, StringComparison.Ordinal));
            if (!isSame)
            {
                yield return path;
            }
        }
    }

    /// <summary>Returns paths with all their parents.</summary>
    public static HashSet<string> WithParents(IEnumerable<string> paths)
    {
        HashSet<string> all = new(StringComparer.Ordinal);
        foreach (string path in paths)
        {
            for (int end = path.Length; end > 0 && all.Add(path[..end]); end = path.LastIndexOf(Separator, end - 1)) { }
        }

        return all;
    }

    /// <summary>Reads the paths in <c>fieldsV1</c>.</summary>
    public static IEnumerable<string> Read(JsonObject fields, string path = "") =>
        fields.SelectMany(field =>
            field switch
            {
                { Key: "." } => [path],
                { Value: JsonObject { Count: > 0 } below } => Read(below, Join(path, field.Key)),
                _ => [Join(path, field.Key)],
            }
        );

    /// <summary>Writes paths as <c>fieldsV1</c>.</summary>
    public static JsonObject Write(IEnumerable<string> paths)
    {
        var fields = new JsonObject();
        foreach (string path in paths.Order(StringComparer.Ordinal))
        {
            fields.Make(path.Split(Separator));
        }

        return fields;
    }

    /// <summary>Formats a path for messages: <c>.spec.ports[port=8500,protocol="TCP"].targetPort</c>.</summary>
    public static string Show(string path) =>
        string.Concat(
            path.Split(Separator)
                .Select(static step =>
                    step[0] switch
                    {
                        'f' => "." + step[2..],
                        'k' => $"[{string.Join(',', JsonNode.Parse(step[2..])!.AsObject().Select(Show))}]",
                        _ => $"[={step[2..]}]",
                    }
                )
        );

    private static string Show(KeyValuePair<string, JsonNode?> key) =>
        $"{key.Key}={key.Value?.ToJsonString(JsonText.Options)}";

    private static void Collect(string path, string step, JsonNode? value, Dictionary<string, JsonNode?> fields)
    {
        bool isLeaf = true;
        foreach ((string next, JsonNode? part) in Below(step, value))
        {
            isLeaf = false;
            Collect(Join(path, next), next, part, fields);
        }

        if (isLeaf)
        {
            fields[path] = value;
        }
    }
}
