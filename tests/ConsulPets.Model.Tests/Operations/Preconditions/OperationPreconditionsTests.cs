using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Which changes of consul-2 each fault blocks.</summary>
public sealed class OperationPreconditionsTests
{
    private static readonly ServerChange[] AllChanges = Enum.GetValues<ServerChange>();
    private static readonly ServerChange[] StuckPods = [ServerChange.ReplaceStuck, ServerChange.RestartNamedStuck];

    [Fact]
    public void Unknown_state_of_Consul_blocks_each_change_that_can_cost_a_vote() =>
        Assert.Equal(
            AllChanges.Except([.. StuckPods, ServerChange.SetResources, ServerChange.ReplaceEmpty]),
            FindBlocked(Given.Healthy().NoConsul(), static blocker =>
                blocker is Blocker.Waiting { Precondition: PreconditionKind.KnownState }
            )
        );

    [Fact]
    public void Other_Pod_that_stops_blocks_all_changes_except_resources() =>
        Assert.Equal(
            AllChanges.Except([ServerChange.SetResources, ServerChange.LimitMemory]),
            FindBlocked(Given.Healthy().Pod("consul-1", static pod => pod with { Deleting = true }), static blocker =>
                blocker is Blocker.Waiting { Reason: "consul-1 is stopping" }
            )
        );

    [Fact]
    public void Other_server_that_restarts_in_place_blocks_all_changes_except_more_resources() =>
        Assert.Equal(
            AllChanges.Except([ServerChange.SetResources]),
            FindBlocked(Given.Healthy().Signaled("consul-1"), static blocker =>
                blocker is Blocker.Waiting { Precondition: PreconditionKind.InPlace }
            )
        );

    [Fact]
    public void Own_Pod_that_stops_does_not_block_the_replacement_of_an_unhealthy_server() =>
        Assert.Equal(
            [
                ServerChange.Continue,
                ServerChange.Replace,
                ServerChange.StartRemoval,
                ServerChange.Remove,
                ServerChange.Rejoin,
            ],
            FindBlocked(Given.Healthy().Pod("consul-2", static pod => pod with { Deleting = true }), static blocker =>
                blocker is Blocker.Waiting { Reason: "consul-2 is stopping" }
            )
        );

    [Fact]
    public void Leader_hands_over_before_each_change_that_stops_it() =>
        Assert.Equal(
            AllChanges.Except([
                ServerChange.Continue,
                ServerChange.StartRemoval,
                ServerChange.SetResources,
                ServerChange.LimitMemory,
            ]),
            FindBlocked(Given.Healthy().LedBy("consul-2"), static blocker => blocker is Blocker.WrongLeader)
        );

    private static IEnumerable<ServerChange> FindBlocked(PetSetObservation set, Func<Blocker?, bool> isExpected)
    {
        OperationView view = set.Outdated("consul-2")
            .View(Update with { NamedServers = ["consul-2"] })
            .Stored(static state => state with { NamedServers = [] });
        return AllChanges.Where(change => isExpected(OperationPreconditions.Check(view, change, view.Pod("consul-2"))));
    }
}
