using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Raft;

/// <summary>consul-0 leads. The digits name the servers that lack an intention.</summary>
public class SuccessorDataCheckTests
{
    [Theory]
    [InlineData("1", null, "consul-2")]
    [InlineData("0", null, "consul-1")]
    [InlineData("02", null, "consul-2")]
    [InlineData("1", "consul-2", "consul-2")]
    [InlineData("01", "consul-1", "consul-1")]
    [InlineData("01", "consul-2", "consul-2")]
    public void Transfer_that_loses_nothing_has_no_warning(string lacking, string? to, string expected)
    {
        LeaderTransfer move = Plan(lacking, to);
        Assert.Equal((expected, null), (move.To?.Name, move.Warning));
    }

    [Theory]
    [InlineData("1", "consul-1")]
    [InlineData("12", null)]
    public void Server_that_lacks_data_of_the_leader_is_refused(string lacking, string? to) =>
        Assert.Equal(ErrorId.ServerDataDiffers, Plan(lacking, to).Plan.Refusal?.ErrorId);

    [Fact]
    public void User_decides_if_no_majority_has_all_data()
    {
        LeaderTransfer move = Plan("12", "consul-1");
        Assert.Single(move.Plan.Steps);
        Assert.StartsWith(
            "consul-1 lacks the current version of service-intentions 'db'.",
            move.Warning,
            StringComparison.Ordinal
        );
    }

    private static LeaderTransfer Plan(string lacking, string? to) =>
        LeaderTransferPlanner.Plan(
            to,
            Given.Healthy(),
            DataCheckTests.Survey(3, 0, [.. lacking.Select(static digit => $"consul-{digit}")]).Comparison
        );
}
