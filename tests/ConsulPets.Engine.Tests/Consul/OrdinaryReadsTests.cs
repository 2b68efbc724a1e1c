namespace ConsulPets.Engine.Tests.Consul;

public sealed class OrdinaryReadsTests
{
    [Theory]
    [InlineData("Permission denied", "")]
    [InlineData("ACL not found", "")]
    [InlineData("Endpoint is blocked by agent configuration", "/v1/kv")]
    public async Task Blocked_endpoint_differs_from_a_denial_by_the_ACLs(string text, string blocked)
    {
        using var agent = new CannedAgent(403, "Permission denied")
        {
            Responses = { ["v1/kv/consulpets-serving/?keys"] = text },
        };

        ObservedReads reads = await agent.Client.ProbeReadsAsync(stale: false, CancellationToken.None);

        Assert.Equal(
            (ReadResult.Answered, blocked, false),
            (reads.Result, string.Concat(reads.BlockedEndpoints), reads.BlocksAll)
        );
    }
}
