using ConsulPets.Diagnostics;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>Finds out whether a pending revision is from a run of this module whose Helm has ended.</summary>
internal sealed class InterruptedHelm(ClusterConnection cluster, InstalledRelease release)
{
    /// <summary>Waits for a Helm on this computer, which outlives a command that is killed.</summary>
    /// <returns>The history afterward. If its newest revision is still pending, no Helm will complete it.</returns>
    /// <exception cref="ConsulPetsException">ReleaseIsPending.</exception>
    public async Task<ReleaseHistory> WaitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        ReleaseChange? change = release.UnfinishedChange;
        ReleaseHistory history = release.History;
        bool? hasEnded = null;
        if (change?.Helm is { } process)
        {
            var waiter = new ClusterWaiter(cluster.Clock, timeout)
            {
                OnWaiting = cluster.OnWaiting,
                PollInterval = static () => TimeSpan.FromMilliseconds(500),
            };
            await waiter.TryWaitAsync(
                () =>
                    Task.FromResult(
                        HelmProcess.HasEnded(process) is false ? "waiting for the Helm of an earlier run" : null
                    ),
                cancellationToken
            );
            hasEnded = HelmProcess.HasEnded(process);
            history = await history.ReadAgainAsync(cancellationToken);
        }

        ReleaseRevision revision = history.Newest;
        if (!revision.IsPending)
        {
            return history;
        }

        if (await history.FindOwnWriteAsync(change, cancellationToken) is not { } lastWrite)
        {
            throw PendingRevision.RefuseForeign(history.Name, revision).ToException(history.FullName);
        }

        TimeSpan remainingTime = PendingRevision.GetLatestEnd(change!, lastWrite) - cluster.Clock.GetUtcNow();
        if (hasEnded ?? remainingTime <= TimeSpan.Zero)
        {
            return history;
        }

        throw PendingRevision.RefuseRunning(history.Name, revision, remainingTime).ToException(history.FullName);
    }
}
