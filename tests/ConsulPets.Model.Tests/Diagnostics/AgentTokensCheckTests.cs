using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class AgentTokensCheckTests
{
    private static readonly CheckInput Incomplete = CheckInput
        .Healthy()
        .Where(static s => s with { Catalog = new([new CatalogNode("consul-1", Given.Id("consul-1"), "dc1", IsComplete: false)]) });

    private static readonly CheckInput Rejected = Incomplete.Where(static s => s with { RejectedAgents = ["consul-1"] });

    // An agent completes its entry at its next full sync.
    [Fact]
    public void Incomplete_entry_after_a_restore_is_not_a_missing_token() => Assert.Equal(CheckResult.Skipped, Incomplete["AgentTokens"].Result);

    [Fact]
    public void Server_without_ACLs_needs_no_token() =>
        Assert.Equal(CheckResult.Passed, Rejected.See(static set => set.Member("consul-1", static member => member.Tagged("acls", "0")))["AgentTokens"].Result);

    [Theory]
    [InlineData(null)]
    [InlineData("consul")]
    public void Only_a_Helm_release_gets_advice_for_Helm(string? release)
    {
        ConsulPetSetCheck check = Rejected.See(set => set.Workload(workload => workload with { Release = release }))["AgentTokens"];
        Assert.Equal((CheckResult.Warning, release is not null), (check.Result, check.Detail.Contains("helm upgrade", StringComparison.Ordinal)));
    }
}
