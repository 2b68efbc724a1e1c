namespace ConsulPets.Operations;

/// <summary>
/// Records which servers serve before their change, so that the gates can require the same afterward.
/// </summary>
internal static class ServingBaseline
{
    // A server that does not respond is asked again after this time.
    private static readonly TimeSpan SecondAttempt = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the servers that must serve after their change, for an operation that starts. It inherits those of the
    /// one that it replaces.
    /// </summary>
    public static IReadOnlyList<string>? Expected(OperationView view) =>
        view.Observation.Reads is null
            ? null
            : [.. MustServe(view, view.Pets).Union(view.Observation.State?.MustServe ?? [])];

    /// <summary>
    /// Returns the step that adds the outdated servers that have begun to serve since the start, or waits for a slow
    /// one.
    /// </summary>
    public static OperationDecision? Record(OperationView view, IReadOnlyList<ObservedPod> outdated)
    {
        IReadOnlyList<string> known = view.State.MustServe ?? [];
        string[] added = [.. MustServe(view, outdated).Except(known)];
        ObservedPod? slow = outdated.FirstOrDefault(pod =>
            pod.Ready
            && !known.Contains(view.NameOf(pod))
            && view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.Silent } reads
            && reads.Lasting < SecondAttempt
        );
        IReadOnlyDictionary<string, IReadOnlyList<string>>? writable = WriteGate.Record(view, outdated);
        bool addsWritable = (writable?.Count ?? 0) > (view.State.Writable?.Count ?? 0);
        if (added.Length == 0 && !addsWritable)
        {
            return slow is null
                ? null
                : OperationDecision.Hold(OperationGate.Serving, $"{slow.Name} has not answered a read yet");
        }

        OperationState state = view.State with
        {
            MustServe = [.. known, .. added],
            Blocked = BlockedEndpoints.Record(view, outdated),
            Writable = writable,
        };
        return view.Write(OperationStepKind.AnnotateOperation, "record the servers that serve in", state);
    }

    // A server that is down must serve as the others do when it is back.
    private static IEnumerable<string> MustServe(OperationView view, IEnumerable<ObservedPod> pods)
    {
        bool anyServes = view.Pets.Any(pod => ServingGate.ResultOf(view, pod) == ReadResult.Answered);
        return pods.Where(pod =>
                ServingGate.ResultOf(view, pod) == ReadResult.Answered
                || (anyServes && !pod.Ready && ServingGate.ResultOf(view, pod) != ReadResult.Throttled)
            )
            .Select(pod => view.NameOf(pod));
    }
}
