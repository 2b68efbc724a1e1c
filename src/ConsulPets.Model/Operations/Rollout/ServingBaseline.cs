namespace ConsulPets.Operations;

/// <summary>
/// Records which servers serve before their change, so that the gates can require the same afterward.
/// </summary>
internal static class ServingBaseline
{
    // A server that does not respond is asked again after this time.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the servers that must serve after their change, for an operation that starts. It inherits those of the
    /// one that it replaces.
    /// </summary>
    public static IReadOnlyList<string>? Expected(OperationView view)
    {
        if (view.Observation.Reads is null)
        {
            return null;
        }

        IReadOnlyList<string> inheritedServers = view.Observation.State?.MustServe ?? [];
        return [.. FindServersThatMustServe(view, view.Pets).Union(inheritedServers)];
    }

    /// <summary>
    /// Returns the step that adds the outdated servers that have begun to serve since the start, or waits for a slow
    /// one.
    /// </summary>
    public static OperationDecision? Record(OperationView view, IReadOnlyList<ObservedPod> outdatedPods)
    {
        IReadOnlyList<string> recordedServers = view.State.MustServe ?? [];
        string[] newServers = [.. FindServersThatMustServe(view, outdatedPods).Except(recordedServers)];
        ObservedPod? slowPod = outdatedPods.FirstOrDefault(pod =>
            pod.Ready
            && !recordedServers.Contains(view.NameOf(pod))
            && view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.Silent } reads
            && reads.Duration < RetryDelay
        );
        IReadOnlyDictionary<string, IReadOnlyList<string>>? writableEndpoints = WriteGate.Record(view, outdatedPods);
        bool addsWritable = (writableEndpoints?.Count ?? 0) > (view.State.WritableEndpoints?.Count ?? 0);
        if (newServers.Length == 0 && !addsWritable)
        {
            return slowPod is null
                ? null
                : OperationDecision.Hold(OperationGate.Serving, $"{slowPod.Name} has not answered a read yet");
        }

        OperationState state = view.State with
        {
            MustServe = [.. recordedServers, .. newServers],
            BlockedEndpoints = BlockedEndpoints.Record(view, outdatedPods),
            WritableEndpoints = writableEndpoints,
        };
        return view.Write(OperationStepKind.AnnotateOperation, "record the servers that serve in", state);
    }

    // A server that is down must serve as the others do when it is back.
    private static IEnumerable<string> FindServersThatMustServe(OperationView view, IEnumerable<ObservedPod> pods)
    {
        bool anyServes = view.Pets.Any(pod => ServingGate.ResultOf(view, pod) == ReadResult.Answered);
        foreach (ObservedPod pod in pods)
        {
            ReadResult result = ServingGate.ResultOf(view, pod);
            bool isDown = !pod.Ready && result != ReadResult.Throttled;
            if (result == ReadResult.Answered || (anyServes && isDown))
            {
                yield return view.NameOf(pod);
            }
        }
    }
}
