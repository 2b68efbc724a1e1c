using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Benchmarks.Rows;
using k8s;

namespace ConsulPets.Benchmarks.Hosting;

/// <summary>
/// Fills a sandbox with Pods that never run, and its Consul with an instance, a sidecar, and two login tokens for each
/// Pod. Every tenth Pod was replaced, so each node has dead entries.
/// </summary>
internal sealed class LargeCatalog(BenchmarkSandbox sandbox, int pods) : IDisposable
{
    private const int PodsOnNode = 100;

    private static readonly string RecordedPod = File.ReadAllText(
            Path.Combine(Settings.Manifest, "../tests/ConsulPets.Engine.Tests/Recorded/consul-k8s/pod-web.json")
        )
        .Replace("consul-server.chart.svc", "consul.default.svc", StringComparison.Ordinal)
        .Replace("consul-k8s-auth-method", "k8s", StringComparison.Ordinal);

    private readonly HttpClient consul = new(new HttpClientHandler { UseProxy = false });
    private readonly KubernetesClientConfiguration cluster = KubernetesClientConfiguration.BuildConfigFromConfigFile(
        sandbox.KubeConfig
    );
    private readonly string[] uids = new string[pods];

    /// <summary>An instance with its sidecar is one item, and each token is one.</summary>
    public int StaleItems => pods / 10 * 3;

    /// <summary>Whether the Pods are copies of a running Pod with a sidecar. Then none was replaced.</summary>
    public bool IsMesh { get; init; }

    /// <summary>The number of services among which the Pods are divided.</summary>
    public int Services { get; init; } = 1;

    /// <summary>The number of services whose checks are all critical.</summary>
    public int BrokenServices { get; init; }

    public async Task FillAsync()
    {
        using var session = new WarmSession();
        string connection = $"-KubeConfig '{sandbox.KubeConfig}'";
        string image = await SandboxRows.GetConsulImageAsync(sandbox);
        session.Run($"New-ConsulPetSet consul {connection} -Image {image} -Replicas 1 -Insecure -Acl -Wait");
        object podIP = session.Run($"(Get-ConsulPet {connection}).PodIP").Objects[0];
        consul.BaseAddress = new Uri($"http://{podIP}:8500/v1/");
        JsonElement secret = await sandbox.GetAsync("/api/v1/namespaces/default/secrets/consul-token");
        consul.DefaultRequestHeaders.Add(
            "X-Consul-Token",
            Encoding.UTF8.GetString(secret.GetProperty("data").GetProperty("token").GetBytesFromBase64())
        );

        // The tokens of dead Pods come first, because they are stale only after three minutes.
        using var reviews = new TokenReviewStub();
        await SendAsync(HttpMethod.Put, "acl/auth-method", AuthMethod(reviews.Address));
        await SendAsync(
            HttpMethod.Put,
            "acl/binding-rule",
            new
            {
                AuthMethod = "k8s",
                BindType = "service",
                BindName = "web",
            }
        );
        await LogInAsync(Enumerable.Range(0, pods).Where(IsDead), reviews);
        await Parallel.ForAsync(0, pods, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (pod, _) =>
            await (IsMesh ? CreateMeshPodAsync(pod) : CreatePodAsync(pod))
        );
        await LogInAsync(Enumerable.Range(0, pods).Where(pod => !IsDead(pod)), reviews);
        await SendAsync(HttpMethod.Put, "acl/auth-method/k8s", AuthMethod(cluster.Host));
        await Parallel.ForAsync(0, pods, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (pod, _) =>
            await RegisterAsync(pod)
        );
    }

    public void Dispose() => consul.Dispose();

    private bool IsDead(int pod) => !IsMesh && pod % 10 == 0;

    private static string Name(int pod) => FormattableString.Invariant($"web-7d9c6b5f48-{pod:00000}");

    private string UidInConsul(int pod) => IsDead(pod) ? Guid.Empty.ToString() : uids[pod];

