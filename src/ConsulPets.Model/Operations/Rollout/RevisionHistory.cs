namespace ConsulPets.Operations;

/// <summary>A ControllerRevision with its times.</summary>
/// <param name="Written">When the controller last wrote the object.</param>
internal sealed record StoredRevision(ObservedRevision Revision, DateTimeOffset Created, DateTimeOffset Written)
{
    public long Number => Revision.Number;
}

/// <summary>
/// The order in which a set really had its templates. A template that returns keeps its object and gets a new number,
/// so its earlier number is a gap, and only the time of its creation shows which one.
/// </summary>
internal sealed class RevisionHistory(IReadOnlyList<StoredRevision> revisions)
{
    // As many as Kubernetes keeps by default.
    private const int MaxRecordedRevisions = 10;
    private static readonly TimeSpan SameWriteTolerance = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the names of the incomplete revisions after a command has replaced the present template.
    /// </summary>
    public static IReadOnlyList<string> GetIncompleteAfterChange(PetSetObservation set)
    {
        // The controller was current when the command paused the rollout. The pause changes no revision, so the
        // controller need not have seen it.
        ObservedWorkload workload = set.Workload;
        if (workload.UpdateRevision is not { } currentRevision)
        {
            return workload.IncompleteRevisions;
        }

        // With OnDelete, Kubernetes does not record that a rollout is complete. The command's pause has replaced that
        // strategy.
        bool wasOnDelete = workload.IsOnDelete || workload.Operation is { OriginalSettings.OnDelete: true };
        bool waitsForPod = !wasOnDelete && set.Pods.Count(static pod => pod.Ready) < workload.Replicas;
        bool hasOutdatedPod = set.Pods.Any(pod => pod.Revision != currentRevision);
        bool areAllStuck = set.Pods.Count > 0 && set.Pods.All(OperationView.IsStuck);
        bool isIncomplete = !workload.IsRolledOut && (waitsForPod || hasOutdatedPod || areAllStuck);
        List<string> names = [.. workload.IncompleteRevisions.Except([currentRevision])];
        if (isIncomplete || DataEvidence.HasNeverWorked(set))
        {
            names.Add(currentRevision);
        }

        return [.. names.TakeLast(MaxRecordedRevisions)];
    }

    /// <summary>Returns the latest earlier revision that all servers have run. Null if there is none.</summary>
    public static ConsulRevision? FindLastCompleted(IEnumerable<ConsulRevision> revisions) =>
        revisions.LastOrDefault(static revision => revision is { IsCurrent: false, NeverCompleted: false });

    /// <summary>Returns whether a replaced revision is known not to have run on all servers.</summary>
    public bool WasNeverCompleted(
        StoredRevision storedRevision,
        ObservedWorkload workload,
        IEnumerable<ObservedPod> pods
    )
    {
        StoredRevision? completedRevision = workload.IsOnDelete
            ? null
            : revisions.FirstOrDefault(revision => revision.Revision.Name == workload.CompletedRevision);
        bool isAfterCompleted =
            completedRevision is not null
            && completedRevision.Number < storedRevision.Number
            && !WasReused(storedRevision);
        bool isSkipped = pods.Any(pod =>
            pod.LastInPlaceChange is null
            && pod.RunningSince is { } startTime
            && startTime < storedRevision.Created
            && pod.Revision != storedRevision.Revision.PodRevision
        );
        return workload.IncompleteRevisions.Contains(storedRevision.Revision.Name) || isAfterCompleted || isSkipped;
    }

    /// <summary>Returns whether the set had a template before under another number.</summary>
    public bool WasReused(StoredRevision storedRevision)
    {
        StoredRevision[] earlierRevisions = [.. revisions.Where(other => other.Number < storedRevision.Number)];

        // A StatefulSet that is created again adopts the revisions, which writes all of them at once.
        bool isWrittenAlone =
            storedRevision.Written - storedRevision.Created > SameWriteTolerance
            && !earlierRevisions.Any(other =>
                (other.Written - storedRevision.Written).Duration() <= SameWriteTolerance
            );
        return earlierRevisions.Length < storedRevision.Number - 1
            && (isWrittenAlone || earlierRevisions.Any(other => other.Created > storedRevision.Created));
    }

    /// <summary>Returns when the set last got a template.</summary>
    public DateTimeOffset GetRolloutTime(StoredRevision storedRevision) =>
        WasReused(storedRevision) ? storedRevision.Written : storedRevision.Created;

    /// <summary>Returns the number that a template got at first. Null if the gaps do not show it.</summary>
    public long? FindFirstNumber(StoredRevision storedRevision)
    {
        if (!WasReused(storedRevision))
        {
            return storedRevision.Number;
        }

        long[] gaps = [.. GetUnusedNumbersAt(storedRevision.Created)];
        StoredRevision[] reusedRevisions =
        [
            .. revisions
                .Where(other => WasReused(other) && GetUnusedNumbersAt(other.Created).SequenceEqual(gaps))
                .OrderBy(static revision => revision.Created),
        ];
        return reusedRevisions.Length == gaps.Length ? gaps[Array.IndexOf(reusedRevisions, storedRevision)] : null;
    }

    /// <summary>Returns the template that had a number. Null if that is not certain.</summary>
    public StoredRevision? FindByNumber(long? number)
    {
        if (number is null || number.Value <= 0)
        {
            return null;
        }

        if (revisions.FirstOrDefault(revision => revision.Number == number) is { } exactMatch)
        {
            return exactMatch;
        }

        StoredRevision[] candidates = [.. revisions.Where(revision => CanHaveHadNumber(revision, number.Value))];
        if (candidates.FirstOrDefault(revision => FindFirstNumber(revision) == number) is { } firstNumberMatch)
        {
            return firstNumberMatch;
        }

        bool isCertain = candidates.Length == 1 && FindFirstNumber(candidates[0]) is not null;
        return isCertain ? candidates[0] : null;
    }

    private bool CanHaveHadNumber(StoredRevision revision, long number)
    {
        if (revision.Number <= number || !WasReused(revision))
        {
            return false;
        }

        long? firstNumber = FindFirstNumber(revision);
        return firstNumber is null || firstNumber.Value <= number;
    }

    // The unused numbers between the last revision before a time and the first one after it.
    private IEnumerable<long> GetUnusedNumbersAt(DateTimeOffset time)
    {
        long nextNumber = revisions
            .Where(revision => GetRolloutTime(revision) > time)
            .Min(static revision => (long?)revision.Number)
            ?? 0;
        long previousNumber = revisions
            .Where(revision => revision.Number < nextNumber)
            .Max(static revision => (long?)revision.Number)
            ?? 0;
        for (long number = previousNumber + 1; number < nextNumber; number++)
        {
            yield return number;
        }
    }
}
