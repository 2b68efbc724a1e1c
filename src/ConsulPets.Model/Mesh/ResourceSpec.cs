using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Mesh;

/// <summary>
/// Translates a config entry into the 'spec' of its custom resource (hashicorp/consul-k8s, control-plane/api/v1alpha1).
/// </summary>
internal static class ResourceSpec
{
    private static readonly HashSet<string> ComputedFields = CreateNameSet(
        "kind name meta hash createIndex modifyIndex"
    );
    private static readonly HashSet<string> ComputedSourceFields = CreateNameSet(
        "precedence type legacyID legacyMeta legacyCreateTime legacyUpdateTime"
    );
    private static readonly HashSet<string> DurationFields = CreateNameSet(
        "connectTimeout requestTimeout idleTimeout interval baseEjectionTime ttl"
    );

    // The user chooses the keys of these maps.
    private static readonly HashSet<string> MapFields = CreateNameSet("subsets failover add set");
    private static readonly HashSet<string> OpaqueFields = CreateNameSet("config arguments");

    // Zero differs from the default of these.
    private static readonly HashSet<string> PercentageFields = CreateNameSet(
        "enforcingConsecutive5xx maxEjectionPercent"
    );

    // Consul or the injector fills these in.
    private static readonly HashSet<string> DefaultedFields = CreateNameSet("namespace partition baseEjectionTime");

    public static JsonObject FromEntry(MeshEntry entry)
    {
        var spec = (JsonObject)Translate(entry.Json, string.Empty)!;
        if (entry.Kind == ResourceKind.Intentions)
        {
            spec["destination"] = new JsonObject { ["name"] = entry.Name };
        }
        else if (entry.Kind.Entry == "proxy-defaults")
        {
            spec.Remove("protocol");
        }

        return spec;
    }

    /// <summary>Returns the paths of the fields that differ, such as <c>sources.web.action</c>.</summary>
    public static IReadOnlyList<string> FindDifferences(MeshResource resource, MeshEntry entry)
    {
        Dictionary<string, string> desiredValues = Flatten(resource.Spec);
        Dictionary<string, string> storedValues = Flatten(FromEntry(entry));

        IEnumerable<string> paths = desiredValues.Keys.Union(storedValues.Keys, StringComparer.OrdinalIgnoreCase);
        return [.. paths.Where(Differs)];

        bool Differs(string path) =>
            !string.Equals(
                desiredValues.GetValueOrDefault(path),
                storedValues.GetValueOrDefault(path),
                IgnoresCase(path) ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal
            );
    }

    // Consul changes the case of these protocols and of HTTP methods, and finds an entry by its name in any case.
    private static bool IgnoresCase(string path) =>
        path.Split('.')
            is ["protocol"]
                or ["upstreamConfig", .., "protocol"]
                or [.., "http", "methods", _]
                or ["destination", "name"];

    public static bool IsDefaulted(string field) => DefaultedFields.Contains(field);

    public static string GetSourceName(JsonNode? source) => $"{source?["peer"]}/{source?["name"]}".TrimStart('/');

    /// <summary>Returns each value that is not empty, by its path.</summary>
    public static Dictionary<string, string> Flatten(JsonObject spec)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        Add(spec, string.Empty, string.Empty);
        return values;

        void Add(JsonNode? node, string path, string name)
        {
            IEnumerable<(string Name, JsonNode? Value)> children = node switch
            {
                JsonObject map => map.Select(static field => (field.Key, field.Value)),

                // Consul sorts the sources by their precedence.
                JsonArray list when path == "sources" => list.Select(static source => (GetSourceName(source), source)),
                JsonArray list => list.Select(
                    static (item, index) => (index.ToString(CultureInfo.InvariantCulture), item)
                ),
                _ => [],
            };
            foreach ((string childName, JsonNode? value) in children)
            {
                Add(value, $"{path}.{childName}".TrimStart('.'), childName);
            }

            if (node is not JsonValue scalar || DefaultedFields.Contains(name))
            {
                return;
            }

            string text = NormalizeValue(scalar, name);
            if (text is not ("" or "0" or "false"))
            {
                values[path] = text;
            }
        }
    }

    // Consul rounds the weights of a splitter to two decimals.
    private static string NormalizeValue(JsonValue value, string name)
    {
        string text = value.ToString();
        double? number = DurationFields.Contains(name) ? ConsulDuration.Parse(text)?.TotalMilliseconds : null;
        if (number is null && value.GetValueKind() == JsonValueKind.Number)
        {
            number = double.Parse(text, CultureInfo.InvariantCulture);
        }

        return number?.ToString("0.##", CultureInfo.InvariantCulture) ?? text;
    }

    private static JsonNode? Translate(JsonNode? node, string name)
    {
        if (node is JsonArray list)
        {
            return new JsonArray([.. list.Select(item => Translate(item, name))]);
        }

        if (
            DurationFields.Contains(name)
            && long.TryParse(node?.ToJsonString(), CultureInfo.InvariantCulture, out long nanoseconds)
            && nanoseconds > 0
        )
        {
            return FormattableString.Invariant($"{nanoseconds / 1e9m}s");
        }

        if (node is not JsonObject map || OpaqueFields.Contains(name))
        {
            return node?.DeepClone();
        }

        var translated = new JsonObject();
        foreach ((string field, JsonNode? value) in map)
        {
            bool isComputed =
                name.Length == 0
                    ? ComputedFields.Contains(field)
                    : name == "Sources" && ComputedSourceFields.Contains(field);
            if (MapFields.Contains(name))
            {
                translated[field] = Translate(value, "member");
                continue;
            }

            if (isComputed)
            {
                continue;
            }

            JsonNode? member = Translate(value, field);
            if (member is not null && (PercentageFields.Contains(field) || !IsEmpty(member)))
            {
                translated[JsonNamingPolicy.CamelCase.ConvertName(field)] = member;
            }
        }

        return translated;
    }

    private static bool IsEmpty(JsonNode node) => node.ToJsonString() is "{}" or "[]" or "0" or "false" or "\"\"";

    private static HashSet<string> CreateNameSet(string names) =>
        new(names.Split(' '), StringComparer.OrdinalIgnoreCase);
}
