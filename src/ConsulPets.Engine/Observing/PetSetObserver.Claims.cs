using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <content>Reads the PersistentVolumeClaims of a set.</content>
internal sealed partial class PetSetObserver
{
    // The controller gives the labels of the set's selector to the claims that it creates. Those that a person created
    // may have none, so the names that are missing are looked up, and the next one. A list of all claims would be slow
    // in a large namespace.
    private async Task<IReadOnlyList<ObservedClaim>> ReadClaimsAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        if (workload.ClaimTemplates.Count == 0)
        {
            return [];
        }

        List<JsonElement> claims =
        [
            .. await cluster.Api.ListAsync(
                KubernetesResource.Claims,
                workload.Namespace,
                workload.Selector,
                null,
                cancellationToken
            ),
        ];
        HashSet<string> listedNames = [.. claims.Select(static claim => claim.Name())];
        foreach (string template in workload.ClaimTemplates)
        {
            for (int ordinal = workload.FirstOrdinal; ; ordinal++)
            {
                string name = FormattableString.Invariant($"{template}-{workload.Name}-{ordinal}");
                if (listedNames.Contains(name))
                {
                    continue;
                }

                JsonElement? claim = await cluster.Api.FindInListAsync(
                    KubernetesResource.Claims,
                    workload.Namespace,
                    name,
                    cancellationToken
                );
                if (claim is not null)
                {
                    claims.Add(claim.Value);
                }
                else if (!workload.IncludesOrdinal(ordinal))
                {
                    break;
                }
            }
        }

        return
        [
            .. claims
                .Select(claim => WorkloadReader.ParseClaim(claim, workload))
                .Where(static claim => claim.Ordinal is not null)
                .OrderBy(static claim => claim.Name, PodNameComparer.Instance),
        ];
    }

    // A set of one server can name its claim in the Pod template. Such a set works without the permission to read
    // claims.
    private async Task<IReadOnlyList<ObservedClaim>> ReadNamedClaimsAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        CancellationToken cancellationToken
    )
    {
        var claims = new List<ObservedClaim>();
        foreach (string name in pods.Select(static pod => pod.DataClaim).OfType<string>().Distinct())
        {
            JsonElement? claim = await cluster.TryAsync(
                $"cannot read the claim {name}",
                () =>
                    cluster.Api.FindInListAsync(KubernetesResource.Claims, workload.Namespace, name, cancellationToken),
                ErrorId.KubernetesForbidden
            );
            if (claim is { } json)
            {
                claims.Add(WorkloadReader.ParseClaim(json, workload));
            }
        }

        return claims;
    }
}
