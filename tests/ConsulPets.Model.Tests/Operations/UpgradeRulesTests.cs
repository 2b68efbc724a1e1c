using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Operations;

public class UpgradeRulesTests
{
    [Theory]
    [InlineData("1.8.7", "2.0.1", "1.10.12 1.12.9 1.14.11 1.16.6 1.18.2 1.20.6 1.22.7 2.0.1")]
    [InlineData("1.8.7+ent", "2.0.1+ent", "1.9.17 1.11.11 1.13.9 1.15.18 1.18.22 1.21.20 2.0.1")]
    [InlineData("1.15.4+ent", "1.18.3+ent", "1.18.3")]
    [InlineData("1.15.4", "1.18.2", "1.17.3 1.18.2")]
    [InlineData("1.21.4", "2.0.0", "2.0.0")]
    [InlineData("1.21.4+ent", "2.0.0+ent", "1.22.7 2.0.0")]
    [InlineData("1.22.7", "2.1.0dev", "2.1.0")]
    [InlineData("1.21.4", "2.1.1", "2.0.4 2.1.1")]
    [InlineData("1.22.7", "2.2.0", "2.1.1 2.2.0")]
    public void Steps_are_the_fewest_that_Consul_supports(string from, string to, string steps) =>
        Assert.Equal(
            steps,
            string.Join(
                ' ',
                UpgradeSteps
                    .FindPath(ConsulBuild.Parse(from)!, ConsulBuild.Parse(to)!)
                    .Select(static step => step.Number)
            )
        );

    [Theory]
    [InlineData("mirror:5000/consul:1.8.7", "1.8.7", "hashicorp/consul:1.22.7", "mirror:5000/consul:1.10.12")]
    [InlineData("consul:1.15.4", "1.15.4", "hashicorp/consul:1.22", "hashicorp/consul:1.17.3")]
    [InlineData("h/consul:latest", "1.18.2", "h/consul:1.22.7", "h/consul:1.20.6")]
    [InlineData("h/consul:1.21.4", "1.21.4", "h/consul:1.22.4", "h/consul:1.22.7")]
    [InlineData("h/consul:1.21.4", "1.21.4", "h/consul-enterprise:1.22.1-ent", "h/consul:1.22.1")]
    [InlineData(
        "h/consul-enterprise:1.21.4-ent-ubi",
        "1.21.4+ent",
        "h/consul:1.22.1",
        "h/consul-enterprise:1.22.1-ent-ubi"
    )]
    [InlineData(
        "h/consul-enterprise-fips:1.21.4-ent",
        "1.21.4+ent.fips1402",
        "h/consul-enterprise:1.22.1-ent",
        "h/consul-enterprise-fips:1.22.1-ent"
    )]
    [InlineData("mirror/consul:1.21.4", "1.21.4+ent", "mirror/consul:1.22.1", null)]
    [InlineData("h/consul:1.20.1", "1.20.1", "h/consul:1.22.7", null)]
    [InlineData("h/consul:1.8.7", "1.8.7", "acme/discovery:7.0", null)]
    public void Unsupported_step_is_refused_with_the_next_image(
        string present,
        string build,
        string image,
        string? next
    ) =>
        Assert.Equal(
            next is null ? null : [new Suggestion.Update(next)],
            UpgradeRules.Check(VersionChange.Find(Running(build, present), image)!)?.Suggestions
        );

    [Fact]
    public void Version_that_the_program_reports_outweighs_the_tag() =>
        Assert.Equal(
            ErrorId.UpgradeNotSupported,
            UpgradeRules.Check(VersionChange.Find(Running("1.8.7"), "consul:1.9.5", "1.22.7")!)?.ErrorId
        );

    [Fact]
    public void Version_of_a_digest_is_known_from_the_last_upgrade() =>
        Assert.Equal(
            "1.8.7",
            VersionChange
                .Find(
                    Running("1.10.12")
                        .Workload(static set =>
                            set with
                            {
                                UpgradeSnapshot = new("consul@sha256:0a", "1.8.7", "a.snap", "pc"),
                            }
                        ),
                    "consul@sha256:0a"
                )!
                .To?.ToString()
        );

    [Fact]
    public void Forced_step_can_be_completed_without_force() =>
        Assert.Null(
            UpgradeRules.Check(VersionChange.Find(With(Running("1.8.7"), "consul-2", "1.22.7"), "consul:1.22.7")!)
        );

