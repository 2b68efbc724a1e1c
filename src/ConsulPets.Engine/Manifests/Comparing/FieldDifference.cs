using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// A difference between two normalized objects. Lists of named items are compared by name, quantities by value, and
/// JSON in a string by its settings.
/// </summary>
/// <param name="Path">The field. Items of a list are identified by name if they have one.</param>
internal sealed partial record FieldDifference(string Path, JsonNode? Live, JsonNode? Desired)
{
    // If a manifest omits these, the cluster selects a value.
    private static readonly string[] ClusterAssignedFields = ["nodePort", "storageClassName", "volumeName"];

    // In these maps each entry is a field of its own, so a missing map equals an empty one.
    private static readonly string[] UserMaps = ["labels", "annotations", "data"];

    private static readonly string[] QuantityMaps = ["requests", "limits", "hard"];

    public static IReadOnlyList<FieldDifference> Between(JsonObject live, JsonObject desired)
    {
        var differences = new List<FieldDifference>();
        Compare(live, desired, string.Empty, differences);
        return differences;
    }

    private static void Compare(JsonNode? live, JsonNode? desired, string path, List<FieldDifference> differences)
    {
        if (live is JsonObject liveMap && desired is JsonObject desiredMap)
        {
            CompareMaps(liveMap, desiredMap, path, differences);
        }
        else if (live is JsonArray liveList && desired is JsonArray desiredList)
        {
            CompareLists(liveList, desiredList, path, differences);
        }
        else if (ParseSettings(live) is { } liveSettings && ParseSettings(desired) is { } desiredSettings)
        {
            CompareMaps(liveSettings, desiredSettings, path, differences);
        }
        else if (!JsonNode.DeepEquals(live, desired))
        {
            differences.Add(new FieldDifference(path, live, desired));
        }
    }

    private static void CompareLists(JsonArray live, JsonArray desired, string path, List<FieldDifference> differences)
    {
        if (IndexByName(live) is { } liveItems && IndexByName(desired) is { } desiredItems)
        {
            foreach (string name in liveItems.Keys.Union(desiredItems.Keys, StringComparer.Ordinal))
            {
                Compare(
                    liveItems.GetValueOrDefault(name),
                    desiredItems.GetValueOrDefault(name),
                    $"{path}[{name}]",
                    differences
                );
            }

            return;
        }

        if (live.Concat(desired).All(static item => item is JsonValue))
        {
            CompareScalarLists(live, desired, path, differences);
            return;
        }

        for (int index = 0; index < Math.Max(live.Count, desired.Count); index++)
        {
            string itemPath = FormattableString.Invariant($"{path}[{index}]");
            Compare(live.ElementAtOrDefault(index), desired.ElementAtOrDefault(index), itemPath, differences);
        }
    }

    private static void CompareMaps(JsonObject live, JsonObject desired, string path, List<FieldDifference> differences)
    {
        bool hasQuantities = QuantityMaps.Any(part => path.EndsWith($".{part}", StringComparison.Ordinal));
        IEnumerable<string> keys = live.Concat(desired)
            .Select(static entry => entry.Key)
            .Distinct(StringComparer.Ordinal);
        foreach (string key in keys)
        {
            if (!desired.ContainsKey(key) && ClusterAssignedFields.Contains(key))
            {
                continue;
            }

            bool isQuantity = hasQuantities || key is "sizeLimit" or "divisor";
            if (isQuantity && AreEqualQuantities(live[key]?.ToString(), desired[key]?.ToString()))
            {
                continue;
            }

            bool isUserMap = UserMaps.Contains(key) && (live[key] ?? desired[key]) is JsonObject;
            JsonObject? fallback = isUserMap ? [] : null;
            Compare(live[key] ?? fallback, desired[key] ?? fallback, AppendKey(path, key), differences);
        }
    }

    private static string AppendKey(string path, string key)
    {
        if (path.Length == 0)
        {
            return key;
        }

        return PlainKeyPattern().IsMatch(key) ? $"{path}.{key}" : $"{path}['{key}']";
    }

    private static bool AreEqualQuantities(string? left, string? right) =>
        Quantity.Parse(left) is { } value && Quantity.Parse(right) == value;

    // Reports only added and removed items, so that one new argument does not make all following ones differ.
    private static void CompareScalarLists(
        JsonArray live,
        JsonArray desired,
        string path,
        List<FieldDifference> differences
    )
    {
        if (JsonNode.DeepEquals(live, desired))
        {
            return;
        }

        List<string> onlyLive = [.. live.Select(static item => item!.ToJsonString())];
        List<string> onlyDesired = [];
        foreach (JsonNode? item in desired)
        {
            string json = item!.ToJsonString();
            bool isInBoth = onlyLive.Remove(json);
            if (!isInBoth)
            {
                onlyDesired.Add(json);
            }
        }
        bool isReordered = onlyLive.Count + onlyDesired.Count == 0;
        differences.Add(
            isReordered
                ? new FieldDifference(path, live, desired)
                : new FieldDifference(path, ParseItems(onlyLive), ParseItems(onlyDesired))
        );
    }

    private static JsonArray? ParseItems(List<string> items) =>
        items.Count == 0 ? null : new JsonArray([.. items.Select(static item => JsonNode.Parse(item))]);

    // Returns null if an item has no name, or if a name is not unique.
    private static Dictionary<string, JsonNode>? IndexByName(JsonArray list)
    {
        foreach (string key in (string[])["name", "mountPath"])
        {
            (string? Name, JsonNode Item)[] items =
            [
                .. list.Select(item => ((item as JsonObject)?[key]?.ToString(), item!)),
            ];
            if (
                items.All(static item => item.Name is not null)
                && items.DistinctBy(static item => item.Name).Count() == items.Length
            )
            {
                return items.ToDictionary(static item => item.Name!, static item => item.Item, StringComparer.Ordinal);
            }
        }

        return null;
    }

    // A ConfigMap contains configuration files as strings.
    private static JsonObject? ParseSettings(JsonNode? value)
    {
        if (
            value is not JsonValue
            || value.GetValueKind() != JsonValueKind.String
            || !value.GetValue<string>().TrimStart().StartsWith('{')
        )
        {
            return null;
        }

        return ServerConfiguration.TryParse(value.GetValue<string>());
    }

    [GeneratedRegex("^[A-Za-z0-9_-]+$", RegexOptions.CultureInvariant)]
    private static partial Regex PlainKeyPattern();
}
