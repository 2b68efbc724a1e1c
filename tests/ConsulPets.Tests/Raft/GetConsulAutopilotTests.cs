using System.Management.Automation;

namespace ConsulPets.Tests.Raft;

public sealed class GetConsulAutopilotTests : FakeShellTest
{
    [Fact]
    public void Autopilot_and_its_servers_are_shown()
    {
        string autopilot = Shell.Show("Get-ConsulAutopilot @kube");
        Assert.Matches(
            @"(?s)Healthy +: True\s.*Voters +: 3\s.*FailureTolerance +: 1\s.*MinQuorum +: 2\s.*LastContactThreshold +: 200ms\s",
            autopilot
        );
        string[] servers = Lines(Shell.Show("(Get-ConsulAutopilot @kube).Servers"));
        Assert.Matches("^Name +Healthy +Raft +Member +Version +LastContact +LastIndex +Address$", servers[0]);
        Assert.Matches(@"^consul-0 +True +Leader +Alive +1\.21\.4 +0 ms +42 +10\.244\.1\.10:8300$", servers[2]);
        Assert.All(servers, static line => Assert.True(line.Length <= 100, line));
    }

    [Fact]
    public void Autopilot_without_a_leader_is_shown_with_a_warning()
    {
        Set.Consul.Leader = null;
        ShellResult result = Shell.Ok("Get-ConsulAutopilot @kube");
        Assert.Contains("no leader", Assert.Single(result.Warnings), StringComparison.Ordinal);
        PSObject autopilot = Assert.Single(result.Output);
        Assert.Null(autopilot.Properties["Healthy"].Value);
        Assert.Equal(2, autopilot.Properties["MinQuorum"].Value);
    }

    private static string[] Lines(string screen) =>
        [.. screen.Split('\n').Select(static line => line.TrimEnd()).Where(static line => line.Length > 0)];
}
