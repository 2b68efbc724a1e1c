namespace ConsulPets.Tests.Raft;

public sealed class MoveConsulLeaderTests : FakeShellTest
{
    [Fact]
    public void PassThru_returns_the_new_leader()
    {
        Assert.Equal(
            "consul-2",
            Shell.Ok("(Move-ConsulLeader @kube -To consul-2 -PassThru).Name").Output.Single().ToString()
        );
        Assert.Equal(
            "consul-0",
            Shell.Ok("(Get-ConsulPetSet consul @kube | Move-ConsulLeader -PassThru).Name").Output.Single().ToString()
        );
    }

    [Fact]
    public void Preview_says_if_the_servers_were_not_compared()
    {
        Server.On("GET", ".*/internal/ui/nodes", static call => call.TextAsync(403, "Permission denied"));
        Shell.Ok("Move-ConsulLeader @kube -WhatIf");
        Assert.Contains("The data of the servers was not compared", Shell.Host.Screen, StringComparison.Ordinal);
    }

    /// <summary>consul-0 leads at first.</summary>
    [Theory]
    [InlineData("1", "", "consul-2", null)]
    [InlineData("01", "", "consul-2", null)]
    [InlineData("1", "-To consul-2", "consul-2", null)]
    [InlineData(
        "1",
        "-To consul-1",
        "consul-1",
        "'consul-1' runs Consul 1.22.7, which is newer than the version of consul-0, consul-2."
    )]
    [InlineData("1", "-To consul-1 -WhatIf", null, "'consul-1' runs Consul 1.22.7")]
    [InlineData("12", "", "consul-0", "'consul-0' remains the leader")]
    [InlineData("012", "", "consul-1", null)]
    public void An_older_server_leads_during_an_upgrade_unless_the_user_names_another(
        string upgraded,
        string parameters,
        string? leader,
        string? warning
    )
    {
        Upgrade([.. upgraded.Select(static digit => digit - '0')]);
        ShellResult result = Shell.Ok($"(Move-ConsulLeader @kube {parameters} -PassThru).Name");
        Assert.Equal(leader, result.Output.SingleOrDefault()?.ToString());
        Assert.Equal(warning is null ? 0 : 1, result.Warnings.Count);
        Assert.All(result.Warnings, text => Assert.StartsWith(warning, text, StringComparison.Ordinal));
    }

    [Fact]
    public void An_election_that_makes_a_newer_server_the_leader_is_reported()
    {
        Upgrade(2);
        Set.Consul.LeaderAfterTransfer = Set.Consul.Peers[2].NodeId;
        Assert.StartsWith(
            "'consul-2' runs Consul 1.22.7",
            Assert.Single(Shell.Ok("Move-ConsulLeader @kube").Warnings),
            StringComparison.Ordinal
        );
    }

    private void Upgrade(params int[] servers)
    {
        foreach (int server in servers)
        {
            Set.Consul.Members[server] = Set.Consul.Members[server] with { Build = "1.22.7:abc" };
        }
    }
}
