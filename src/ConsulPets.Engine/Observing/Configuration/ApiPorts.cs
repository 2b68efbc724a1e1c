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
        Http is not > 0 && Tls is { } port ? new("https", port) : new("http", Http is > 0 and { } plain ? plain : 8500);

    /// <summary>The port of HTTPS; null if there is none.</summary>
    public int? Tls => Https > 0 ? Https : null;

    /// <summary>
    /// Returns the ports from a container's arguments, from its configuration, or else from the ports that it declares.
    /// </summary>
    public static ApiPorts Of(JsonElement container, params string[] files)
    {
        string commandLine = container.CommandLine();
        string configuration = string.Join(
            '\n',
            [.. files, .. container.Items("env").Select(static variable => variable.Text("value")), commandLine]
        );
        int? http = Configured("http");
        int? https = Configured("https");
        bool isStandard = DeclaresStandard(container);
        // Plain HTTP stays on unless the configuration turns it off. A container that declares only HTTPS has done so.
        int? plain = http
            ?? Declared("http", 8500)
            ?? (https > 0 && !ConsulContainer.Declares(container, https.Value) ? 8500 : null);
        return new(plain, https ?? Declared("https", 8501));

        int? Configured(string scheme) => Last(Option(), commandLine, scheme) ?? Last(Setting(), configuration, scheme);

        // Old manifests give such names to ports that Consul does not use, so a standard number counts first.
        int? Declared(string name, int standard) =>
            isStandard ? (ConsulContainer.Declares(container, standard) ? standard : null)
            : (http ?? https) > 0 ? null
            : container
                .Items("ports")
                .Where(port => port.Text("name") == name)
                .Select(static port => (int?)port.Count("containerPort"))
                .FirstOrDefault();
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
        IEnumerable<string> names = DeclaresStandard(container)
            ? []
            : ConsulContainer.ConfigMaps(podSpec).Select(static map => map.Text("name")).Distinct();
        JsonElement?[] maps = await Task.WhenAll(
            names.Select(name =>
                cluster.TryAsync(
                    name,
                    () => cluster.Api.FindAsync(KubernetesResource.ConfigMaps, namespaceName, name, cancellationToken),
                    ErrorId.KubernetesForbidden
                )
            )
        );
        return Of(container, [.. maps.SelectMany(static map => (map ?? default).Map("data").Values)]);
    }

    private static bool DeclaresStandard(JsonElement container) =>
        ConsulContainer.Declares(container, 8500) || ConsulContainer.Declares(container, 8501);

    private static int? Last(Regex expression, string text, string scheme) =>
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
    private static partial Regex Option();

    // The block "ports" in JSON, in HCL, and escaped in a script, without comments.
    [GeneratedRegex(
        """(?<!(?:#|//) ?)\bports[\\"\s=:\[]{0,20}\{(?>(?:#|//).*|\b(?<scheme>https?)[\\"\s]*[=:][\\"\s]*(?<port>-?[0-9]{1,5})\b|[^{}])*""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex Setting();
}
