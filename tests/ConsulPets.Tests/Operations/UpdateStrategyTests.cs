using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Tests.Operations;

public sealed class UpdateStrategyTests : RevisionsTest
{
    [Theory]
    [InlineData("Recreate", "deletes all servers at once")]
    [InlineData("FutureStrategy", "does not know")]
    public void Unsafe_strategy_is_a_warning_and_stops_updates(string strategy, string explanation)
    {
        AddRevision(New, Settings, AllServers);
        SetStrategy(strategy);

        ErrorRecord error = Refused("Update-ConsulPetSet consul -Label @{ team = 'a' } -Force", "UpdateStrategyUnsafe");
        PSObject check = Assert.Single(
            Shell.Ok("Test-ConsulPetSet consul @kube | Where-Object Name -eq Update").Output
        );

        Assert.Contains(explanation, error.Exception.Message, StringComparison.Ordinal);
        Assert.Contains("OnDelete", error.ErrorDetails.RecommendedAction, StringComparison.Ordinal);
        Assert.Equal("Warning", $"{check.Properties["Result"].Value}");
        Assert.Contains(explanation, $"{check.Properties["Detail"].Value}", StringComparison.Ordinal);
        Assert.Contains("OnDelete", $"{check.Properties["Fix"].Value}", StringComparison.Ordinal);
    }

    [Fact]
    public void Commands_that_keep_the_template_work_with_Recreate()
    {
        SetStrategy("Recreate");

        Shell.Ok("Update-ConsulPetSet consul @kube -Confirm:$false");

        Assert.Contains("consul-2", Question("Restart-ConsulPetSet consul"), StringComparison.Ordinal);
    }

    private void SetStrategy(string strategy) =>
        Set.Change(set => set["spec"]!["updateStrategy"] = new JsonObject { ["type"] = strategy });
}
