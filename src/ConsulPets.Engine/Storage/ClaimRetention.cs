using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Storage;

/// <summary>
/// Keeps the volumes of a StatefulSet that is deleted. If its <c>persistentVolumeClaimRetentionPolicy</c> is Delete,
/// the StatefulSet owns the claims, and Kubernetes deletes them with it. After a change to Retain, the controller
/// releases only the claims of running Pods, so the others are released here.
/// </summary>
internal static class ClaimRetention
{
    // Contains the user's policy, for a StatefulSet that is created again.
    private const string Annotation = "consulpets.io/claim-retention";
    private const string Policy = "persistentVolumeClaimRetentionPolicy";
    private static readonly TimeSpan ControllerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Makes the claims independent of their StatefulSet. Call it before each deletion of a StatefulSet whose volumes
    /// must stay.
    /// </summary>
    /// <exception cref="ConsulPetsException">WaitTimedOut.</exception>
    public static async Task ReleaseAsync(
        ClusterConnection cluster,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        await using ClusterEvents events = new ClusterEvents(cluster, namespaceName).Watch(
            KubernetesResource.StatefulSets,
            null,
            $"metadata.name={name}"
        );
        await new ClusterWaiter(cluster.Clock, ControllerTimeout) { Events = events }.WaitAsync(
            () => ReleaseNextAsync(cluster, namespaceName, name, cancellationToken),
            left => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                $"Kubernetes would delete the volumes of '{namespaceName}/{name}' with the StatefulSet, "
                    + $"and the retention policy could not be changed in time: {left}.",
                "Retry. If the error persists, check that the kube-controller-manager runs.",
                $"{namespaceName}/{name}"
            ),
            cancellationToken
        );
    }

    /// <summary>Restores the user's policy in the copy of a StatefulSet.</summary>
    public static void Restore(JsonObject set)
    {
        if (
            set["metadata"]!["annotations"] is not JsonObject annotations
            || (string?)annotations[Annotation] is not { } policy
        )
        {
            return;
        }

        annotations.Remove(Annotation);
        if (annotations.Count == 0)
        {
            set["metadata"]!.AsObject().Remove("annotations");
        }

        set["spec"]![Policy] = JsonNode.Parse(policy);
    }

    // Returns what is left to do.
    private static async Task<string?> ReleaseNextAsync(
        ClusterConnection cluster,
        string namespaceName,
        string name,
        CancellationToken cancellationToken
    )
    {
        if (
            await cluster.Api.FindAsync(KubernetesResource.StatefulSets, namespaceName, name, cancellationToken)
            is not { } set
        )
        {
            return null;
        }

        JsonElement? policy = set.Find("spec", Policy);
        bool isDeleting = policy?.Text("whenDeleted") == "Delete" || policy?.Text("whenScaled") == "Delete";
        if (isDeleting)
        {
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["resourceVersion"] = set.ResourceVersion(),
                    ["annotations"] = new JsonObject { [Annotation] = policy!.Value.GetRawText() },
                },
                ["spec"] = new JsonObject
                {
                    [Policy] = new JsonObject { ["whenDeleted"] = "Retain", ["whenScaled"] = "Retain" },
                },
            };
            await new WorkloadWriter(cluster, PetSetKind.StatefulSet, namespaceName, name).PatchWithoutRolloutAsync(
                patch,
                cancellationToken
            );
            return "its retention policy";
        }

        string[] templates = [.. set.Items("spec", "volumeClaimTemplates").Select(KubernetesJson.Name)];
        string uid = set.Uid();
        JsonElement[] owned =
        [
            .. (await new PetSetClaims(cluster, namespaceName, name).ListAsync(templates, cancellationToken)).Where(
                claim => claim.Owners().Any(IsOwner)
            ),
        ];

        // Before the controller has seen the new policy, it would take the claims back.
        bool isKnown = set.Number("status", "observedGeneration") >= set.Number("metadata", "generation");
        if (!isKnown && (owned.Length > 0 || set.Annotations().ContainsKey(Annotation)))
        {
            return "the controller has not seen the new retention policy";
        }

        foreach (JsonElement claim in owned)
        {
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["resourceVersion"] = claim.ResourceVersion(),
                    ["ownerReferences"] = new JsonArray([
                        .. claim
                            .Owners()
                            .Where(owner => !IsOwner(owner))
                            .Select(static owner => JsonObject.Create(owner)),
                    ]),
                },
            };
            await cluster.Api.TryMergeAsync(
                KubernetesResource.Claims,
                namespaceName,
                claim.Name(),
                patch,
                cancellationToken
            );
        }

        return owned.Length == 0 ? null : string.Join(", ", owned.Select(KubernetesJson.Name));

        // With the policy for removed servers, the owner is the Pod.
        bool IsOwner(JsonElement owner) => owner.Text("uid") == uid || owner.Text("kind") == "Pod";
    }
}
