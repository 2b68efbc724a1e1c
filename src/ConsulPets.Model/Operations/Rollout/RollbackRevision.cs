namespace ConsulPets.Operations;

/// <summary>A ControllerRevision: a template that a workload has or had.</summary>
/// <param name="PodRevision">The value of the Pods' label <c>controller-revision-hash</c>.</param>
/// <param name="Number">
/// The highest number is the latest. A template that is rolled out again gets a new number.
/// </param>
internal sealed record ObservedRevision(string Name, string PodRevision, long Number);

/// <summary>Chooses the template that an undo returns to.</summary>
internal static class RollbackRevision
{
    /// <param name="observation">An observation after the controller has processed the latest change.</param>
    /// <param name="templateHash">The hash of the current template.</param>
    /// <param name="number">The revision that the user specified.</param>
    /// <returns>The revision, or null for the current template.</returns>
    public static (ObservedRevision? Revision, PlanRefusal? Refusal) Of(
        PetSetObservation observation,
        OperationState? state,
        string templateHash,
        IReadOnlyList<ObservedRevision> revisions,
        long? number
    )
    {
        string set = observation.Workload.Name;
        if (number is not null && revisions.FirstOrDefault(revision => revision.Number == number) is { } specified)
        {
            return (specified, null);
        }

        // An interrupted undo has already given the template a new number. One that was interrupted before its write
        // chooses again.
        if (state is { Kind: OperationKind.Undo } && state.TemplateHash == templateHash)
        {
            return (null, null);
        }

        if (number is not null)
        {
            string existing = string.Join(", ", revisions.Select(static revision => revision.Number).Order());
            return Refuse(
                $"'{set}' has no revision {number}. Existing revisions: {existing}.",
                "Specify an existing revision with -ToRevision, or omit it for the previous one."
            );
        }

        // The update has not written its template yet, so only its pause has to be undone. Another client can have
        // written a third template.
        if (
            state is { Kind: OperationKind.Update }
            && state.TemplateHash != templateHash
            && state.Written.TemplateHash == templateHash
        )
        {
            return (null, null);
        }

        ObservedRevision? latest = revisions.FirstOrDefault(revision =>
            revision.Name == observation.Workload.UpdateRevision
        ) ?? revisions.MaxBy(static revision => revision.Number);
        ObservedRevision? previous = revisions
            .Where(revision => revision.Number < latest?.Number)
            .MaxBy(static revision => revision.Number);
        return (MostUsed(observation, revisions.Where(revision => revision != latest)) ?? previous) is { } chosen
            ? (chosen, null)
            : Refuse($"'{set}' has no earlier revision.", "To change the current template, use Update-ConsulPetSet.");

        static (ObservedRevision?, PlanRefusal?) Refuse(string message, string action) =>
            (null, new PlanRefusal(ErrorId.RevisionNotFound, message, action));
    }

    // During a rollout, this is the revision of most ready servers. The previous number could be a failed correction.
    private static ObservedRevision? MostUsed(PetSetObservation observation, IEnumerable<ObservedRevision> revisions) =>
        revisions
            .Select(revision =>
                (
                    Revision: revision,
                    Pods: observation.Pods.Where(pod => pod.Revision == revision.PodRevision).ToArray()
                )
            )
            .Where(static candidate => candidate.Pods.Length > 0)
            .OrderByDescending(static candidate => candidate.Pods.Count(static pod => pod.Ready))
            .ThenByDescending(static candidate => candidate.Pods.Length)
            .ThenByDescending(static candidate => candidate.Revision.Number)
            .FirstOrDefault()
            .Revision;
}
