using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Kubernetes;

public class KubernetesApiTests : FakeClusterTest
{
    private static AgentConnection Agent(KubernetesApi api) =>
        new(
            "consul-0",
            ConsulRoute.ApiProxy,
            _ =>
                Task.FromResult(
                    AgentHttpClient.ThroughApiServer(api.Connection, "default", "consul-0", new("http", 8500))
                ),
            null
        );

    [Fact]
    public async Task List_is_read_in_pages()
    {
        Lab.Server.On("GET", "/api/v1/namespaces/default/pods", static call => call.AnswerAsync(
                call.Parameter("continue") switch
                {
                    null => """{"metadata":{"continue":"a b+c","resourceVersion":"7"},"items":[{"n":1},{"n":2}]}""",
                    "a b+c" => """{"metadata":{"continue":"","resourceVersion":"8"},"items":[{"n":3}]}""",
                    _ => "{}",
                }
                    is var body
                    ? JsonNode.Parse(body)!
                    : null!
            ));
        IReadOnlyList<JsonElement> list = await Lab.Api.ListAsync(
            KubernetesResource.Pods,
            "default",
            "app=consul",
            "spec.nodeName=w",
            Token
        );
        Assert.Equal([1, 2, 3], list.Select(static item => item.GetProperty("n").GetInt32()));
        Assert.All(Lab.Server.Requests, static request =>
            Assert.Contains(
                "labelSelector=app%3Dconsul&fieldSelector=spec.nodeName%3Dw&limit=500",
                request.Query,
                StringComparison.Ordinal
            )
        );
    }

    [Fact]
    public async Task Objects_of_a_page_arrive_before_its_end_and_a_missing_end_is_an_error()
    {
        int[] sizes = [10, 200_000, .. Enumerable.Range(9000, 30)];
        string items = string.Join(
            ',',
            sizes.Select(static size => $$"""{"metadata":{"name":"{{new string('x', size)}}"},"items":[{}]}""")
        );
        Lab.Server.On("GET", "/api/v1/pods", 200, $$"""{"items":[{{items}},""");
        var names = new List<string>();

        await Assert.ThrowsAsync<ConsulPetsException>(() =>
            Lab.Api.ForEachAsync(KubernetesResource.Pods, null, null, null, false, pod => names.Add(pod.Name()), Token)
        );

        Assert.Equal(sizes, names.Select(static name => name.Length));
    }

    [Theory]
    [InlineData("get", "0", 4)]
    [InlineData("get", "3600", 1)]
    [InlineData("create", "0", 4)]
    [InlineData("evict", "0", 1)]
    public async Task Throttled_request_is_repeated_unless_it_stops_a_server(
        string verb,
        string retryAfter,
        int requests
    )
    {
        Lab.Server.On("*", "/api/v1/.*", call =>
        {
            call.Context.Response.Headers.RetryAfter = retryAfter;
            return call.TextAsync(429, "Too many requests, please try again later.");
        });
        JsonObject pod = Lab.Set.Cluster.Find("default", "pods", "consul-1")!;
        await FailsAsync(ErrorId.KubernetesBusy, () => verb switch
            {
                "get" => Lab.Api.FindAsync(KubernetesResource.Pods, "default", "consul-1", Token),
                "create" => Lab.Api.TryCreateAsync(KubernetesResource.Pods, pod, Token),
                _ => Lab.Api.EvictAsync("default", "consul-1", "uid", "v1", dryRun: false, Token),
            });
        Assert.Equal(requests, Lab.Server.Requests.Count);
        Assert.Single(Lab.Server.Requests.DistinctBy(static request => request.Body));
    }

    [Theory]
    [InlineData("not JSON")]
    [InlineData("<html>")]
    public async Task Response_without_JSON_is_rejected(string body)
    {
        Lab.Server.On("GET", "/api/v1/namespaces", 200, body);
        await FailsAsync(ErrorId.ClusterUnreachable, () =>
            Lab.Api.ListAsync(KubernetesResource.Namespaces, null, null, null, Token)
        );
    }

