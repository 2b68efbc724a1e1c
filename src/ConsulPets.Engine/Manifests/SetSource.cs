using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>
/// Compares a set with what its tool has applied last, and gives the fields back that this module has written.
/// </summary>
internal sealed class SetSource(ClusterConnection cluster, ObservedWorkload workload)
{
    private const int MostAttempts = 5;
    private readonly KubernetesResource resource = KubernetesResource.Of(workload.Kind);

    /// <summary>
    /// Whether an image or a size that this module has written counts as a difference if the source is not readable.
    /// </summary>
    public bool Guesses { get; init; }

    /// <param name="template">The Pod template that an operation will write. Null for the present one.</param>
    /// <param name="replicas">The size that an operation will write. Null for the present one.</param>
    /// <returns>Null if no tool applies the set.</returns>
    public async Task<SourceDifferences?> CompareAsync(
        JsonElement? template,
        int? replicas,
        CancellationToken cancellationToken
    )
    {
        if (workload.Tool is null)
        {
            return null;
        }

        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        (JsonObject? released, JsonElement values) = await ReleaseAsync(cancellationToken);
        JsonObject source = released ?? (Guesses ? WithoutOwnChanges(live) : JsonObject.Create(live)!);
        JsonObject next = JsonObject.Create(live)!;
        foreach (JsonObject set in (JsonObject[])[source, next])
        {
            // The state of an operation can be unreadable. A comparison would accept any class where the source names
            // none.
            set["metadata"]!.AsObject().Remove("annotations");
            foreach (JsonObject claim in set.ObjectsAt("spec.volumeClaimTemplates[].spec"))
            {
                claim["storageClassName"] ??= "null";
            }
        }

        next["spec"]!["template"] = JsonObject.Create(template ?? live.GetProperty("spec").GetProperty("template"));
        if (replicas is not null)
        {
            next["spec"]!["replicas"] = replicas;
        }

        IEnumerable<ConsulPetSetDifference> differences = ObjectDifferences.Between(
            (workload.Namespace, workload.Name),
            resource,
            JsonSerializer.SerializeToElement(next),
            source
        );
        bool isOfChart = workload.IsOfChart;
        return new(
            workload.Tool,
            HelmValues.ToSet(differences, Server(live).Text("name"), isOfChart, values),
            released is not null,
            Patch(live, released) is not null
        )
        {
            IsOfChart = isOfChart,
        };
    }

    /// <summary>
    /// Lets the tool change all fields again, except for an image or a size that its source does not have.
    /// </summary>
    public async Task GiveBackAsync(CancellationToken cancellationToken)
    {
        if (workload.Tool is null)
        {
            return;
        }

        try
        {
            (JsonObject? released, _) = await ReleaseAsync(cancellationToken);
            await WriteAsync(resource, workload.Name, live => Patch(live, released));

            // A GitOps controller takes fields by force, and the owners of a file show whether it has changed.
            bool isForced = workload.Controller is { Kind: not GitOpsController.HelmRelease };
            foreach (
                string name in isForced
                    ? []
                    : new TemplateReferences(await cluster.GetAsync(workload, cancellationToken)).ConfigMaps
            )
            {
                await WriteAsync(KubernetesResource.ConfigMaps, name, static map =>
                    ManagingTool.Of(map) is null ? null : new FieldOwners(map).GiveBack([])
                );
            }
        }
        catch (ConsulPetsException exception)
        {
            cluster.OnWarning?.Invoke(
                $"The next update of {workload.Tool} can fail, because ConsulPets still owns fields of the set. "
                    + $"{exception.Message}"
            );
        }

        // The controller writes the status at any time.
        async Task WriteAsync(KubernetesResource kind, string name, Func<JsonElement, JsonObject?> change)
        {
            for (int attempt = 0; attempt < MostAttempts; attempt++)
            {
                if (
                    await cluster.Api.FindAsync(kind, workload.Namespace, name, cancellationToken) is not { } item
                    || change(item) is not { } patch
                    || await SendAsync(kind, name, patch)
                )
                {
                    return;
                }
            }
        }

        Task<bool> SendAsync(KubernetesResource kind, string name, JsonObject patch) =>
            kind == resource
                ? new WorkloadWriter(cluster, workload).PatchAsync(patch, cancellationToken)
                : cluster.Api.TryMergeAsync(kind, workload.Namespace, name, patch, cancellationToken);
    }

    // The image and the size stay with this module until the tool's source has the same value. The conflict keeps the
    // tool from reverting them. An unfinished operation needs its pause and its size. But a tool that pauses rollouts
    // itself must be able to correct one that failed, and each tool must be able to follow a rollback.
    private JsonObject? Patch(JsonElement live, JsonObject? released)
    {
        JsonObject source = released ?? WithoutOwnChanges(live);
        JsonElement server = Server(live);
        (bool Differs, string[] Field)[] fields =
        [
            (
                source["spec"]!["replicas"]?.ToString() != live.Find("spec", "replicas")?.ToString(),
                FieldOwners.Replicas
            ),
            (
                Server(JsonSerializer.SerializeToElement(source)).Text("image") != server.Text("image"),
                FieldOwners.Image(server.Text("name"))
            ),
        ];
        return
            WorkloadReader.Workload(live, workload.Kind)
                is {
                    HasOperation: true,
                    Operation: not ({ TemplateHash: not null, Borrowed.Partition: > 0 } or { Kind: OperationKind.Undo })
                }
            ? null
            : new FieldOwners(live).GiveBack(fields.Where(static one => one.Differs).Select(static one => one.Field));
    }

    private static JsonElement Server(JsonElement set) => ConsulContainer.Find(set.PodSpec());

    // Without access to the source, the owners show what the tool has not applied.
    private static JsonObject WithoutOwnChanges(JsonElement live)
    {
        (JsonObject source, FieldOwners owners, string server) = (
            JsonObject.Create(live)!,
            new(live),
            Server(live).Text("name")
        );
        if (owners.IsOnlyOurs(FieldOwners.Replicas))
        {
            source["spec"]!["replicas"] = -1;
        }

        if (owners.IsOnlyOurs(FieldOwners.Image(server)))
        {
            source
                .ObjectsAt("spec.template.spec.containers[]")
                .First(container => (string?)container["name"] == server)["image"] = "unknown:0";
        }

        return source;
    }

    private async Task<(JsonObject? Workload, JsonElement Values)> ReleaseAsync(CancellationToken cancellationToken) =>
        await HelmRevision.ListAsync(cluster, workload, onlyDeployed: true, cancellationToken) is [var deployed]
            ? (deployed.Find(resource.Kind, workload.Name), deployed.Values)
            : default;
}
