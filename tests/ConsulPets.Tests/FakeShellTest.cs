using ConsulPets.Fakes;

namespace ConsulPets.Tests;

/// <summary>The base of test classes in which each test has its own <see cref="FakeShell"/>.</summary>
public abstract class FakeShellTest(string petSet = "consul") : IAsyncLifetime
{
    protected FakeShell Fake { get; private set; } = null!;

    protected Shell Shell => Fake.Shell;

    protected FakeApiServer Server => Fake.Server;

    protected FakePetSet Set => Fake.Set;

    public virtual async Task InitializeAsync() => Fake = await FakeShell.StartAsync(name: petSet);

    public async Task DisposeAsync() => await Fake.DisposeAsync();
}
