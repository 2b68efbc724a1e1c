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
                setting.Form == PodValueKind.Text
            )
        ),
    ];

    /// <summary>Returns the values that make a release equal to its set.</summary>
    /// <param name="containerName">The name of the Consul container.</param>
    /// <param name="isOfChart">
    /// False for other charts and tools, whose values are unknown. The result then names fields.
    /// </param>
    /// <param name="values">The values that the user has set.</param>
    public static IReadOnlyList<string> GetValuesToSet(
        IEnumerable<ConsulPetSetDifference> differences,
        string containerName,
        bool isOfChart,
        JsonElement values
    )
    {
        var assignments = new List<string>();
        foreach (ConsulPetSetDifference difference in differences)
        {
            string path = difference.Path;
            bool isOtherContainer =
                path.Contains("containers[", StringComparison.OrdinalIgnoreCase)
                && !path.Contains($".containers[{containerName}]", StringComparison.Ordinal);
            if (isOtherContainer || path.EndsWith("imagePullPolicy", StringComparison.Ordinal))
            {
                continue;
            }

            int index = Array.FindIndex(Fields, field => path.Contains(field.Field, StringComparison.Ordinal));
            if (index < 0)
            {
                continue;
            }

            (_, string helmValue, bool isText) = Fields[index];
            if (helmValue == "global.image" && values.TextOrNull("server", "image") is not null)
            {
                helmValue = "server.image";
            }

            string name = isOfChart ? helmValue : path;
            assignments.Add(isText ? $"{name}={difference.Live}" : name);
        }

        return [.. assignments.Distinct()];
    }

    /// <summary>Returns how to change the settings of the servers with Helm.</summary>
    /// <param name="currentValue">The current value. It is JSON or HCL.</param>
    /// <param name="settings">The settings to change, as JSON.</param>
    public static string DescribeExtraConfigChange(string currentValue, string settings)
    {
        bool isJson = ServerConfiguration.TryParse(currentValue) is not null;
        JsonObject changes = ServerConfigText.Parse(settings);

        // The chart refuses these in extraConfig (hashicorp/consul-k8s, _helpers.tpl).
        string debugLine = ExtractAsLine(changes, "enable_debug", "\n  enableAgentDebug: ");
        JsonObject telemetry = changes["telemetry"] as JsonObject ?? [];
        string metricsLines =
            ExtractAsLine(telemetry, "disable_hostname", "\n    disableAgentHostName: ")
            + ExtractAsLine(telemetry, "enable_host_metrics", "\n    enableHostMetrics: ");
        if (telemetry["prefix_filter"] is { } filter)
        {
            telemetry.Remove("prefix_filter");
            metricsLines += "\n    prefixFilter: " + FormatPrefixFilter(filter);
        }

        if (telemetry.Count == 0)
        {
            changes.Remove("telemetry");
        }

        string value = ServerConfiguration
            .Change(isJson ? currentValue : "{}", changes.ToJsonString())
            .ReplaceLineEndings("\n    ");
        string instruction = isJson ? "Set this value" : "Add these settings to the existing value";
        string globalValues =
            metricsLines.Length == 0
                ? string.Empty
                : $"global:\n  metrics:\n    enabled: true\n    enableAgentMetrics: true{metricsLines}\n";
        return $"{instruction} of the chart, and apply your values with Update-ConsulRelease. "
            + "With Argo CD or Flux, commit them instead, and run Update-ConsulPetSet after the sync:\n"
            + globalValues
            + $"server:{debugLine}\n  extraConfig: |\n    {value}";
    }

    // Removes a setting, and returns it as a line of Helm values. The line is empty if the setting is missing.
    private static string ExtractAsLine(JsonObject parent, string setting, string linePrefix)
    {
        JsonNode? value = parent[setting];
        if (value is null)
        {
            return string.Empty;
        }

        parent.Remove(setting);
        return $"{linePrefix}{value}";
    }

    private static string FormatPrefixFilter(JsonNode filter)
    {
        var allowList = new List<string>();
        var blockList = new List<string>();
        foreach (JsonNode? item in filter as JsonArray ?? [filter])
        {
            string rule = $"{item}";
            List<string> targetList = rule.StartsWith('-') ? blockList : allowList;
            targetList.Add(rule.TrimStart('+', '-'));
        }

        return JsonSerializer.Serialize(new { allowList, blockList });
    }
}