    private object AuthMethod(string host) =>
        new
        {
            Name = "k8s",
            Type = "kubernetes",
            Description = Guid.NewGuid(),
            Config = new
            {
                Host = host,
                CACert = cluster.SslCaCerts[0].ExportCertificatePem(),
                ServiceAccountJWT = TokenReviewStub.Jwt,
            },
        };

    // The sandbox neither schedules nor runs a Pod of a node that it does not have.
    private async Task CreatePodAsync(int pod)
    {
        JsonElement createdPod = await sandbox.CreateAsync(
            "/api/v1/namespaces/default/pods",
            $$$"""{"metadata":{"name":"{{{Name(pod)}}}","labels":{"app":"web"}},"spec":{"nodeName":"none","containers":[{"name":"web","image":"busybox"}]}}"""
        );
        uids[pod] = createdPod.GetProperty("metadata").GetProperty("uid").GetString()!;
    }

    // The first Pod acts as the injector.
    private async Task CreateMeshPodAsync(int number)
    {
        JsonNode pod = JsonNode.Parse(RecordedPod)!;
        pod["spec"]!["nodeName"] = "none";
        pod["metadata"] = new JsonObject
        {
            ["name"] = Name(number),
            ["labels"] =
                number == 0
                    ? JsonNode.Parse("""{"chart":"consul-helm","component":"connect-injector"}""")
                    : pod["metadata"]!["labels"]!.DeepClone(),
            ["annotations"] = pod["metadata"]!["annotations"]!.DeepClone(),
        };
        JsonElement createdPod = await sandbox.CreateAsync("/api/v1/namespaces/default/pods", pod.ToJsonString());
        uids[number] = createdPod.GetProperty("metadata").GetProperty("uid").GetString()!;
        await sandbox.PutAsync($"/api/v1/namespaces/default/pods/{Name(number)}/status", pod.ToJsonString());
    }

    // Consul's Kubernetes client sends ten requests at once, and then five each second. An update of the auth method
    // creates a new client.
    private async Task LogInAsync(IEnumerable<int> numbers, TokenReviewStub reviews)
    {
        foreach (int[] batch in numbers.Chunk(5))
        {
            await SendAsync(HttpMethod.Put, "acl/auth-method/k8s", AuthMethod(reviews.Address));
            await Task.WhenAll(
                batch.SelectMany(pod => (Task[])[LogInAsync(pod, uid: null), LogInAsync(pod, UidInConsul(pod))])
            );
        }
    }

    // The token of the init container has no UID. It is dead only if no Pod has its name.
    private Task LogInAsync(int pod, string? uid)
    {
        string suffix = uid is null && IsDead(pod) ? "-old" : string.Empty;
        var meta = new JsonObject { ["pod"] = $"default/{Name(pod)}{suffix}" };
        if (uid is not null)
        {
            meta["pod-uid"] = uid;
        }

        return SendAsync(
            HttpMethod.Post,
            "acl/login",
            new
            {
                AuthMethod = "k8s",
                BearerToken = TokenReviewStub.Jwt,
                Meta = meta,
            }
        );
    }

    private async Task RegisterAsync(int pod)
    {
        string node = FormattableString.Invariant($"node-{pod / PodsOnNode}");
        string service = Services == 1 ? "web" : FormattableString.Invariant($"web-{pod % Services}");
        foreach (bool isSidecar in (bool[])[false, true])
        {
            JsonObject registration = ConsulK8s.Registration(
                node,
                "default",
                Name(pod),
                UidInConsul(pod),
                "10.1.0.1",
                service,
                isSidecar
            );
            if (pod % Services < BrokenServices)
            {
                registration["Check"]!["Status"] = "critical";
            }

            await SendAsync(HttpMethod.Put, "catalog/register", registration);
        }
    }

    private async Task SendAsync(HttpMethod method, string path, object body)
    {
        using var request = new HttpRequestMessage(method, path)
        {
            Content = JsonContent.Create(body, options: JsonSerializerOptions.Default),
        };
        using HttpResponseMessage response = await consul.SendAsync(request);
        if (!response.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"{method} {path}: {await response.Content.ReadAsStringAsync()}");
        }
    }
}
