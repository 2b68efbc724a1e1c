using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ConsulPets.Engine.Tests.Consul;

/// <summary>Bodies of requests and responses that break or stall.</summary>
public sealed class LargeBodyTests : FakeClusterTest
{
    private FakeApiServer pod = null!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        pod = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        _ = new FakePortForward(Lab.Server, pod.Address);
    }

    public override async Task DisposeAsync()
    {
        await pod.DisposeAsync();
        await base.DisposeAsync();
    }

    /// <summary>A second restore can destroy the cluster.</summary>
    [Theory]
    [InlineData(ConsulRoute.ApiProxy)]
    [InlineData(ConsulRoute.PortForward)]
    [InlineData(ConsulRoute.Direct)]
    public async Task Restore_is_sent_once_if_an_open_connection_breaks(ConsulRoute via)
    {
        using HttpClient http = Client(via);
        FakeApiServer server = via == ConsulRoute.ApiProxy ? Lab.Server : pod;
        server.On("GET", ".*/v1/status/leader", 200, "\"10.0.0.1:8300\"");
        var client = new ConsulClient(Agent(via, http));
        await client.FindLeaderAddressAsync(default);
        server.DropConnection(9, "PUT", ".*/v1/snapshot");
        using var snapshot = new MemoryStream(new byte[3_000_000]);
        await Assert.ThrowsAsync<ConsulPetsException>(() => client.RestoreSnapshotAsync(snapshot, default));
        Assert.Single(server.Requests, static request => request.Method == "PUT");
    }

    [Fact]
    public async Task Refused_restore_is_reported_without_sending_the_body()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        Task answered = Task.Run(async () =>
        {
            using TcpClient accepted = await server.AcceptTcpClientAsync();
            using var reader = new StreamReader(accepted.GetStream());
            while (await reader.ReadLineAsync() is { Length: > 0 }) { }

            await accepted
                .GetStream()
                .WriteAsync("HTTP/1.1 500 Error\r\nContent-Length: 17\r\n\r\nNo cluster leader"u8.ToArray());
            Assert.Empty(await reader.ReadToEndAsync());
        });
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.LocalEndpoint}/") };
        using var snapshot = new MemoryStream(new byte[50_000_000]);
        await FailsAsync(ErrorId.NoConsulLeader, () =>
            new ConsulClient(Agent(ConsulRoute.Direct, http)).RestoreSnapshotAsync(snapshot, default)
        );
        await answered;
    }

    [Theory]
    [InlineData(ConsulRoute.ApiProxy, true)]
    [InlineData(ConsulRoute.ApiProxy, false)]
    [InlineData(ConsulRoute.PortForward, true)]
    [InlineData(ConsulRoute.PortForward, false)]
    [InlineData(ConsulRoute.Direct, true)]
    [InlineData(ConsulRoute.Direct, false)]
    public async Task Response_that_breaks_or_stalls_is_an_error(ConsulRoute via, bool isStalled)
    {
        using HttpClient http = Client(via);
        var arrived = new TaskCompletionSource();
        (via == ConsulRoute.ApiProxy ? Lab.Server : pod).On("GET", ".*/v1/snapshot", async call =>
        {
            await call.Context.Response.Body.WriteAsync(new byte[1000]);
            await call.Context.Response.Body.FlushAsync();
            await (isStalled ? Task.Delay(Timeout.Infinite, call.Context.RequestAborted) : arrived.Task);
            call.Context.Abort();
        });
        AgentConnection agent = Agent(via, http);
        DeadlineClock clock = DeadlineClock.Use();
        using var target = new MemoryStream();
        ConsulPetsException failure = await FailsAsync(ErrorId.PodUnreachable, () =>
            new ConsulClient(agent).SaveSnapshotAsync(stale: false, target, OnReceived, default)
        );
        Assert.Contains("after 1000 bytes", failure.Message, StringComparison.Ordinal);
        Assert.Equal(isStalled, failure.Message.Contains("no more data", StringComparison.Ordinal));

        void OnReceived(long bytes)
        {
            if (bytes < 1000)
            {
                return;
            }

            arrived.SetResult();
            if (isStalled)
            {
                clock.Expire(TimeSpan.FromMinutes(1));
            }
        }
    }

    private static AgentConnection Agent(ConsulRoute via, HttpClient http) =>
        new("consul-0", via, _ => Task.FromResult(http), "secret");

    private HttpClient Client(ConsulRoute via) =>
        via switch
        {
            ConsulRoute.ApiProxy => AgentHttpClient.ThroughApiServer(
                Lab.Connection,
                "default",
                "consul-0",
                new ConsulPort("http", 8500)
            ),
            ConsulRoute.PortForward => AgentHttpClient.ThroughPortForward(
                new PodPort(_ => Task.FromResult(Lab.Connection), "default", "consul-0", 8500),
                new ConsulPort("http", 8500),
                ConsulTls.None
            ),
            _ => new HttpClient { BaseAddress = pod.Address },
        };
}
