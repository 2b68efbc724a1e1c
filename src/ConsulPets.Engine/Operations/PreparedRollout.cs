using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>An operation that waits for the user's confirmation.</summary>
/// <param name="First">The planner's decision for <paramref name="Observation"/>.</param>
/// <param name="Change">What changes for a server that gets the template.</param>
internal sealed record PreparedRollout(
    OperationRequest Operation,
    OperationWriter Writer,
    OperationObservation Observation,
    OperationDecision First,
    RolloutChange Change
)
{
    /// <summary>Null if the operation keeps the template.</summary>
    public PreparedTemplate? Template { get; init; }

    /// <summary>Where the snapshot before an upgrade goes. Null if there is none.</summary>
    public string? SnapshotPlace { get; init; }

    /// <summary>Whether the servers first load a renewed certificate.</summary>
    public bool ReloadsCertificate { get; init; }

    public ObservedWorkload Workload => Observation.Set.Workload;

    public OperationView View => new(Operation, Observation);

    /// <summary>What this operation changes for the servers.</summary>
    public RolloutChange Effect => Change.For(View);

    /// <summary>Returns the steps that are left.</summary>
    public ConsulPetPlan Plan(OperationObservation observation)
    {
        string? backups = (string?)Template?.Backups?.Json["metadata"]!["name"];
        ConsulPetPlan plan = OperationPreview.Of(Operation, observation, Change.Summary, Template?.PodRevision, Template?.AddsRecoveryToken == true, backups);
        plan = SnapshotPlace is null ? plan : plan with { Steps = [new("save a snapshot of", Workload.Name, $"to {SnapshotPlace}"), .. plan.Steps] };
        return ReloadsCertificate
            ? plan with
            {
                Steps = [new("load the renewed certificate on all servers of", Workload.Name, "without a restart"), .. plan.Steps],
            }
            : plan;
    }
}
