using ConsulPets.Diagnostics;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class OwnRequestsTests
{
    private const string Observation = "Request error: method=GET url=/v1/operator/autopilot/health from=[::1]:4001";

    [Theory]
    [InlineData("""Request error: method=GET url="/v1/agent/members?wan=1" from=[::1]:4002 error=denied""")]
    [InlineData("""{"@message":"Request error","from":"[::1]:4002","method":"GET","url":"/v1/agent/self"}""")]
    public void Read_from_the_sender_of_an_observation_is_removed(string line) => Assert.Empty(RemoveErrors(line));

    [Theory]
    [InlineData("Request error: method=GET url=/v1/agent/self from=[::2]:4002 error=denied")]
    [InlineData("Request error: method=GET url=/v1/snapshot from=[::1]:4002 error=read-only")]
    [InlineData("Request error: method=GET url=/v1/kv/a%20b from=[::1]:4002 error=invalid")]
    [InlineData("Request error: method=PUT url=/v1/operator/keyring from=[::1]:4002 error=failed")]
    [InlineData("failed to commit logs")]
    public void Error_that_can_show_a_fault_stays(string line) => Assert.Equal([line], RemoveErrors(line));

    private static IEnumerable<string> RemoveErrors(string line) =>
        OwnRequests
            .RemoveErrors([new("consul-0", [(default, Observation)]), new("consul-1", [(default, line)])])
            .SelectMany(static log => log.Lines)
            .Select(static entry => entry.Text);
}
