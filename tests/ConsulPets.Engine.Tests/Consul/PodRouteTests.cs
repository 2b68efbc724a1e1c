using ConsulPets.Fakes;

namespace ConsulPets.Engine.Tests.Consul;

public sealed class PodRouteTests : FakeClusterTest
{
    private const string Proxy = ".*/proxy/.*";
    private const string Denial = """pods is forbidden: User "a" cannot get resource "pods/proxy" in API group""";
    private const string Restricted = "Access is restricted";
    private static readonly TimeSpan SlowRequestTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);
    private FakeApiServer agent = null!;
    private FakePortForward forward = null!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        agent = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true, Token = null });
        agent.On("*", "/v1/(?<path>.+)", call => Lab.Set.Consul.AnswerAsync("consul-0", call["path"], call));
        forward = new FakePortForward(Lab.Server, agent.Address);
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        await agent.DisposeAsync();
    }

    [Fact]
    public async Task Port_forward_replaces_a_proxy_that_does_not_respond_for_all_servers()
    {
        Lab.Server.TimeOut("*", Proxy, SlowRequestTime, ProbeTimeout);
        Assert.True((await Lab.ObserveAsync()).Consul!.HasLeader);
        int tried = ProxyRequests().Count();
        Assert.Equal(3, (await Lab.ObserveAsync(new ConsulReadOptions(EveryServer: true))).Servers.Count);
        Assert.All(ProxyRequests().Skip(tried), static probe =>
            Assert.EndsWith("status/leader", probe.Path, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Server_that_listens_only_on_localhost_is_reached()
    {
        Lab.Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        Assert.True((await Lab.ObserveAsync()).Consul!.HasLeader);
    }

    [Theory]
    [InlineData(Denial)]
    [InlineData("access denied")]
    public async Task Port_forward_replaces_a_forbidden_proxy(string message)
    {
        Lab.Server.On("*", Proxy, call => call.StatusAsync(403, "Forbidden", message));
        Assert.True((await Lab.ObserveAsync()).Consul!.HasLeader);
    }

    [Fact]
    public async Task Stopped_server_is_not_blamed_on_the_forbidden_proxy()
    {
        Lab.Server.On("*", Proxy, static call => call.StatusAsync(403, "Forbidden", Denial));
        forward.Problem = "nothing listens";
        await FailsAsync(ErrorId.PodUnreachable, () => SendAsync("GET"));
    }

    [Fact]
    public async Task Forbidden_write_without_a_token_does_not_take_a_port_forward()
    {
        Lab.Server.On("PUT", Proxy, static call => call.StatusAsync(403, "Forbidden", Denial));
        await FailsAsync(ErrorId.KubernetesForbidden, () => SendAsync("PUT"));
        Assert.Empty(agent.Writes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public async Task Forbidden_writes_with_a_token_take_the_port_forward(int length)
    {
        Lab.Server.On("PUT", Proxy, static call => call.StatusAsync(403, "Forbidden", Denial));
        agent.On("GET", "/v1/acl/token/", 400, "Missing token ID");
        agent.On("PUT", "/v1/(kv/a|txn)", 200, "true");

        Assert.Equal(200, (await SendAsync("PUT", "limited", new string('x', length))).Status);
        Assert.Equal(200, (await SendAsync("PUT", "limited")).Status);

        Assert.Single(Lab.Server.Writes);
        Assert.Equal(length, agent.Writes.First(static write => write.Path == "/v1/kv/a").Body.Length);
    }

    [Fact]
    public async Task Forbidden_write_to_servers_without_ACLs_does_not_take_a_port_forward()
    {
        Lab.Server.On("PUT", Proxy, static call => call.StatusAsync(403, "Forbidden", Denial));
        agent.On("GET", "/v1/acl/token/", 401, "ACL support disabled");
        await FailsAsync(ErrorId.KubernetesForbidden, () => SendAsync("PUT", "limited"));
        Assert.Empty(agent.Writes);
    }

    [Fact]
    public async Task Forbidden_write_is_reported_if_the_port_forward_fails_too()
    {
        Lab.Server.On("PUT", Proxy, static call => call.StatusAsync(403, "Forbidden", Denial));
        forward.Problem = "nothing listens";
        await FailsAsync(ErrorId.KubernetesForbidden, () => SendAsync("PUT", "limited"));
    }

    [Fact]
    public async Task First_write_is_sent_only_through_the_connection_that_works()
    {
        Lab.Server.TimeOut("*", Proxy, SlowRequestTime, ProbeTimeout);
        agent.On("PUT", "/v1/agent/reload", 200, string.Empty);
        ObservedWorkload set = await Lab.WorkloadAsync();
        await Lab.Cluster.Agent(set, (await Lab.Observer.ReadPodsAsync(set, Token))[0]).ReloadAsync(Token);
        Assert.Single(agent.Writes);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Error_of_the_proxy_is_reported_if_the_port_forward_fails_too()
    {
        Lab.Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        forward.Problem = "nothing listens";
        Assert.Contains("dial tcp", (await Lab.ObserveAsync()).ConsulProblem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT", 413, "text/html", true)]
    [InlineData("GET", 414, "text/html", true)]
    [InlineData("GET", 504, "text/html", true)]
    [InlineData("PUT", 504, "text/html", false)]
    [InlineData("PUT", 413, "text/plain", false)]
    public async Task Port_forward_repeats_only_a_request_that_an_ingress_stopped_without_effect(
        string method,
        int status,
        string type,
        bool isRepeated
    )
    {
        Lab.Server.On(method, ".*/proxy/v1/kv/a", call => call.AnswerAsync(status, "limit", type));
        agent.On(method, "/v1/kv/a", 200, "true");
        Assert.Equal(isRepeated ? 200 : status, (await SendAsync(method)).Status);
        Assert.Equal(isRepeated ? 1 : 0, agent.Requests.Count(static request => request.Path == "/v1/kv/a"));
    }

    [Fact]
    public async Task Limit_of_an_ingress_is_reported_if_the_port_forward_fails_too()
    {
        Lab.Server.On("PUT", ".*/proxy/v1/kv/a", static call => call.AnswerAsync(413, "<html></html>", "text/html"));
        forward.Problem = "nothing listens";
        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() => SendAsync("PUT"));
        Assert.StartsWith(
            "A proxy in front of the API server rejects the request as too large",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Writes_keep_the_port_forward_after_Consul_has_refused_the_API_server()
    {
        Lab.Server.On("PUT", ".*/proxy/v1/kv/a", 403, Restricted);
        agent.On("PUT", "/v1/kv/a", 200, "true");

        Assert.Equal(200, (await SendAsync("PUT")).Status);
        Assert.Equal(200, (await SendAsync("PUT")).Status);

        Assert.Single(Lab.Server.Writes);
    }

    [Theory]
    [InlineData(null, "127.0.0.0/8")]
    [InlineData("nothing listens", "pods/portforward")]
    public async Task Error_names_the_setting_if_no_route_can_write(string? problem, string cure)
    {
        Lab.Server.On("PUT", ".*/proxy/v1/kv/a", 403, Restricted);
        agent.On("PUT", "/v1/kv/a", 403, Restricted);
        forward.Problem = problem;

        ConsulPetsException error = await Assert.ThrowsAsync<ConsulPetsException>(() => SendAsync("PUT"));

        Assert.Contains("allow_write_http_from", error.Message, StringComparison.Ordinal);
        Assert.Contains(cure, error.RecommendedAction, StringComparison.Ordinal);
    }

    private async Task<ConsulResponse> SendAsync(string method, string? aclToken = null, string? body = null)
    {
        ObservedWorkload set = await Lab.WorkloadAsync();
        var connection = AgentConnection.ThroughApiServer(
            Lab.Cluster.Api,
            set.Namespace,
            (await Lab.Observer.ReadPodsAsync(set, Token))[0],
            aclToken
        );
        return await connection.SendAsync(new HttpMethod(method), "v1/kv/a", body, Token);
    }

    private IEnumerable<FakeRequest> ProxyRequests() =>
        Lab.Server.Requests.Where(static request => request.Path.Contains("/proxy/", StringComparison.Ordinal));
}
