using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Checks the voters again just before a server stops, if the requests since their observation were slow.
/// Repeating the whole step would never end, because a slow webhook delays each attempt.
/// </summary>
internal sealed class StopPrecondition(
    ClusterConnection cluster,
    OperationObserver observer,
    OperationView decidedView,
    string server
)
{
    private readonly long observedAt = observer.VotersReadAt;

    public async Task<bool> HoldsAsync(CancellationToken cancellationToken)
    {
        if (Freshness.IsFresh(observedAt))
        {
            return true;
        }

        cluster.OnVerbose?.Invoke($"checking the voters again before {server} stops");
        (OperationObservation observation, _) = await observer.ReadSetAsync(decidedView.Workload, cancellationToken);
        return QuorumPreconditions.StillAllowsStop(
            decidedView,
            new OperationView(decidedView.Operation, observation),
            server
        );
    }
}
