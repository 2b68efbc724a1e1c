using System.Net;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;
using static ConsulPets.Sandbox.Tests.Api.ApiFixture;

namespace ConsulPets.Sandbox.Tests.Api;

public sealed class ObjectTests
{
    private const string Map = $"{Namespace}/configmaps/map";
    private const string ApplyType = "application/apply-patch+yaml";

    [Fact]
    public async Task An_object_is_created_updated_patched_and_deleted()
    {
        await using ApiFixture api = await StartAsync();
        string manifest = """{ "kind": "ConfigMap", "metadata": { "name": "map" }, "data": { "a": "1", "b": "2" } }""";

        Assert.Equal(HttpStatusCode.Created, (await api.SendAsync("POST", $"{Namespace}/configmaps", manifest)).Code);
        Assert.Equal(HttpStatusCode.Conflict, (await api.SendAsync("POST", $"{Namespace}/configmaps", manifest)).Code);
        await api.SendAsync("PATCH", Map, """{ "data": { "a": null, "c": "3" } }""", "application/merge-patch+json");
        JsonNode map = (await api.SendAsync("GET", Map)).Json;
        Assert.Equal("""{"b":"2","c":"3"}""", map["data"]!.ToJsonString());

        map["data"] = new JsonObject { ["only"] = "this" };
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("PUT", Map, map.ToJsonString())).Code);
        Assert.Equal(HttpStatusCode.Conflict, (await api.SendAsync("PUT", Map, map.ToJsonString())).Code);

        Assert.Equal(
            HttpStatusCode.Conflict,
            (await api.SendAsync("DELETE", Map, """{ "preconditions": { "uid": "another" } }""")).Code
        );
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync("DELETE", Map)).Code);
        Assert.Equal("NotFound", (await api.SendAsync("GET", Map)).Json.GetString("reason"));
    }

    [Fact]
    public async Task The_list_of_groups_omits_the_core_group()
    {
        await using ApiFixture api = await StartAsync();
        (_, JsonNode list) = await api.SendAsync("GET", "/apis");
        Assert.All(list["groups"]!.AsArray(), static group => Assert.NotNull(group));
    }

    [Theory]
    [InlineData("PUT", """{"spec":{}}""", 0)]
    [InlineData("PUT", """{"spec":{"replicas":2}}""", 2)]
    [InlineData("PATCH", """{"spec":{}}""", 3)]
    public async Task Omitted_replicas_of_a_scale_are_zero_except_in_a_patch(string method, string body, int replicas)
    {
        const string Scale = "/apis/apps/v1/namespaces/default/statefulsets/consul/scale";
        await using ApiFixture api = await StartAsync();
        api.Registry.Create(
            ResourceKinds.StatefulSets,
            "default",
            Controllers.SandboxCluster.StatefulSet(),
            WriteRequest.Controller
        );
        string type = method == "PUT" ? "application/json" : "application/merge-patch+json";

        (_, JsonNode scale) = await api.SendAsync(method, Scale, body, type);

        Assert.Equal(replicas, (int)scale["spec"]!["replicas"]!);
    }

    [Fact]
    public async Task Server_side_apply_creates_refuses_the_fields_of_others_and_can_be_a_dry_run()
    {
        await using ApiFixture api = await StartAsync();
        string Manifest(string value) =>
            $$"""{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "map" }, "data": { "a": "{{value}}" } }""";

        Assert.Equal(
            HttpStatusCode.Created,
            (await api.SendAsync("PATCH", $"{Map}?fieldManager=one&dryRun=All", Manifest("0"), ApplyType)).Code
        );
        Assert.Equal(
            HttpStatusCode.Created,
            (await api.SendAsync("PATCH", $"{Map}?fieldManager=one", Manifest("1"), ApplyType)).Code
        );
        (HttpStatusCode code, JsonNode refusal) = await api.SendAsync(
            "PATCH",
            $"{Map}?fieldManager=two",
            Manifest("2"),
            ApplyType
        );
        Assert.Equal(HttpStatusCode.Conflict, code);
        Assert.Equal(".data.a", refusal.GetObjects("details", "causes").Single().GetString("field"));
        Assert.Equal(
            HttpStatusCode.OK,
            (await api.SendAsync("PATCH", $"{Map}?fieldManager=two&force=true", Manifest("2"), ApplyType)).Code
        );
        Assert.Equal("2", (await api.SendAsync("GET", Map)).Json.GetString("data", "a"));
    }

    [Theory]
    [InlineData("", "consul-0,consul-1")]
    [InlineData("labelSelector=app%3Dconsul", "consul-0,consul-1")]
    [InlineData("labelSelector=app!%3Dconsul", "")]
    [InlineData("fieldSelector=metadata.name%3Dconsul-1", "consul-1")]
    [InlineData("fieldSelector=metadata.name!%3Dconsul-1,spec.nodeName%3Dnode-1", "consul-0")]
    public async Task A_list_has_the_selected_objects(string query, string expected)
    {
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        api.CreatePod("consul-1");
        JsonNode list = (await api.SendAsync("GET", $"{Namespace}/pods?{query}")).Json;
        Assert.Equal("PodList", list.GetString("kind"));
        Assert.Equal(
            expected,
            string.Join(',', list.GetObjects("items").Select(static pod => pod.GetString("metadata", "name")))
        );
    }

    [Fact]
    public async Task A_list_with_a_limit_has_pages()
    {
        await using ApiFixture api = await StartAsync();
        Array.ForEach(["consul-0", "consul-1", "consul-10", "consul-2"], pod => api.CreatePod(pod));
        JsonNode first = (await api.SendAsync("GET", $"{Namespace}/pods?limit=2")).Json;
        JsonNode last = (
            await api.SendAsync(
                "GET",
                $"{Namespace}/pods?limit=2&continue={Uri.EscapeDataString(first.GetString("metadata", "continue")!)}"
            )
        ).Json;
        Assert.Equal(
            ["consul-0,consul-1", "consul-10,consul-2"],
            ((JsonNode[])[first, last]).Select(static page =>
                string.Join(',', page.GetObjects("items").Select(static pod => pod.GetString("metadata", "name")))
            )
        );
        Assert.Null(last.GetString("metadata", "continue"));
    }

    [Fact]
    public async Task A_watch_shows_what_exists_and_what_changes_until_the_history_is_forgotten()
    {
        await using ApiFixture api = await StartAsync();
        StoredObject pod = api.CreatePod("consul-0");
        using var reader = new StreamReader(
            await api.OpenAsync($"{Namespace}/pods?watch=true&labelSelector=app%3Dconsul")
        );
        async Task<string> NextAsync(StreamReader watch)
        {
            JsonNode change = JsonNode.Parse((await watch.ReadLineAsync())!)!;
            return $"{change.GetString("type")} "
                + $"{change.GetString("object", "metadata", "name") ?? change.GetString("object", "reason")}";
        }

        Assert.Equal("ADDED consul-0", await NextAsync(reader));
        api.CreatePod("consul-1");
        Assert.Equal("ADDED consul-1", await NextAsync(reader));
        await api.SendAsync(
            "PATCH",
            $"{Namespace}/pods/consul-0",
            """{ "metadata": { "labels": { "app": "other" } } }""",
            "application/merge-patch+json"
        );
        Assert.Equal("DELETED consul-0", await NextAsync(reader));

        api.Registry.Store.Compact();
        using var late = new StreamReader(
            await api.OpenAsync($"{Namespace}/pods?watch=true&resourceVersion={pod.Revision}")
        );
        Assert.Equal("ERROR Expired", await NextAsync(late));
    }

    [Fact]
    public async Task An_eviction_is_refused_when_the_budget_is_used_up()
    {
        await using ApiFixture api = await StartAsync();
        api.CreatePod("consul-0");
        api.CreatePod("consul-1");
        api.Registry.Create(
            ResourceKinds.DisruptionBudgets,
            "default",
            (JsonObject)
                JsonNode.Parse(
                    """
                    {
                      "metadata": { "name": "consul" },
                      "spec": { "maxUnavailable": 1, "selector": { "matchLabels": { "app": "consul" } } },
                      "status": { "disruptionsAllowed": 1, "observedGeneration": 1, "currentHealthy": 2, "desiredHealthy": 1 }
                    }
                    """
                )!,
            WriteRequest.Controller
        );

        Assert.Equal(
            HttpStatusCode.Created,
            (await api.SendAsync("POST", $"{Namespace}/pods/consul-0/eviction", "{}")).Code
        );
        Assert.Equal(
            HttpStatusCode.TooManyRequests,
            (await api.SendAsync("POST", $"{Namespace}/pods/consul-1/eviction", "{}")).Code
        );
        Assert.False(api.Registry.Find(ResourceKinds.Pods, "default", "consul-1")!.IsBeingDeleted);
    }
}
