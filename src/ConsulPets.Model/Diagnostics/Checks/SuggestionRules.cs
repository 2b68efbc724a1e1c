using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>Asks the planner of a suggested command whether it runs now.</summary>
internal static class SuggestionRules
{
    /// <summary>
    /// Returns why an operation would be refused. The template counts as unchanged, and Kubernetes as willing to create
    /// a Pod.
    /// </summary>
    public static PlanRefusal? FindRefusal(
        Suggestion suggestion,
        PetSetObservation set,
        bool isOnDelete = false,
        bool force = false
    )
    {
        OperationState? state = set.Workload.Operation;
        OperationRequest? request = suggestion switch
        {
            Suggestion.Restart restart => new() { Kind = OperationKind.Restart, NamedServers = restart.Servers },
            Suggestion.Reset reset => new() { Kind = OperationKind.Reset, NamedServers = reset.Servers },
            Suggestion.Resize resize => new()
            {
                Kind = OperationKind.Resize,
                Replicas = resize.Replicas,
                Volumes = resize.Volumes,
            },
            Suggestion.Resume resume => new() { Kind = OperationKind.Resume, Replicas = resume.Replicas },
            Suggestion.Update { Image: null } when state?.Kind == OperationKind.Update => Continue(state),
            Suggestion.Undo when state?.Kind == OperationKind.Undo => Continue(state),
            Suggestion.Change when state is not null => new()
            {
                Kind = OperationKind.Update,
                TemplateHash = "changed",
                UnhealthyFirst = true,
            },
            _ => null,
        };
        var observation = new OperationObservation
        {
            Set = set,
            State = state,
            TemplateHash = state?.WrittenShape.TemplateHash ?? string.Empty,
            OnDelete = isOnDelete,
            LeavesOnTerminate = state?.LeavesOnTerminate,
        };
        bool isForced = force || (suggestion is Suggestion.Resize { Replicas: var size } && int.IsEvenInteger(size));
        var waivers = new Waivers
        {
            ForeignChanges = isForced,
            Limits = isForced && suggestion is not Suggestion.Resume,
        };
        return request is null
            ? null
            : OperationPlanner.Decide(request with { Waivers = waivers }, observation).Refusal;
    }

    private static OperationRequest Continue(OperationState state) =>
        new() { Kind = state.Kind, TemplateHash = state.TemplateHash };
}
