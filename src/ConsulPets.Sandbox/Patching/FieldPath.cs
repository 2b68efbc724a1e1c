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
    private const string Finalizers = "finalizers";
    private const string Ports = "ports";

    // From the types of Kubernetes (+listMapKey). Field names are sufficient here, because a name means the same list
    // in all kinds that the sandbox serves. All other lists are one value.
    private static readonly Dictionary<string, string[]> MergeKeys = new(StringComparer.Ordinal)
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
    public static bool IsMerged(string listName) => listName == Finalizers || MergeKeys.ContainsKey(listName);

    /// <summary>Returns the step to an item of a merged list.</summary>
    public static string GetItemStep(string listName, JsonNode? item)
    {
        if (listName == Finalizers || item is not JsonObject fields)
        {
            return "v:" + (item?.ToJsonString(JsonText.Options) ?? "null");
        }

        IEnumerable<string> keys =
            listName == Ports && fields.ContainsKey("containerPort")
                ? ["containerPort", "protocol"]
                : MergeKeys[listName];
        var values = new JsonObject();
        foreach (string key in keys)
        {
            JsonNode? value = fields[key]?.DeepClone();
            if (value is null && key == "protocol")
            {
                value = "TCP";
            }

            values[key] = value;
        }
        return "k:" + values.ToJsonString(JsonText.Options);
    }

    /// <summary>Appends a step to a path.</summary>
    public static string Join(string path, string step) => path.Length == 0 ? step : path + Separator + step;

    /// <summary>
    /// Returns the steps below a value. A scalar, an empty object, and a list that is one value have none.
    /// </summary>
    /// <param name="step">The step to the value.</param>
    /// <param name="value">The value.</param>
    public static IEnumerable<(string GetItemStep, JsonNode? Value)> GetChildren(string step, JsonNode? value) =>
        value switch
        {
            JsonObject fields => fields.Select(static field => ("f:" + field.Key, field.Value)),
            JsonArray list when IsMerged(step[2..]) => list.Select(item => (GetItemStep(step[2..], item), item)),
            _ => [],
        };

    /// <summary>Returns the fields that managers can own, with their values: the status, or everything else.</summary>
    public static Dictionary<string, JsonNode?> GetOwnableFields(JsonObject? json, string? subresource)
    {
        var fields = new Dictionary<string, JsonNode?>(StringComparer.Ordinal);
        if (subresource == "status")
        {
            if (json is not null && json.TryGetPropertyValue("status", out JsonNode? status))
            {
                CollectLeaves("f:status", "f:status", status, fields);
            }

            return fields;
        }

        foreach ((string name, JsonNode? value) in json ?? [])
        {
            if (name is not ("apiVersion" or "kind" or "metadata" or "status"))
            {
                CollectLeaves("f:" + name, "f:" + name, value, fields);
            }
        }

        foreach (string name in OwnedMetadata)
        {
            if (json.GetNode("metadata", name) is { } value)
            {
                CollectLeaves(Join("f:metadata", "f:" + name), "f:" + name, value, fields);
            }
        }

        return fields;
    }

    /// <summary>Returns the fields that are new or have another value.</summary>
    public static IEnumerable<string> FindChanges(
        Dictionary<string, JsonNode?> oldFields,
        Dictionary<string, JsonNode?> newFields
    )
    {
        foreach ((string path, JsonNode? value) in newFields)
        {
            if (!HasValue(oldFields, path, value))
            {
                yield return path;
            }
        }
    }

    /// <summary>Returns paths with all their parents.</summary>
    public static HashSet<string> WithParents(IEnumerable<string> paths)
    {
        HashSet<string> allPaths = new(StringComparer.Ordinal);
        foreach (string path in paths)
        {
            for (int end = path.Length; end > 0; end = path.LastIndexOf(Separator, end - 1))
            {
                // A path that is already in the set was added with its parents.
                if (!allPaths.Add(path[..end]))
                {
                    break;
                }
            }
        }

        return allPaths;
    }

    /// <summary>Reads the paths in <c>fieldsV1</c>.</summary>
    public static IEnumerable<string> Read(JsonObject fields, string path = "") =>
        fields.SelectMany(field =>
            field switch
            {
                { Key: "." } => [path],
                { Value: JsonObject { Count: > 0 } children } => Read(children, Join(path, field.Key)),
                _ => [Join(path, field.Key)],
            }
        );

    /// <summary>Writes paths as <c>fieldsV1</c>.</summary>
    public static JsonObject Write(IEnumerable<string> paths)
    {
        var fields = new JsonObject();
        foreach (string path in paths.Order(StringComparer.Ordinal))
        {
            fields.GetOrAddObject(path.Split(Separator));
        }

        return fields;
    }

    /// <summary>Formats a path for messages: <c>.spec.ports[port=8500,protocol="TCP"].targetPort</c>.</summary>
    public static string Format(string path) => string.Concat(path.Split(Separator).Select(FormatStep));

    private static string FormatStep(string step)
    {
        string content = step[2..];
        if (step[0] == 'k')
        {
            IEnumerable<string> keys = JsonNode.Parse(content)!.AsObject().Select(FormatKey);
            return $"[{string.Join(',', keys)}]";
        }

        return step[0] == 'f' ? "." + content : $"[={content}]";
    }

    private static string FormatKey(KeyValuePair<string, JsonNode?> key) =>
        $"{key.Key}={key.Value?.ToJsonString(JsonText.Options)}";

    private static bool HasValue(Dictionary<string, JsonNode?> fields, string path, JsonNode? value)
    {
        if (fields.TryGetValue(path, out JsonNode? existingValue))
        {
            return JsonNode.DeepEquals(existingValue, value);
        }

        // An empty object requires only that the object exists.
        return value is JsonObject
            && fields.Keys.Any(otherPath => otherPath.StartsWith(path + Separator, StringComparison.Ordinal));
    }

    private static void CollectLeaves(string path, string step, JsonNode? value, Dictionary<string, JsonNode?> fields)
    {
        bool isLeaf = true;
        foreach ((string childStep, JsonNode? child) in GetChildren(step, value))
        {
            isLeaf = false;
            CollectLeaves(Join(path, childStep), childStep, child, fields);
        }

        if (isLeaf)
        {
            fields[path] = value;
        }
    }
}
