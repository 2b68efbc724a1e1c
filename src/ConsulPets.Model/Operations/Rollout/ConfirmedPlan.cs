using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Refuses an operation whose effect is no longer the one that the user has confirmed. Other changes of the set are
/// fine.
/// </summary>
internal static class ConfirmedPlan
{
    /// <param name="confirmedPlan">The set at the prompt, and what the operation changed for its servers.</param>
    /// <param name="currentPlan">The same under the Lease.</param>
    public static PlanRefusal? Check(
        (OperationView View, RolloutChange Effect) confirmedPlan,
        (OperationView View, RolloutChange Effect) currentPlan
    )
    {
        if (CheckTemplate(currentPlan.View) is { } refusal)
        {
            return refusal;
        }

        OperationRequest operation = currentPlan.View.Operation;
        int confirmedSize = confirmedPlan.View.Workload.Replicas;
        int size = currentPlan.View.Workload.Replicas;
        bool removesMore =
            operation.Kind == OperationKind.Resize && size > confirmedSize && operation.RequestsFewerThan(size);
        bool isOutage =
            operation.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo
            && currentPlan.View.IsOnlyServer
            && confirmedSize > 1
            && !UpdateWithoutRestart.CanUpdateAllServers(currentPlan.View);
        if (removesMore || isOutage)
        {
            return CreateRefusal(
                currentPlan.View,
                Invariant($"It has {Phrases.Count(size, "server")} instead of {confirmedSize}.")
            );
        }

        IEnumerable<(SetupKey Key, string? After)> confirmedValues = confirmedPlan.Effect.Differences.Select(
            static difference => (difference.Key, difference.After)
        );
        string[] newChanges =
        [
            .. currentPlan
                .Effect.Differences.ExceptBy(confirmedValues, static difference => (difference.Key, difference.After))
                .Select(static difference => $"{difference}"),
        ];
        return newChanges.Length == 0
            ? null
            : CreateRefusal(currentPlan.View, $"The command would now also change this: {Phrases.List(newChanges)}.");
    }

    /// <summary>
    /// Refuses to write a template that was derived from another one than the set has now, because that would revert
    /// the other change.
    /// </summary>
    public static PlanRefusal? CheckTemplate(OperationView view)
    {
        string currentHash = view.Observation.TemplateHash;
        string? baseHash = view.Operation.ReplacedTemplate;
        bool isPlanned = currentHash == view.Operation.TemplateHash || currentHash == view.Operation.MutatedTemplate;
        if (baseHash is null || currentHash == baseHash || isPlanned)
        {
            return null;
        }

        return CreateRefusal(view, "It has another Pod template, which this command would revert.");
    }

    /// <summary>Refuses an image from a webhook that has appeared since the prompt.</summary>
    public static PlanRefusal? CheckImages(
        OperationView view,
        IEnumerable<AdmittedImage> confirmedImages,
        IEnumerable<AdmittedImage> currentImages
    )
    {
        AdmittedImage? newImage = currentImages.FirstOrDefault(image =>
            confirmedImages.All(confirmedImage => confirmedImage.Image != image.Image)
        );
        return newImage is null ? null : CreateRefusal(view, newImage.Description);
    }

    private static PlanRefusal CreateRefusal(OperationView view, string difference) =>
        new(
            ErrorId.PetSetChanged,
            $"'{view.Workload.Name}' was changed after this command had made its plan. "
                + $"{difference} The command has changed no server.",
            "Run the command again. It then makes a new plan."
        );
}
