using ConsulPets.Storage;

namespace ConsulPets.Operations;

/// <summary>Decides which servers get an empty volume when the size or the StorageClass changes.</summary>
/// <param name="FirstReset">
/// The reset that runs first. It completes an interrupted one. It has no servers if no volume is replaced.
/// </param>
/// <param name="LaterServers">The servers whose volumes can be replaced after an interrupted reset.</param>
internal sealed record VolumeReplacement(OperationRequest FirstReset, IReadOnlyList<string> LaterServers)
{
    public PlanRefusal? Refusal { get; private init; }

    /// <summary>The other operation that needs the present StatefulSet. Volumes can be expanded meanwhile.</summary>
    public PlanRefusal? BusyRefusal { get; private init; }

    /// <summary>Whether the volumes already have the settings.</summary>
    public bool IsDone { get; private init; }

    /// <summary>The steps of <see cref="FirstReset"/>. Null if no volume is replaced.</summary>
    public ConsulPetPlan? Preview { get; private init; }

    /// <summary>
    /// Whether the volumes must be checked again after <see cref="FirstReset"/>. The interrupted run can have had other
    /// settings.
    /// </summary>
    public bool ChecksAgain { get; private init; }

    /// <summary>The servers that the prompt names. No other server loses its volume.</summary>
    public IReadOnlyList<string> Servers => [.. FirstReset.NamedServers!.Union(LaterServers)];

    /// <param name="reset">A reset, whose servers do not count.</param>
    /// <param name="canary">The only server to reset in this run, if it needs a new volume.</param>
    public static VolumeReplacement Plan(
        OperationRequest reset,
        string? canary,
        StorageSettings desiredSettings,
        StorageObservation storage,
        OperationObservation observation
    )
    {
        IReadOnlyList<string> servers = StoragePlanner.GetServersToReplace(desiredSettings, storage.Volumes);
        IReadOnlyList<string>? unfinishedServers = observation.State is { Kind: OperationKind.Reset } state
            ? state.NamedServers
            : null;
        OperationRequest firstReset = CreateReset(reset, canary, unfinishedServers ?? servers);
        bool checksAgain = unfinishedServers is not null && canary is null;

        // New volumes need a new StatefulSet, and an unfinished operation needs the present one.
        PlanRefusal? obstacle = null;
        if (observation.State is { Kind: not OperationKind.Reset } otherOperation)
        {
            obstacle = OperationContinuation.CreateInProgressRefusal(observation.Set.Workload, otherOperation);
        }
        else if (unfinishedServers is null)
        {
            obstacle = OperationPlanner.Decide(firstReset, observation).Refusal;
        }
        var plan = new VolumeReplacement(firstReset, checksAgain ? servers : []) { ChecksAgain = checksAgain };
        if (firstReset.NamedServers!.Count > 0)
        {
            ConsulPetPlan? preview = obstacle is null ? OperationPreview.CreatePlan(firstReset, observation) : null;
            PlanRefusal? refusal = obstacle ?? preview!.Refusal;
            if (refusal?.ErrorId == ErrorId.QuorumWouldBeLost && observation.Set.Workload.Replicas < 3)
            {
                refusal = PlanRefusal.Suggest(
                    observation.Set.Workload,
                    refusal.ErrorId,
                    "This change needs new volumes, because the StorageClass changes or is not known to allow the "
                        + $"new size. A server with a new volume copies the data of the others. {refusal.Message}",
                    ("add servers first", new Suggestion.Resize(3))
                );
            }

            return plan with
            {
                Preview = preview,
                Refusal = refusal,
            };
        }

        // Without a leader or during an operation, volumes can still be expanded. A full one can be the reason.
        PlanRefusal? busyRefusal = obstacle?.ErrorId == ErrorId.OperationInProgress ? obstacle : null;
        bool isDone = StoragePlanner.Decide(desiredSettings, storage).IsDone;
        plan = plan with { BusyRefusal = busyRefusal, IsDone = isDone };
        if (obstacle is { ErrorId: ErrorId.PetSetIsSuspended })
        {
            return plan with { Refusal = obstacle };
        }

        return isDone ? plan with { Refusal = busyRefusal } : plan;
    }

    /// <summary>Returns the reset of these servers, or only of the canary if it is one of them.</summary>
    public static OperationRequest CreateReset(OperationRequest reset, string? canary, IReadOnlyList<string> servers)
    {
        string? canaryServer = servers.FirstOrDefault(server =>
            server.Equals(canary, StringComparison.OrdinalIgnoreCase)
        );
        return reset with { NamedServers = canaryServer is null ? servers : [canaryServer] };
    }

    /// <summary>
    /// Returns the reset that follows an interrupted one, and the error to report afterwards for volumes that the
    /// prompt did not name.
    /// </summary>
    public (OperationRequest Reset, PlanRefusal? Unconfirmed) PlanRemainingReset(
        StorageSettings desiredSettings,
        StorageObservation storage
    )
    {
        IReadOnlyList<string> remainingServers = StoragePlanner.GetServersToReplace(desiredSettings, storage.Volumes);
        string[] unconfirmedServers = [.. remainingServers.Except(Servers, StringComparer.OrdinalIgnoreCase)];
        string message =
            "The volumes changed after you confirmed. These servers also need an empty volume: "
            + $"{string.Join(", ", unconfirmedServers)}.";
        OperationRequest reset = FirstReset with { NamedServers = [.. remainingServers.Except(unconfirmedServers)] };
        return (
            reset,
            unconfirmedServers.Length == 0
                ? null
                : new PlanRefusal(ErrorId.PetSetChanged, message, "Run the command again, and check its plan.")
        );
    }
}
