using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Lets the container ports for DNS and the WAN follow the settings. The Services select these ports by name, so they
/// follow too.
/// </summary>
internal static class ServerPorts
{
    private static readonly (string Setting, string Prefix, int Default)[] ConfigurablePorts =
    [
        ("ports.dns", "dns-", 8600),
        ("ports.serf_wan", "serf-wan-", 8302),
    ];

    public static bool AreConfiguredIn(string settings) =>
        ServerConfigText
            .Parse(settings)
            .Any(static entry => entry.Key.Equals("ports", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Sets the ports of a template to the configured numbers. A port that is turned off has its default number.
    /// </summary>
    public static void ApplyConfiguration(JsonObject template, string configuration)
    {
        JsonObject settings = ServerConfigText.Parse(configuration);
        foreach ((string setting, string prefix, int defaultNumber) in ConfigurablePorts)
        {
            string text = $"{ServerConfiguration.Find(settings, setting)}";
            bool isConfigured = int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number > 0;
            foreach (JsonObject port in GetPorts(template, prefix))
            {
                port["containerPort"] = isConfigured ? number : defaultNumber;
            }
        }
    }

    /// <summary>Sets the ports back to their defaults where another template has these.</summary>
    public static void CopyDefaults(JsonObject from, JsonObject to)
    {
        foreach ((_, string prefix, int defaultNumber) in ConfigurablePorts)
        {
            bool hasDefault = GetPorts(from, prefix).All(port => (int?)port["containerPort"] == defaultNumber);
            if (!hasDefault)
            {
                continue;
            }
            foreach (JsonObject port in GetPorts(to, prefix))
            {
                port["containerPort"] = defaultNumber;
            }
        }
    }

    private static IEnumerable<JsonObject> GetPorts(JsonObject template, string prefix) =>
        PodTemplateEditor
            .GetParentObject(template, PodSetting.Image)
            .ObjectsAt("ports[]")
            .Where(port => $"{port["name"]}".StartsWith(prefix, StringComparison.Ordinal));
}
