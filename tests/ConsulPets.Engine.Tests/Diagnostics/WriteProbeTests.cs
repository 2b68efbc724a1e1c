using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public sealed class WriteProbeTests() : FakeClusterTest(TestClock.Skipping())
{
    [Fact]
    public async Task Server_that_stops_responding_fails_the_write()
    {
        PetSetObservation set = await Lab.ObserveAsync();

        Assert.Equal(WriteResult.NoResponse, await ProbeDeadServerAsync(set));
    }

    [Theory]
    [InlineData("deletionTimestamp", "2026-11-01T00:00:00Z")]
    [InlineData("uid", "replacement")]
    public async Task Server_that_was_evicted_since_the_observation_has_no_result(string field, string value)
    {
        PetSetObservation set = await Lab.ObserveAsync();
        Lab.Set.Cluster.Change("default", "pods", "consul-2", pod => pod["metadata"]![field] = value);

        Assert.Equal(WriteResult.Unknown, await ProbeDeadServerAsync(set));
    }

    private async Task<WriteResult> ProbeDeadServerAsync(PetSetObservation set)
    {
        Lab.Set.DeadPods.Add("consul-2");
        IReadOnlyDictionary<string, WriteProbeResult> results = await new WriteProbe(Lab.Cluster, set).RunAsync(Token);
        return results["consul-2"].Writes[0].Result;
    }
}
