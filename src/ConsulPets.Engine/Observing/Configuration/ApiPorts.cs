using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The ports of Consul's HTTP API. A port is null if nothing shows it, and negative if it is turned off.
/// </summary>
internal readonly partial record struct ApiPorts(int? Http, int? Https)
{
    /// <summary>The port that commands use.</summary>
    public ConsulPort Port =>
        this switch
        {
            { Http: > 0 } => new ConsulPort("http", Http.Value),
            { Https: > 0 } => new ConsulPort("https", Https.Value),
            _ => new ConsulPort("http", 8500),
        };

    /// <summary>The port of HTTPS; null if there is none.</summary>
    public int? Tls => Https is > 0 ? Https : null;

    /// <summary>
    /// Returns the ports from a container's arguments, from its configuration, or else from the ports that it declares.
    /// </summary>
    public static ApiPorts FromContainer(JsonElement container, params string[] files)
    {
        string commandLine = container.CommandLine();
        string configuration = string.Join(
            '\n',
            [.. files, .. container.Items("env").Select(static variable => variable.Text("value")), commandLine]
        );
        int? configuredHttp = FindConfiguredPort("http");
        int? configuredHttps = FindConfiguredPort("https");
        bool hasStandardPort = DeclaresStandardPort(container);
        // Plain HTTP stays on unless the configuration turns it off. A container that declares only HTTPS has done so.
        int? httpPort = configuredHttp ?? FindDeclaredPort("http", 8500);
        if (
            httpPort is null
            && configuredHttps is > 0
            && !ConsulContainer.DeclaresPort(container, configuredHttps.Value)
        )
        {
            httpPort = 8500;
        }

        return new ApiPorts(httpPort, configuredHttps ?? FindDeclaredPort("https", 8501));

        int? FindConfiguredPort(string scheme) =>
            FindLastPort(OptionRegex(), commandLine, scheme) ?? FindLastPort(SettingRegex(), configuration, scheme);

        // Old manifests give such names to ports that Consul does not use, so a standard number counts first.
        int? FindDeclaredPort(string name, int standardPort)
        {
            if (hasStandardPort)
            {
                return ConsulContainer.DeclaresPort(container, standardPort) ? standardPort : null;
            }

            int? configuredPort = configuredHttp ?? configuredHttps;
            if (configuredPort is > 0)
            {
                return null;
            }

            return container
                .Items("ports")
                .Where(port => port.Text("name") == name)
                .Select(static port => (int?)port.Count("containerPort"))
                .FirstOrDefault();
        }
    }

    /// <summary>
    /// Returns the ports of a Pod or a template. This reads its ConfigMaps only if the container declares no standard
    /// port.
    /// </summary>
    public static async Task<ApiPorts> ReadAsync(
        ClusterConnection cluster,
        string namespaceName,
        JsonElement podSpec,
        CancellationToken cancellationToken
    )
    {
        JsonElement container = ConsulContainer.Find(podSpec);
        IEnumerable<string> names = DeclaresStandardPort(container)
            ? []
            : ConsulContainer.GetConfigMapReferences(podSpec).Select(static map => map.Text("name")).Distinct();
        JsonElement?[] maps = await Task.WhenAll(
            names.Select(name =>
                cluster.TryAsync(
                    name,
                    () => cluster.Api.FindAsync(KubernetesResource.ConfigMaps, namespaceName, name, cancellationToken),
                    ErrorId.KubernetesForbidden
                )
            )
        );
        return FromContainer(container, [.. maps.SelectMany(static map => (map ?? default).Map("data").Values)]);
    }

    private static bool DeclaresStandardPort(JsonElement container) =>
        ConsulContainer.DeclaresPort(container, 8500) || ConsulContainer.DeclaresPort(container, 8501);

    private static int? FindLastPort(Regex expression, string text, string scheme) =>
        expression
            .Matches(text)
            .SelectMany(static match => match.Groups["scheme"].Captures.Zip(match.Groups["port"].Captures))
            .Where(setting => setting.First.Value == scheme)
            .Select(static setting => (int?)int.Parse(setting.Second.Value, CultureInfo.InvariantCulture))
            .LastOrDefault();

    [GeneratedRegex(
        """(?<![\w-])--?(?<scheme>https?)-port(?:=|["']?\s+)["']?(?<port>-?[0-9]{1,5})\b""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex OptionRegex();

    // The block "ports" in JSON, in HCL, and escaped in a script, without comments.
    [GeneratedRegex(
        """(?<!(?:#|//) ?)\bports[\\"\s=:\[]{0,20}\{(?>(?:#|//).*"""
            + """|\b(?<scheme>https?)[\\"\s]*[=:][\\"\s]*(?<port>-?[0-9]{1,5})\b|[^{}])*""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex SettingRegex();
}
