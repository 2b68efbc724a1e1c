using System.Net.Sockets;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Sessions;

/// <summary>The base of tests whose fake pet set can have a local port.</summary>
public abstract class FakePortTest : FakeShellTest, IAsyncLifetime
{
    protected const string Connect = "Connect-ConsulPetSet consul @kube -LocalPort 0";

    /// <summary>The server that the port leads to. It has no ACLs.</summary>
    protected FakeApiServer Consul { get; private set; } = null!;

    protected FakePortForward PortForward { get; private set; } = null!;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        Consul = await FakeApiServer.StartAsync(new FakeApiServerOptions { PlainHttp = true });
        Consul.On("*", "/v1/kv/.*", static call => call.TextAsync(200, $"<{call.Request.Path}>"));
        Consul.On("GET", "/v1/status/leader", 200, "\"10.244.1.10:8300\"");
        Consul.On("GET", "/v1/operator/raft/configuration", 200, "{}");
        PortForward = new FakePortForward(Server, Consul.Address);
        Server.On("GET", ".*/proxy/?", 301, string.Empty);
    }

    async Task IAsyncLifetime.DisposeAsync()
    {
        Shell.Ok("Disconnect-ConsulPetSet -All");
        await DisposeAsync();
        await Consul.DisposeAsync();
    }

    protected static int GetPort(ShellResult session) => new Uri((string)session[0].LocalAddress).Port;

    protected static bool IsListening(int port)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
