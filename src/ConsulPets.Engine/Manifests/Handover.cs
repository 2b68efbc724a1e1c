using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Leaves a set that this module has created to the GitOps controller that has applied it since. Kubernetes deletes a
/// field only when its last owner drops it, so a field that Git deletes would stay while this module owns it too.
/// </summary>
internal sealed class Handover(ClusterConnection cluster, ObservedWorkload workload)
{
    private const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";
    private const int MostAttempts = 5;

    private static readonly string[] Template = ["f:spec", "f:template"];

    private readonly KubernetesApi api = cluster.Api;
    private readonly KubernetesResource resource = KubernetesResource.Of(workload.Kind);

    /// <summary>
    /// Returns the fields of the Pod template that Git does not have, and that the handover deletes. Null if there is
    /// nothing to hand over.
    /// </summary>
    public async Task<IReadOnlyList<string>?> PlanAsync(CancellationToken cancellationToken)
    {
        if (workload is { Controller: null } or { HasOperation: true })
        {
            return null;
        }

        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        if (Patch(live) is not { } patch)
        {
            return null;
        }

        // The API server fills the deleted defaults in again.
        patch["metadata"]!.AsObject().Remove("resourceVersion");
        JsonElement result = await api.TryOutMergeAsync(
            resource,
            workload.Namespace,
            workload.Name,
            patch,
            cancellationToken
        );
        string[] deleted =
        [
            .. FieldDifference
                .Between(JsonObject.Create(live.Template())!, JsonObject.Create(result.Template())!)
                .Select(static field => field.Path),
        ];
        if (deleted.Length > 0 && !workload.IsOnDelete)
        {
            cluster.OnRemark?.Invoke(
                $"These fields of the Pod template are not in Git: {Phrases.List(deleted)}. "
                    + "Update-ConsulPetSet deletes them only if the set has the update strategy OnDelete."
            );
            return null;
        }

        return deleted;
    }

    /// <summary>Hands the workload over last, so that an interrupted run is repeated.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The owners of a ConfigMap show who has changed a file, so they stay.
        PetSetObjects set = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        foreach (
            LiveObject item in set
                .Objects.SkipLast(1)
                .Where(static item => item.Resource.Kind != "ConfigMap" && IsShared(item.Json))
        )
        {
            await api.TryMergeAsync(
                item.Resource,
                workload.Namespace,
                item.Name,
                WithoutOwnApply(item.Json),
                cancellationToken
            );
        }

        for (
            int attempt = 0;
            attempt < MostAttempts && Patch(await cluster.GetAsync(workload, cancellationToken)) is { } patch;
            attempt++
        )
        {
            await new WorkloadWriter(cluster, workload).PatchAsync(patch, cancellationToken);
        }
    }

    /// <summary>
    /// Returns the patch that deletes from the Pod template what only this module owns, and gives up the rest. Null if
    /// it is too early.
    /// </summary>
    internal static JsonObject? Patch(JsonElement live)
    {
        if (!IsShared(live))
        {
            return null;
        }

        ILookup<bool, JsonNode> owners = Entries(live)
            .Where(static entry => entry.Find(["fieldsV1", .. Template]) is not null)
            .ToLookup(IsOurs, static entry =>
                (JsonNode)JsonObject.Create(entry.Find(["fieldsV1", .. Template])!.Value)!
            );
        JsonObject template = JsonObject.Create(live.Template())!.DeepClone().AsObject();
        JsonNode? applied = live.Annotations().GetValueOrDefault(LastApplied) is { } text
            ? ServerConfiguration.TryParse(text)?["spec"]?["template"]
            : null;
        foreach (JsonNode ours in owners[true])
        {
            Prune(template, ours.AsObject(), [.. owners[false]], applied);
        }

        StartGuard.Complete(template);
        JsonObject patch = WithoutOwnApply(live);
        patch["spec"] = new JsonObject
        {
            ["template"] = MergePatch.Between(JsonObject.Create(live.Template())!, template),
        };
        return patch;
    }

    // The controller has applied the whole object: on the server, or as kubectl does on the client.
    private static bool IsShared(JsonElement item) =>
        Entries(item).Any(IsOwnApply)
        && Entries(item)
            .Any(static entry =>
                (entry.Text("manager") == "kustomize-controller" || GitOpsReader.IsArgo(entry.Text("manager")))
                && (
                    entry.Text("operation") == "Apply"
                    || entry.Find("fieldsV1", "f:metadata", "f:annotations", $"f:{LastApplied}") is not null
                )
            );

    private static JsonObject WithoutOwnApply(JsonElement item) =>
        new FieldOwners(item).Patch(
            Entries(item).Where(static entry => !IsOwnApply(entry)).Select(static entry => JsonObject.Create(entry))
        );

    /// <param name="ours">The fields of the node that this module owns, in the format FieldsV1.</param>
    /// <param name="others">Those of the other owners.</param>
    /// <param name="applied">The same node in the last apply on the client.</param>
    private static void Prune(JsonNode node, JsonObject ours, JsonNode[] others, JsonNode? applied)
    {
        foreach ((string key, JsonNode? fields) in ours)
        {
            // A container needs its image. This module keeps a different one until Git has it.
            if (key == "f:image" || Child(node, key) is not { } child)
            {
                continue;
            }

            JsonNode[] shared = [.. others.Select(owner => owner[key]).OfType<JsonNode>()];
            JsonNode? same = Child(applied, key);
            if (shared.Length > 0 || same is not null)
            {
                Prune(child, fields!.AsObject(), shared, same);
            }
            else if (node is JsonArray list)
            {
                list.Remove(child);
            }
            else
            {
                node.AsObject().Remove(key[2..]);
            }
        }
    }

    // "f:name" is a field, and "k:{...}" is the item of a list with these values. A manifest can omit the default
    // protocol.
    private static JsonNode? Child(JsonNode? node, string key) =>
        (node, key) switch
        {
            (JsonObject map, ['f', ':', .. var name]) => map[name],
            (JsonArray list, ['k', ':', .. var values]) => list.FirstOrDefault(item =>
                JsonNode
                    .Parse(values)!
                    .AsObject()
                    .All(pair => $"{item?[pair.Key] ?? (pair.Key == "protocol" ? "TCP" : null)}" == $"{pair.Value}")
            ),
            _ => null,
        };

    private static IEnumerable<JsonElement> Entries(JsonElement item) => item.Items("metadata", "managedFields");

    private static bool IsOurs(JsonElement entry) => entry.Text("manager") == KubernetesApi.FieldManager;

    private static bool IsOwnApply(JsonElement entry) => IsOurs(entry) && entry.Text("operation") == "Apply";
}
