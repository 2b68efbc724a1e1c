namespace ConsulPets.Operations;

/// <summary>
/// Decides whether Consul can restart inside its Pod. On SIGINT, a server stops without leaving, and the kubelet starts
/// it again with the Pod's present image. It keeps its address and its vote, so it is unavailable for seconds.
/// </summary>
internal static class InPlaceRules
{
    // The kubelet doubles its delay with each restart, from 10 s on, until a container has run for 10 minutes or gets
    // another image.
    private const int MostRestarts = 3;
    private static readonly TimeSpan BackOffReset = TimeSpan.FromMinutes(10);

    /// <summary>Returns why a server needs a new Pod. Null if it can restart in place.</summary>
    /// <param name="handsOver">Whether the server is about to transfer leadership.</param>
    public static string? Obstacle(OperationView view, ObservedPod pod, bool handsOver = false) =>
        pod switch
        {
            _ when view.State.ReplacesPods => "the rollout started with -ReplacePods",
            { Running: false } => "its container does not run",
            _ when pod.Restarted?.Container == pod.ContainerId => "Consul did not stop on SIGINT",
            _ when view.UpdateOf(pod) is null => "it has not responded",
            _ when view.UpdateOf(pod) is { Way: ChangeWay.NewPod } update => update.Reason,
            _ when !view.IsHealthyInRole(pod) => "it is not a healthy voter",
            { Restarts: >= MostRestarts }
                when view.Set.Taken - pod.LastStopped < BackOffReset && !view.UpdateOf(pod)!.ChangesImage =>
                "the kubelet would delay another restart",
            _ when view.IsOnlyServer => null,
            _ when AllowedWriters.ChangeLocksOut(view) =>
                "the changed servers refuse this command's writes to Autopilot",
            _ when !view.IsGuarded(pod) && ObstacleWithoutGuard(view, pod) is { } obstacle => obstacle,
            _ when view.ToleranceWithout(pod) < 0 => "the other servers keep quorum only if this server leaves Raft",
            _ when view.IsLeader(pod) && !handsOver => "it cannot transfer leadership",
            _ => null,
        };

    // A server that has left joins only after its start. One that has stayed drops the writes that it has missed, and
    // serves sidecars without them.
    private static string? ObstacleWithoutGuard(OperationView view, ObservedPod pod) =>
        view.Observation.Data switch
        {
            { LacksMemory: true } => "the servers lack the memory to compare their data",
            { Obstacle: { } problem } => $"its data cannot be verified after a restart in place ({problem})",
            { MeshIsChanging: true } when pod.KeepsData && view.Observation.LeavesOnTerminate == true =>
                "the service mesh is changing, and the server has no start guard",
            _ => null,
        };
}