    [Theory]
    [InlineData("1.22.7", "2.2.0", "does not know Consul 2.2")]
    [InlineData("1.15.4", "1.16.2", "Vault")]
    [InlineData("1.22.7+ent", "2.0.0-ent", "license from IBM")]
    public void Risky_step_gets_a_warning(string build, string tag, string warning) =>
        Assert.Contains(
            warning,
            Assert.Single(UpgradeRules.GetWarnings(VersionChange.Find(Running(build), $"consul:{tag}")!)),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("1.8.7", 31, true, true)]
    [InlineData("1.9.5", 31, false, false)]
    [InlineData("1.22.7", 50, true, true)]
    [InlineData("2.1.0", 50, false, false)]
    [InlineData("1.22.7", 64, false, true)]
    [InlineData("1.22.7", 64, true, false)]
    public void Rollback_is_refused_for_records_that_the_version_does_not_know(
        string version,
        byte type,
        bool drops,
        bool isRefused
    )
    {
        var data = new StoredData(
            new SnapshotContent
            {
                ConsulVersion = new(2, 1, 1),
                Records = new Dictionary<byte, int> { [type] = 1 },
            },
            []
        );

        Assert.Equal(
            isRefused,
            RollbackRules.Check(
                VersionChange.Find(Running("2.1.1"), $"consul:{version}")!,
                data with
                {
                    DropsEnterpriseData = drops,
                },
                force: true
            )
                is { ErrorId: ErrorId.DataNotReadable }
        );
    }

    [Theory]
    [InlineData("1.20.1", "1.19.2", true)]
    [InlineData("1.16.6", "1.14.11", true)]
    [InlineData("1.22.7", "1.20.1", false)]
    public void Rollback_is_refused_for_a_log_store_that_the_version_ignores(
        string build,
        string version,
        bool isRefused
    )
    {
        VersionChange change = VersionChange.Find(Running(build), $"consul:{version}")!;

        Assert.Equal(
            isRefused,
            RollbackRules.Check(
                change,
                new(null, [.. RollbackRules.GetPodsForLogStoreCheck(change, inPlace: false)]),
                force: true
            )
                is not null
        );
    }

    [Fact]
    public void Older_server_that_crashes_gets_the_newer_version_again()
    {
        CheckInput input = CheckInput.Of(
            With(Running("1.8.7"), "consul-0", "1.22.7")
                .Outdated("consul-0")
                .Pod("consul-2", static pod =>
                    pod with
                    {
                        Running = false,
                        Ready = false,
                        Restarts = 4,
                        Phase = "CrashLoopBackOff",
                        PhaseDetail = "back-off",
                    }
                )
        );

        Assert.Equal(
            "Update-ConsulPetSet consul -Image consul:1.22.7 -UnhealthyFirst",
            input.Unfinished(OperationKind.Undo, 3, 3).Run()[0].Fix
        );
    }

    [Theory]
    [InlineData("1.21.4+ent", false, "off on")]
    [InlineData("1.21.4+ent", true, "")]
    [InlineData("1.21.4", false, "")]
    public void Upgrade_migration_returns_to_its_value(string build, bool isDisabled, string changes)
    {
        OperationRequest update = Given.Request(OperationKind.Update) with
        {
            TemplateHash = "template-2",
            Image = "consul:1.22.7",
        };
        OperationObservation observation = Given.Observation(Running(build)) with
        {
            Autopilot = new(2, TimeSpan.Zero) { DisableUpgradeMigration = isDisabled },
        };

        Assert.Equal(
            changes,
            string.Join(
                ' ',
                from step in OperationPreview.CreatePlan(update, observation).Steps
                where step.Action.Contains("migration", StringComparison.Ordinal)
                select step.Action.Split(' ')[^2]
            )
        );
    }

    [Fact]
    public void Trial_reports_errors_that_a_lone_server_does_not_explain()
    {
        var trial = new UpgradeDryRun(VersionChange.Find(Running("1.21.4"), "consul:1.22.7")!)
        {
            Log =
            [
                "1 [ERROR] agent: No cluster leader",
                "2 [ERROR] agent.server: bad token",
                "3 [ERROR] agent.server.cert-manager: CA is uninitialized and unable to sign certificates yet",
            ],
        };

        Assert.Equal(
            "The new version logged 1 error:\nagent.server: bad token",
            UpgradeChecks.Evaluate(trial).Single(static check => check.Name == "Log").Verdict.Detail
        );
    }

    private static PetSetObservation Running(string build, string? image = null) =>
        Given.Healthy().Pods.Aggregate(Given.Healthy(), (set, pod) => With(set, pod.Name, build, image));

    private static PetSetObservation With(PetSetObservation set, string server, string build, string? image = null) =>
        set.Pod(server, pod => pod with { Image = image ?? $"consul:{build.Replace('+', '-')}" })
            .Member(server, member => member.Tagged("build", $"{build}:abcdef"));
}
