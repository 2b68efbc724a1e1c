using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class BorrowedSettingsTests
{
    private static readonly OperationObservation Healthy = Given.Observation(Given.Healthy());

    [Theory]
    [InlineData(OperationStepKind.PauseCleanup, OperationStepKind.ResumeCleanup, "Set-ConsulAutopilot consul -Cleanup")]
    [InlineData(OperationStepKind.LeaveService, OperationStepKind.ReturnToService, "kubectl patch pod consul-2")]
    internal void Failed_run_warns_until_a_write_restores_the_setting(
        OperationStepKind change,
        OperationStepKind restore,
        string fix
    )
    {
        BorrowedSettings settings = new BorrowedSettings().After(Healthy).After(Outcome(change));
        BorrowedSettings deniedSettings = settings.After(Outcome(restore, ErrorId.KubernetesForbidden));

        Assert.Contains(fix, Assert.Single(GetWarnings(deniedSettings)), StringComparison.Ordinal);
        Assert.Empty(GetWarnings(settings.After(Outcome(restore))));
    }

    [Fact]
    public void Observation_without_a_leader_does_not_prove_that_Autopilot_is_restored()
    {
        BorrowedSettings settings = new BorrowedSettings().After(Outcome(OperationStepKind.PauseCleanup));

        Assert.Single(GetWarnings(settings.After(Healthy with { Autopilot = null })));
        Assert.Empty(GetWarnings(settings.After(Healthy)));
    }

    [Fact]
    public void Failed_run_warns_until_the_upgrade_migration_is_on_again()
    {
        BorrowedSettings settings = new BorrowedSettings().After(Healthy).After(SetMigration(0));

        Assert.Contains("-disable-upgrade-migration=false", Assert.Single(GetWarnings(settings)));
        Assert.Single(GetWarnings(settings.After(Healthy with { Autopilot = null })));
        Assert.Empty(GetWarnings(settings.After(SetMigration(1))));

        static StepOutcome SetMigration(int number) =>
            new(new OperationStep(OperationStepKind.SetUpgradeMigration, "consul", "change") { Number = number }, null);
    }

    [Theory]
    [InlineData(true, true, 1)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 0)]
    public void Upgrade_migration_is_reported_only_if_an_operation_has_turned_it_off(
        bool isRecorded,
        bool isOff,
        int warningCount
    )
    {
        OperationState state = Given.State(OperationKind.Update, new(3, 3, false, "new"));
        OperationObservation observation = Healthy with
        {
            State = state with { OriginalSettings = new(UpgradeMigration: isRecorded) },
            Autopilot = new(2, TimeSpan.Zero) { DisableUpgradeMigration = isOff },
        };

        Assert.Equal(warningCount, GetWarnings(new BorrowedSettings().After(observation)).Count());
    }

    [Fact]
    public void Each_selector_has_one_fix_for_all_its_Services()
    {
        var server = new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = "consul-1" };
        var agents = new Dictionary<string, string> { ["component"] = "client" };
        TemporarySelector[] selectors = [new("dns", agents), new("ui", server), new("api", server)];

        Assert.Collection(
            new BorrowedSettings().GetSelectorWarnings(Healthy.Set.Workload, selectors),
            static warning => Assert.Matches("the Service 'dns'.*kubectl patch.*component", warning),
            static warning => Assert.Matches("the Services 'ui', 'api'.*kubectl patch.*pod-name", warning)
        );
    }

    private static StepOutcome Outcome(OperationStepKind kind, ErrorId? error = null) =>
        new(new OperationStep(kind, "consul-2", "change"), error);

    private static IEnumerable<string> GetWarnings(BorrowedSettings settings) =>
        settings.GetFailureWarnings(Healthy.Set.Workload);
}
