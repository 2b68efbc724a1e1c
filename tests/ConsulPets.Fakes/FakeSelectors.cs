using System.Text.Json.Nodes;

namespace ConsulPets.Fakes;

/// <summary>Label selectors with equality, and field selectors.</summary>
internal static class FakeSelectors
{
    public static bool Matches(JsonObject item, string? labelSelector, string? fieldSelector) =>
        ParseSelector(labelSelector).All(pair => (string?)item["metadata"]?["labels"]?[pair.Name] == pair.Value)
        && ParseSelector(fieldSelector).All(pair => (string?)FindField(item, pair.Name) == pair.Value);

    public static bool IsOwnedBy(JsonObject item, string uid) =>
        item["metadata"]!["ownerReferences"] is JsonArray owners && owners.Any(owner => (string?)owner!["uid"] == uid);

    private static IEnumerable<(string Name, string Value)> ParseSelector(string? selector) =>
        (selector ?? string.Empty)
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(static part => part.Split('=', 2))
            .Select(static part => (part[0], part[1]));

    private static JsonNode? FindField(JsonObject item, string path) =>
        path.Split('.').Aggregate((JsonNode?)item, static (node, part) => node?[part]);
}
