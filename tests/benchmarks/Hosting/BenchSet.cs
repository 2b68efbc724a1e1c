using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ConsulPets.Benchmarks.Measuring;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>
/// Three Consul servers in their own namespace. Each Pod has a readiness gate, so this program can decide when it
/// becomes ready, without a change to Consul.
/// </summary>
internal sealed partial class BenchSet : IAsyncDisposable
{
    public const string Name = "consul";
    private const string ReadinessGate = "consulpets.benchmarks/open";

    // Each run has a new name, because the namespace of the last run may still be terminating.
    public static readonly string Namespace = $"bench-{Guid.NewGuid().ToString("N")[..6]}";

    private static readonly string[] Pods = ["consul-0", "consul-1", "consul-2"];

    private readonly HttpClient client = PlainClient.Open(Settings.KubeConfig!);

    public static async Task<BenchSet> CreateAsync()
    {
        string nodeImages = await KubectlAsync(
            null,
            "get",
            "nodes",
            "-o",
            "jsonpath={.items[*].status.images[*].names}"
        );
        Match match = ConsulImage().Match(nodeImages);
        string? imageName = Environment.GetEnvironmentVariable("CONSULPETS_TEST_CONSUL_IMAGE");
        if (string.IsNullOrEmpty(imageName))
        {
            if (!match.Success)
            {
                throw new InvalidOperationException(
                    "The nodes have no hashicorp/consul image. Specify one in CONSULPETS_TEST_CONSUL_IMAGE."
                );
            }

            imageName = match.Groups[1].Value;
        }
        var set = new BenchSet();
        try
        {
            await KubectlAsync(CreateManifest(imageName), "apply", "-f", "-");
            await set.WaitUntilReadyAsync();
            return set;
        }
        catch
        {
            await set.DisposeAsync();
            throw;
        }
    }

    public static async Task<string> KubectlAsync(string? input, params string[] arguments) =>
        (await ChildProcess.RunAsync("kubectl", ["--kubeconfig", Settings.KubeConfig!, .. arguments], input)).Output;

    public async Task SetGateAsync(string pod, bool open)
    {
        string patch =
            $$$"""{"status":{"conditions":[{"type":"{{{ReadinessGate}}}","status":"{{{(open ? "True" : "False")}}}"}]}}""";
        using var content = new StringContent(
            patch,
            Encoding.UTF8,
            new MediaTypeHeaderValue("application/strategic-merge-patch+json")
        );
        using HttpResponseMessage response = await client.PatchAsync(
            new Uri($"api/v1/namespaces/{Namespace}/pods/{pod}/status", UriKind.Relative),
            content
        );
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Waits until a Pod is ready or not ready, and returns the time of the event.</summary>
    public async Task<long> WatchAsync(string pod, bool ready)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var uri = new Uri(
            $"api/v1/namespaces/{Namespace}/pods?watch=true&resourceVersion=0&fieldSelector=metadata.name%3D{pod}",
            UriKind.Relative
        );
        using Stream stream = await client.GetStreamAsync(uri, deadline.Token);
        using var reader = new StreamReader(stream);
        while (await reader.ReadLineAsync(deadline.Token) is { } line)
        {
            long now = Stopwatch.GetTimestamp();
            using JsonDocument document = JsonDocument.Parse(line);
            if (PodConditions.HasReadyStatus(document.RootElement.GetProperty("object"), ready ? "True" : "False"))
            {
                return now;
            }
        }

        throw new InvalidOperationException($"The watch of {pod} ended.");
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await KubectlAsync(null, "delete", "namespace", Namespace, "--ignore-not-found", "--wait=false");
    }

    private async Task WaitUntilReadyAsync()
    {
        long startTime = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startTime) < TimeSpan.FromMinutes(3))
        {
            try
            {
                foreach (string pod in Pods)
                {
                    await SetGateAsync(pod, open: true);
                    await WatchAsync(pod, ready: true);
                }

                return;
            }
            catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
            {
                await Task.Delay(1000); // The Pod does not exist yet, or is slow.
            }
        }

        throw new InvalidOperationException("The Pods did not become ready within 3 minutes.");
    }

    [GeneratedRegex("docker\\.io/(hashicorp/consul:[0-9]+\\.[0-9]+\\.[0-9]+)\"", RegexOptions.CultureInvariant)]
    private static partial Regex ConsulImage();

    private static string CreateManifest(string image) =>
        $$"""
            apiVersion: v1
            kind: Namespace
            metadata: { name: {{Namespace}} }
            ---
            apiVersion: v1
            kind: Service
            metadata: { name: {{Name}}, namespace: {{Namespace}} }
            spec:
              clusterIP: None
              publishNotReadyAddresses: true
              selector: { app: consul }
              ports: [{ name: http, port: 8500 }]
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: { name: {{Name}}, namespace: {{Namespace}} }
            spec:
              serviceName: consul
              replicas: 3
              podManagementPolicy: Parallel
              selector: { matchLabels: { app: consul } }
              template:
                metadata: { labels: { app: consul } }
                spec:
                  terminationGracePeriodSeconds: 2
                  readinessGates: [{ conditionType: {{ReadinessGate}} }]
                  containers:
                    - name: consul
                      image: {{image}}
                      imagePullPolicy: IfNotPresent
                      args: [agent, -server, -client, 0.0.0.0, -bootstrap-expect, "3", -retry-join, consul, -retry-interval, 2s]
                      ports: [{ name: http, containerPort: 8500 }]
            """;
}
