using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests;

/// <summary>The base of test classes in which each test has its own fake cluster with three servers.</summary>
public abstract class FakeClusterTest(TimeProvider? clock = null) : IAsyncLifetime
{
    private protected FakeClusterFixture Lab { get; private set; } = null!;

    public virtual async Task InitializeAsync() => Lab = await StartAsync(clock: clock);

    public virtual async Task DisposeAsync() => await Lab.DisposeAsync();

    /// <summary>Replaces the cluster of this test with a new one.</summary>
    protected async Task UseNewClusterAsync(int replicas = 3)
    {
        await Lab.DisposeAsync();
        Lab = await StartAsync(replicas, clock);
    }
}
