namespace ConsulPets.Model.Tests.Observing;

public class UnknownTokenTests
{
    /// <summary>An election can end between two requests, and a Helm release without ACLs has no Secret with a token.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Token_is_blamed_only_if_the_agent_has_rejected_it(bool isRejected)
    {
        PetSetObservation set = Given.Healthy().NoLeader();
        ObservedServer[] servers = [GivenServers.Survivor("consul-0") with { Leader = "elected" }];
        Assert.Equal(isRejected, UnknownToken.Explain(set.Consul! with { IsTokenUnknown = isRejected }, servers, set.Pods, "no Secret", Given.Now)!.IsDenied);
    }
}
