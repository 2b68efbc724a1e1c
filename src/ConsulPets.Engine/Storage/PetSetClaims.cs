using System.Globalization;
using System.Text.Json;

namespace ConsulPets.Engine.Storage;

/// <summary>The PersistentVolumeClaims of a pet set, even if the set no longer exists.</summary>
internal sealed class PetSetClaims(ClusterConnection cluster, string namespaceName, string setName)
{
    private readonly KubernetesApi api = cluster.Api;

    /// <summary>Returns the claims that a set of this name would use.</summary>
    public async Task<IReadOnlyList<JsonElement>> ListAsync(
        IReadOnlyList<string> templates,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> claims = await api.ListAsync(
            KubernetesResource.Claims,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        return
        [
            .. claims
                .Where(claim =>
                    templates.Any(template => PodNaming.ParseClaimOrdinal(claim.Name(), template, setName) is not null)
                )
                .OrderBy(KubernetesJson.Name, PodNameComparer.Instance),
        ];
    }

    /// <summary>
    /// Returns the set's Pods that have no controller, because their StatefulSet or DaemonSet was deleted without them.
    /// </summary>
    public async Task<IReadOnlyList<JsonElement>> ListOrphanedPodsAsync(
        IReadOnlyList<string> claims,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, string> selector = PetSetLabels.GetSelector(setName);
        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        IEnumerable<JsonElement> orphans = pods.Where(static pod =>
            WorkloadReader.FindOwnerUid(pod) is null && !pod.IsDeleting()
        );
        return [.. orphans.Where(pod => MountsAnyClaim(pod, claims) || selector.All(pod.Labels().Contains))];
    }

    /// <summary>
    /// Throws an exception if a Pod uses one of the claims. No command deletes the data of a running server because of
    /// a parameter.
    /// </summary>
    /// <exception cref="ConsulPetsException">VolumesInUse.</exception>
    public async Task CheckUnusedAsync(IReadOnlyList<string> claims, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> pods = await ListMountingPodsAsync(claims, cancellationToken);
        JsonElement[] runningPods = [.. pods.Where(static pod => !pod.IsDeleting())];
        if (
            runningPods.Any(IsOwnedBySet)
            && await api.FindInListAsync(KubernetesResource.StatefulSets, namespaceName, setName, cancellationToken)
                is null
        )
        {
            // Kubernetes is about to delete the Pods of a StatefulSet that is gone.
            runningPods = [.. runningPods.Where(pod => !IsOwnedBySet(pod))];
        }

        string[] podNames = [.. runningPods.Select(KubernetesJson.Name)];
        if (podNames.Length > 0)
        {
            string? otherPod = podNames.FirstOrDefault(name => PodNaming.ParseOrdinal(name, setName) is null);
            Advice advice = otherPod is null
                ? Advice.Run("To continue with these servers", $"New-ConsulPetSet {setName} -AdoptVolumes")
                    + Advice.Run(". To delete the servers", $"Remove-ConsulPetSet {setName}")
                : Advice.Run(
                    $"Stop {otherPod}, which is not a server, then retry. To see its owner",
                    $"kubectl describe pod {otherPod}"
                );
            throw new ConsulPetsException(
                ErrorId.VolumesInUse,
                $"Pods use the volumes of '{setName}', so the volumes cannot be deleted: "
                    + $"{string.Join(", ", podNames)}.",
                advice,
                $"{namespaceName}/{setName}"
            );
        }
    }

    /// <summary>Deletes claims that no Pod uses. Waits for Pods that are stopping.</summary>
    /// <exception cref="ConsulPetsException">VolumesInUse, WaitTimedOut.</exception>
    public async Task DeleteAsync(IReadOnlyList<string> claims, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (claims.Count == 0)
        {
            return;
        }

        await using ClusterEvents events = new ClusterEvents(cluster, namespaceName).Watch(
            KubernetesResource.Pods,
            null,
            null
        );
        string[] podNames = [];
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events }.WaitAsync(
            async () =>
            {
                await CheckUnusedAsync(claims, cancellationToken);
                IReadOnlyList<JsonElement> pods = await ListMountingPodsAsync(claims, cancellationToken);
                podNames = [.. pods.Select(KubernetesJson.Name)];
                return podNames.Length == 0 ? null : string.Join(", ", podNames);
            },
            remainingPods => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                FormattableString.Invariant(
                    $"These Pods still use the volumes after {timeout.TotalSeconds:0} seconds: {remainingPods}."
                ),
                Advice.Run(
                    "Run the command again when the Pods are gone. To see why they stay",
                    $"kubectl describe pod {podNames[0]}"
                ),
                remainingPods
            ),
            cancellationToken
        );
        foreach (string claim in claims)
        {
            await api.DeleteAsync(KubernetesResource.Claims, namespaceName, claim, null, cancellationToken);
        }
    }

    /// <summary>Waits until claims are deleted. Kubernetes keeps a claim while a Pod uses it.</summary>
    public async Task WaitUntilDeletedAsync(
        IReadOnlyList<string> claims,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (claims.Count == 0)
        {
            return;
        }

        await using ClusterEvents events = new ClusterEvents(cluster, namespaceName).Watch(
            KubernetesResource.Claims,
            null,
            null
        );
        string[] remainingClaims = [];
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events, OnWaiting = cluster.OnWaiting }.WaitAsync(
            async () =>
            {
                IReadOnlyList<JsonElement> liveClaims = await api.ListAsync(
                    KubernetesResource.Claims,
                    namespaceName,
                    null,
                    null,
                    cancellationToken
                );
                remainingClaims = [.. liveClaims.Select(KubernetesJson.Name).Intersect(claims)];
                return remainingClaims.Length == 0 ? null : string.Join(", ", remainingClaims);
            },
            claimNames => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Kubernetes has not deleted these PersistentVolumeClaims within {timeout.TotalSeconds:0} "
                        + $"seconds: {claimNames}."
                ),
                Advice.Run(
                    "To see the Pods and finalizers that hold a claim",
                    $"kubectl describe persistentvolumeclaim {remainingClaims[0]}"
                ),
                claimNames
            ),
            cancellationToken
        );
    }

    private async Task<IReadOnlyList<JsonElement>> ListMountingPodsAsync(
        IReadOnlyList<string> claims,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            namespaceName,
            null,
            null,
            cancellationToken
        );
        return
        [
            .. pods.Where(pod =>
                pod.Text("status", "phase") is not ("Succeeded" or "Failed") && MountsAnyClaim(pod, claims)
            ),
        ];
    }

    private bool IsOwnedBySet(JsonElement pod) =>
        pod.Owners().Any(owner => owner.Text("kind") == "StatefulSet" && owner.Text("name") == setName);

    private static bool MountsAnyClaim(JsonElement pod, IReadOnlyList<string> claims) =>
        pod.Items("spec", "volumes").Any(volume => claims.Contains(volume.Text("persistentVolumeClaim", "claimName")));
}
