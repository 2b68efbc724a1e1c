namespace ConsulPets.Tests.Quorum;

public sealed class RepairConsulQuorumTests : FakeShellTest
{
    /// <summary>Without the reports of the servers, the reason for the missing leader is unknown.</summary>
    [Fact]
    public void Servers_that_do_not_report_for_a_moment_are_asked_again()
    {
        Set.Consul.Leader = null;
        Server.FailNext(3, "GET", ".*/v1/agent/self", 500, "No cluster leader");
        Task election = Task.Run(() =>
        {
            SpinWait.SpinUntil(
                () =>
                    Server.Requests.Count(static request =>
                        request.Path.EndsWith("agent/self", StringComparison.Ordinal)
                    ) >= 3,
                TimeSpan.FromMinutes(1)
            );
            Set.Consul.Leader = Set.Consul.Peers[0].NodeId;
        });
        Shell.Ok("Repair-ConsulQuorum consul @kube -Confirm:$false");
        Assert.True(election.IsCompleted);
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
