using System.Globalization;
using System.Text.Json;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Creation;

// Carries out the plan of a removal.
internal sealed partial class PetSetRemover
{
    /// <param name="waits">
    /// Whether to wait until Kubernetes has deleted everything. Before it deletes volumes, the command always waits for
    /// the Pods.
    /// </param>
    public async Task RemoveAsync(RemovalPlan plan, bool waits, TimeSpan timeout, CancellationToken cancellationToken)
    {
        (string namespaceName, string name) = plan.Set;

        // Somebody can have deleted the claims while the prompt was open.
        await CheckDataLossAsync(plan, cancellationToken);
        if (plan.Backups is { } backups)
        {
            bool deletesAccount = plan.Targets.Any(static target =>
                target.Resource == KubernetesResource.ServiceAccounts
            );
            await BackupStopper.PauseAsync(api, namespaceName, backups, deletesAccount, cancellationToken);
        }

        if (plan.Observation is { } set)
        {
            await new RevokedTokenStore(cluster, set.Workload).HandOverAsync(set.Neighbors, cancellationToken);
        }

        if (plan is { PurgesVolumes: false, Workload: { } workload })
        {
            await new VolumeImages(cluster, namespaceName, name).RecordAsync(workload, cancellationToken);
            await new VolumeRecords(cluster, workload).SaveAsync(cancellationToken);
        }

        if (plan is { PurgesVolumes: false, Observation: { } observation })
        {
            await AgentRecorder.RecordAsync(cluster, observation, cancellationToken);
        }

        if (
            !plan.PurgesVolumes && plan.Targets.Any(static target => target.Resource == KubernetesResource.StatefulSets)
        )
        {
            await ClaimRetention.ReleaseAsync(cluster, namespaceName, name, cancellationToken);
        }

        foreach (RemovalTarget target in plan.Targets)
        {
            await api.DeleteAsync(
                target.Resource,
                namespaceName,
                target.Name,
                target.Uid,
                cancellationToken,
                plan.KeepsPods
            );
        }

        if (waits || plan.PurgesVolumes)
        {
            await WaitUntilDeletedAsync(plan, timeout, cancellationToken);
        }

        if (plan.PurgesVolumes)
        {
            var stopper = new BackupStopper(cluster, namespaceName, name);
            await cluster.RunOptionalAsync(stopper.RecordPurgeAsync, cancellationToken);
            var claims = new PetSetClaims(cluster, namespaceName, name);
            await claims.DeleteAsync(plan.Claims, timeout, cancellationToken);
            await claims.WaitUntilDeletedAsync(waits ? plan.Claims : [], timeout, cancellationToken);
        }
    }

    private async Task WaitUntilDeletedAsync(RemovalPlan plan, TimeSpan timeout, CancellationToken cancellationToken)
    {
        (string namespaceName, string name) = plan.Set;
        await using ClusterEvents events = new ClusterEvents(cluster, namespaceName)
            .Watch(KubernetesResource.StatefulSets, null, $"metadata.name={name}")
            .Watch(KubernetesResource.Pods, null, null);
        var waiter = new ClusterWaiter(cluster.Clock, timeout) { Events = events, OnWaiting = cluster.OnWaiting };
        await waiter.WaitAsync(
            () => FindRemainingObjectsAsync(plan, cancellationToken),
            CreateTimeoutError,
            cancellationToken
        );

        ConsulPetsException CreateTimeoutError(string remainingObjects) =>
            new(
                ErrorId.WaitTimedOut,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Kubernetes has not deleted {remainingObjects} of '{namespaceName}/{name}' within "
                        + $"{timeout.TotalSeconds:0} seconds."
                ),
                Advice.Run(
                    "Kubernetes continues the deletion. To see what is left",
                    $"kubectl get 'pods,statefulsets,daemonsets'"
                ),
                $"{namespaceName}/{name}"
            );
    }

    // Returns what Kubernetes has not deleted yet; null if everything is deleted.
    private async Task<string?> FindRemainingObjectsAsync(RemovalPlan plan, CancellationToken cancellationToken)
    {
        string namespaceName = plan.Set.Namespace;
        if (!plan.KeepsPods)
        {
            IReadOnlyList<JsonElement> pods = await api.ListAsync(
                KubernetesResource.Pods,
                namespaceName,
                null,
                null,
                cancellationToken
            );
            string[] remainingPods = [.. pods.Where(pod => IsRemovedByPlan(plan, pod)).Select(KubernetesJson.Name)];
            if (remainingPods.Length > 0)
            {
                return Phrases.NameObjects("Pod", remainingPods);
            }
        }

        foreach (RemovalTarget target in plan.Targets.Where(IsWorkload))
        {
            JsonElement? liveWorkload = await api.FindAsync(
                target.Resource,
                namespaceName,
                target.Name,
                cancellationToken
            );
            if (liveWorkload?.Uid() == target.Uid)
            {
                return $"the {target.Resource.Kind}";
            }
        }

        return null;
    }
}
