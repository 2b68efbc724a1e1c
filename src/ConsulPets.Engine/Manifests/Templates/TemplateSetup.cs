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
    public static ServerSetup Flatten(JsonObject template, (string Name, JsonObject FlattenSettings)? configuration)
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

        // Find all parents before any field is removed, because the image identifies the Consul container.
        JsonObject[] parents =
        [
            .. PodSetting.All.Select(setting => PodTemplateEditor.GetParentObject(template, setting)),
        ];
        foreach ((PodSetting setting, JsonObject parent) in PodSetting.All.Zip(parents))
        {
            parent.Remove(setting.Field, out JsonNode? field);
            if (field is not null)
            {
                Add(setting.Noun, setting.ToValue(field));
            }
        }

        Add(SetupKey.OtherField, template);
        foreach ((SetupKey key, string value) in FlattenSettings(configuration?.FlattenSettings ?? []))
        {
            values[key] = value;
        }

        return new ServerSetup(values) { Stages = stages };

        void Add(string group, JsonNode node)
        {
            foreach ((string path, string value) in GetLeaves(node, string.Empty))
            {
                values[new SetupKey(group, path)] = value;
            }
        }
    }

    /// <summary>Returns the names of the values that a change specifies.</summary>
    public static IEnumerable<SetupKey> GetSpecifiedKeys(TemplateChange change)
    {
        JsonObject configuration = ServerConfigText.Parse(change.ServerConfigJson ?? "{}");
        IEnumerable<SetupKey> podKeys = change.OrderedValues.SelectMany(static entry =>
            GetKeys(entry.Setting, entry.Value)
        );
        IEnumerable<SetupKey> configurationKeys = FlattenSettings(configuration, withNull: true)
            .Select(static setting => setting.Key);
        IEnumerable<SetupKey> keys = podKeys.Concat(configurationKeys);
        if (change.ReadyWhenVoting)
        {
            keys = keys.Append(SetupKey.Probe);
        }

        if (change.HasGuard is not null)
        {
            keys = keys.Append(SetupKey.Guard);
        }

        return keys;
    }

    /// <summary>Returns the single values of configuration files. Later files take precedence.</summary>
    public static ServerSetup Flatten(IEnumerable<JsonObject> files) =>
        new(
            files
                .SelectMany(static file => FlattenSettings(file))
                .GroupBy(static setting => setting.Key)
                .ToDictionary(static group => group.Key, static group => group.Last().Value)
        );

    /// <summary>Returns the single values of an object, such as the values of a Helm release.</summary>
    public static ServerSetup Flatten(string group, JsonObject? values) =>
        new(
            GetLeaves(values, string.Empty)
                .DistinctBy(static leaf => leaf.Path)
                .ToDictionary(leaf => new SetupKey(group, leaf.Path), static leaf => leaf.Value)
        );

    // Consul ignores the case of a key. A resize changes bootstrap_expect in place.
    private static IEnumerable<(SetupKey Key, string Value)> FlattenSettings(
        JsonObject settings,
        bool withNull = false
    ) =>
        from leaf in GetLeaves(settings, string.Empty, withNull)
        where leaf.Path != "bootstrap_expect"
        select (new SetupKey(SetupKey.Configuration, leaf.Path.ToLowerInvariant()), leaf.Value);

    private static IEnumerable<(string Path, string Value)> GetLeaves(
        JsonNode? node,
        string path,
        bool withNull = false
    ) =>
        node switch
        {
            null => withNull ? [(path, string.Empty)] : [],
            JsonObject map => map.SelectMany(entry =>
                GetLeaves(entry.Value, path.Length == 0 ? entry.Key : $"{path}.{entry.Key}", withNull)
            ),
            JsonArray list when HasUniqueNames(list) => list.SelectMany(item =>
                GetLeaves(item, $"{path}[{item!["name"]}]", withNull)
            ),

            // Programs that convert HCL write a block as a list with one item.
            JsonArray and [JsonObject block] when path.Length > 0 => GetLeaves(block, path, withNull),
            _ => [(path, FormatValue(node))],
        };

    private static string FormatValue(JsonNode node) =>
        node.GetValueKind() == JsonValueKind.String
            ? node.GetValue<string>()
            : SortKeys(node)!.ToJsonString(JsonObjects.Readable);

    private static IEnumerable<SetupKey> GetKeys(PodSetting setting, JsonNode value) =>
        setting.Form == PodValueKind.Entries
            ? value.AsObject().Select(entry => new SetupKey(setting.Noun, entry.Key))
            : [new SetupKey(setting.Noun)];

    private static bool HasUniqueNames(JsonArray list) =>
        list.Count > 0
        && list.All(static item => item is JsonObject map && map["name"] is JsonValue)
        && list.DistinctBy(static item => $"{item!["name"]}").Count() == list.Count;

    // A workload and its revisions have different orders of fields.
    private static JsonNode? SortKeys(JsonNode? node) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.OrderBy(static entry => entry.Key, StringComparer.Ordinal)
                    .Select(static entry => KeyValuePair.Create(entry.Key, SortKeys(entry.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(SortKeys)]),
            _ => node?.DeepClone(),
        };
}
