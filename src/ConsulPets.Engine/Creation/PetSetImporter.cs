using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Takes over a set that Helm or a person created, without restarting a Pod. An interrupted import continues when it is
/// run again.
/// </summary>
internal sealed class PetSetImporter(ClusterConnection cluster)
{
    private readonly KubernetesApi api = cluster.Api;

    public async Task<ImportChanges> PlanAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        PetSetObjects set = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        ImportChanges changes = ImportChanges.Of(set, await TokenSecretAsync(workload, cancellationToken));
        if (
            changes.Budget is { } budget
            && await ClusterSelectorAsync(workload, cancellationToken) is { Requirements: [var distinct] } selector
        )
        {
            budget["spec"]!["selector"] = new JsonObject
            {
                ["matchLabels"] = PetSetLabels.Json(selector.Labels),
                ["matchExpressions"] = JsonSerializer.SerializeToNode(
                    new[]
                    {
                        new
                        {
                            key = distinct.Key,
                            @operator = distinct.Operator,
                            values = distinct.Values,
                        },
                    }
                ),
            };
        }

        foreach (ImportedObject item in changes.Objects)
        {
            CheckTemplate(item.Live, await WriteAsync(item, dryRun: true, cancellationToken));
        }

        return changes;
    }

    public async Task ImportAsync(ObservedWorkload workload, ImportChanges changes, CancellationToken cancellationToken)
    {
        if (changes.IsDone)
        {
            return;
        }

        var runner = new StepRunner(cluster, workload, "The import of");
        await runner.RunAsync(running => WriteAsync(workload, changes, running), cancellationToken);
    }

    private async Task WriteAsync(ObservedWorkload workload, ImportChanges changes, CancellationToken cancellationToken)
    {
        foreach (ImportedObject item in changes.Objects)
        {
            // A webhook can have appeared since the plan.
            bool isWorkload = item.Live.Resource == KubernetesResource.Of(workload.Kind);
            if (isWorkload)
            {
                CheckTemplate(item.Live, await WriteAsync(item, dryRun: true, cancellationToken));
            }

            JsonElement written = await WriteAsync(item, dryRun: false, cancellationToken);
            if (isWorkload)
            {
                await new WorkloadWriter(cluster, workload).VerifyAsync(item.Live.Json, written);
            }

            if (item.Desired is not null)
            {
                await RemovePreviousManagersAsync(item.Live, written, cancellationToken);
            }

            cluster.OnDetail?.Invoke($"imported {item.Live.Resource.Kind} {item.Live.Name}");
        }

        if (changes.Budget is { } budget)
        {
            if (await api.DisruptionBudgetsAsync(cancellationToken) is { } resource)
            {
                budget["apiVersion"] = resource.ApiVersion;
                await api.ApplyAsync(resource, budget, force: false, dryRun: false, cancellationToken);
            }
        }
    }

    // One budget protects all sets of a Consul cluster. Kubernetes evicts no Pod with two budgets, so it omits the sets
    // that have one.
    private async Task<LabelSelector?> ClusterSelectorAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        List<IReadOnlyDictionary<string, string>> pods = [workload.SelectedLabels];
        foreach (
            (ObservedWorkload other, _) in await new NeighborFinder(cluster).FindAsync(workload, cancellationToken)
        )
        {
            if (
                other.Kind == PetSetKind.StatefulSet
                && other.Namespace == workload.Namespace
                && !(
                    await new PetSetObjectReader(cluster).ReadAsync(other, withSecrets: false, cancellationToken)
                ).HasBudget
            )
            {
                pods.Add(other.SelectedLabels);
            }
        }

        return pods.Count == 1 ? null : LabelSelector.ForAll(pods);
    }

    // The annotation does not name the entry, so only a Secret with the default entry can have one.
    private async Task<string?> TokenSecretAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        workload is { TokenSecret: null, Credentials.Token: { Key: SecretNames.TokenEntry } reference }
        && await new PetSetCredentials(api, workload).TokenAsync(cancellationToken) is not null
            ? reference.Name
            : null;

    // The write fails if the object has changed since it was read.
    private async Task<JsonElement> WriteAsync(ImportedObject item, bool dryRun, CancellationToken cancellationToken)
    {
        string place = item.Live.Json.Namespace();
        string version = item.Live.Json.ResourceVersion();
        if (item.Desired is { } desired)
        {
            var manifest = (JsonObject)desired.DeepClone();
            manifest["metadata"]!["namespace"] = place;
            manifest["metadata"]!["resourceVersion"] = version;
            return await api.ApplyAsync(item.Live.Resource, manifest, force: true, dryRun, cancellationToken);
        }

        if (dryRun)
        {
            return await api.TryOutMergeAsync(
                item.Live.Resource,
                place,
                item.Live.Name,
                item.Patch!,
                cancellationToken
            );
        }

        var patch = (JsonObject)item.Patch!.DeepClone();
        patch["metadata"]!["resourceVersion"] = version;
        return await api.MergeAsync(item.Live.Resource, place, item.Live.Name, patch, dryRun: false, cancellationToken)
            ?? throw Changed(item.Live);
    }

    // Kubernetes removes a field only if every manager omits it, so the previous tool's record would keep each field.
    // kubectl removes the record too when it changes to server-side apply (k8s.io/client-go, util/csaupgrade). The
    // annotation last-applied-configuration stays for users who continue with kubectl.
    private async Task RemovePreviousManagersAsync(
        LiveObject live,
        JsonElement written,
        CancellationToken cancellationToken
    )
    {
        string[] previous = [.. ImportChanges.OtherManagers(written).Select(static entry => entry.GetRawText())];
        if (previous.Length == 0)
        {
            return;
        }

        JsonObject patch = new FieldOwners(written).Patch(
            written
                .Items("metadata", "managedFields")
                .Select(static entry => entry.GetRawText())
                .Except(previous)
                .Select(static entry => JsonNode.Parse(entry))
        );
        if (!await api.TryMergeAsync(live.Resource, live.Json.Namespace(), live.Name, patch, cancellationToken))
        {
            throw Changed(live);
        }
    }

    // A changed template would replace every Pod without regard to quorum.
    private static void CheckTemplate(LiveObject live, JsonElement result)
    {
        if (
            live.Json.Find("spec", "template") is { } template
            && !JsonNode.DeepEquals(
                JsonNode.Parse(template.GetRawText()),
                JsonNode.Parse(result.Find("spec", "template")?.GetRawText() ?? "null")
            )
        )
        {
            throw new ConsulPetsException(
                ErrorId.ImportWouldRestart,
                $"Importing the {live.Resource.Kind} '{live.Name}' would change its Pod template, "
                    + "and Kubernetes would replace every Pod.",
                Advice.Run(
                    "Find out what changes the template, for example an admission webhook. To compare",
                    $"Compare-ConsulPetSet"
                ),
                live.Name
            );
        }
    }

    private static ConsulPetsException Changed(LiveObject live) =>
        new(
            ErrorId.ImportInterrupted,
            $"The {live.Resource.Kind} '{live.Name}' changed while the command ran.",
            "Run the command again. It continues where it stopped.",
            live.Name
        );
}
