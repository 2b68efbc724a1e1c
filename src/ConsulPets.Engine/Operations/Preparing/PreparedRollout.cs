using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// An operation that has passed <see cref="RolloutChecks"/>, and waits for the user's confirmation. <see cref="OperationRunner"/> runs nothing else, and the
/// constructor is private. So no command can stop a server without these checks.
/// </summary>
internal sealed record PreparedRollout
{
    private PreparedRollout(RolloutChecks checks, RolloutSubject subject, RolloutFinding findings, InPlaceReader inPlace)
    {
        (Checks, Subject, Findings, InPlace) = (checks, subject, findings, inPlace);
        Operation = subject.View.Operation;
    }

    /// <summary>The request. A command can narrow it to the servers and volumes that the user has confirmed.</summary>
    public OperationRequest Operation { get; init; }

    public RolloutChecks Checks { get; }

    public RolloutFinding Findings { get; }

    /// <summary>Remembers the cheapest way for each server, from the plan to the run.</summary>
    public InPlaceReader InPlace { get; }

    public OperationObservation Observation => Subject.View.Observation;

    /// <summary>The planner's decision for <see cref="Observation"/>.</summary>
    public OperationDecision First => Subject.First;

    /// <summary>Null if the operation keeps the template.</summary>
    public PreparedTemplate? Template => Subject.Template;

    public Waivers Waivers => Subject.Waivers;

    /// <summary>What changes for a server that gets the template.</summary>
    public RolloutChange Change => Subject.Change with { Version = Checks.Version };

    public ObservedWorkload Workload => Observation.Set.Workload;

    public OperationView View => new(Operation, Observation);

    /// <summary>What this operation changes for the servers.</summary>
    public RolloutChange Effect => Change.For(View);

    /// <summary>The lines of the plan that precede the operation itself.</summary>
    public IEnumerable<ConsulPetStep> FirstSteps => Findings.Steps.Select(static step => step.Shown);

    private RolloutSubject Subject { get; }

    public static async Task<PreparedRollout> CreateAsync(
        RolloutPreparer preparer,
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        Waivers waivers,
        CancellationToken cancellationToken
    )
    {
        var inPlace = new InPlaceReader(preparer.Cluster, template);
        RolloutSubject subject = await RolloutSubject.ReadAsync(preparer.Cluster, workload, request, template, waivers, inPlace, cancellationToken);
        var checks = new RolloutChecks(preparer, subject, inPlace);
        return new PreparedRollout(checks, subject, await checks.BeforePromptAsync(cancellationToken), inPlace);
    }

    /// <summary>Returns the steps that are left.</summary>
    public ConsulPetPlan Plan(OperationObservation observation)
    {
        string? backups = (string?)Template?.Backups?.Json["metadata"]!["name"];
        ConsulPetPlan plan = OperationPreview.Of(Operation, observation, Change.Summary, Template?.PodRevision, Template?.AddsRecoveryToken == true, backups);
        return plan with { Steps = [.. FirstSteps, .. plan.Steps] };
    }
}
