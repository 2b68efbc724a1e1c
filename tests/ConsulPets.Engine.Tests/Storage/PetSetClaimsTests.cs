using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Tests.Storage;

public sealed class PetSetClaimsTests() : FakeClusterTest(TestClock.Skipping())
{
    private static readonly string[] Names = ["data-consul-2"];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private PetSetClaims Claims => new(Lab.Cluster, "default", "consul");

    [Fact]
    public async Task Volume_stays_while_its_Pod_is_still_stopping()
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-2", static pod =>
            pod["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z"
        );

        ConsulPetsException error = await FailsAsync(ErrorId.WaitTimedOut, () =>
            Claims.DeleteAsync(Names, Timeout, Token)
        );

        Assert.Contains("consul-2", error.Message, StringComparison.Ordinal);
        Assert.Empty(Lab.Server.Writes);
    }

    [Fact]
    public async Task Volume_that_Kubernetes_does_not_delete_is_named()
    {
        ConsulPetsException error = await FailsAsync(ErrorId.WaitTimedOut, () =>
            Claims.WaitUntilDeletedAsync(Names, Timeout, Token)
        );

        Assert.Contains("data-consul-2", error.Message, StringComparison.Ordinal);
    }
}
