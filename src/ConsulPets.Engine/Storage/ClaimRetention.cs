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
            waitReason => new ConsulPetsException(
                ErrorId.WaitTimedOut,
                $"Kubernetes would delete the volumes of '{namespaceName}/{name}' with the StatefulSet, "
                    + $"and the retention policy could not be changed in time: {waitReason}.",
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
        bool deletesClaims = policy?.Text("whenDeleted") == "Delete" || policy?.Text("whenScaled") == "Delete";
        if (deletesClaims)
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
        var setClaims = new PetSetClaims(cluster, namespaceName, name);
        IReadOnlyList<JsonElement> claims = await setClaims.ListAsync(templates, cancellationToken);
        JsonElement[] ownedClaims = [.. claims.Where(claim => claim.Owners().Any(IsSetOrPod))];

        // Before the controller has seen the new policy, it would take the claims back.
        long? observedGeneration = set.Number("status", "observedGeneration");
        long? generation = set.Number("metadata", "generation");
        bool isPolicyObserved =
            observedGeneration is not null && generation is not null && observedGeneration.Value >= generation.Value;
        if (!isPolicyObserved && (ownedClaims.Length > 0 || set.Annotations().ContainsKey(Annotation)))
        {
            return "the controller has not seen the new retention policy";
        }

        foreach (JsonElement claim in ownedClaims)
        {
            IEnumerable<JsonObject?> otherOwners = claim
                .Owners()
                .Where(owner => !IsSetOrPod(owner))
                .Select(static owner => JsonObject.Create(owner));
            var patch = new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["resourceVersion"] = claim.ResourceVersion(),
                    ["ownerReferences"] = new JsonArray([.. otherOwners]),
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

        return ownedClaims.Length == 0 ? null : string.Join(", ", ownedClaims.Select(KubernetesJson.Name));

        // With the policy for removed servers, the owner is the Pod.
        bool IsSetOrPod(JsonElement owner) => owner.Text("uid") == uid || owner.Text("kind") == "Pod";
    }
}
