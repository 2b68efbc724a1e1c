using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Consul;

/// <summary>Seen on Consul 1.8.7 when the only server restarted with another IP address.</summary>
public class RaftConfigurationTests
{
    private static readonly ObservedPeer Unnamed = new(
        Given.Id("consul-0"),
        "(unknown)",
        "10.9.9.9:8300",
        IsLeader: false,
        IsVoter: true,
        "unknown",
        null
    );

    [Theory]
    [InlineData("10.244.0.7", "10.244.0.7:8300", true)]
    [InlineData("fd00::7", "[fd00::7]:8300", true)]
    [InlineData("10.244.0.7", "10.244.0.8:8300", false)]
    [InlineData("10.244.0.7", null, false)]
    public void Server_with_the_current_address_of_the_leader_is_the_leader(string address, string? leader, bool leads)
    {
        ObservedPeer peer = RaftConfiguration.Complete([Unnamed], [Server(address)], leader).Single();
        Assert.Equal(Unnamed with { Name = "consul-0", IsLeader = leads }, peer);
    }

    [Fact]
    public void Leader_that_Consul_reports_is_kept()
    {
        ObservedPeer leading = Given.Peer("consul-1", leader: true);
        Assert.Equal(
            [Unnamed with { Name = "consul-0" }, leading],
            RaftConfiguration.Complete(
                [Unnamed, leading],
                [Server("10.244.0.7"), Given.Member("consul-1")],
                "10.244.0.7:8300"
            )
        );
    }

    [Theory]
    [InlineData(ConsulMemberStatus.Failed, "consul")]
    [InlineData(ConsulMemberStatus.Left, "consul")]
    [InlineData(ConsulMemberStatus.Alive, "node")]
    public void Only_an_alive_server_can_be_the_leader(ConsulMemberStatus status, string role)
    {
        ObservedMember member = Server("10.244.0.7") with { Status = status };
        member = member.Tagged("role", role);
        Assert.False(RaftConfiguration.Complete([Unnamed], [member], "10.244.0.7:8300").Single().IsLeader);
    }

    [Fact]
    public void Peer_without_a_member_stays_unknown() =>
        Assert.Equal([Unnamed], RaftConfiguration.Complete([Unnamed], [Given.Member("consul-1")], "10.244.0.7:8300"));

    private static ObservedMember Server(string address)
    {
        ObservedMember member = Given.Member("consul-0", address: address);
        return member.Tagged("port", "8300");
    }
}
