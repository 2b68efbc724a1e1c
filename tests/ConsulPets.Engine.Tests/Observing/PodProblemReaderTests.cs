using System.Text.Json;

namespace ConsulPets.Engine.Tests.Observing;

public sealed class PodProblemReaderTests
{
    [Theory]
    [InlineData("OOMKilled", 100L << 20)]
    [InlineData("Error", null)]
    public void Memory_limit_is_read_only_for_a_container_that_ran_out_of_memory(string reason, long? limit)
    {
        using var pod = JsonDocument.Parse(
            """
            {"spec":{"containers":[{"name":"consul","resources":{"limits":{"memory":"100Mi"}}}]},
             "status":{"containerStatuses":[{"name":"consul","lastState":{"terminated":{"reason":"REASON","finishedAt":"2026-11-22T20:00:00Z"}}}]}}
            """.Replace("REASON", reason, StringComparison.Ordinal)
        );

        Assert.Equal(limit, Assert.Single(PodProblemReader.ParseContainers(pod.RootElement)).MemoryLimit);
    }
}
