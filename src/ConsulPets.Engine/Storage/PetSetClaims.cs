using System.Globalization;
using System.Text.Json;

namespace ConsulPets.Engine.Storage;

/// <summary>The PersistentVolumeClaims of a pet set, even if the set no longer exists.</summary>
internal sealed class PetSetClaims(ClusterConnection cluster, string namespaceName, string set)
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
                    templates.Any(template => PetName.ClaimOrdinal(claim.Name(), template, set) is not null)
                )
                .OrderBy(KubernetesJson.Name, PetNameOrder.Instance),
        ];
    }

    /// <summary>
    /// Returns the set's Pods that have no controller, because their StatefulSet or DaemonSet was deleted without them.
    /// </summary>
    public async Task<IReadOnlyList<JsonElement>> OrphansAsync(
        IReadOnlyList<string> claims,
        CancellationToken cancellationToken
    )
    {
        Dictionary<string, string> selector = PetSetLabels.Selector(set);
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
                WorkloadReader.OwnerUid(pod) is null
                && !pod.IsDeleting()
                && (Uses(pod, claims) || selector.All(pod.Labels().Contains))
            ),
        ];
    }

    /// <summary>
    /// Throws an exception if a Pod uses one of the claims. No command deletes the data of a running server because of
    /// a parameter.
    /// </summary>
    /// <exception cref="ConsulPetsException">VolumesInUse.</exception>
    public async Task CheckUnusedAsync(IReadOnlyList<string> claims, CancellationToken cancellationToken)
    {
        JsonElement[] running =
        [
            .. (await UsersAsync(claims, cancellationToken)).Where(static pod => !pod.IsDeleting()),
        ];
        if (
            running.Any(IsOwned)
            && await api.FindInListAsync(KubernetesResource.StatefulSets, namespaceName, set, cancellationToken) is null
        )
        {
            // Kubernetes is about to delete the Pods of a StatefulSet that is gone.
            running = [.. running.Where(pod => !IsOwned(pod))];
        }

        string[] users = [.. running.Select(KubernetesJson.Name)];
        if (users.Length > 0)
        {
            throw new ConsulPetsException(
                ErrorId.VolumesInUse,
                $"Pods use the volumes of '{set}', so the volumes cannot be deleted: {string.Join(", ", users)}.",
                Advice.Run("To continue with these servers", $"New-ConsulPetSet {set} -AdoptVolumes")
                    + Advice.Run(". To delete the servers", $"Remove-ConsulPetSet {set}"),
                $"{namespaceName}/{set}"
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
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events }.WaitAsync(
            async () =>
            {
                await CheckUnusedAsync(claims, cancellationToken);
                string[] users = [.. (await UsersAsync(claims, cancellationToken)).Select(KubernetesJson.Name)];
                return users.Length == 0 ? null : string.Join(", ", users);
            },
            left => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                FormattableString.Invariant(
                    $"These Pods still use the volumes after {timeout.TotalSeconds:0} seconds: {left}."
                ),
                "Wait until Kubernetes has deleted the Pods, then run the command again.",
                left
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
        await new ClusterWaiter(cluster.Clock, timeout) { Events = events, OnWaiting = cluster.OnWaiting }.WaitAsync(
            async () =>
            {
                IReadOnlyList<JsonElement> present = await api.ListAsync(
                    KubernetesResource.Claims,
                    namespaceName,
                    null,
                    null,
                    cancellationToken
                );
                string[] left = [.. present.Select(KubernetesJson.Name).Intersect(claims)];
                return left.Length == 0 ? null : string.Join(", ", left);
            },
            left => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Kubernetes has not deleted these volumes within {timeout.TotalSeconds:0} seconds, "
                        + $"because Pods use them: {left}."
                ),
                "Delete the Pods that use the volumes, then run the command again.",
                left
            ),
            cancellationToken
        );
    }

    private async Task<IReadOnlyList<JsonElement>> UsersAsync(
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
            .. pods.Where(pod => pod.Text("status", "phase") is not ("Succeeded" or "Failed") && Uses(pod, claims)),
        ];
    }

    private bool IsOwned(JsonElement pod) =>
        pod.Owners().Any(owner => owner.Text("kind") == "StatefulSet" && owner.Text("name") == set);

    private static bool Uses(JsonElement pod, IReadOnlyList<string> claims) =>
        pod.Items("spec", "volumes").Any(volume => claims.Contains(volume.Text("persistentVolumeClaim", "claimName")));
}
