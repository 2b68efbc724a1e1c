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
    private const int MostRecorded = 10;
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the names of the incomplete revisions after a command has replaced the present template.
    /// </summary>
    public static IReadOnlyList<string> IncompleteAfterChange(PetSetObservation set)
    {
        // The controller was current when the command paused the rollout. The pause changes no revision, so the
        // controller need not have seen it.
        ObservedWorkload workload = set.Workload;
        if (workload.UpdateRevision is not { } present)
        {
            return workload.IncompleteRevisions;
        }

        // With OnDelete, Kubernetes does not record that a rollout is complete. The command's pause has replaced that
        // strategy.
        bool wasOnDelete = workload.IsOnDelete || workload.Operation is { Borrowed.OnDelete: true };
        bool waitsForPod = !wasOnDelete && set.Pods.Count(static pod => pod.Ready) < workload.Replicas;
        bool isIncomplete = !workload.IsRolledOut && (waitsForPod || set.Pods.Any(pod => pod.Revision != present));
        isIncomplete |= !workload.IsRolledOut && set.Pods.Count > 0 && set.Pods.All(OperationView.IsStuck);
        IEnumerable<string> others = workload.IncompleteRevisions.Except([present]);
        return [.. (isIncomplete ? others.Append(present) : others).TakeLast(MostRecorded)];
    }

    /// <summary>Returns the latest earlier revision that all servers have run. Null if there is none.</summary>
    public static ConsulRevision? LastHealthy(IEnumerable<ConsulRevision> revisions) =>
        revisions.LastOrDefault(static revision => revision is { IsCurrent: false, NeverCompleted: false });

    /// <summary>Returns whether a replaced revision is known not to have run on all servers.</summary>
    public bool NeverCompleted(StoredRevision stored, ObservedWorkload workload, IEnumerable<ObservedPod> pods)
    {
        StoredRevision? completed = workload.IsOnDelete
            ? null
            : revisions.FirstOrDefault(revision => revision.Revision.Name == workload.CompletedRevision);
        bool isAfterCompleted = completed?.Number < stored.Number && !HasReturned(stored);
        bool isSkipped = pods.Any(pod =>
            pod.Changed is null && pod.RunningSince < stored.Created && pod.Revision != stored.Revision.PodRevision
        );
        return workload.IncompleteRevisions.Contains(stored.Revision.Name) || isAfterCompleted || isSkipped;
    }

    /// <summary>Returns whether the set had a template before under another number.</summary>
    public bool HasReturned(StoredRevision stored)
    {
        StoredRevision[] earlier = [.. revisions.Where(other => other.Number < stored.Number)];

        // A StatefulSet that is created again adopts the revisions, which writes all of them at once.
        bool isWrittenAlone =
            stored.Written - stored.Created > Moment
            && !earlier.Any(other => (other.Written - stored.Written).Duration() <= Moment);
        return earlier.Length < stored.Number - 1
            && (isWrittenAlone || earlier.Any(other => other.Created > stored.Created));
    }

    /// <summary>Returns when the set last got a template.</summary>
    public DateTimeOffset TimeOf(StoredRevision stored) => HasReturned(stored) ? stored.Written : stored.Created;

    /// <summary>Returns the number that a template got at first. Null if the gaps do not show it.</summary>
    public long? FirstNumberOf(StoredRevision stored)
    {
        if (!HasReturned(stored))
        {
            return stored.Number;
        }

        long[] gaps = [.. GapsAt(stored.Created)];
        StoredRevision[] returned =
        [
            .. revisions
                .Where(other => HasReturned(other) && GapsAt(other.Created).SequenceEqual(gaps))
                .OrderBy(static revision => revision.Created),
        ];
        return returned.Length == gaps.Length ? gaps[Array.IndexOf(returned, stored)] : null;
    }

    /// <summary>Returns the template that had a number. Null if that is not certain.</summary>
    public StoredRevision? At(long? number)
    {
        if (number is not > 0)
        {
            return null;
        }

        StoredRevision[] returned =
        [
            .. revisions.Where(revision =>
                revision.Number > number && HasReturned(revision) && !(FirstNumberOf(revision) > number)
            ),
        ];
        return revisions.FirstOrDefault(revision => revision.Number == number)
            ?? returned.FirstOrDefault(revision => FirstNumberOf(revision) == number)
            ?? (returned is [var only] && FirstNumberOf(only) is not null ? only : null);
    }

    // The unused numbers between the last revision before a time and the first one after it.
    private IEnumerable<long> GapsAt(DateTimeOffset time)
    {
        long next = revisions.Where(revision => TimeOf(revision) > time).Min(static revision => (long?)revision.Number)
            ?? 0;
        long previous = revisions
            .Where(revision => revision.Number < next)
            .Max(static revision => (long?)revision.Number)
            ?? 0;
        for (long number = previous + 1; number < next; number++)
        {
            yield return number;
        }
    }
}
