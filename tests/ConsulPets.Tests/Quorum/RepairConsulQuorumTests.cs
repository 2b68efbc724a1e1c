namespace ConsulPets.Tests.Quorum;

public sealed class RepairConsulQuorumTests : FakeShellTest
{
    /// <summary>Without the reports of the servers, the reason for the missing leader is unknown.</summary>
    [Fact]
    public void Servers_that_do_not_report_for_a_moment_are_asked_again()
    {
        Set.Consul.Leader = null;
        Server.FailNext(3, "GET", ".*/v1/agent/self", 500, "No cluster leader");
        int reportCount = 0;
        Server.Interceptor = call =>
        {
            bool isReport = call.Request.Path.EndsWith("agent/self", StringComparison.Ordinal);
            if (isReport && Interlocked.Increment(ref reportCount) > 3)
            {
                Set.Consul.Leader = Set.Consul.Peers[0].NodeId;
            }

            return null;
        };
        Shell.Ok("Repair-ConsulQuorum consul @kube -Confirm:$false");
        Assert.NotNull(Set.Consul.Leader);
        Assert.Empty(Server.Writes);
    }

    [Fact]
    public void An_election_that_does_not_end_is_reported_after_the_timeout()
    {
        Set.Consul.Leader = null;
        Assert.Equal(
            "NoConsulLeader",
            Shell.Run("Repair-ConsulQuorum consul @kube -Confirm:$false -TimeoutSeconds 1").ErrorId
        );
        Assert.Empty(Server.Writes);
    }
}
