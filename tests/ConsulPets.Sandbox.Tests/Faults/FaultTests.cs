using System.Net;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;
using ConsulPets.Sandbox.Tests.Api;
using static ConsulPets.Sandbox.Tests.Api.ApiFixture;

namespace ConsulPets.Sandbox.Tests.Faults;

public sealed class FaultTests
{
    private const string Pods = $"{Namespace}/pods";

    [Fact]
    public async Task A_fault_affects_only_matching_calls()
    {
        await using ApiFixture api = await StartAsync();
        await OrderAsync(
            api,
            """{ "verb": "list", "resource": "pods", "namespace": "default", "skip": 1, "times": 1, "effect": "status", "code": 429 }"""
        );
        await OrderAsync(api, """{ "verb": "list", "resource": "pods", "skip": 2, "times": 1, "effect": "drop" }""");

        Assert.Equal(HttpStatusCode.NotFound, (await api.SendAsync("GET", $"{Pods}/none")).Code);
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("GET", Pods)).Code);
        Assert.Equal("TooManyRequests", (await api.SendAsync("GET", Pods)).Json.GetString("reason"));
        await api.SendAsync("GET", Pods);
        await Assert.ThrowsAsync<HttpRequestException>(() => api.SendAsync("GET", Pods));
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("GET", Pods)).Code);

        JsonNode faults = (await api.SendAsync("GET", "/sandbox/faults")).Json;
        Assert.Equal([1, 1], faults.GetObjects("faults").Select(static fault => (int)fault.GetNumber("hits")!));
    }

    [Fact]
    public async Task Watches_are_ended_and_the_history_is_forgotten()
    {
        await using ApiFixture api = await StartAsync();
        StoredObject pod = api.CreatePod("consul-0");
        using var watch = new StreamReader(await api.OpenAsync($"{Pods}?watch=true"));
        await watch.ReadLineAsync();
        await OrderAsync(api, """{ "resource": "pods", "times": 1, "effect": "endWatches" }""");
        await OrderAsync(api, """{ "resource": "pods", "times": 1, "effect": "expire" }""");

        await api.SendAsync("GET", Pods);
        Assert.Null(await watch.ReadLineAsync());
        using var late = new StreamReader(await api.OpenAsync($"{Pods}?watch=true&resourceVersion={pod.Revision - 1}"));
        Assert.Contains("\"Expired\"", await late.ReadLineAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POST", "faults", """{ "effect": "nonsense" }""", HttpStatusCode.BadRequest)]
    [InlineData("POST", "faults", """{ "effect": "drop", "tims": 1 }""", HttpStatusCode.BadRequest)]
    [InlineData("POST", "faults", """{ "effect": "drop", "resource": "horses" }""", HttpStatusCode.BadRequest)]
    [InlineData("POST", "pods/default/consul-0/disconnect", null, HttpStatusCode.OK)]
    [InlineData("POST", "pods/default/none/disconnect", null, HttpStatusCode.NotFound)]
    [InlineData("POST", "nodes/node-1/horse", null, HttpStatusCode.NotFound)]
    public async Task Invalid_faults_are_rejected(string method, string path, string? body, HttpStatusCode expected)
    {
        await using ApiFixture api = await StartAsync();
        Assert.Equal(expected, (await api.SendAsync(method, $"/sandbox/{path}", body)).Code);
    }

    private static async Task OrderAsync(ApiFixture api, string fault) =>
        Assert.Equal(HttpStatusCode.Created, (await api.SendAsync("POST", "/sandbox/faults", fault)).Code);
}
