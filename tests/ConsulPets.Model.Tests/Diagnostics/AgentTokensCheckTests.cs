using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Diagnostics;

public class AgentTokensCheckTests
{
    private static readonly CheckInput Incomplete = CheckInput
        .Healthy()
        .WithEvidence(static s =>
            s.WithResult(
                SetEvidence.Catalog,
                new([new CatalogNode("consul-1", Given.Id("consul-1"), "dc1", IsComplete: false)])
            )
        );

    private static readonly CheckInput Rejected = Incomplete.WithEvidence(static s =>
        s.With(SetEvidence.Serving, GivenLog.Of("consul-1", GivenLog.Blocked, 5))
    );

    // An agent completes its entry at its next full sync.
    [Fact]
    public void Incomplete_entry_after_a_restore_is_not_a_missing_token() =>
        Assert.Equal(CheckResult.Skipped, Incomplete["AgentTokens"].Result);

    [Fact]
    public void Rejection_that_has_not_recurred_is_not_a_missing_token()
    {
        ObservedServing log = GivenLog.Of("consul-1", GivenLog.Blocked, 60);
        CheckInput input = Incomplete.WithEvidence(read => read.With(SetEvidence.Serving, log));
        Assert.Equal(CheckResult.Skipped, input["AgentTokens"].Result);
    }

    [Fact]
    public void Token_is_not_to_be_set_again_while_the_Job_that_sets_it_has_not_completed()
    {
        var job = new ObservedComponent(new("Job", "default", "acl-init"), ObservedComponent.AclJob, []);

        ConsulPetSetCheck finding = Rejected.WithEvidence(around =>
            around.WithResult(SetEvidence.Components, new(new ObservedComponents([job])))
        )["AgentTokens"];

        Assert.EndsWith("has not completed.", finding.Detail, StringComparison.Ordinal);
        Assert.Equal("Get-ConsulDiagnostic consul", finding.Fix);
    }

    [Fact]
    public void Server_without_ACLs_needs_no_token() =>
        Assert.Equal(
            CheckResult.Passed,
            Rejected
                .WithObservation(static set => set.Member("consul-1", static member => member.Tagged("acls", "0")))[
                    "AgentTokens"
                ]
                .Result
        );

    [Theory]
    [InlineData(new[] { 40, 20 }, CheckResult.Failed)]
    [InlineData(new[] { 21, 20 }, CheckResult.Passed)]
    [InlineData(new[] { 200, 180 }, CheckResult.Passed)]
    public void Unknown_token_fails_while_the_server_keeps_logging_it_although_its_entry_is_complete(
        int[] secondsAgo,
        CheckResult result
    )
    {
        ObservedServing log = GivenLog.Of(
            "consul-1",
            "[ERROR] agent.anti_entropy: failed to sync remote state: error=\"ACL not found\"",
            secondsAgo
        );
        Assert.Equal(
            result,
            CheckInput
                .Healthy()
                .WithEvidence(s => s.WithResult(SetEvidence.Catalog, new([])).With(SetEvidence.Serving, log))[
                    "AgentTokens"
                ]
                .Result
        );
    }

    [Theory]
    [InlineData("consul-client", true)]
    [InlineData(null, false)]
    public void Command_that_reads_the_mounted_token_is_only_for_a_set_from_parameters(
        string? clientService,
        bool hasFix
    )
    {
        ObservedServing log = GivenLog.Of(
            "consul-1",
            "[ERROR] agent: Coordinate update error: error=\"ACL not found\"",
            40,
            20
        );
        var credentials = new CredentialReferences { Token = new("Secret", "consul-token", "token") };
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(set =>
                set.Workload(workload =>
                    workload with
                    {
                        IsCreatedByModule = true,
                        ServiceName = "consul",
                        Credentials = credentials,
                    }
                )
            )
            .WithEvidence(s => s.With(SetEvidence.Serving, log with { ClientService = clientService }));
        Assert.Equal(hasFix, input["AgentTokens"].Fix is not null);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("consul")]
    public void Only_a_Helm_release_gets_advice_for_Helm(string? release)
    {
        ConsulPetSetCheck check = Rejected.WithObservation(set =>
            set.Workload(workload => workload with { Release = release })
        )["AgentTokens"];
        Assert.Equal(
            (CheckResult.Warning, release is not null),
            (check.Result, check.Detail.Contains("Update-ConsulRelease", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData(new[] { 40, 20 }, true, CheckResult.Warning)]
    [InlineData(new[] { 40, 20 }, false, CheckResult.Warning)]
    [InlineData(new[] { 21, 20 }, true, CheckResult.Passed)]
    [InlineData(new[] { 200, 180 }, true, CheckResult.Passed)]
    public void Updates_that_stay_blocked_are_a_warning_whatever_the_catalog_shows(
        int[] secondsAgo,
        bool readsCatalog,
        CheckResult result
    )
    {
        ObservedServing log = GivenLog.Of("consul-1", GivenLog.Blocked, secondsAgo);
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(s =>
                s.WithResult(SetEvidence.Catalog, readsCatalog ? new([]) : new(ObservedFailure.NotApplicable))
                    .With(SetEvidence.Serving, log)
            );
        Assert.Equal(result, input["AgentTokens"].Result);
    }

    [Fact]
    public void New_server_that_waits_for_its_token_neither_passes_nor_warns()
    {
        CheckInput input = Rejected.WithObservation(static set =>
            set.Pod("consul-1", static pod => pod with { Created = Given.Now.AddSeconds(-20) })
        );
        Assert.Equal(CheckResult.Skipped, input["AgentTokens"].Result);
    }

    [Fact]
    public void Advice_for_the_chart_names_the_command_that_runs_its_Job()
    {
        var labels = new Dictionary<string, string> { ["chart"] = "consul-helm" };
        ConsulPetSetCheck check = Rejected.WithObservation(set =>
            set.Workload(workload => workload with { Release = "mesh", TemplateLabels = labels })
        )["AgentTokens"];
        Assert.Contains("Update-ConsulRelease mesh -Chart $chart", check.Detail, StringComparison.Ordinal);
        Assert.Equal("helm history mesh --max 1", check.Fix);
    }

    [Theory]
    [InlineData("consul-helm", "1", true)]
    [InlineData("consul-helm", "0", false)]
    [InlineData("other", "1", false)]
    public void Only_the_chart_with_ACLs_loses_tokens_with_a_volume(string chart, string acls, bool isLost)
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(workload =>
                workload with
                {
                    TemplateLabels = new Dictionary<string, string> { ["chart"] = chart },
                }
            )
            .Member("consul-1", member => member.Tagged("acls", acls));
        Assert.Equal(isLost, CatalogRules.AppendLostTokenNote("Reset.", set) != "Reset.");
    }
}
