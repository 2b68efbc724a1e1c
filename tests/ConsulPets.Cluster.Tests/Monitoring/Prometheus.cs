using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The real Prometheus as a local process, with the job of the runbook and the alerts of the module.</summary>
internal sealed partial class Prometheus : IDisposable
{
    /// <summary>The start of the names of a second copy of the alerts, which fire without their delay.</summary>
    public const string QuickAlertPrefix = "Quick";

    private static readonly string[] Programs = (
        Environment.GetEnvironmentVariable("CONSULPETS_TEST_PROMETHEUS") ?? string.Empty
    ).Split(Path.PathSeparator);

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-prometheus-").FullName;
    private readonly int port = Background.FreePort();
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
    private Process? process;

    public static string? SkipReason { get; } =
        Programs.Length == 2 && Programs.All(File.Exists)
            ? Kubectl.SkipReason
            : "needs Prometheus: export CONSULPETS_TEST_PROMETHEUS=\"$(tests/cluster/prometheus.sh)\"";

    public static string Alerts { get; } = Repository.PathOf("module", "monitoring", "alerts.yaml");

    /// <summary>The scrape job of the runbook.</summary>
    public static string Job => RunbookScenario.Block("monitoring.md", "job");

    public static string PodMonitor => RunbookScenario.Block("monitoring.md", "PodMonitor");

    public static string Promtool(params string[] arguments) => AdminProgram.Start(Programs[1], arguments);

    /// <param name="credentials">Null for an open set.</param>
    public void Start(TestNamespace ns, (string CA, string Token)? credentials)
    {
        string job = Job.Replace("/etc/consul", folder, StringComparison.Ordinal)
            .Replace("15s", "2s", StringComparison.Ordinal)
            .Replace(
                "names: [consul] }",
                $"names: [{ns.Name}] }}\n        kubeconfig_file: {Path.GetFullPath(ns.Cluster.AdminKubeConfig)}",
                StringComparison.Ordinal
            );
        if (credentials is null)
        {
            job = SecuritySettingPattern()
                .Replace(job, string.Empty)
                .Replace("regex: https", "regex: http", StringComparison.Ordinal);
        }
        Write("ca.crt", credentials?.CA);
        Write("CONSUL_HTTP_TOKEN", credentials?.Token);
        Write(
            "quick.yaml",
            AlertDelayPattern()
                .Replace(File.ReadAllText(Alerts), string.Empty)
                .Replace("alert: Consul", $"alert: {QuickAlertPrefix}", StringComparison.Ordinal)
        );
        Write("prometheus.yaml", $"global: {{ evaluation_interval: 2s }}\nrule_files: [{Alerts}, quick.yaml]\n{job}");
        process = Process.Start(
            Background.CreateStartInfo(
                "prometheus",
                folder,
                [Programs[0], "--config.file=prometheus.yaml", $"--web.listen-address=127.0.0.1:{port}"]
            )
        );
        Wait.Until(() => Log.Contains("Server is ready", StringComparison.Ordinal), () => Log);
    }

    /// <summary>Returns a label of each series that a query finds.</summary>
    public string[] Query(string query, string label) =>
        [
            .. Get($"query?query={Uri.EscapeDataString(query)}")
                .At("data.result")
                .EnumerateArray()
                .Select(series => $"{series.At($"metric.{label}")}")
                .Order(),
        ];

    public string[] Firing() => Query("""ALERTS{alertstate="firing"}""", "alertname");

    public void WaitForServers(params string[] pods) =>
        Wait.Until(() => Query("up == 1", "pod").SequenceEqual(pods), () => $"{Get("targets?state=active")}");

    public void Dispose()
    {
        process?.StandardInput.Close();
        process?.WaitForExit();
        process?.Dispose();
        client.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private string Log => string.Concat(Directory.GetFiles(folder, "*.log").Select(File.ReadAllText));

    private void Write(string name, string? content) => File.WriteAllText(Path.Combine(folder, name), content);

    private JsonElement Get(string path) =>
        JsonSerializer.Deserialize<JsonElement>(
            client.GetStringAsync(new Uri($"http://127.0.0.1:{port}/api/v1/{path}")).GetAwaiter().GetResult()
        );

    [GeneratedRegex(
        " +(scheme|tls_config|authorization): .*\\n",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex SecuritySettingPattern();

    [GeneratedRegex(" +for: .*\\n", RegexOptions.CultureInvariant)]
    private static partial Regex AlertDelayPattern();
}
