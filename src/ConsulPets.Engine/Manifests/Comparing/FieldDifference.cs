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
    private static readonly string[] ClusterSelected = ["nodePort", "storageClassName", "volumeName"];

    // In these maps each entry is a field of its own, so a missing map equals an empty one.
    private static readonly string[] UserMaps = ["labels", "annotations", "data"];

    private static readonly string[] QuantityMaps = ["requests", "limits", "hard"];

    public static IReadOnlyList<FieldDifference> Between(JsonObject live, JsonObject desired)
    {
        var found = new List<FieldDifference>();
        Compare(live, desired, string.Empty, found);
        return found;
    }

    private static void Compare(JsonNode? live, JsonNode? desired, string path, List<FieldDifference> found)
    {
        switch (live, desired)
        {
            case (JsonObject one, JsonObject other):
                CompareMaps(one, other, path, found);
                break;
            case (JsonArray one, JsonArray other)
                when ByName(one) is { } liveItems && ByName(other) is { } desiredItems:
                foreach (string name in liveItems.Keys.Union(desiredItems.Keys, StringComparer.Ordinal))
                {
                    Compare(
                        liveItems.GetValueOrDefault(name),
                        desiredItems.GetValueOrDefault(name),
                        $"{path}[{name}]",
                        found
                    );
                }

                break;
            case (JsonArray one, JsonArray other) when one.Concat(other).All(static item => item is JsonValue):
                CompareValues(one, other, path, found);
                break;
            case (JsonArray one, JsonArray other):
                for (int index = 0; index < Math.Max(one.Count, other.Count); index++)
                {
                    Compare(
                        one.ElementAtOrDefault(index),
                        other.ElementAtOrDefault(index),
                        FormattableString.Invariant($"{path}[{index}]"),
                        found
                    );
                }

                break;
            case (JsonValue one, JsonValue other)
                when ParseSettings(one) is { } liveSettings && ParseSettings(other) is { } desiredSettings:
                CompareMaps(liveSettings, desiredSettings, path, found);
                break;
            default:
                if (!JsonNode.DeepEquals(live, desired))
                {
                    found.Add(new FieldDifference(path, live, desired));
                }

                break;
        }
    }

    private static void CompareMaps(JsonObject live, JsonObject desired, string path, List<FieldDifference> found)
    {
        bool hasQuantities = QuantityMaps.Any(part => path.EndsWith($".{part}", StringComparison.Ordinal));
        foreach (
            string key in live.Select(static entry => entry.Key)
                .Union(desired.Select(static entry => entry.Key), StringComparer.Ordinal)
        )
        {
            if (
                (!desired.ContainsKey(key) && ClusterSelected.Contains(key))
                || (
                    (hasQuantities || key is "sizeLimit" or "divisor")
                    && AreEqual(live[key]?.ToString(), desired[key]?.ToString())
                )
            )
            {
                continue;
            }

            JsonObject? missing = UserMaps.Contains(key) && (live[key] ?? desired[key]) is JsonObject ? [] : null;
            Compare(live[key] ?? missing, desired[key] ?? missing, Join(path, key), found);
        }
    }

    private static string Join(string path, string key)
    {
        if (path.Length == 0)
        {
            return key;
        }

        return PlainKey().IsMatch(key) ? $"{path}.{key}" : $"{path}['{key}']";
    }

    private static bool AreEqual(string? one, string? other) =>
        Quantity.Parse(one) is { } value && Quantity.Parse(other) == value;

    // Reports only added and removed items, so that one new argument does not make all following ones differ.
    private static void CompareValues(JsonArray live, JsonArray desired, string path, List<FieldDifference> found)
    {
        if (JsonNode.DeepEquals(live, desired))
        {
            return;
        }

        List<string> onlyLive = [.. live.Select(static item => item!.ToJsonString())];
        List<string> onlyDesired =
        [
            .. desired.Select(static item => item!.ToJsonString()).Where(item => !onlyLive.Remove(item)),
        ];
        bool isReordered = onlyLive.Count + onlyDesired.Count == 0;
        found.Add(
            isReordered
                ? new FieldDifference(path, live, desired)
                : new FieldDifference(path, ParseItems(onlyLive), ParseItems(onlyDesired))
        );
    }

    private static JsonArray? ParseItems(List<string> items) =>
        items.Count == 0 ? null : new JsonArray([.. items.Select(static item => JsonNode.Parse(item))]);

    // Returns null if an item has no name, or if a name is not unique.
    private static Dictionary<string, JsonNode>? ByName(JsonArray list)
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
    private static JsonObject? ParseSettings(JsonValue value)
    {
        if (value.GetValueKind() != JsonValueKind.String || !value.GetValue<string>().TrimStart().StartsWith('{'))
        {
            return null;
        }

        return ServerConfiguration.TryParse(value.GetValue<string>());
    }

    [GeneratedRegex("^[A-Za-z0-9_-]+$", RegexOptions.CultureInvariant)]
    private static partial Regex PlainKey();
}
