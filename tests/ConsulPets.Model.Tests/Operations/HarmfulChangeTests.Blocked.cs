using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public partial class HarmfulChangeTests
{
    private static readonly ObservedReads BlocksKeys = new(ReadResult.Answered) { BlockedEndpoints = ["/v1/kv"] };

    [Fact]
    public void Newly_blocked_endpoint_stops_the_rollout_and_the_one_that_replaces_it_unless_forced()
    {
        OperationObservation afterReload = Reloaded(BlocksKeys);
        OperationObservation replaced = afterReload with
        {
            State = InitialState.Create(new OperationView(Update, afterReload), afterReload.Shape),
        };

        Assert.All([afterReload, replaced], static observation =>
            Assert.Equal(ErrorId.ServerNotServing, OperationPlanner.Decide(Update, observation).Refusal?.ErrorId)
        );
        Assert.NotNull(
            OperationPlanner.Decide(Update with { Waivers = new() { HarmfulChanges = true } }, afterReload).Step
        );
    }

    [Theory]
    [InlineData("/v1/kv", "Step")]
    [InlineData("/v1/health", "Refused")]
    public void Server_can_block_only_what_it_blocked_before(string before, string expected)
    {
        OperationObservation observation = Reloaded(BlocksKeys);
        observation = observation with
        {
            State = observation.State! with
            {
                BlockedEndpoints = new Dictionary<string, IReadOnlyList<string>> { ["consul-2"] = [before] },
            },
        };

        Assert.Equal(expected, $"{OperationPlanner.Decide(Update, observation).Kind}");
    }

    [Fact]
    public void Operation_of_an_earlier_version_compares_with_the_outdated_servers()
    {
        OperationObservation observation = Reloaded(BlocksKeys);
        observation = observation with { State = observation.State! with { BlockedEndpoints = null } };

        Assert.NotNull(OperationPlanner.Decide(Update, observation).Refusal);
        Assert.NotNull(
            OperationPlanner
                .Decide(
                    Update,
                    observation with
                    {
                        Reads = observation.Set.Pods.ToDictionary(static pod => pod.Uid, static _ => BlocksKeys),
                    }
                )
                .Step
        );
    }
}
