using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.Json;

namespace ConsulPets.TestKit;

/// <summary>
/// Fills an open set as production does: with the Pods of a service mesh, or with keys that do not compress.
/// </summary>
/// <param name="host">The IP address of a server or of the client Service.</param>
public sealed class ProductionData(string host) : IDisposable
{
    private const int PodsPerService = 10;
    private const int Nodes = 100;

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://{host}:8500/v1/"),
        Timeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>Registers Pods, and one deny intention for each service. That needs Consul 1.9 or later.</summary>
    public Task AddMeshAsync(int pods) =>
        Parallel.ForAsync(0, pods, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (pod, _) =>
        {
            await RegisterAsync(pod);
            if (pod % PodsPerService == 0)
            {
                object[] sources = [new { Name = "web", Action = "deny" }];
                await PutAsync(
                    "config",
                    new
                    {
                        Kind = "service-intentions",
                        Name = GetServiceName(pod),
                        Sources = sources,
                    }
                );
            }
        });

    /// <summary>
    /// Registers the service and the proxy of a Pod, each with a check, as consul-k8s does. A second call changes only
    /// the checks.
    /// </summary>
    public async Task RegisterAsync(int pod, string status = "passing")
    {
        await RegisterAsync(pod, string.Empty, null, status);
        await RegisterAsync(
            pod,
            "-sidecar-proxy",
            new
            {
                DestinationServiceName = GetServiceName(pod),
                DestinationServiceID = GetInstanceId(pod),
                LocalServicePort = 8080,
            },
            status
        );
    }

    /// <summary>Writes a random value of the same size to each key.</summary>
    public Task AddKeysAsync(IEnumerable<string> names, int bytes) =>
        Parallel.ForEachAsync(
            names.Chunk(Math.Clamp(300_000 / bytes, 1, 50)),
            new ParallelOptions { MaxDegreeOfParallelism = 3 },
            async (batch, _) =>
                await PutAsync(
                    "txn",
                    batch.Select(name => new
                    {
                        KV = new
                        {
                            Verb = "set",
                            Key = name,
                            Value = RandomNumberGenerator.GetBytes(bytes),
                        },
                    })
                )
        );

    /// <summary>
    /// Writes 20 keys a second until it is canceled. Once a second, it also changes the health of one of the first
    /// Pods.
    /// </summary>
    /// <returns>The number of writes that failed.</returns>
    public async Task<int> ChurnAsync(int pods, CancellationToken cancellationToken)
    {
        int failures = 0;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (
            int write = 0;
            !cancellationToken.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None);
            write++
        )
        {
            try
            {
                await PutAsync($"kv/churn/{write % 100}", write);
                if (pods > 0 && write % 20 == 0)
                {
                    (int round, int pod) = Math.DivRem(write / 20, pods);
                    await RegisterAsync(pod, int.IsEvenInteger(round) ? "critical" : "passing");
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException)
            {
                failures++;
            }
        }

        return failures;
    }

    /// <summary>
    /// Reads ten times a second until it is canceled, each time on a new connection, and never retries.
    /// </summary>
    /// <returns>The number of reads that failed.</returns>
    public async Task<int> ReadAsync(CancellationToken cancellationToken)
    {
        int failures = 0;
        using var client = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero }
        )
        {
            Timeout = http.Timeout,
        };
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!cancellationToken.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                // .NET repeats a request without content if its connection closes.
                using var request = new HttpRequestMessage(HttpMethod.Get, $"{http.BaseAddress}kv/none")
                {
                    Content = new StringContent(" "),
                };
                using HttpResponseMessage response = await client.SendAsync(request, CancellationToken.None);
                failures += response.StatusCode == System.Net.HttpStatusCode.NotFound ? 0 : 1;
            }
            catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException)
            {
                failures++;
            }
        }

        return failures;
    }

    public void Dispose() => http.Dispose();

    private static string GetServiceName(int pod) => $"shop-service-{pod / PodsPerService}";

    private static string GetPodName(int pod) => $"{GetServiceName(pod)}-7d9c5b6f48-{pod:x5}";

    private static string GetInstanceId(int pod) => $"{GetPodName(pod)}-{GetServiceName(pod)}";

    private Task RegisterAsync(int pod, string suffix, object? proxy, string status)
    {
        string id = GetInstanceId(pod) + suffix;
        var meta = new Dictionary<string, string>
        {
            ["k8s-namespace"] = "shop",
            ["k8s-service-name"] = GetServiceName(pod),
            ["managed-by"] = "consul-k8s-endpoints-controller",
            ["pod-name"] = GetPodName(pod),
            ["pod-uid"] = $"00000000-0000-0000-0000-{pod:x12}",
            ["synthetic-node"] = "true",
        };
        return PutAsync(
            "catalog/register",
            new
            {
                Node = $"worker-{pod % Nodes}-virtual",
                Address = "127.0.0.1",
                NodeMeta = new Dictionary<string, string> { ["synthetic-node"] = "true" },
                Service = new
                {
                    Kind = proxy is null ? string.Empty : "connect-proxy",
                    ID = id,
                    Service = GetServiceName(pod) + suffix,
                    Address = "127.0.0.1",
                    Port = proxy is null ? 8080 : 20000,
                    Meta = meta,
                    Proxy = proxy ?? new { },
                },
                Check = new
                {
                    CheckID = $"shop/{id}",
                    Name = "Readiness",
                    Status = status,
                    ServiceID = id,
                    Output = "The Pod is ready",
                },
            }
        );
    }

    private async Task PutAsync(string path, object body)
    {
        using HttpResponseMessage response = await http.PutAsJsonAsync(path, body, JsonSerializerOptions.Default);
        response.EnsureSuccessStatusCode();
    }
}
