namespace ConsulPets.Operations;

/// <summary>
/// Records which servers serve before their change, so that the preconditions can require the same afterward.
/// </summary>
internal static class ServingBaseline
{
    // A server that does not respond is asked again after this time.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the servers that must serve after their change, for an operation that starts. It inherits those of the
    /// one that it replaces.
    /// </summary>
    public static IReadOnlyList<string>? GetInitialServers(OperationView view)
    {
        if (view.Observation.Reads is null)
        {
            return null;
        }

        IReadOnlyList<string> inheritedServers = view.Observation.State?.MustServe ?? [];
        return [.. FindServersThatMustServe(view, view.Pods).Union(inheritedServers)];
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
            && !recordedServers.Contains(view.GetServerName(pod))
            && view.Observation.Reads?.GetValueOrDefault(pod.Uid) is { Result: ReadResult.NoResponse } reads
            && reads.Duration < RetryDelay
        );
        IReadOnlyDictionary<string, IReadOnlyList<string>>? writableEndpoints = WritePrecondition.GetBaseline(
            view,
            outdatedPods
        );
        bool addsWritable = (writableEndpoints?.Count ?? 0) > (view.State.WritableEndpoints?.Count ?? 0);
        if (newServers.Length == 0 && !addsWritable)
        {
            return slowPod is null
                ? null
                : OperationDecision.Wait(PreconditionKind.Serving, $"{slowPod.Name} has not answered a read yet");
        }

        OperationState state = view.State with
        {
            MustServe = [.. recordedServers, .. newServers],
            BlockedEndpoints = BlockedEndpoints.GetBaseline(view, outdatedPods),
            WritableEndpoints = writableEndpoints,
        };
        return view.PlanWrite(OperationStepKind.AnnotateOperation, "record the servers that serve in", state);
    }

    // A server that is down must serve as the others do when it is back.
    private static IEnumerable<string> FindServersThatMustServe(OperationView view, IEnumerable<ObservedPod> pods)
    {
        bool anyServes = view.Pods.Any(pod => ServingPrecondition.GetReadResult(view, pod) == ReadResult.Answered);
        foreach (ObservedPod pod in pods)
        {
            ReadResult result = ServingPrecondition.GetReadResult(view, pod);
            bool isDown = !pod.Ready && result != ReadResult.Throttled;
            if (result == ReadResult.Answered || (anyServes && isDown))
            {
                yield return view.GetServerName(pod);
            }
        }
    }
}
