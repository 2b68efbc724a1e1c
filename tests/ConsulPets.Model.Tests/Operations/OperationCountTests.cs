using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class OperationCountTests
{
    private static ConsulPetPlan Plan(params string[] servers) =>
        new(
            "default/consul",
            [.. servers.Select(static server => new ConsulPetStep("restart", server, "test") { Server = server })]
        );

    /// <summary>The progress said "3 of 3" while the first of three servers stopped.</summary>
    [Fact]
    public void Server_that_is_being_replaced_is_not_done()
    {
        PetSetObservation healthy = Given.Healthy();
        PetSetObservation stopping = healthy with
        {
            Pods = [.. healthy.Pods.Take(2), healthy.Pods[2] with { Deleting = true, Ready = false }],
        };
        PetSetObservation missing = healthy with { Pods = [.. healthy.Pods.Take(2)] };
        Assert.Equal(3, OperationCount.CountRemainingServers(Plan("consul-2", "consul-1", "consul-0"), healthy));
        Assert.Equal(3, OperationCount.CountRemainingServers(Plan("consul-1", "consul-0"), stopping));
        Assert.Equal(3, OperationCount.CountRemainingServers(Plan("consul-1", "consul-0"), missing));
        Assert.Equal(2, OperationCount.CountRemainingServers(Plan("consul-1", "consul-0"), healthy));
        Assert.Null(
            OperationCount.CountRemainingServers(
                Plan() with
                {
                    Refusal = new PlanRefusal(ErrorId.QuorumWouldBeLost, "for a moment", "wait"),
                },
                stopping
            )
        );
    }

    [Fact]
    public void Nothing_is_counted_before_the_controller_has_seen_the_template() =>
        Assert.Null(
            OperationCount.CountRemainingServers(
                Plan(),
                Given.Healthy().Workload(static set => set with { ControllerIsCurrent = false })
            )
        );
}
