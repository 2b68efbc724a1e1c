using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Mesh;

/// <summary>
/// Translates a config entry into the 'spec' of its custom resource (hashicorp/consul-k8s, control-plane/api/v1alpha1).
/// </summary>
internal static class ResourceSpec
{
    private static readonly HashSet<string> Computed = Names("kind name meta hash createIndex modifyIndex");
    private static readonly HashSet<string> ComputedInSource = Names(
        "precedence type legacyID legacyMeta legacyCreateTime legacyUpdateTime"
    );
    private static readonly HashSet<string> Durations = Names(
        "connectTimeout requestTimeout idleTimeout interval baseEjectionTime ttl"
    );

    // The user chooses the keys of these maps.
    private static readonly HashSet<string> Maps = Names("subsets failover add set");
    private static readonly HashSet<string> Opaque = Names("config arguments");

    // Zero differs from the default of these.
    private static readonly HashSet<string> Percentages = Names("enforcingConsecutive5xx maxEjectionPercent");

    // Consul or the injector fills these in.
    private static readonly HashSet<string> Defaulted = Names("namespace partition baseEjectionTime");

    public static JsonObject Of(MeshEntry entry)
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
    public static IReadOnlyList<string> Differences(MeshResource resource, MeshEntry entry)
    {
        Dictionary<string, string> wanted = Values(resource.Spec);
        Dictionary<string, string> stored = Values(Of(entry));

        // Consul changes the case of protocols and HTTP methods.
        return
        [
            .. wanted
                .Keys.Union(stored.Keys, StringComparer.OrdinalIgnoreCase)
                .Where(path =>
                    !string.Equals(
                        wanted.GetValueOrDefault(path),
                        stored.GetValueOrDefault(path),
                        StringComparison.OrdinalIgnoreCase
                    )
                ),
        ];
    }

    /// <summary>Returns each value that is not empty, by its path.</summary>
    public static Dictionary<string, string> Values(JsonObject spec)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        Add(spec, string.Empty, string.Empty);
        return values;

        void Add(JsonNode? node, string path, string name)
        {
            IEnumerable<(string Name, JsonNode? Value)> parts = node switch
            {
                JsonObject map => map.Select(static field => (field.Key, field.Value)),

                // Consul sorts the sources by their precedence.
                JsonArray list when path == "sources" => list.Select(static source =>
                    ($"{source?["peer"]}/{source?["name"]}".TrimStart('/'), source)
                ),
                JsonArray list => list.Select(
                    static (item, index) => (index.ToString(CultureInfo.InvariantCulture), item)
                ),
                _ => [],
            };
            foreach ((string part, JsonNode? value) in parts)
            {
                Add(value, $"{path}.{part}".TrimStart('.'), part);
            }

            if (
                node is JsonValue single
                && !Defaulted.Contains(name)
                && TextOf(single, name) is not ("" or "0" or "false") and var text
            )
            {
                values[path] = text;
            }
        }
    }

    // Consul rounds the weights of a splitter to two decimals.
    private static string TextOf(JsonValue value, string name)
    {
        string text = value.ToString();
        double? number = Durations.Contains(name) ? ConsulDuration.Parse(text)?.TotalMilliseconds : null;
        number ??=
            value.GetValueKind() == JsonValueKind.Number ? double.Parse(text, CultureInfo.InvariantCulture) : null;
        return number?.ToString("0.##", CultureInfo.InvariantCulture) ?? text;
    }

    private static JsonNode? Translate(JsonNode? node, string name)
    {
        if (node is JsonArray list)
        {
            return new JsonArray([.. list.Select(item => Translate(item, name))]);
        }

        if (
            Durations.Contains(name)
            && long.TryParse(node?.ToJsonString(), CultureInfo.InvariantCulture, out long nanoseconds)
            && nanoseconds > 0
        )
        {
            return FormattableString.Invariant($"{nanoseconds / 1e9m}s");
        }

        if (node is not JsonObject map || Opaque.Contains(name))
        {
            return node?.DeepClone();
        }

        var translated = new JsonObject();
        foreach ((string field, JsonNode? value) in map)
        {
            bool isComputed =
                name.Length == 0 ? Computed.Contains(field) : name == "Sources" && ComputedInSource.Contains(field);
            if (Maps.Contains(name))
            {
                translated[field] = Translate(value, "member");
            }
            else if (
                !isComputed
                && Translate(value, field) is { } member
                && (Percentages.Contains(field) || !IsEmpty(member))
            )
            {
                translated[JsonNamingPolicy.CamelCase.ConvertName(field)] = member;
            }
        }

        return translated;
    }

    private static bool IsEmpty(JsonNode node) => node.ToJsonString() is "{}" or "[]" or "0" or "false" or "\"\"";

    private static HashSet<string> Names(string names) => new(names.Split(' '), StringComparer.OrdinalIgnoreCase);
}
