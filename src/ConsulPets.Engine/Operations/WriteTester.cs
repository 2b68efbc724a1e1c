using System.Collections.Concurrent;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Tries writes on each server: once at the start, after its change, and when it becomes the leader.</summary>
internal sealed class WriteTester(ClusterConnection cluster)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<ServerIdentity, Attempt> attempts = new();

    /// <summary>Returns the results that still apply, by the UID of each Pod.</summary>
    public IReadOnlyDictionary<string, WriteProbeResult> GetResults(OperationView view)
    {
        var probes = new Dictionary<string, WriteProbeResult>();
        foreach (ObservedPod pod in view.Pods)
        {
            if (FindValidAttempt(view, pod) is { } attempt)
            {
                probes[pod.Uid] = attempt.Probe with { Duration = attempt.LastTime - attempt.FirstTime };
            }
        }

        return probes;
    }

    public async Task ProbeAsync(OperationView view, CancellationToken cancellationToken)
    {
        ObservedPod[] podsToProbe = [.. view.Pods.Where(pod => NeedsProbe(view, pod))];
        IEnumerable<ObservedPod> leaders = podsToProbe.Where(view.IsLeader);
        await Task.WhenAll(leaders.Select(pod => ProbeServerAsync(view, pod, cancellationToken)));

        IEnumerable<ObservedPod> followers = podsToProbe.Where(pod => !view.IsLeader(pod));
        await Task.WhenAll(followers.Select(pod => ProbeServerAsync(view, pod, cancellationToken)));
    }

    private async Task ProbeServerAsync(OperationView view, ObservedPod pod, CancellationToken cancellationToken)
    {
        ServerIdentity? leader = FindLeader(view);
        WriteProbeResult? leaderProbe = null;
        if (leader is not null && !view.IsLeader(pod))
        {
            leaderProbe = attempts.GetValueOrDefault(leader)?.Probe;
        }

        WriteProbeResult probe;
        if (leaderProbe is { HasZeroRate: true, Lockout: null })
        {
            // A follower would hold the request for seconds, and then return the leader's error.
            probe = new WriteProbeResult([
                .. leaderProbe.Writes.Select(static write => write with { Result = WriteResult.Failed }),
            ]);
        }
        else
        {
            probe = await SendAsync(view, pod, cancellationToken);
        }

        foreach (ProbedWrite write in probe.Writes.Where(static write => write.Result != WriteResult.Works))
        {
            cluster.OnVerbose?.Invoke($"{pod.Name}: cannot confirm writes to {write.Endpoint}: {write.Message}");
        }

        DateTimeOffset now = cluster.Clock.GetUtcNow();
        DateTimeOffset firstTime = FindValidAttempt(view, pod)?.FirstTime ?? now;
        attempts[ServerIdentity.FromPod(pod)] = new Attempt(probe, leader, firstTime, now);
    }

    // A write that fails at the start of an operation is ignored from then on, so it must fail twice.
    private async Task<WriteProbeResult> SendAsync(
        OperationView view,
        ObservedPod pod,
        CancellationToken cancellationToken
    )
    {
        ConsulClient server = cluster.Agent(view.Workload, pod);
        WriteProbeResult probe = await server.ProbeWritesAsync(cancellationToken);
        if (!probe.CanRecover || view.Observation.State is not null)
        {
            return probe;
        }

        await Task.Delay(RetryInterval, cluster.Clock, cancellationToken);
        return await server.ProbeWritesAsync(cancellationToken);
    }

    private bool NeedsProbe(OperationView view, ObservedPod pod)
    {
        if (!WritePrecondition.CanProbe(view, pod))
        {
            return false;
        }

        if (FindValidAttempt(view, pod) is not { } attempt)
        {
            return true;
        }

        return cluster.Clock.GetUtcNow() - attempt.LastTime >= RetryInterval && WritePrecondition.NeedsRetry(view, pod);
    }

    private Attempt? FindValidAttempt(OperationView view, ObservedPod pod)
    {
        if (!attempts.TryGetValue(ServerIdentity.FromPod(pod), out Attempt? attempt))
        {
            return null;
        }

        // An error can have come from the previous leader, and a new leader applies limits that a follower does not.
        bool dependsOnLeader = attempt.Probe.CanRecover || view.IsLeader(pod);
        return dependsOnLeader && attempt.Leader != FindLeader(view) ? null : attempt;
    }

    private static ServerIdentity? FindLeader(OperationView view) =>
        view.Pods.Where(view.IsLeader).Select(ServerIdentity.FromPod).FirstOrDefault();

    /// <param name="Leader">Null if the leader was not a server of this set.</param>
    private sealed record Attempt(
        WriteProbeResult Probe,
        ServerIdentity? Leader,
        DateTimeOffset FirstTime,
        DateTimeOffset LastTime
    );

    // What changes when a server gets other settings.
    private sealed record ServerIdentity(string Uid, string Container, string? Revision, string? CompletedBy)
    {
        public static ServerIdentity FromPod(ObservedPod pod)
        {
            string? completedBy = pod.LastInPlaceChange is { IsComplete: true } change ? change.ChangedBy : null;
            return new(pod.Uid, pod.ContainerId, pod.CompleteRevision, completedBy);
        }
    }
}
