namespace ConsulPets.Tests.Operations;

public sealed class FirstElectionTests : FakeShellTest
{
    // The running servers can elect a leader at any time, and write data that the older version cannot read.
    [Fact]
    public void Running_servers_without_data_are_not_downgraded()
    {
        Set.Consul.Leader = null;
        Server.On("GET", ".*/v1/status/peers", 200, "[]");
        Server.On("GET", ".*/raft/configuration", 200, """{"Servers":[]}""");
        Server.On(
            "GET",
            ".*/v1/agent/self",
            200,
            """{"Config":{"Datacenter":"dc1"},"Stats":{"raft":{"last_log_index":"0"}}}"""
        );

        ShellResult result = Shell.Run("Update-ConsulPetSet consul -Image hashicorp/consul:1.9.0 -WhatIf @kube");

        Assert.Equal("ConsulDowngrade", result.ErrorId);
    }
}
