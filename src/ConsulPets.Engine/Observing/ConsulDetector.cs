using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The signs by which a container or a label shows that Consul runs. The name of the image is only one of them, because
/// registries rename images, and a typing mistake must not hide a set.
/// </summary>
internal static partial class ConsulDetector
{
    /// <summary>The points that prove that Consul runs.</summary>
    public const int ConclusiveScore = 2;

    /// <summary>The port for requests between servers. Old Helm charts declare it for clients too.</summary>
    public const int ServerPort = 8300;

    private static readonly int[] Ports = [ServerPort, 8301, 8302, 8600];

    // The entry points of the official image and of Bitnami's read them. Other programs have CONSUL_HTTP_ADDR and
    // similar ones.
    private static readonly string[] Variables =
    [
        "CONSUL_LOCAL_CONFIG",
        "CONSUL_BIND_INTERFACE",
        "CONSUL_CLIENT_INTERFACE",
        "CONSUL_DISABLE_PERM_MGMT",
        "CONSUL_AGENT_MODE",
        "CONSUL_BOOTSTRAP_EXPECT",
        "CONSUL_DISABLE_KEYRING_FILE",
    ];

    // One point is only a hint. Nomad, for example, also starts with "agent -server".
    private static readonly (int Score, Func<JsonElement, bool> Applies)[] Indicators =
    [
        (ConclusiveScore, static container => ImageReference.Parse(container.Text("image")).IsConsul),
        (ConclusiveScore, static container => ProgramRegex().IsMatch(container.CommandLine())),
        (ConclusiveScore, static container =>
            container.Items("env").Any(static variable => Variables.Contains(variable.Text("name")))
        ),
        (1, static container => NameRegex().IsMatch(ImageReference.Parse(container.Text("image")).Name)),
        (1, static container => NameRegex().IsMatch(container.Text("name"))),
        (1, static container => HasServerOption(container.CommandLine())),
        (1, static container =>
            AgentRegex().IsMatch(container.CommandLine()) && ConsulOptionRegex().IsMatch(container.CommandLine())
        ),
        (1, static container =>
            container.Items("ports").Any(static port => Ports.Contains(port.Count("containerPort")))
        ),
        (1, static container =>
            container
                .Items("volumeMounts")
                .Any(static mount => mount.Text("mountPath").StartsWith("/consul/", StringComparison.Ordinal))
        ),
    ];

    /// <summary>Returns how clearly a container shows that it runs Consul.</summary>
    public static int Score(JsonElement container) =>
        Indicators.Where(indicator => indicator.Applies(container)).Sum(static indicator => indicator.Score);

    /// <summary>Returns the Consul program of a container, with its path if the command line has one.</summary>
    public static string GetProgram(JsonElement container) =>
        ProgramPathRegex().Match(container.CommandLine()) is { Success: true } path ? path.Value : "consul";

    /// <summary>Returns whether the image or the container is named after Consul.</summary>
    public static bool IsNamedConsul(JsonElement container) =>
        NameRegex().IsMatch(ImageReference.Parse(container.Text("image")).Name)
        || NameRegex().IsMatch(container.Text("name"));

    /// <summary>
    /// Returns whether labels name Consul as the application. Helm charts of HashiCorp and Bitnami and most manifests
    /// do.
    /// </summary>
    public static bool IsNamedConsul(IReadOnlyDictionary<string, string> labels)
    {
        string[] nameLabels = ["app.kubernetes.io/name", "app", "k8s-app", "name", "chart"];
        return nameLabels.Any(key => labels.GetValueOrDefault(key) is "consul" or "consul-server" or "consul-helm");
    }

    /// <summary>Returns whether the command line or the variables of a container make Consul a server.</summary>
    public static bool IsServer(JsonElement container) =>
        IsServerSetting(string.Empty, container.CommandLine())
        || container.Items("env").Any(static variable => IsServerSetting(variable.Text("name"), variable.Text("value")))
        || (IsBitnami(container) && container.CommandLine().Length == 0 && !IsClient(container));

    /// <summary>Returns whether a variable, a configuration file, or a script makes Consul a server.</summary>
    public static bool IsServerSetting(string name, string text) =>
        name switch
        {
            "CONSUL_AGENT_MODE" => text == "server",
            "CONSUL_BOOTSTRAP_EXPECT" => true,
            _ => ServerSettingRegex().IsMatch(text) || HasServerOption(text),
        };

    /// <summary>
    /// Returns whether Consul keeps its data only in memory. That is the default of the official image.
    /// </summary>
    public static bool IsDevelopment(JsonElement container) =>
        container.CommandLine() is { Length: > 0 } line
            ? DevOptionRegex().IsMatch(line)
            : ImageReference.Parse(container.Text("image")).IsConsul && !IsBitnami(container);

    public static bool IsClient(JsonElement container) =>
        container
            .Items("env")
            .Any(static variable => variable.Text("name") == "CONSUL_AGENT_MODE" && variable.Text("value") == "client");

    // Its entry point starts a server by default.
    public static bool IsBitnami(JsonElement container) => ImageReference.Parse(container.Text("image")).IsBitnami;

    private static bool HasServerOption(string commandLine) =>
        AgentRegex().IsMatch(commandLine) && ServerOptionRegex().IsMatch(commandLine);

    // Matches consul, my-consul, and consul-server, but not consul-template, consul-dataplane, or
    // consul-k8s-control-plane.
    [GeneratedRegex("""(?:^|[-_.])consul(?:[-_.](?:server|agent|enterprise|ent))*$""", RegexOptions.CultureInvariant)]
    private static partial Regex NameRegex();

    // Also in a script, with the path of the program, and with options on other lines.
    [GeneratedRegex("""(?<![\w.-])consul[\s\\"']+agent(?=[\s\\"']*(?:-|\$|$))""", RegexOptions.CultureInvariant)]
    private static partial Regex ProgramRegex();

    [GeneratedRegex("""(?<![^\s"'])/(?:[\w.-]+/)*consul(?=[\s\\"']+agent)""", RegexOptions.CultureInvariant)]
    private static partial Regex ProgramPathRegex();

    [GeneratedRegex("""(?<![\w.-])agent(?![\w.-])""", RegexOptions.CultureInvariant)]
    private static partial Regex AgentRegex();

    [GeneratedRegex(
        """(?<![^\s"'])--?(?:(?:server|bootstrap|dev)(?:=["']?(?:1|[tT]\w*))?(?=[\s\\"';&|]|$)"""
            + """|bootstrap-expect(?=[\s="']))""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ServerOptionRegex();

    [GeneratedRegex("""(?<![^\s"'])--?dev(?:=true)?(?![\w=-])""", RegexOptions.CultureInvariant)]
    private static partial Regex DevOptionRegex();

    [GeneratedRegex(
        """(?<![^\s"'])--?(?:config-dir|config-file|advertise|client=|datacenter"""
            + """|recursor|serf-|retry-join-wan|raft-protocol|hcl)""",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex ConsulOptionRegex();

    // In JSON, in HCL, and escaped in a script. Lines that are comments in HCL do not count.
    [GeneratedRegex(
        """^(?![ \t]*(?:#|//)).*(?<![\w-])(?:server\\?"?\s*[=:]\s*\\?"?true"""
            + """|bootstrap(?:_expect)?\\?"?\s*[=:]\s*\\?"?(?:true|[1-9]))""",
        RegexOptions.CultureInvariant | RegexOptions.Multiline
    )]
    private static partial Regex ServerSettingRegex();
}
