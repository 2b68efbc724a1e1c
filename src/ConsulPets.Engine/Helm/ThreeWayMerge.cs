using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Predicts an object after a Helm that does not use server-side apply has patched it. Such a Helm sets what the new
/// manifest has, removes what only the previous manifest had, and leaves the rest.
/// </summary>
internal static class ThreeWayMerge
{
    // The lists whose items Kubernetes merges, with the fields that identify an item (k8s.io/api, 'patchMergeKey').
    private static readonly Dictionary<string, string[]> MergeKeys = new(StringComparer.Ordinal)
    {
        ["containers"] = ["name"],
        ["initContainers"] = ["name"],
        ["env"] = ["name"],
        ["volumes"] = ["name"],
        ["imagePullSecrets"] = ["name"],
        ["secrets"] = ["name"],
        ["webhooks"] = ["name"],
        ["volumeMounts"] = ["mountPath"],
        ["volumeDevices"] = ["devicePath"],
        ["hostAliases"] = ["ip"],
        ["topologySpreadConstraints"] = ["topologyKey"],
        ["ports"] = ["containerPort", "port", "protocol"],
    };

    /// <param name="original">The object in the previous manifest. Null if that has none.</param>
    public static JsonObject Apply(JsonObject? original, JsonObject target, JsonObject live)
    {
        JsonObject result = live.DeepClone().AsObject();
        foreach (string removedField in (original ?? []).Select(static field => field.Key))
        {
            if (!target.ContainsKey(removedField))
            {
                result.Remove(removedField);
            }
        }

        foreach ((string name, JsonNode? value) in target)
        {
            if (value is null)
            {
                result.Remove(name);
            }
            else
            {
                result[name] = ApplyToField(name, original?[name], value, live[name]);
            }
        }

        return result;
    }

    private static JsonNode ApplyToField(string name, JsonNode? original, JsonNode target, JsonNode? live)
    {
        // The strategy of a Deployment keeps no fields of another type ('retainKeys').
        if (name != "strategy" && target is JsonObject targetObject && live is JsonObject liveObject)
        {
            return Apply(original as JsonObject, targetObject, liveObject);
        }

        if (MergeKeys.TryGetValue(name, out string[]? keys) && IsObjectList(target) && IsObjectList(live))
        {
            return ApplyToList(keys, GetItems(original), GetItems(target), GetItems(live));
        }

        return target.DeepClone();
    }

    private static JsonArray ApplyToList(string[] keys, JsonObject[] original, JsonObject[] target, JsonObject[] live)
    {
        List<JsonObject> items =
        [
            .. target.Select(item => Apply(FindSame(original, item), item, FindSame(live, item) ?? [])),
        ];

        // An item that another client has added stays behind the item that it follows now.
        int position = 0;
        foreach (JsonObject item in live)
        {
            int index = items.FindIndex(other => GetKey(other) == GetKey(item));
            if (index >= 0)
            {
                position = index + 1;
            }
            else if (FindSame(original, item) is null)
            {
                items.Insert(position++, item.DeepClone().AsObject());
            }
        }

        return [.. items];

        JsonObject? FindSame(JsonObject[] list, JsonObject item) =>
            Array.Find(list, other => GetKey(other) == GetKey(item));

        string GetKey(JsonObject item) =>
            string.Join('/', keys.Select(key => item[key]?.ToString() ?? (key == "protocol" ? "TCP" : null)));
    }

    private static bool IsObjectList(JsonNode? node) =>
        node is JsonArray list && list.All(static item => item is JsonObject);

    private static JsonObject[] GetItems(JsonNode? list) => [.. (list as JsonArray ?? []).OfType<JsonObject>()];
}
