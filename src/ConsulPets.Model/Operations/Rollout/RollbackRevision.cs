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
    public static (ObservedRevision? Revision, PlanRefusal? Refusal) Choose(
        PetSetObservation observation,
        OperationState? state,
        string templateHash,
        IReadOnlyList<ObservedRevision> revisions,
        long? number
    )
    {
        string setName = observation.Workload.Name;
        if (
            number is not null
            && revisions.FirstOrDefault(revision => revision.Number == number) is { } specifiedRevision
        )
        {
            return (specifiedRevision, null);
        }

        // An interrupted undo has already given the template a new number. One that was interrupted before its write
        // chooses again.
        if (state is { Kind: OperationKind.Undo } && state.TemplateHash == templateHash)
        {
            return (null, null);
        }

        if (number is not null)
        {
            string existingNumbers = string.Join(", ", revisions.Select(static revision => revision.Number).Order());
            return Refuse(
                $"'{setName}' has no revision {number}. Existing revisions: {existingNumbers}.",
                "Specify an existing revision with -ToRevision, or omit it for the previous one."
            );
        }

        // The update has not written its template yet, so only its pause has to be undone. Another client can have
        // written a third template.
        if (
            state is { Kind: OperationKind.Update }
            && state.TemplateHash != templateHash
            && state.WrittenShape.TemplateHash == templateHash
        )
        {
            return (null, null);
        }

        ObservedRevision? latestRevision = revisions.FirstOrDefault(revision =>
            revision.Name == observation.Workload.UpdateRevision
        ) ?? revisions.MaxBy(static revision => revision.Number);
        ObservedRevision? previousRevision = revisions
            .Where(revision => latestRevision is not null && revision.Number < latestRevision.Number)
            .MaxBy(static revision => revision.Number);
        IEnumerable<ObservedRevision> otherRevisions = revisions.Where(revision => revision != latestRevision);
        ObservedRevision? targetRevision = FindMostUsed(observation, otherRevisions) ?? previousRevision;
        return targetRevision is not null
            ? (targetRevision, null)
            : Refuse(
                $"'{setName}' has no earlier revision.",
                "To change the current template, use Update-ConsulPetSet."
            );

        static (ObservedRevision?, PlanRefusal?) Refuse(string message, string action) =>
            (null, new PlanRefusal(ErrorId.RevisionNotFound, message, action));
    }

    // During a rollout, this is the revision of most ready servers. The previous number could be a failed correction.
    private static ObservedRevision? FindMostUsed(
        PetSetObservation observation,
        IEnumerable<ObservedRevision> revisions
    )
    {
        IEnumerable<ObservedRevision> revisionsInUse =
            from revision in revisions
            let pods = observation.Pods.Where(pod => pod.Revision == revision.PodRevision).ToArray()
            where pods.Length > 0
            orderby pods.Count(static pod => pod.Ready) descending, pods.Length descending, revision.Number descending
            select revision;
        return revisionsInUse.FirstOrDefault();
    }

    /// <summary>Refuses a revision with other settings, which the chart keeps outside the Pod template.</summary>
    public static PlanRefusal RefuseChartSettings(ObservedWorkload workload, long number) =>
        new(
            ErrorId.RollbackNeedsHelm,
            FormattableString.Invariant($"Revision {number} of '{workload.Name}' had other settings of Consul. ")
                + "They are in the ConfigMaps of the Helm chart, which only Helm restores.",
            AdviseRevertAtSource(workload)
        );

    /// <summary>Returns how to roll back a change from Git or from Helm.</summary>
    public static Advice AdviseRevertAtSource(ObservedWorkload workload)
    {
        ShellCommand update = new Suggestion.Update(UnhealthyFirst: true).ToCommand(workload.Name);
        if (workload.GitOpsController is not null)
        {
            return Advice.Run("To roll back, revert the commit. After the sync", update);
        }

        if (ReleaseAdvice.FindRelease(workload) is { } release)
        {
            return Advice.Run("To roll back", new Suggestion.UndoRelease(release).ToCommand(workload.Name));
        }

        return Advice.Run("To roll back, apply the chart with its previous values. After that", update);
    }
}
