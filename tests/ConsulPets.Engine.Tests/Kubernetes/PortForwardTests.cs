namespace ConsulPets.Engine.Tests.Kubernetes;

/// <summary>Requests through port-forwards.</summary>
public sealed class PortForwardTests : FakeClusterTest, IDisposable
{
    private FakeApiServer pod = null!;
    private FakePortForward kubelet = null!;
    private HttpClient http = null!;
    private AgentConnection agent = null!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        pod = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        kubelet = new FakePortForward(Lab.Server, pod.Address);
        var target = new PodPort(_ => Task.FromResult(Lab.Connection), "default", "consul-0", 8500);
        http = AgentHttpClient.ThroughPortForward(target, new ConsulPort("http", 8500), ConsulTls.None);
        agent = new AgentConnection("consul-0", ConsulRoute.PortForward, _ => Task.FromResult(http), "secret");
        pod.On("GET", "/v1/status/leader", 200, "\"10.0.0.1:8300\"");
    }

    public override async Task DisposeAsync()
    {
        Dispose();
        await pod.DisposeAsync();
        await base.DisposeAsync();
    }

    public void Dispose() => http.Dispose();

    [Fact]
    public async Task Connection_is_reused_and_the_request_arrives_unchanged()
    {
        pod.On("PUT", "/v1/kv/a", static call => call.AnswerAsync(200, call.Request.Body));
        string large = new('x', 200_000);
        ConsulResponse echo = await agent.SendAsync(HttpMethod.Put, "v1/kv/a?flags=1", $"\"{large}\"", Token);
        Assert.Equal((200, $"\"{large}\""), (echo.Status, System.Text.Encoding.UTF8.GetString(echo.Body)));
        for (int n = 0; n < 1000; n++)
        {
            Assert.Equal(200, (await LeaderAsync()).Status);
        }

        Assert.Equal((1, 1), (kubelet.TotalConnections, kubelet.OpenConnections));
        FakeRequest put = pod.Requests.Single(static request => request.Method == "PUT");
        Assert.Equal(("secret", "?flags=1"), (put.Headers["x-consul-token"], put.Query));
        Assert.Contains(
            "/api/v1/namespaces/default/pods/consul-0/portforward",
            Lab.Server.Requests.Single().Path,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Parallel_requests_share_a_few_connections_which_are_closed_at_the_end()
    {
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => LeaderAsync())), static answer =>
            Assert.Equal(200, answer.Status)
        );
        Assert.InRange(kubelet.PeakConnections, 1, AgentHttpClient.MaxPortForwards);
        http.Dispose();
        Assert.True(
            SpinWait.SpinUntil(() => kubelet.OpenConnections == 0, DeadlineClock.HangLimit),
            $"{kubelet.OpenConnections} connections are left"
        );
        Assert.Equal(ErrorId.PodUnreachable, (await Assert.ThrowsAsync<ConsulPetsException>(LeaderAsync)).ErrorId);
    }

    [Fact]
    public async Task Ended_connection_is_replaced()
    {
        await LeaderAsync();
        kubelet.BreakAll();
        Assert.True(SpinWait.SpinUntil(() => kubelet.OpenConnections == 0, DeadlineClock.HangLimit));
        Assert.Equal(200, (await LeaderAsync()).Status);
        Assert.Equal(2, kubelet.TotalConnections);
    }

    [Fact]
    public async Task Connection_that_breaks_during_a_request_is_reported()
    {
        var arrived = new TaskCompletionSource();
        pod.On("GET", "/v1/agent/self", async call =>
        {
            arrived.SetResult();
            await Task.Delay(Timeout.Infinite, call.Context.RequestAborted);
        });
        Task<ConsulResponse> asked = agent.SendAsync(HttpMethod.Get, "v1/agent/self", null, Token);
        await arrived.Task;
        kubelet.BreakAll();
        ConsulPetsException failure = await Assert.ThrowsAsync<ConsulPetsException>(() => asked);
        Assert.Equal((ErrorId.PodUnreachable, ErrorKind.ConnectionError), (failure.ErrorId, failure.Kind));
    }

    [Fact]
    public async Task Error_in_the_Pod_is_reported()
    {
        kubelet.Problem = "error forwarding port 8500 to pod 1, uid : connection refused\n";
        ConsulPetsException failure = await Assert.ThrowsAsync<ConsulPetsException>(LeaderAsync);
        Assert.Equal(ErrorId.PodUnreachable, failure.ErrorId);
        Assert.Contains("connection refused", failure.Message, StringComparison.Ordinal);
        Assert.Equal("consul-0", failure.Target);
    }

    [Theory]
    [InlineData(403, "Forbidden", ErrorId.KubernetesForbidden)]
    [InlineData(401, "Unauthorized", ErrorId.KubernetesUnauthorized)]
    [InlineData(404, "NotFound", ErrorId.KubernetesNotFound)]
    public async Task Refused_port_forward_has_the_error_of_the_API_server(int status, string reason, ErrorId errorId)
    {
        Lab.Server.FailNext(
            1,
            "GET",
            ".*/portforward",
            status,
            KubernetesStatus.Create(status, reason, "User \"reader\" cannot do this").ToJsonString()
        );
        ConsulPetsException failure = await Assert.ThrowsAsync<ConsulPetsException>(LeaderAsync);
        Assert.Equal(errorId, failure.ErrorId);
        Assert.True(
            status != 403
                || failure.RecommendedAction.Contains(
                    "'get' and 'create' on 'pods/portforward'",
                    StringComparison.Ordinal
                )
        );
        Assert.Equal(200, (await LeaderAsync()).Status);
    }

    [Fact]
    public async Task Canceled_request_ends()
    {
        pod.Delay("GET", "/v1/status/leader", Task.Delay(Timeout.Infinite, Token));
        using var giveUp = new CancellationTokenSource();
        Task<ConsulResponse> asked = agent.SendAsync(HttpMethod.Get, "v1/status/leader", null, giveUp.Token);
        await pod.WaitForRequestsAsync(static request => request.Path == "/v1/status/leader");
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked);
    }

    private Task<ConsulResponse> LeaderAsync() => agent.SendAsync(HttpMethod.Get, "v1/status/leader", null, Token);
}
