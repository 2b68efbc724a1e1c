using ConsulPets.Fakes;

namespace ConsulPets.Tests;

/// <summary>A PowerShell session with a fake cluster that contains a pet set.</summary>
public sealed class FakeShell : IAsyncDisposable
{
    private FakeShell(FakeApiServer server, int replicas, string name)
    {
        Server = server;
        Set = new FakePetSet(server, replicas, name);
        Shell = Shell.RentFromPool(server.KubeConfig);
        Shell.Host.Clock = TestClock.SkippingFromNow();
    }

    public FakeApiServer Server { get; }

    public FakePetSet Set { get; }

    public Shell Shell { get; }

    public static async Task<FakeShell> StartAsync(
        int replicas = 3,
        FakeApiServerOptions? options = null,
        string name = "consul"
    ) => new(await FakeApiServer.StartAsync(options), replicas, name);

    public async ValueTask DisposeAsync()
    {
        Shell.ReturnToPool();
        await Server.DisposeAsync();
    }
}
