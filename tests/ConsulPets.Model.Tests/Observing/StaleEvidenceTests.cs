namespace ConsulPets.Model.Tests.Observing;

/// <summary>What <see cref="StaleRules"/> accepts as proof that an entry is from the set, and unused.</summary>
public sealed class StaleEvidenceTests
{
    private static readonly ObservedMember Failed = Given.Member("consul-3", ConsulMemberStatus.Failed);
    private static readonly PetSetObservation WithOldVolume = Given.Healthy().Plus(Given.Claim("data-consul-3", 3));

    [Fact]
    public void Failed_member_needs_the_network_and_the_port_of_one_server()
    {
        PetSetObservation set = Given
            .Healthy()
            .Member("consul-1", static member => member with { Address = "192.168.0.5" });

        Assert.StartsWith("failed", Assert.Single(StaleRules.Find(set.Plus(Failed))).Reason, StringComparison.Ordinal);
        Assert.Empty(StaleRules.Find(set.Plus(Failed with { Port = 9301 })));
    }

    [Theory]
    [InlineData("consul-5", "consul-5")]
    [InlineData("consul-1", "old")]
    [InlineData("consul-4", "old")]
    [InlineData("machine", "old")]
    public void Peer_is_listed_by_name_only_if_no_other_server_can_have_that_name(string name, string expected)
    {
        PetSetObservation set = Given
            .Healthy()
            .Plus(Given.Pod("consul-4") with { Running = false })
            .Plus(Given.Peer(name, id: "old"));

        Assert.Equal(expected, Assert.Single(StaleRules.Find(set)).Name);
    }

    [Fact]
    public void WAN_member_with_the_ID_of_a_LAN_member_is_not_stale()
    {
        ObservedMember renamed = Given.Member("consul-3.dc1", ConsulMemberStatus.Failed, id: Given.Id("consul-0"));

        Assert.Empty(StaleRules.Find(Given.Healthy().PlusWan(renamed)));
    }

    [Fact]
    public void Volumes_are_not_stale_in_a_suspended_set_or_during_a_repair()
    {
        Assert.Single(StaleRules.Find(WithOldVolume));
        Assert.Empty(StaleRules.Find(WithOldVolume.Workload(static set => set with { Replicas = 0 })));
        Assert.Empty(StaleRules.Find(WithOldVolume.Workload(static set => set with { RepairSurvivor = "consul-0" })));
    }

    [Fact]
    public void Volume_on_the_network_of_the_host_is_stale_only_if_each_peer_has_a_Pod()
    {
        PetSetObservation set = WithOldVolume.Workload(static workload => workload with { HostNetwork = true });

        Assert.Single(StaleRules.Find(set));
        Assert.Empty(StaleRules.Find(set.Plus(Given.Member("worker-4")).Plus(Given.Peer("worker-4"))));
    }
}
