using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Observing;

/// <summary>Commands on a busy cluster, where autopilot reports a healthy voter as unhealthy for a moment.</summary>
public sealed class BusyClusterTests : FakeShellTest
{
    [Theory]
    [InlineData("(Restart-ConsulPet consul-1 @kube -Confirm:$false -PassThru).Name", "consul-1")]
    [InlineData("(Move-ConsulLeader consul @kube -To consul-2 -PassThru).Name", "consul-2")]
    [InlineData("(Test-ConsulPetSet consul @kube | Where-Object Name -eq Voters).Result", "Passed")]
    [InlineData("Test-ConsulQuorum consul @kube -Without consul-1", "True")]
    public void Command_succeeds_if_an_unhealthy_voter_recovers_at_once(string command, string expected)
    {
        Assert.Equal(expected, Assert.Single(RunWhileUnhealthy(command).Output).ToString());
    }

    [Fact]
    public void Dead_peer_can_be_removed_if_an_unhealthy_voter_recovers_at_once()
    {
        Set.AddLostPeer();
        PSObject stale = Shell.Ok("Find-StalePet @kube -IntervalSeconds 2").Output.Single();
        RunWhileUnhealthy("$stale | Remove-StalePet -WhatIf", ("stale", stale));
        RunWhileUnhealthy($"Remove-ConsulRaftPeer {FakePetSet.LostPeer} @kube -WhatIf");
    }

    // Only the first report of autopilot calls consul-2 unhealthy.
    private ShellResult RunWhileUnhealthy(string command, params (string Name, object? Value)[] variables)
    {
        FakeConsul consul = Set.Consul;
        bool isReported = false;
        Server.On("GET", ".*/operator/autopilot/health", call =>
        {
            consul.Change(state => state.Peers[2] = state.Peers[2] with { IsHealthy = isReported });
            isReported = true;
            return consul.AnswerAsync("consul-0", "operator/autopilot/health", call);
        });
        ShellResult result = Shell.Ok($"$VerbosePreference = 'Continue'; {command}", variables);
        Assert.Single(result.Verbose, static text =>
            text.Contains("checking again", StringComparison.OrdinalIgnoreCase)
        );
        return result;
    }
}
