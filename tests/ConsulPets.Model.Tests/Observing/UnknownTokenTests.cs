namespace ConsulPets.Model.Tests.Observing;

public class UnknownTokenTests
{
    /// <summary>
    /// An election can end between two requests, and a Helm release without ACLs has no Secret with a token.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Token_is_blamed_only_if_the_agent_has_rejected_it(bool isRejected)
    {
        PetSetObservation set = Given.Healthy().NoLeader();
        ObservedServer[] servers = [GivenServers.Survivor("consul-0") with { Leader = "elected" }];
        Assert.Equal(
            isRejected,
            UnknownToken
                .MarkDeniedIfOverdue(
                    set.Consul! with
                    {
                        IsTokenUnknown = isRejected,
                    },
                    servers,
                    set.Pods,
                    "no Secret",
                    Given.Now
                )!
                .IsDenied
        );
    }

    [Fact]
    public void Token_is_not_blamed_if_Consul_has_just_started_in_an_older_Pod()
    {
        PetSetObservation set = Given
            .Healthy()
            .NoLeader()
            .Pod("consul-0", static pod =>
                pod with
                {
                    Containers =
                    [
                        new(
                            pod.Container,
                            Ready: false,
                            Given.Now.AddSeconds(-5),
                            Restarts: 1,
                            MemoryLimit: null,
                            End: null
                        ),
                    ],
                }
            );
        ObservedServer[] servers = [GivenServers.Survivor("consul-0") with { Leader = "elected" }];
        Assert.False(
            UnknownToken
                .MarkDeniedIfOverdue(
                    set.Consul! with
                    {
                        IsTokenUnknown = true,
                    },
                    servers,
                    set.Pods,
                    "unknown",
                    Given.Now
                )!
                .IsDenied
        );
    }
}
