using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Services;
using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Services;

public sealed class IPv6AddressTests
{
    [Theory]
    [InlineData("fd00::7", "[fd00::7]:8500")]
    [InlineData("[fd00::7]:8501", "[fd00::7]:8501")]
    [InlineData("10.0.0.7", "10.0.0.7:8500")]
    public void Host_in_a_variable_gets_its_port(string host, string target)
    {
        using var container = JsonDocument.Parse($$"""{"env":[{"name":"CONSUL_HOST","value":"{{host}}"}]}""");

        Assert.Equal(target, $"{ConsulAddressFinder.Find(default, container.RootElement)?.Target}");
    }

    [Fact]
    public async Task Address_in_a_log_is_recognized_as_the_node()
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        var pod = new PodState("shop", "web", "uid", "web") { NodeAddress = "fd00::7" };
        var line = new LogLine(ConsulLogLevel.Error, "dial tcp [fd00::7]:8500: connect: connection refused");

        Assert.Matches("which is its node", ComplaintRules.Explain(line, pod, await lab.ObserveAsync()));
    }
}
