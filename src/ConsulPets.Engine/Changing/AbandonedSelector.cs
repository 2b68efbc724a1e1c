using System.Text.Json;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// Distinguishes the <see cref="TemporarySelector"/> of a running command from one that a killed command has left. It
/// only reads.
/// </summary>
internal sealed class AbandonedSelector(ClusterConnection cluster, ObservedWorkload workload)
{
    /// <summary>Returns whether a Service has a temporary selector that no command uses.</summary>
    public async Task<bool> ExistsInServiceAsync(string service, CancellationToken cancellationToken)
    {
        // The order of these reads matters. A command can restore the selector at any time, so the Service must be the
        // same before and after the others.
        ReadAhead.DiscardPrefetchedResponses();
        JsonElement? firstRead = await ReadAsync();
        if (firstRead is null || ServiceSelectors.FindTemporary(firstRead.Value) is null)
        {
            return false;
        }

        if (await CanBeInUseAsync(cancellationToken))
        {
            return false;
        }

        JsonElement? secondRead = await ReadAsync();
        return secondRead is not null && secondRead.Value.ResourceVersion() == firstRead.Value.ResourceVersion();

        Task<JsonElement?> ReadAsync() =>
            cluster.Api.FindInListAsync(KubernetesResource.Services, workload.Namespace, service, cancellationToken);
    }

    private async Task<bool> CanBeInUseAsync(CancellationToken cancellationToken)
    {
        ObservedWorkload currentWorkload = await cluster.Observer.ReadAgainAsync(workload, cancellationToken);
        if (!currentWorkload.HasOperation)
        {
            return false;
        }

        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(currentWorkload, cancellationToken);
        if (!pods.Any(static pod => pod.IsOutsideService))
        {
            return false;
        }

        // The reader role cannot read the Lease. The check Operation still reports the unfinished operation.
        bool? isHeld = await cluster.TryAsync<bool?>(
            "cannot read the Lease",
            async () => await IsLeaseHeldAsync(cancellationToken),
            ErrorId.KubernetesForbidden
        );
        return isHeld ?? true;
    }

    private async Task<bool> IsLeaseHeldAsync(CancellationToken cancellationToken)
    {
        if (await ReadAsync() is not { } lease || lease.Text("spec", "holderIdentity").Length == 0)
        {
            return false;
        }

        // The holder's clock can differ from this one, so only a renewal proves that the holder runs.
        var waiter = new ClusterWaiter(cluster.Clock, TimeSpan.FromSeconds(lease.Count("spec", "leaseDurationSeconds")))
        {
            PollInterval = static () => TimeSpan.FromSeconds(1),
        };
        string? timeoutReason = await waiter.TryWaitAsync(
            async () =>
            {
                JsonElement? currentLease = await ReadAsync();
                bool isUnchanged =
                    currentLease is not null && currentLease.Value.ResourceVersion() == lease.ResourceVersion();
                return isUnchanged ? "the Lease is not renewed" : null;
            },
            cancellationToken
        );
        return timeoutReason is null;

        Task<JsonElement?> ReadAsync() =>
            cluster.Api.FindAsync(
                KubernetesResource.Leases,
                workload.Namespace,
                OperationLease.GetName(workload),
                cancellationToken
            );
    }
}
