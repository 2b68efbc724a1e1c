using ConsulPets.Fakes;

namespace ConsulPets.Tests.Services;

/// <content>Several names, wildcards, and names in DNS.</content>
public sealed partial class TestConsulServiceTests
{
    [Theory]
    [InlineData("web, db, web", "web db")]
    [InlineData("web, W*", "web")]
    [InlineData("w?b, x*", "web x*")]
    [InlineData("'w[', shop/web, web", "w[ shop/web web")]
    [InlineData("* -From web", "web")]
    [InlineData("*", "*")]
    public void Each_service_is_checked_once(string arguments, string expected)
    {
        Answer("agent/self", "{}");
        Answer("catalog/services", """{"web":[]}""");
        ShellResult result = Shell.Run(
            $"Test-ConsulService {arguments} @kube | ForEach-Object {{ $_.Service + ' ' + $_.Name }}"
        );
        string[] rows = [.. result.Output.Select(row => $"{row}")];
        Assert.Distinct(rows);
        Assert.Equal(expected, string.Join(' ', rows.Select(row => row.Split(' ')[0]).Distinct()));
    }

    [Theory]
    [InlineData("@()")]
    [InlineData("$null")]
    [InlineData("web, $null")]
    [InlineData("web, x*")]
    [InlineData("* -From ''")]
    public void Name_that_selects_nothing_closes_the_gate(string arguments) =>
        Assert.Equal(false, Assert.Single(Shell.Run($"Test-ConsulService {arguments} @kube -Quiet").Output).BaseObject);

    [Theory]
    [InlineData("*", "catalog/services")]
    [InlineData("*", "health/state/any")]
    [InlineData("*", "catalog/node-services/vm")]
    [InlineData("w*", "catalog/services")]
    [InlineData("web.service.consul", "health/service/web.service.consul")]
    public void Name_does_not_pass_when_a_list_is_not_read(string name, string path)
    {
        Shell.Host.Clock = clock;
        Answer("agent/self", "{}");
        Answer("catalog/services", """{"web":[]}""");
        Answer("health/state/any", """[{"Node":"vm","Status":"critical"}]""");
        Answer("catalog/node-services/vm", "null");
        Assert.Equal("True", Results($"{name} -Quiet"));
        foreach (Func<FakeCall, Task> failure in new[] { ForbidAsync, TimeOutAsync })
        {
            Server.Interceptor = call =>
                call.Request.Path.EndsWith(path, StringComparison.Ordinal) ? failure(call) : null;
            Assert.Equal(false, Assert.Single(Shell.Run($"Test-ConsulService {name} @kube -Quiet").Output).BaseObject);
        }
    }

    [Fact]
    public void Full_server_is_not_asked_for_all_services()
    {
        LimitMemory(instanceCount: 100_000);
        isMemoryFull = true;
        Assert.Matches("^Health: Unknown: .*too little free memory", Results("*"));
        Assert.DoesNotMatch("/v1/(health/|catalog/services)", string.Join(' ', Server.Requests));
    }
}
