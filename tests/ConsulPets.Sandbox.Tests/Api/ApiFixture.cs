using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Api;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Faults;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Api;

/// <summary>A running API server with the namespace default, and clients for it.</summary>
internal sealed class ApiFixture : IAsyncDisposable
{
    public const string Namespace = "/api/v1/namespaces/default";
    private const string Token = "the-administrators-token";

    private readonly SandboxCertificates certificates;
    private readonly ApiServer server;
    private readonly HttpClient adminClient;

    private ApiFixture(ObjectRegistry registry, FakePods pods, SandboxCertificates certificates, ApiServer server)
    {
        Registry = registry;
        Pods = pods;
        this.certificates = certificates;
        this.server = server;
        adminClient = CreateClient(Token);
    }

    public ObjectRegistry Registry { get; }

    public FakePods Pods { get; }

    public static async Task<ApiFixture> StartAsync()
    {
        var registry = new ObjectRegistry(new ObjectStore(), TimeProvider.System);
        registry.Create(ResourceKinds.Namespaces, string.Empty, Named("default"), WriteRequest.Controller);
        var pods = new FakePods();
        var certificates = SandboxCertificates.Create();
        var rules = new FaultRules();
        var settings = new ApiServerSettings(
            registry,
            pods,
            new FaultInjector(rules, registry.Store),
            Token,
            certificates,
            new FaultRoutes(rules, pods).TryAnswerAsync
        );
        return new ApiFixture(
            registry,
            pods,
            certificates,
            await ApiServer.StartAsync(settings, CancellationToken.None)
        );
    }

    public static JsonObject Named(string name, JsonObject? content = null)
    {
        JsonObject json = content ?? [];
        json.GetOrAddObject("metadata")["name"] = name;
        return json;
    }

    /// <summary>Returns a client that accepts only the server's certificate.</summary>
    public HttpClient CreateClient(string? token)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = IsServerCertificate;
        var client = new HttpClient(handler) { BaseAddress = server.Address };
        client.DefaultRequestHeaders.Authorization = token is null
            ? null
            : new AuthenticationHeaderValue("Bearer", token);
        return client;
    }

    public Task<(HttpStatusCode Code, JsonNode Json)> SendAsync(
        string method,
        string path,
        string? body = null,
        string type = "application/json"
    ) => SendAsync(adminClient, method, path, body, type);

    public static async Task<(HttpStatusCode Code, JsonNode Json)> SendAsync(
        HttpClient client,
        string method,
        string path,
        string? body = null,
        string type = "application/json"
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, new MediaTypeHeaderValue(type));
        using HttpResponseMessage response = await client.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    /// <summary>Returns a response before its body is complete.</summary>
    public async Task<Stream> OpenAsync(string path) => await adminClient.GetStreamAsync(path);

    public Task<HttpResponseMessage> PostAsync(string path, HttpContent content) =>
        adminClient.SendAsync(
            new HttpRequestMessage(HttpMethod.Post, path) { Content = content },
            HttpCompletionOption.ResponseHeadersRead
        );

    public async Task<WebSocket> ConnectAsync(string path, string protocol)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(protocol);
        socket.Options.SetRequestHeader("Authorization", $"Bearer {Token}");
        socket.Options.RemoteCertificateValidationCallback = IsServerCertificate;
        await socket.ConnectAsync(
            new UriBuilder(new Uri(server.Address, path)) { Scheme = "wss" }.Uri,
            CancellationToken.None
        );
        return socket;
    }

    public StoredObject CreatePod(string name) =>
        Registry.Create(
            ResourceKinds.Pods,
            "default",
            (JsonObject)
                JsonNode.Parse(
                    $$"""
                    {
                      "metadata": { "name": "{{name}}", "labels": { "app": "consul" } },
                      "spec": { "nodeName": "node-1", "containers": [{ "name": "consul", "image": "hashicorp/consul" }] },
                      "status": { "phase": "Running", "conditions": [{ "type": "Ready", "status": "True" }] }
                    }
                    """
                )!,
            WriteRequest.Controller
        );

    public async ValueTask DisposeAsync()
    {
        adminClient.Dispose();
        await server.DisposeAsync();
        certificates.Dispose();
        Pods.Dispose();
    }

    private bool IsServerCertificate(
        object sender,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    ) => certificate?.GetCertHashString() == certificates.Server.GetCertHashString();
}
