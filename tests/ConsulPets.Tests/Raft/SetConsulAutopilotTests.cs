using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Raft;

public sealed class SetConsulAutopilotTests : FakeShellTest
{
    [Fact]
    public void Only_specified_autopilot_settings_change()
    {
        PSObject after = Shell
            .Ok(
                "Get-ConsulPetSet @kube | Set-ConsulAutopilot -LastContactThreshold 1500ms "
                    + "-ServerStabilizationTime 00:00:20 -CleanupDeadServers:$false -PassThru"
            )
            .Output.Single();
        Assert.Equal(
            (TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(20), false, 2, 250L),
            (
                after.Properties["LastContactThreshold"].Value,
                after.Properties["ServerStabilizationTime"].Value,
                after.Properties["CleanupDeadServers"].Value,
                after.Properties["MinQuorum"].Value,
                after.Properties["MaxTrailingLogs"].Value
            )
        );
        Assert.Single(Server.Writes);
    }

    [Theory]
    [InlineData("10")]
    [InlineData("'10'")]
    [InlineData("2.5")]
    public void Duration_without_a_unit_is_rejected(string value)
    {
        ShellResult result = Shell.Run($"Set-ConsulAutopilot consul @kube -ServerStabilizationTime {value}");
        Assert.Contains("has no unit", result.Errors[0].Exception.Message, StringComparison.Ordinal);
        Assert.Empty(Server.Requests);
    }

    [Theory]
    [InlineData("12s", 12_000)]
    [InlineData("'12s'", 12_000)]
    [InlineData("0s", 0)]
    [InlineData("1500ms", 1_500)]
    [InlineData("1m", 60_000)]
    [InlineData("00:00:12", 12_000)]
    [InlineData("([timespan]::FromSeconds(12))", 12_000)]
    public void Duration_is_accepted_in_Consul_and_PowerShell_format(string value, int milliseconds)
    {
        PSObject after = Shell
            .Ok($"Set-ConsulAutopilot consul @kube -ServerStabilizationTime {value} -PassThru")
            .Output.Single();
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), after.Properties["ServerStabilizationTime"].Value);
    }

    [Fact]
    public void Autopilot_change_is_refused_if_the_configuration_changed_during_the_prompt()
    {
        Server.On("PUT", ".*/operator/autopilot/configuration", call =>
        {
            Set.Consul.Change(static consul =>
                (consul.Autopilot["MinQuorum"], consul.Autopilot["ModifyIndex"]) = (1, 9)
            );
            return call.AnswerAsync(200, "false");
        });
        ShellResult result = Shell.Run("Set-ConsulAutopilot consul @kube -MinQuorum 3");
        Assert.Equal(
            ("AutopilotChanged", ErrorCategory.ResourceBusy),
            (result.ErrorId, result.Errors[0].CategoryInfo.Category)
        );
        Assert.Equal(1, (int)Set.Consul.Autopilot["MinQuorum"]!);
    }

    [Fact]
    public async Task Autopilot_at_an_address_needs_no_Kubernetes()
    {
        await using FakeApiServer server = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true }
        );
        var consul = new FakeConsul { Leader = "one" };
        consul.Members.Add(new FakeMember("vm-1", "10.0.0.1", "one"));
        consul.Peers.Add(new FakePeer("one", "vm-1", "10.0.0.1:8300"));
        server.On("*", "/v1/(?<path>.+)", call => consul.AnswerAsync("vm-1", call["path"], call));
        using var shell = new Shell();
        shell.Set("to", new System.Collections.Hashtable { ["Address"] = server.Address.ToString() });

        PSObject before = shell.Ok("Get-ConsulAutopilot @to").Output.Single();
        Assert.Equal(
            (null, null, true, 1),
            (
                before.Properties["PetSet"].Value,
                before.Properties["Namespace"].Value,
                before.Properties["Healthy"].Value,
                before.Properties["Voters"].Value
            )
        );
        Assert.Equal("MinQuorumTooLarge", shell.Run("Set-ConsulAutopilot @to -MinQuorum 3").ErrorId);
        shell.Ok("Set-ConsulAutopilot @to -MinQuorum 1 -WhatIf");
        Assert.Empty(server.Writes);
        shell.Ok("Set-ConsulAutopilot @to -MinQuorum 1");
        Assert.Equal("?cas=4", Assert.Single(server.Writes).Query);
        Assert.Equal(1, (int)consul.Autopilot["MinQuorum"]!);
        consul.Leader = null;
        Assert.Equal("NoConsulLeader", shell.Run("Set-ConsulAutopilot @to -MinQuorum 0").ErrorId);
    }
}
