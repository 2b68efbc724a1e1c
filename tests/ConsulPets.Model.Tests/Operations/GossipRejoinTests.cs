using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class GossipRejoinTests
{
    private static readonly OperationRequest Restart = Given.Request(OperationKind.Restart);

    // A restart that waits for consul-2, which has restarted but is not healthy.
    private static OperationObservation Waiting(
        Func<PetSetObservation, PetSetObservation> change,
        Func<PetSetObservation, PetSetObservation> before,
        double secondsApart
    )
    {
        PetSetObservation set = Given.Healthy().Unhealthy("consul-2");
        var observation = Given.Observation(change(set)) with
        {
            EarlierSet = before(set) with { ObservedAt = set.ObservedAt.AddSeconds(-secondsApart) },
        };
        return observation with
        {
            State = Given.State(OperationKind.Restart, observation.Shape) with
            {
                InitialPods = ["pod-consul-0", "pod-consul-1"],
            },
        };
    }

    private static PetSetObservation Leaving(PetSetObservation set) => set.Is("consul-2", ConsulMemberStatus.Leaving);

    private static PetSetObservation LeavingToLeader(PetSetObservation set) =>
        set.Consul(static consul => consul with { ReportedAsLeavingByLeader = ["consul-2"] });

    /// <summary>A server that joins only its own name does not find the others again.</summary>
    [Fact]
    public void A_server_that_runs_alone_is_connected_and_neither_restarted_nor_emptied()
    {
        PetSetObservation set = ConsulChecksTests.Alone(Given.Healthy(), "consul-2");
        OperationDecision decision = OperationPlanner.Decide(Restart, Waiting(_ => set, _ => set, 3));
        Assert.Equal((OperationStepKind.JoinGossip, "consul-2"), (decision.Step?.Kind, decision.Step?.Target));
        OperationObservation calm = Waiting(_ => set, _ => set, 3) with { State = null };
        foreach (OperationKind kind in (OperationKind[])[OperationKind.Restart, OperationKind.Reset])
        {
            OperationRequest named = Restart with { Kind = kind, NamedServers = ["consul-2"] };
            Assert.Equal(ErrorId.ServersNotConnected, OperationPlanner.Decide(named, calm).Refusal?.ErrorId);
            Assert.Null(OperationPlanner.Decide(named with { Waivers = new() { Limits = true } }, calm).Refusal);
        }
    }

    /// <summary>The first empty volume can contain a wrong gossip key.</summary>
    [Fact]
    public void A_server_that_did_not_join_after_a_reset_gets_another_empty_volume()
    {
        PetSetObservation set = ConsulChecksTests.Alone(Given.Healthy(), "consul-2");
        set = set with
        {
            Servers =
            [
                .. set.Servers.Select(static server => server.Pod == "consul-2" ? server with { Peers = 0 } : server),
            ],
        };
        OperationObservation observation = Waiting(_ => set, _ => set, 3);
        observation = observation with
        {
            State = observation.State! with
            {
                Kind = OperationKind.Reset,
                NamedServers = ["consul-2"],
                InitialPods = ["gone"],
                InitialClaims = ["gone"],
            },
        };
        OperationRequest reset = Restart with { Kind = OperationKind.Reset, NamedServers = ["consul-2"] };
        Assert.Equal(OperationStepKind.JoinGossip, OperationPlanner.Decide(reset, observation).Step?.Kind);
        OperationStep step = OperationPlanner.Decide(reset with { RunId = "the next one" }, observation).Step!;
        Assert.Equal(["claim-data-consul-2"], step.State!.InitialClaims);
    }

    [Theory]
    [InlineData("so at two looks", true)]
    [InlineData("so to the leader alone", true)]
    [InlineData("so at one set", false)]
    [InlineData("so at looks that are too near", false)]
    [InlineData("failed", false)]
    [InlineData("another pod before", false)]
    [InlineData("stopping", false)]
    [InlineData("not running", false)]
    public void A_running_server_that_is_reported_as_leaving_joins_again(string what, bool joins)
    {
        OperationObservation observation = what switch
        {
            "so at two looks" => Waiting(Leaving, Leaving, 3),
            "so to the leader alone" => Waiting(LeavingToLeader, LeavingToLeader, 3),
            "so at one set" => Waiting(Leaving, static before => before, 3),
            "so at looks that are too near" => Waiting(Leaving, Leaving, 2.9),
            "failed" => Waiting(
                static set => set.Is("consul-2", ConsulMemberStatus.Failed),
                static set => set.Is("consul-2", ConsulMemberStatus.Failed),
                3
            ),
            "another pod before" => Waiting(
                Leaving,
                static set => Leaving(set).Pod("consul-2", static pod => pod with { Uid = "former" }),
                3
            ),
            "stopping" => Waiting(
                static set => Leaving(set).Pod("consul-2", static pod => pod with { Deleting = true }),
                Leaving,
                3
            ),
            _ => Waiting(
                static set => Leaving(set).Pod("consul-2", static pod => pod with { Running = false, Ready = false }),
                Leaving,
                3
            ),
        };
        OperationDecision decision = OperationPlanner.Decide(Restart, observation);
        Assert.Equal(joins ? OperationStepKind.JoinGossip : null, decision.Step?.Kind);
        Assert.Equal(joins ? "consul-2" : null, decision.Step?.Target);
        Assert.Equal(joins ? OperationDecisionKind.Step : OperationDecisionKind.Wait, decision.Kind);
    }
}
