using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>Turns a Pod template and its server configuration into single values that can be compared.</summary>
internal static class TemplateSetup
{
    /// <param name="configuration">
    /// The ConfigMap that the module manages, with its settings. Null if there is none.
    /// </param>
    public static ServerSetup Of(JsonObject template, (string Name, JsonObject Settings)? configuration)
    {
        // The content of the ConfigMap counts, and not its name.
        template = PodTemplateEditor.Apply(
            template,
            new TemplateChange(),
            configuration is { } map ? (map.Name, ServerConfigMaps.File) : null
        );
        ProtectionStages? stages = ProtectionStages.Parse(
            template["metadata"]?["annotations"]?[ProtectionStages.AnnotationName]?.ToString()
        );

        // Whether a Pod can get other settings does not change what its server runs.
        SettingsOverlay.AddTo(template);
        PodTemplate.SetServiceLabel(template, isPresent: false);

        // A revision is stored as a patch.
        template.Remove("$patch");
        var values = new Dictionary<SetupKey, string>();
        if (StartGuard.RemoveFrom(template) is { } script)
        {
            values[SetupKey.Guard] = script;
        }

        foreach (
            (PodSetting setting, JsonObject owner) in PodSetting
                .All.Select(setting => (setting, PodTemplateEditor.OwnerOf(template, setting)))
                .ToArray()
        )
        {
            if (owner.Remove(setting.Field, out JsonNode? field) && field is not null)
            {
                Add(setting.Noun, setting.ToValue(field));
            }
        }

        Add(SetupKey.OtherField, template);
        foreach ((SetupKey key, string value) in Settings(configuration?.Settings ?? []))
        {
            values[key] = value;
        }

        return new ServerSetup(values) { Stages = stages };

        void Add(string group, JsonNode node)
        {
            foreach ((string path, string value) in Leaves(node, string.Empty))
            {
                values[new SetupKey(group, path)] = value;
            }
        }
    }

    /// <summary>Returns the names of the values that a change specifies.</summary>
    public static IEnumerable<SetupKey> Named(TemplateChange change) =>
        change
            .Ordered.SelectMany(static given =>
                given.Setting.Form == PodValue.Entries
                    ? given.Value.AsObject().Select(entry => new SetupKey(given.Setting.Noun, entry.Key))
                    : [new SetupKey(given.Setting.Noun)]
            )
            .Concat(
                Settings(ServerConfigText.Parse(change.ServerConfigJson ?? "{}"), withNull: true)
                    .Select(static setting => setting.Key)
            )
            .Concat(change.ReadyWhenVoting ? [new SetupKey(SetupKey.OtherField, "readinessProbe")] : [])
            .Concat(change.HasGuard is null ? [] : [SetupKey.Guard]);

    /// <summary>Returns the single values of configuration files. Later files take precedence.</summary>
    public static ServerSetup Of(IEnumerable<JsonObject> files) =>
        new(
            files
                .SelectMany(static file => Settings(file))
                .GroupBy(static one => one.Key)
                .ToDictionary(static same => same.Key, static same => same.Last().Value)
        );

    /// <summary>Returns the single values of an object, such as the values of a Helm release.</summary>
    public static ServerSetup Of(string group, JsonObject? values) =>
        new(
            Leaves(values, string.Empty)
                .DistinctBy(static leaf => leaf.Path)
                .ToDictionary(leaf => new SetupKey(group, leaf.Path), static leaf => leaf.Value)
        );

    // Consul ignores the case of a key. A resize changes bootstrap_expect in place.
    private static IEnumerable<(SetupKey Key, string Value)> Settings(JsonObject settings, bool withNull = false) =>
        from leaf in Leaves(settings, string.Empty, withNull)
        where leaf.Path != "bootstrap_expect"
        select (new SetupKey(SetupKey.Configuration, leaf.Path.ToLowerInvariant()), leaf.Value);

    private static IEnumerable<(string Path, string Value)> Leaves(
        JsonNode? node,
        string path,
        bool withNull = false
    ) =>
        node switch
        {
            null => withNull ? [(path, string.Empty)] : [],
            JsonObject map => map.SelectMany(entry =>
                Leaves(entry.Value, path.Length == 0 ? entry.Key : $"{path}.{entry.Key}", withNull)
            ),
            JsonArray list when HasNames(list) => list.SelectMany(item =>
                Leaves(item, $"{path}[{item!["name"]}]", withNull)
            ),

            // Programs that convert HCL write a block as a list with one item.
            JsonArray and [JsonObject block] when path.Length > 0 => Leaves(block, path, withNull),
            _ =>
            [
                (
                    path,
                    node.GetValueKind() == JsonValueKind.String
                        ? node.GetValue<string>()
                        : Sorted(node)!.ToJsonString(JsonObjects.Readable)
                ),
            ],
        };

    private static bool HasNames(JsonArray list) =>
        list.Count > 0
        && list.All(static item => item is JsonObject named && named["name"] is JsonValue)
        && list.DistinctBy(static item => $"{item!["name"]}").Count() == list.Count;

    // A workload and its revisions have different orders of fields.
    private static JsonNode? Sorted(JsonNode? node) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.OrderBy(static entry => entry.Key, StringComparer.Ordinal)
                    .Select(static entry => KeyValuePair.Create(entry.Key, Sorted(entry.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Sorted)]),
            _ => node?.DeepClone(),
        };
}
