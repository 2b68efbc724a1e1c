using ConsulPets.Storage;

namespace ConsulPets.Operations;

/// <summary>Decides which servers get an empty volume when the size or the StorageClass changes.</summary>
/// <param name="First">
/// The reset that runs first. It completes an interrupted one. It has no servers if no volume is replaced.
/// </param>
/// <param name="Later">The servers whose volumes can be replaced after an interrupted reset.</param>
internal sealed record VolumeReplacement(OperationRequest First, IReadOnlyList<string> Later)
{
    public PlanRefusal? Refusal { get; private init; }

    /// <summary>The other operation that needs the present StatefulSet. Volumes can be expanded meanwhile.</summary>
    public PlanRefusal? Busy { get; private init; }

    /// <summary>Whether the volumes already have the settings.</summary>
    public bool IsDone { get; private init; }

    /// <summary>The steps of <see cref="First"/>. Null if no volume is replaced.</summary>
    public ConsulPetPlan? Preview { get; private init; }

    /// <summary>
    /// Whether the volumes must be checked again after <see cref="First"/>. The interrupted run can have had other
    /// settings.
    /// </summary>
    public bool ChecksAgain { get; private init; }

    /// <summary>The servers that the prompt names. No other server loses its volume.</summary>
    public IReadOnlyList<string> Servers => [.. First.Pets!.Union(Later)];

    /// <param name="reset">A reset, whose servers do not count.</param>
    /// <param name="canary">The only server to reset in this run, if it needs a new volume.</param>
    public static VolumeReplacement Plan(
        OperationRequest reset,
        string? canary,
        StorageSettings wanted,
        StorageObservation storage,
        OperationObservation observation
    )
    {
        IReadOnlyList<string> servers = StoragePlanner.ToReplace(wanted, storage.Volumes);
        IReadOnlyList<string>? unfinished = observation.State is { Kind: OperationKind.Reset } state
            ? state.Pets
            : null;
        OperationRequest first = For(reset, canary, unfinished ?? servers);
        bool checksAgain = unfinished is not null && canary is null;

        // New volumes need a new StatefulSet, and an unfinished operation needs the present one.
        PlanRefusal? obstacle =
            unfinished is not null ? null
            : observation.State is { Kind: not OperationKind.Reset } other
                ? OperationContinuation.RefuseOther(observation.Set.Workload, other)
            : OperationPlanner.Decide(first, observation).Refusal;
        var plan = new VolumeReplacement(first, checksAgain ? servers : []) { ChecksAgain = checksAgain };
        if (first.Pets!.Count > 0)
        {
            ConsulPetPlan? preview = obstacle is null ? OperationPreview.Of(first, observation) : null;
            return plan with { Preview = preview, Refusal = obstacle ?? preview!.Refusal };
        }

        // Without a leader or during an operation, volumes can still be expanded. A full one can be the reason.
        PlanRefusal? busy = obstacle?.ErrorId == ErrorId.OperationInProgress ? obstacle : null;
        bool isDone = StoragePlanner.Decide(wanted, storage).IsDone;
        return plan with
        {
            Busy = busy,
            IsDone = isDone,
            Refusal =
                obstacle?.ErrorId == ErrorId.PetSetIsSuspended ? obstacle
                : isDone ? busy
                : null,
        };
    }

    /// <summary>Returns the reset of these servers, or only of the canary if it is one of them.</summary>
    public static OperationRequest For(OperationRequest reset, string? canary, IReadOnlyList<string> servers) =>
        reset with
        {
            Pets = servers.FirstOrDefault(server => server.Equals(canary, StringComparison.OrdinalIgnoreCase))
                is { } only
                ? [only]
                : servers,
        };

    /// <summary>
    /// Returns the reset that follows an interrupted one, and the error to report afterwards for volumes that the
    /// prompt did not name.
    /// </summary>
    public (OperationRequest Reset, PlanRefusal? Unconfirmed) Remaining(
        StorageSettings wanted,
        StorageObservation storage
    )
    {
        IReadOnlyList<string> left = StoragePlanner.ToReplace(wanted, storage.Volumes);
        string[] unconfirmed = [.. left.Except(Servers, StringComparer.OrdinalIgnoreCase)];
        string message =
            "The volumes changed after you confirmed. These servers also need an empty volume: "
            + $"{string.Join(", ", unconfirmed)}.";
        OperationRequest reset = First with { Pets = [.. left.Except(unconfirmed)] };
        return (
            reset,
            unconfirmed.Length == 0
                ? null
                : new PlanRefusal(ErrorId.PetSetChanged, message, "Run the command again, and check its plan.")
        );
    }
}
