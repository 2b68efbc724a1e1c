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
