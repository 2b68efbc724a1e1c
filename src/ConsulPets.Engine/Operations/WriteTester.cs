using System.Collections.Concurrent;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Tries writes on each server: once at the start, after its change, and when it becomes the leader.</summary>
internal sealed class WriteTester(ClusterConnection cluster)
{
    private static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<Identity, Attempt> known = new();

    /// <summary>Returns the results that still apply, by the UID of each Pod.</summary>
    public IReadOnlyDictionary<string, WriteTrial> For(OperationView view)
    {
        var trials = new Dictionary<string, WriteTrial>();
        foreach (ObservedPod pod in view.Pets)
        {
            if (Current(view, pod) is { } attempt)
            {
                trials[pod.Uid] = attempt.Trial with { Lasting = attempt.Last - attempt.First };
            }
        }

        return trials;
    }

    /// <returns>True if that took so long that the observation is outdated.</returns>
    public async Task<bool> TryAsync(OperationView view, CancellationToken cancellationToken)
    {
        long start = cluster.Clock.GetTimestamp();
        ObservedPod[] due = [.. view.Pets.Where(pod => IsDue(view, pod))];
        await Task.WhenAll(due.Where(view.IsLeader).Select(pod => TryAsync(view, pod, cancellationToken)));
        await Task.WhenAll(due.Where(pod => !view.IsLeader(pod)).Select(pod => TryAsync(view, pod, cancellationToken)));
        return cluster.Clock.GetElapsedTime(start) > Noticeable;
    }

    private async Task TryAsync(OperationView view, ObservedPod pod, CancellationToken cancellationToken)
    {
        Identity? leader = LeaderOf(view);
        WriteTrial? ofLeader = leader is null || view.IsLeader(pod) ? null : known.GetValueOrDefault(leader)?.Trial;

        // A follower would hold the request for seconds, and then return the leader's error.
        WriteTrial trial = ofLeader is { HasZeroRate: true, Lockout: null }
            ? new([.. ofLeader.Writes.Select(static write => write with { Result = WriteResult.Failed })])
            : await SendAsync(view, pod, cancellationToken);
        foreach (TriedWrite write in trial.Writes.Where(static write => write.Result != WriteResult.Works))
        {
            cluster.OnDetail?.Invoke($"{pod.Name}: cannot confirm writes to {write.Endpoint}: {write.Message}");
        }

        DateTimeOffset now = cluster.Clock.GetUtcNow();
        DateTimeOffset first = Current(view, pod)?.First ?? now;
        known[Identity.Of(pod)] = new(trial, leader, first, now);
    }

    // A write that fails at the start of an operation is never judged, so a single error must not decide that.
    private async Task<WriteTrial> SendAsync(OperationView view, ObservedPod pod, CancellationToken cancellationToken)
    {
        ConsulClient server = cluster.Agent(view.Workload, pod);
        WriteTrial trial = await server.TryWritesAsync(cancellationToken);
        if (!trial.CanRecover || view.Observation.State is not null)
        {
            return trial;
        }

        await Task.Delay(RetryInterval, cluster.Clock, cancellationToken);
        return await server.TryWritesAsync(cancellationToken);
    }

    private bool IsDue(OperationView view, ObservedPod pod)
    {
        if (!WriteGate.CanTry(view, pod))
        {
            return false;
        }

        if (Current(view, pod) is not { } attempt)
        {
            return true;
        }

        return cluster.Clock.GetUtcNow() - attempt.Last >= RetryInterval && WriteGate.NeedsRetry(view, pod);
    }

    private Attempt? Current(OperationView view, ObservedPod pod)
    {
        if (!known.TryGetValue(Identity.Of(pod), out Attempt? attempt))
        {
            return null;
        }

        // An error can have come from the previous leader, and a new leader applies limits that a follower does not.
        bool dependsOnLeader = attempt.Trial.CanRecover || view.IsLeader(pod);
        return dependsOnLeader && attempt.Leader != LeaderOf(view) ? null : attempt;
    }

    private static Identity? LeaderOf(OperationView view) =>
        view.Pets.Where(view.IsLeader).Select(Identity.Of).FirstOrDefault();

    /// <param name="Leader">Null if the leader was not a server of this set.</param>
    private sealed record Attempt(WriteTrial Trial, Identity? Leader, DateTimeOffset First, DateTimeOffset Last);

    // What changes when a server gets other settings.
    private sealed record Identity(string Uid, string Container, string? Revision, string? CompletedBy)
    {
        public static Identity Of(ObservedPod pod)
        {
            string? completedBy = pod.Changed is { IsComplete: true } change ? change.By : null;
            return new(pod.Uid, pod.ContainerId, pod.CompleteRevision, completedBy);
        }
    }
}