    [Fact]
    public async Task Missing_object_is_null_and_deleting_it_returns_false()
    {
        Assert.Null(await Lab.Api.FindAsync(KubernetesResource.Pods, "default", "nobody", Token));
        Assert.False(await Lab.Api.DeleteAsync(KubernetesResource.Pods, "default", "nobody", null, Token));
        Assert.NotNull(await Lab.Api.FindAsync(KubernetesResource.Pods, "default", "consul-1", Token));
        Assert.True(await Lab.Api.DeleteAsync(KubernetesResource.Pods, "default", "consul-1", null, Token));
    }

    [Fact]
    public async Task Object_with_another_UID_is_not_deleted()
    {
        await FailsAsync(ErrorId.KubernetesConflict, () =>
            Lab.Api.DeleteAsync(KubernetesResource.Pods, "default", "consul-1", "another", Token)
        );
        Assert.NotNull(Lab.Set.Cluster.Find("default", "pods", "consul-1"));
    }

    [Fact]
    public async Task Forbidden_eviction_reports_the_disruption_budget()
    {
        Lab.Server.FailNext(
            1,
            "POST",
            ".*/eviction",
            429,
            KubernetesStatus
                .Create(429, "TooManyRequests", "Cannot evict pod as it would violate the pod's disruption budget.")
                .ToJsonString()
        );
        string uid = (string)Lab.Set.Cluster.Find("default", "pods", "consul-1")!["metadata"]!["uid"]!;
        ConsulPetsException exception = await FailsAsync(ErrorId.DisruptionBudgetExceeded, () =>
            Lab.Api.EvictAsync("default", "consul-1", uid, "v1", dryRun: false, Token)
        );
        Assert.Equal(ErrorKind.ResourceBusy, exception.Kind);
        await Lab.Api.EvictAsync("default", "consul-1", uid, "v1beta1", dryRun: false, Token);
        var body = JsonNode.Parse(Lab.Server.Writes[^1].Body)!;
        Assert.Equal(
            ("policy/v1beta1", "Eviction", uid),
            (
                (string)body["apiVersion"]!,
                (string)body["kind"]!,
                (string)body["deleteOptions"]!["preconditions"]!["uid"]!
            )
        );
    }

