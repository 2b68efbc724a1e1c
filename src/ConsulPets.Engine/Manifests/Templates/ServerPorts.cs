using System.Globalization;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Lets the container ports for DNS and the WAN follow the settings. The Services select these ports by name, so they
/// follow too.
/// </summary>
internal static class ServerPorts
{
    private static readonly (string Setting, string Prefix, int Default)[] Movable =
    [
        ("ports.dns", "dns-", 8600),
        ("ports.serf_wan", "serf-wan-", 8302),
    ];

    public static bool AreIn(string settings) =>
        ServerConfigText
            .Parse(settings)
            .Any(static entry => entry.Key.Equals("ports", StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Changes the ports of a template that a configuration moves. A port that is turned off has its default number.
    /// </summary>
    public static void Follow(JsonObject template, string configuration)
    {
        JsonObject settings = ServerConfigText.Parse(configuration);
        foreach ((string setting, string prefix, int standard) in Movable)
        {
            bool isMoved =
                int.TryParse(
                    $"{ServerConfiguration.Find(settings, setting)}",
                    CultureInfo.InvariantCulture,
                    out int number
                )
                && number > 0;
            foreach (JsonObject port in Ports(template, prefix))
            {
                port["containerPort"] = isMoved ? number : standard;
            }
        }
    }

    /// <summary>Sets the ports back to their defaults where another template has these.</summary>
    public static void CopyDefaults(JsonObject from, JsonObject to)
    {
        foreach (
            (_, string prefix, int standard) in Movable.Where(kind =>
                Ports(from, kind.Prefix).All(port => (int?)port["containerPort"] == kind.Default)
            )
        )
        {
            foreach (JsonObject port in Ports(to, prefix))
            {
                port["containerPort"] = standard;
            }
        }
    }

    private static IEnumerable<JsonObject> Ports(JsonObject template, string prefix) =>
        PodTemplateEditor
            .OwnerOf(template, PodSetting.Image)
            .ObjectsAt("ports[]")
            .Where(port => $"{port["name"]}".StartsWith(prefix, StringComparison.Ordinal));
}
