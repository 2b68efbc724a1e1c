namespace ConsulPets.Model.Tests.Observing;

public sealed class VolumeOriginTests
{
    private static readonly ObservedClaim Claim = Given.Claim("data", 0) with { Created = Given.Now };
    private static readonly PetSetObservation Set = Given
        .Healthy(1)
        .Pod("consul-0", static pod => pod with { DataClaim = "data" });

    [Theory]
    [InlineData(60, true)]
    [InlineData(-2, true)]
    [InlineData(-60, false)]
    public void Data_that_is_older_than_its_claim_is_a_copy(int seconds, bool isOriginal) =>
        Assert.Equal(isOriginal, IsOriginal(Claim, Given.Now.AddSeconds(seconds)));

    [Fact]
    public void Data_of_unknown_age_can_be_a_copy() => Assert.False(IsOriginal(Claim, null));

    [Theory]
    [InlineData("data", false)]
    [InlineData(null, true)]
    public void Age_of_the_set_does_not_replace_a_claim_that_was_not_read(string? claim, bool isOriginal)
    {
        ObservedPod pod = Set.Pods[0] with { DataClaim = claim };

        Assert.Equal(isOriginal, VolumeOrigin.IsOriginal(Set with { Claims = [] }, pod, Given.Now));
    }

    [Fact]
    public void Claim_that_somebody_supplied_can_hold_a_copy() =>
        Assert.False(IsOriginal(Claim with { IsSupplied = true }, Given.Now));

    [Theory]
    [InlineData("claim-data", "id-of-consul-0", true)]
    [InlineData("claim-data", "previous-server", false)]
    [InlineData("other-claim", "id-of-consul-0", false)]
    public void Record_of_another_claim_or_server_reveals_a_copy_for_good(string uid, string server, bool isOriginal)
    {
        ObservedClaim claim = Claim with { AgentRecord = new(uid, server, []) };
        ObservedClaim recordedAgain = claim with { AgentRecord = VolumeOrigin.CreateRecord(Set, Set.Pods[0], claim) };

        Assert.Equal(isOriginal, IsOriginal(claim, Given.Now));
        Assert.Equal(isOriginal, IsOriginal(recordedAgain, Given.Now));
    }

    [Fact]
    public void Copied_record_proves_no_agent()
    {
        ObservedClaim claim = Claim with { AgentRecord = new("other-claim", "server", ["agent"]) };

        Assert.Empty(VolumeOrigin.GetRecordedAgents(claim));
        Assert.Empty(VolumeOrigin.CreateRecord(Set, Set.Pods[0], claim).AgentIds!);
    }

    private static bool IsOriginal(ObservedClaim claim, DateTimeOffset? firstStart) =>
        VolumeOrigin.IsOriginal(Set with { Claims = [claim] }, Set.Pods[0], firstStart);
}