    [Fact]
    public async Task Apply_sends_the_field_manager_and_a_dry_run_stores_nothing()
    {
        JsonObject manifest = JsonNode
            .Parse(
                """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c","namespace":"default"},"data":{"a":"b"}}"""
            )!
            .AsObject();
        await Lab.Api.ApplyAsync(KubernetesResource.ConfigMaps, manifest, force: false, dryRun: true, Token);
        Assert.Null(Lab.Set.Cluster.Find("default", "configmaps", "c"));
        Assert.Empty(Lab.Server.Writes);
        await Lab.Api.ApplyAsync(KubernetesResource.ConfigMaps, manifest, force: true, dryRun: false, Token);
        Assert.NotNull(Lab.Set.Cluster.Find("default", "configmaps", "c"));
        Assert.Equal("?fieldManager=consulpets&force=true", Lab.Server.Writes[^1].Query);
        Assert.StartsWith(
            "application/apply-patch+yaml",
            Lab.Server.Writes[^1].Headers["content-type"],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Watch_returns_events_until_the_server_ends_it()
    {
        Lab.Server.On(
            "GET",
            "/api/v1/namespaces/default/pods",
            200,
            """
            {"type":"ADDED","object":{"n":1}}
            {"type":"BOOKMARK","object":{"n":2}}
            {"type":"MODIFIED","object":{"n":3}}
            {"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired"}}
            {"type":"DELETED","object":{"n":4}}

            """
        );
        var events = new List<string>();
        await foreach (
            (string type, JsonElement item) in Lab.Api.WatchAsync(KubernetesResource.Pods, "default", null, null, Token)
        )
        {
            events.Add($"{type} {item.GetProperty("n")}");
        }

        Assert.Equal(["ADDED 1", "MODIFIED 3"], events);
        Lab.Server.On(
            "GET",
            "/api/v1/namespaces/default/pods",
            410,
            KubernetesStatus.Create(410, "Expired", "too old resource version").ToJsonString()
        );
        await FailsAsync(ErrorId.KubernetesRequestFailed, async () =>
        {
            await foreach (
                (string, JsonElement) _ in Lab.Api.WatchAsync(KubernetesResource.Pods, "default", null, null, Token)
            ) { }
        });
    }

    [Fact]
    public async Task Preferred_version_is_first_and_an_unknown_group_has_none()
    {
        Lab.Server.On(
            "GET",
            "/apis/policy",
            200,
            """{"preferredVersion":{"version":"v1"},"versions":[{"version":"v1beta1"},{"version":"v1"}]}"""
        );
        Assert.Equal(["v1", "v1beta1"], await Lab.Api.ListVersionsAsync("policy", Token));
        Assert.Empty(await Lab.Api.ListVersionsAsync("nothing.example", Token));
    }

    [Theory]
    [InlineData(403, true, ErrorId.KubernetesForbidden)]
    [InlineData(401, true, ErrorId.KubernetesUnauthorized)]
    [InlineData(503, true, ErrorId.PodUnreachable)]
    [InlineData(404, true, ErrorId.PodUnreachable)]
    [InlineData(403, false, null)]
    [InlineData(500, false, null)]
    [InlineData(429, false, null)]
    public async Task Status_object_is_an_error_of_the_API_server_and_plain_text_is_Consuls(
        int code,
        bool isStatus,
        ErrorId? errorId
    )
    {
        Lab.Server.FailNext(
            1,
            "PUT",
            ".*/proxy/v1/.*",
            code,
            isStatus
                ? KubernetesStatus.Create(code, "Reason", "User \"reader\" cannot do this").ToJsonString()
                : "Permission denied"
        );
        Task<ConsulResponse> call() => Agent(Lab.Api).SendAsync(HttpMethod.Put, "v1/agent/reload", null, Token);
        if (errorId is null)
        {
            ConsulResponse response = await call();
            Assert.Equal((code, "Permission denied"), (response.Status, Encoding.UTF8.GetString(response.Body)));
            return;
        }

        ConsulPetsException exception = await FailsAsync(errorId.Value, call);
        Assert.True(code != 403 || exception.Message.Contains("update pods/proxy", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Request_to_a_silent_Pod_times_out()
    {
        Lab.Server.TimeOut("GET", ".*/proxy/.*", TimeSpan.FromMilliseconds(50));
        using var request = new HttpRequestMessage(HttpMethod.Get, "v1/agent/self");
        ConsulPetsException exception = await FailsAsync(ErrorId.PodUnreachable, () =>
            Agent(Lab.Api)
                .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TimeSpan.FromMilliseconds(50), Token)
        );
        Assert.False(exception.EndsCommand);
    }

    [Fact]
    public async Task Every_request_is_reported()
    {
        var told = new List<string>();
        var api = new KubernetesApi(Lab.Connection) { OnRequest = told.Add };
        await api.FindAsync(KubernetesResource.Namespaces, null, "default", Token);
        ObservedPod pod = (await Lab.Observer.ReadPodsAsync(await Lab.WorkloadAsync(), Token))[0];
        await AgentConnection
            .ThroughApiServer(api, "default", pod, null)
            .SendAsync(HttpMethod.Get, "v1/status/leader", null, Token);
        Assert.Equal(
            [
                "GET api/v1/namespaces/default",
                "GET api/v1/namespaces/default/pods/http:consul-0:8500/proxy/v1/status/leader",
            ],
            told
        );
    }
}
