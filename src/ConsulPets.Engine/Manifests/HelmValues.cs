using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>The values of HashiCorp's Helm chart that configure the servers.</summary>
internal static class HelmValues
{
    /// <summary>
    /// The entry of a ConfigMap with the value <c>server.extraConfig</c> (hashicorp/consul-k8s,
    /// server-tmp-extra-config-configmap.yaml).
    /// </summary>
    public const string ExtraConfigFile = "extra-from-values.json";

    // The fields that commands change, by a part of their path.
    private static readonly (string Field, string Value, bool IsText)[] Fields =
    [
        ("spec.replicas", "server.replicas", true),
        ("].spec.resources.requests.storage", "server.storage", true),
        (".storageClassName", "server.storageClass", true),
        ("config-checksum", "the previous server configuration", false),
        .. PodSetting.All.Select(static setting =>
            (
                setting.Owner == PodSetting.Container
                    ? $"].{setting.Field}"
                    : $"template.{setting.Owner}.{setting.Field}",
                setting.HelmValue,
                setting.Form == PodValue.Text
            )
        ),
    ];

    /// <summary>Returns the values that make a release equal to its set.</summary>
    /// <param name="server">The name of the Consul container.</param>
    /// <param name="isOfChart">
    /// False for other charts and tools, whose values are unknown. The result then names fields.
    /// </param>
    /// <param name="values">The values that the user has set.</param>
    public static IReadOnlyList<string> ToSet(
        IEnumerable<ConsulPetSetDifference> differences,
        string server,
        bool isOfChart,
        JsonElement values
    ) =>
        [
            .. (
                from difference in differences
                where !difference.Path.EndsWith("imagePullPolicy", StringComparison.Ordinal)
                where
                    !difference.Path.Contains("containers[", StringComparison.OrdinalIgnoreCase)
                    || difference.Path.Contains($".containers[{server}]", StringComparison.Ordinal)
                from field in Fields
                    .Where(field => difference.Path.Contains(field.Field, StringComparison.Ordinal))
                    .Take(1)
                let value = field.Value == "global.image" && values.TextOrNull("server", "image") is not null
                    ? "server.image"
                    : field.Value
                select (isOfChart ? value : difference.Path) + (field.IsText ? $"={difference.Live}" : string.Empty)
            ).Distinct(),
        ];

    /// <summary>Returns how to change the settings of the servers with Helm.</summary>
    /// <param name="current">The current value. It is JSON or HCL.</param>
    /// <param name="settings">The settings to change, as JSON.</param>
    public static string ExtraConfig(string current, string settings)
    {
        bool isJson = ServerConfiguration.TryParse(current) is not null;
        JsonObject changes = ServerConfigText.Parse(settings);

        // The chart refuses these in extraConfig (hashicorp/consul-k8s, _helpers.tpl).
        string debug = Take(changes, "enable_debug", "\n  enableAgentDebug: ");
        JsonObject telemetry = changes["telemetry"] as JsonObject ?? [];
        string metrics =
            Take(telemetry, "disable_hostname", "\n    disableAgentHostName: ")
            + Take(telemetry, "enable_host_metrics", "\n    enableHostMetrics: ");
        if (telemetry["prefix_filter"] is { } filter && telemetry.Remove("prefix_filter"))
        {
            ILookup<bool, string> prefixes = (filter as JsonArray ?? [filter]).ToLookup(
                static prefix => $"{prefix}".StartsWith('-'),
                static prefix => $"{prefix}".TrimStart('+', '-')
            );
            metrics +=
                "\n    prefixFilter: "
                + $"{JsonSerializer.Serialize(new { allowList = prefixes[false], blockList = prefixes[true] })}";
        }

        if (telemetry.Count == 0)
        {
            changes.Remove("telemetry");
        }

        string value = ServerConfiguration
            .Change(isJson ? current : "{}", changes.ToJsonString())
            .ReplaceLineEndings("\n    ");
        return $"{(isJson ? "Set this value" : "Add these settings to the existing value")} of the Helm release, "
            + "and run 'helm upgrade'. Then roll it out with Update-ConsulPetSet:\n"
            + (
                metrics.Length == 0
                    ? string.Empty
                    : $"global:\n  metrics:\n    enabled: true\n    enableAgentMetrics: true{metrics}\n"
            )
            + $"server:\n  updatePartition: 99{debug}\n  extraConfig: |\n    {value}";

        static string Take(JsonObject parent, string setting, string line) =>
            parent[setting] is { } found && parent.Remove(setting) ? $"{line}{found}" : string.Empty;
    }
}
