using System.Text.Json.Nodes;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class CpuLendingTests
{
    private static readonly OperationRequest Restart = new() { Kind = OperationKind.Restart, InPlace = true };
    private static readonly CpuLoan Loan = new(new("100m", "100m"), new("500m", "500m"));

    [Fact]
    public void Each_server_has_its_loan_only_for_its_own_restart()
    {
        var set = new PredictedSet(Restart, Observe(Given.Healthy()), null);
        var steps = new List<string>();
        for (int count = 0; count < 50 && OperationPlanner.Decide(Restart, set.Current).Step is { } step; count++)
        {
            ObservedPod? stoppedPod = set.Current.Set.Pods.FirstOrDefault(pod =>
                step.Kind == OperationStepKind.RestartInPlace && pod.Name == step.Target
            );
            set.Apply(step, stoppedPod);
            steps.Add($"{step.Kind} {step.Target}");
            if (step.Kind == OperationStepKind.ReleaseOperation)
            {
                break;
            }
        }

        Assert.Equal(
            ["LendCpu consul-2", "RestartInPlace consul-2", "RestoreCpu consul-2", "LendCpu consul-1"],
            steps.Where(static step => step.Contains(" consul-", StringComparison.Ordinal)).Take(4)
        );
        Assert.All(set.Current.Set.Pods, static pod => Assert.Null(pod.CpuLoan));
    }

    [Fact]
    public void Plan_names_the_loan() =>
        Assert.Contains(OperationPreview.CreatePlan(Restart, Observe(Given.Healthy())).UpdateMethods, static line =>
            line.Contains("500m of CPU instead of 100m", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData(ErrorId.KubernetesForbidden)]
    [InlineData(ErrorId.KubernetesRequestFailed)]
    [InlineData(ErrorId.KubernetesInvalid)]
    public void Server_restarts_in_its_Pod_although_the_loan_fails(ErrorId error)
    {
        OperationObservation observation = Started(Given.Healthy());
        var failure = new StepOutcome(OperationPlanner.Decide(Restart, observation).Step!, error);
        var view = new OperationView(Restart, observation);

        OperationStep? next = OperationPlanner.Decide(Restart, observation with { Outcomes = [failure] }).Step;

        Assert.Equal(OperationStepKind.LendCpu, failure.Step.Kind);
        Assert.True(FailedSteps.CanHandle(view, failure));
        Assert.Equal(OperationStepKind.RestartInPlace, next?.Kind);
    }

    [Fact]
    public void Pod_that_was_resized_since_the_plan_gets_no_loan()
    {
        OperationObservation observation = Started(Given.Healthy());
        string resources = Loan.Lent.ApplyTo(new JsonObject()).ToJsonString();
        PetSetObservation set = observation.Set.Pod("consul-2", pod => pod with { Resources = resources });

        OperationStep? step = OperationPlanner.Decide(Restart, observation with { Set = set }).Step;

        Assert.Equal(OperationStepKind.RestartInPlace, step?.Kind);
    }

    [Fact]
    public void Failing_run_ends_its_loan() =>
        Assert.Equal(OperationStepKind.RestoreCpu, OperationPlanner.FindCancellationStep(Restart, Started(Lent))?.Kind);

    [Fact]
    public void Later_run_ends_the_loan_of_a_killed_one_first()
    {
        ConsulPetStep step = OperationPreview.CreatePlan(Restart, Observe(Lent)).Steps[0];

        Assert.Equal(("restore the CPU limit of", "consul-1"), (step.Action, step.Target));
    }

    [Fact]
    public void Run_that_cannot_end_a_loan_continues_and_warns()
    {
        OperationObservation observation = Started(Lent);
        OperationStep restore = OperationPlanner.Decide(Restart, observation).Step!;
        var denial = new StepOutcome(restore, ErrorId.KubernetesForbidden);
        BorrowedSettings settings = new BorrowedSettings().After(observation);

        OperationStep? next = OperationPlanner.Decide(Restart, observation with { Outcomes = [denial] }).Step;

        Assert.Equal("consul-2", next?.Target);
        Assert.Contains("consul-1", Assert.Single(settings.After(denial).GetCpuWarnings()), StringComparison.Ordinal);
        Assert.Empty(settings.After(new StepOutcome(restore)).GetCpuWarnings());
    }

    [Theory]
    [InlineData(3, "The kubelet can delay the start of consul-1 .* wait 7 minutes.")]
    [InlineData(11, "^$")]
    public void Plan_warns_of_the_back_off_after_a_recent_restart(int minutes, string pattern)
    {
        PetSetObservation set = Given.Healthy();
        DateTimeOffset stopTime = set.ObservedAt.AddMinutes(-minutes);
        set = set.Pod("consul-1", pod => pod with { Restarts = 1, LastStopped = stopTime });

        IEnumerable<string> notes = InPlaceRules.GetBackOffNotes(new(Restart, Observe(set)), ["consul-1", "consul-2"]);

        Assert.Matches(pattern, string.Concat(notes));
    }

    private static PetSetObservation Lent =>
        Given.Healthy().Pod("consul-1", static pod => pod with { CpuLoan = Loan, HasLentCpu = true });

    private static OperationObservation Observe(PetSetObservation set)
    {
        string resources = Loan.Own.ApplyTo(new JsonObject()).ToJsonString();
        set = set with { Pods = [.. set.Pods.Select(pod => pod with { Resources = resources })] };
        OperationObservation observation = Given.Observation(set);
        ServerUpdate update = ServerUpdate.Create(UpdateMethod.Restart, "it must") with { CpuLoan = Loan };
        return observation with
        {
            Updates = set.Pods.ToDictionary(static pod => pod.Uid, _ => update),
            Autopilot = observation.Autopilot! with { CleanupDeadServers = false },
            CanTransferLeadership = true,
        };
    }

    private static OperationObservation Started(PetSetObservation set)
    {
        OperationObservation observation = Observe(set);
        OperationState state = InitialState.Create(new(Restart, observation), observation.Shape);
        return observation with { State = state with { InitialPods = [.. set.Pods.Select(static pod => pod.Uid)] } };
    }
}
