using static System.FormattableString;

namespace ConsulPets.Operations;

/// <summary>
/// Refuses an operation whose effect is no longer the one that the user has confirmed. Other changes of the set are
/// fine.
/// </summary>
internal static class ConfirmedPlan
{
    /// <param name="confirmed">The set at the prompt, and what the operation changed for its servers.</param>
    /// <param name="now">The same under the Lease.</param>
    public static PlanRefusal? Refusal(
        (OperationView View, RolloutChange Effect) confirmed,
        (OperationView View, RolloutChange Effect) now
    )
    {
        if (TemplateRefusal(now.View) is { } reverting)
        {
            return reverting;
        }

        (OperationRequest operation, int before, int size) = (
            now.View.Operation,
            confirmed.View.Workload.Replicas,
            now.View.Workload.Replicas
        );
        bool removesMore = operation.Kind == OperationKind.Resize && size > before && size > operation.Replicas;
        bool isOutage =
            operation.Kind is OperationKind.Restart or OperationKind.Update or OperationKind.Undo
            && now.View.IsOnlyServer
            && before > 1
            && !RunningUpdate.IsEnough(now.View);
        if (removesMore || isOutage)
        {
            return Changed(now.View, Invariant($"It has {Phrases.Count(size, "server")} instead of {before}."));
        }

        string[] added =
        [
            .. now
                .Effect.Differences.ExceptBy(
                    confirmed.Effect.Differences.Select(static difference => (difference.Key, difference.After)),
                    static difference => (difference.Key, difference.After)
                )
                .Select(static difference => $"{difference}"),
        ];
        return added.Length == 0
            ? null
            : Changed(now.View, $"The command would now also change this: {Phrases.List(added)}.");
    }

    /// <summary>
    /// Refuses to write a template that was derived from another one than the set has now, because that would revert
    /// the other change.
    /// </summary>
    public static PlanRefusal? TemplateRefusal(OperationView view) =>
        view.Operation.ReplacedTemplate is { } replaced
        && view.Observation.TemplateHash != replaced
        && view.Observation.TemplateHash != view.Operation.TemplateHash
            ? Changed(view, "It has another Pod template, which this command would revert.")
            : null;

    /// <summary>Refuses an image from a webhook that has appeared since the prompt.</summary>
    public static PlanRefusal? ImageRefusal(
        OperationView view,
        IEnumerable<AdmittedImage> confirmed,
        IEnumerable<AdmittedImage> now
    )
    {
        AdmittedImage? added = now.FirstOrDefault(image => confirmed.All(known => known.Image != image.Image));
        return added is null ? null : Changed(view, added.Description);
    }

    private static PlanRefusal Changed(OperationView view, string difference) =>
        new(
            ErrorId.PetSetChanged,
            $"'{view.Workload.Name}' was changed after this command had made its plan. "
                + $"{difference} The command has changed no server.",
            "Run the command again. It then makes a new plan."
        );
}
