using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class ProductionTests
{
    [Theory]
    [InlineData("Backups", "Enable-ConsulBackup consul -RunNow -Destination")]
    [InlineData("Budget", "Update-ConsulPetSet consul -ReadyWhenVoting")]
    [InlineData("Memory", "Update-ConsulPetSet consul -Resources @{ requests = @{ memory = '256Mi' } }")]
    public void Advice_becomes_a_warning_that_fails_the_gate_only_on_request(string name, string fix)
    {
        var input = CheckInput.Healthy();

        ConsulPetSetCheck check = RunForProduction(input, name);

        Assert.Equal((CheckResult.Warning, false), (check.Result, PetSetChecks.IsSuccess([check])));
        Assert.StartsWith(fix, check.Fix, StringComparison.Ordinal);
        Assert.Equal((true, null), (input[name].Result is CheckResult.Passed or CheckResult.Skipped, input[name].Fix));
    }

    [Fact]
    public void Warning_about_one_server_fails_the_gate_only_on_request()
    {
        var input = CheckInput.Healthy(1);

        ConsulPetSetCheck check = RunForProduction(input, "Quorum");

        Assert.Equal(("Resize-ConsulPetSet consul -Replicas 3", false), (check.Fix, PetSetChecks.IsSuccess([check])));
        Assert.True(PetSetChecks.IsSuccess(input.Run()));
    }

    [Fact]
    public void Warning_of_another_check_still_passes_the_gate()
    {
        ConsulPetSetCheck check = RunForProduction(CheckInput.Healthy().MinQuorum(1), "MinQuorum");
        Assert.Equal((CheckResult.Warning, true), (check.Result, PetSetChecks.IsSuccess([check])));
    }

    [Theory]
    [InlineData("false", "Update-ConsulPetSet consul -StartGuard -ReadyWhenVoting")]
    [InlineData("true", null)]
    public void One_command_adds_the_guard_and_the_probe_unless_the_servers_run_scripts(string scripts, string? fix)
    {
        CheckInput input = WithSettings(("EnableLocalScriptChecks", scripts))
            .WithObservation(static set => set.Member("consul-0", static member => member.Tagged("build", "2.1.1")))
            .WithObservation(static set => set.Member("consul-1", static member => member.Tagged("build", "2.1.1")))
            .WithObservation(static set => set.Member("consul-2", static member => member.Tagged("build", "2.1.1")));

        ConsulPetSetCheck check = RunForProduction(input, "Versions");

        Assert.Equal((CheckResult.Warning, fix), (check.Result, check.Fix));
    }

    [Fact]
    public void Paused_rollout_is_completed_by_the_command_that_adds_the_probe()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set => set.Outdated("consul-0", "consul-1", "consul-2"))
            .WithObservation(static set => set.Workload(static workload => workload with { Partition = 3 }));

        Assert.Equal("Update-ConsulPetSet consul -ReadyWhenVoting", RunForProduction(input, "Update").Fix);
        Assert.Equal("Update-ConsulPetSet consul", input["Update"].Fix);
    }

    [Theory]
    [InlineData("deny", "true", CheckResult.Passed)]
    [InlineData("allow", "true", CheckResult.Warning)]
    [InlineData("deny", "false", CheckResult.Warning)]
    public void Protection_counts_only_if_it_is_enforced(string policy, string verifiesIncoming, CheckResult result)
    {
        CheckInput input = WithSettings(
            ("TLS.InternalRPC.VerifyOutgoing", "true"),
            ("TLS.InternalRPC.VerifyIncoming", verifiesIncoming),
            ("ACLsEnabled", "true"),
            ("ACLResolverSettings.ACLDefaultPolicy", policy)
        );
        Assert.Equal(result, RunForProduction(input, "Protection").Result);
    }

    [Fact]
    public void Part_that_the_account_cannot_read_is_unknown()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(static read => read.WithResult(SetEvidence.Budgets, new(CheckInput.Forbidden)));

        Assert.Equal(CheckResult.Skipped, input["Budget"].Result);
        Assert.Equal(CheckResult.Unknown, RunForProduction(input, "Budget").Result);
    }

    private static CheckInput WithSettings(params (string Name, string Value)[] settings)
    {
        ObservedServer server = GivenServers.Survivor("consul-0", voters: ["consul-0", "consul-1", "consul-2"]) with
        {
            Settings = settings.ToDictionary(),
            EncryptsGossip = true,
        };
        return CheckInput.Healthy().WithObservation(set => set with { Servers = [server] });
    }

    private static ConsulPetSetCheck RunForProduction(CheckInput input, string name) =>
        PetSetChecks.Run(input.Observation, input.Evidence, production: true).Single(check => check.Name == name);
}
