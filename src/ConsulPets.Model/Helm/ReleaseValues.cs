using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Helm;

/// <summary>Builds and compares the values of a Helm release. Values can be secret, so only names are shown.</summary>
internal static partial class ReleaseValues
{
    private const string PauseValue = "updatePartition";

    /// <summary>Turns names such as <c>server.logLevel</c> into nested objects, as <c>helm --set</c> does.</summary>
    /// <exception cref="ConsulPetsException">InvalidArgument.</exception>
    public static JsonObject Nest(JsonObject settings)
    {
        var values = new JsonObject();
        foreach ((string path, JsonNode? value) in settings.OrderBy(static entry => entry.Key, StringComparer.Ordinal))
        {
            string[] names =
            [
                .. UnescapedDot().Split(path).Select(static name => name.Replace("\\.", ".", StringComparison.Ordinal)),
            ];
            if (names.Contains(string.Empty) || path.AsSpan().ContainsAny('[', '='))
            {
                throw CreateSetError(
                    $"'{path.Split('=')[0]}' in -Set is not the name of a value.",
                    "Specify names and values, such as @{ 'server.logLevel' = 'debug' }. Specify a list as a whole."
                );
            }

            JsonObject? parent = values;
            foreach (string name in names[..^1])
            {
                parent?.TryAdd(name, new JsonObject());
                parent = parent?[name] as JsonObject;
            }

            if (parent is null || !parent.TryAdd(names[^1], value?.DeepClone()))
            {
                throw CreateSetError($"-Set specifies '{path}' twice.", "Remove one of the two entries.");
            }
        }

        return values;
    }

    /// <summary>Returns the names of the values that a release has now, and will not have.</summary>
    public static string[] FindLost(JsonElement before, JsonElement after)
    {
        string[] remainingNames = [.. Flatten(after).Keys];
        return [.. Flatten(before).Keys.Where(name => !remainingNames.Any(other => AreRelated(name, other)))];
    }

    /// <summary>Returns the names of the values that are new or have another content.</summary>
    public static string[] FindChanged(JsonElement before, JsonElement after)
    {
        Dictionary<string, string> previousValues = Flatten(before);
        return
        [
            .. Flatten(after)
                .Where(value => previousValues.GetValueOrDefault(value.Key) != value.Value)
                .Select(static value => value.Key),
        ];
    }

    /// <summary>Returns a note for each kept value that pins an image which the new chart would have changed.</summary>
    public static IEnumerable<string> DescribePinnedImages(
        (JsonElement Values, JsonElement Defaults) before,
        (JsonElement Values, JsonElement Defaults) after
    )
    {
        Dictionary<string, string> previousDefaults = Flatten(before.Defaults);
        Dictionary<string, string> newDefaults = Flatten(after.Defaults);
        foreach ((string name, string image) in Flatten(after.Values).Intersect(Flatten(before.Values)))
        {
            // The image of the servers and of the client agents is 'global.image' by default.
            string defaultName = AgentImage().Replace(name, "global.image");
            string? newDefault = newDefaults.GetValueOrDefault(defaultName);
            bool isImage = name.Split('.')[^1].StartsWith("image", StringComparison.Ordinal) && image.Contains(':');
            bool hasNewDefault =
                newDefault is not null && newDefault != previousDefaults.GetValueOrDefault(defaultName);
            if (isImage && hasNewDefault && newDefault != image)
            {
                yield return $"The value '{name}' keeps the image {image}. The new chart's own is {newDefault}.";
            }
        }
    }

    /// <summary>Removes the value that pauses the rollout of HashiCorp's chart, also if it is a dependency.</summary>
    public static void RemovePause(JsonObject values)
    {
        (values["server"] as JsonObject)?.Remove(PauseValue);
        foreach (JsonObject dependency in values.Select(static entry => entry.Value).OfType<JsonObject>())
        {
            RemovePause(dependency);
        }
    }

    // A list counts as one value, because Helm replaces it as a whole.
    private static Dictionary<string, string> Flatten(JsonElement values) =>
        GetLeaves(values, string.Empty).DistinctBy(static leaf => leaf.Key).ToDictionary();

    private static IEnumerable<KeyValuePair<string, string>> GetLeaves(JsonElement value, string path) =>
        value.ValueKind switch
        {
            JsonValueKind.Undefined => [],
            JsonValueKind.Object => value
                .EnumerateObject()
                .SelectMany(field => GetLeaves(field.Value, $"{path}.{field.Name}")),
            _ => [KeyValuePair.Create(path[1..], value.ToString())],
        };

    private static bool AreRelated(string name, string other) =>
        name == other || other.StartsWith($"{name}.", StringComparison.Ordinal);

    private static ConsulPetsException CreateSetError(string message, string action) =>
        new(ErrorId.InvalidArgument, message, action, "Set");

    [GeneratedRegex(@"(?<!\\)\.", RegexOptions.CultureInvariant)]
    private static partial Regex UnescapedDot();

    [GeneratedRegex(@"\b(server|client)\.image$", RegexOptions.CultureInvariant)]
    private static partial Regex AgentImage();
}
