using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// An operation that has passed <see cref="RolloutChecks"/>, and waits for the user's confirmation.
/// <see cref="OperationRunner"/> runs nothing else, and only <see cref="RolloutPreparer"/> creates it. So no command
/// can stop a server without these checks.
/// </summary>
internal sealed record PreparedRollout
{
    public PreparedRollout(
        RolloutContext subject,
        RolloutChecks checks,
        RolloutFinding findings,
        InPlaceReader inPlace,
        DataComparer comparer,
        long preparedAt
    )
    {
        Subject = subject;
        Checks = checks;
        Findings = findings;
        InPlace = inPlace;
        Comparer = comparer;
        PreparedAt = preparedAt;
        Operation = subject.View.Operation;
    }

    /// <summary>The request. A command can narrow it to the servers and volumes that the user has confirmed.</summary>
    public OperationRequest Operation { get; init; }

    /// <summary>
    /// The operation without the start guard, which runs instead if the image cannot run the guard. Null if that needs
    /// no check.
    /// </summary>
    public PreparedRollout? WithoutGuard { get; init; }

    public RolloutChecks Checks { get; }

    public RolloutFinding Findings { get; }

    /// <summary>Remembers what each server needs, from the plan to the run.</summary>
    public InPlaceReader InPlace { get; }

    /// <summary>Remembers which servers were compared, from the plan to the run.</summary>
    public DataComparer Comparer { get; }

    /// <summary>The timestamp of the connection's clock at which the checks ended.</summary>
    public long PreparedAt { get; }

    public ReadHistory History => Subject.History;

    public OperationObservation Observation => Subject.View.Observation;

    /// <summary>The planner's decision for <see cref="Observation"/>.</summary>
    public OperationDecision FirstDecision => Subject.FirstDecision;

    /// <summary>Null if the operation keeps the template.</summary>
    public PreparedTemplate? Template => Subject.Template;

    public Waivers Waivers => Operation.Waivers;

    /// <summary>What changes for a server that gets the template.</summary>
    public RolloutChange Change => Subject.Change with { Version = Checks.Version };

    public ObservedWorkload Workload => Observation.Set.Workload;

    public OperationView View => new(Operation, Observation);

    /// <summary>What this operation changes for the servers.</summary>
    public RolloutChange Effect => Change.LimitToOperation(View);

    /// <summary>The lines of the plan that precede the operation itself.</summary>
    public IEnumerable<ConsulPetStep> FirstSteps => Findings.Steps.Select(static step => step.PlanStep);

    private RolloutContext Subject { get; }

    /// <summary>Sets <see cref="WithoutGuard"/>.</summary>
    /// <returns>Null if the servers get no guard, because they run scripts.</returns>
    public PreparedRollout? WithFallback(PreparedRollout withoutGuard) =>
        Operation.HasStartGuard is true ? this with { WithoutGuard = withoutGuard } : null;

    /// <summary>Returns the steps that are left.</summary>
    public ConsulPetPlan Plan(OperationObservation observation)
    {
        string? backupCronJobName = (string?)Template?.BackupCronJob?.Json["metadata"]!["name"];
        ConsulPetPlan plan = OperationPreview.CreatePlan(
            Operation,
            observation,
            Change.Summary,
            Template?.PodRevision,
            Template is { AddsRecoveryToken: true },
            backupCronJobName
        );
        return plan with { Steps = [.. FirstSteps, .. plan.Steps] };
    }
}
