using System.Text.Json.Nodes;

namespace ConsulPets.Fakes;

/// <summary>Label selectors and field selectors with the operators = and !=.</summary>
internal static class FakeSelectors
{
    public static bool Matches(JsonObject item, string? labelSelector, string? fieldSelector) =>
        MatchesAll(labelSelector, name => (string?)item["metadata"]?["labels"]?[name])
        && MatchesAll(fieldSelector, name => (string?)FindField(item, name));

    public static bool IsOwnedBy(JsonObject item, string uid) =>
        item["metadata"]!["ownerReferences"] is JsonArray owners && owners.Any(owner => (string?)owner!["uid"] == uid);

    private static bool MatchesAll(string? selector, Func<string, string?> getValue) =>
        ParseSelector(selector)
            .All(pair =>
                pair.Name.EndsWith('!') ? getValue(pair.Name[..^1]) != pair.Value : getValue(pair.Name) == pair.Value
            );

    private static IEnumerable<(string Name, string Value)> ParseSelector(string? selector) =>
        (selector ?? string.Empty)
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(static part => part.Split('=', 2))
            .Select(static part => (part[0], part[1]));

    private static JsonNode? FindField(JsonObject item, string path) =>
        path.Split('.').Aggregate((JsonNode?)item, static (node, part) => node?[part]);
}
