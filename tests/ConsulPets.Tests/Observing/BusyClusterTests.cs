using System.Management.Automation;
using ConsulPets.Fakes;

namespace ConsulPets.Tests.Observing;

/// <summary>Commands on a busy cluster, where autopilot reports a healthy voter as unhealthy for a moment.</summary>
public sealed class BusyClusterTests
{
    [Theory]
    [InlineData("(Restart-ConsulPet consul-1 @kube -Confirm:$false -PassThru).Name", "consul-1")]
    [InlineData("(Move-ConsulLeader consul @kube -To consul-2 -PassThru).Name", "consul-2")]
    [InlineData("(Test-ConsulPetSet consul @kube | Where-Object Name -eq Voters).Result", "Passed")]
    [InlineData("Test-ConsulQuorum consul @kube -Without consul-1", "True")]
    public async Task Command_succeeds_if_an_unhealthy_voter_recovers_at_once(string command, string expected)
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        Assert.Equal(expected, Assert.Single(RunWhileUnhealthy(fake, command).Output).ToString());
    }

    [Fact]
    public async Task Dead_peer_can_be_removed_if_an_unhealthy_voter_recovers_at_once()
    {
        await using FakeShell fake = await FakeShell.StartAsync();
        string lost = FakePetSet.IdOf("lost");
        fake.Set.Consul.Peers.Add(new FakePeer(lost, "(unknown)", "10.244.9.9:8300") { IsHealthy = false });
        PSObject stale = fake.Shell.Ok("Find-StalePet @kube -IntervalSeconds 2").Output.Single();
        RunWhileUnhealthy(fake, "$stale | Remove-StalePet -WhatIf", ("stale", stale));
        RunWhileUnhealthy(fake, $"Remove-ConsulRaftPeer {lost} @kube -WhatIf");
    }

    // Only the first report of autopilot calls consul-2 unhealthy.
    private static ShellResult RunWhileUnhealthy(FakeShell fake, string command, params (string Name, object? Value)[] variables)
    {
        FakeConsul consul = fake.Set.Consul;
        bool isReported = false;
        fake.Server.On("GET", ".*/operator/autopilot/health", call =>
        {
            consul.Change(state => state.Peers[2] = state.Peers[2] with { IsHealthy = isReported });
            isReported = true;
            return consul.AnswerAsync("consul-0", "operator/autopilot/health", call);
        });
        ShellResult result = fake.Shell.Ok($"$VerbosePreference = 'Continue'; {command}", variables);
        Assert.Single(result.Verbose, static text => text.Contains("checking again", StringComparison.OrdinalIgnoreCase));
        return result;
    }
}
