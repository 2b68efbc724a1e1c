using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Manifests;

/// <summary>Compares a set with what its tool has applied last, and gives the fields back that this module has written.</summary>
internal sealed class SetSource(ClusterConnection cluster, ObservedWorkload workload)
{
    private const int MostAttempts = 5;
    private readonly KubernetesResource resource = KubernetesResource.Of(workload.Kind);

    /// <param name="template">The Pod template that an operation will write. Null for the present one.</param>
    /// <param name="replicas">The size that an operation will write. Null for the present one.</param>
    /// <returns>Null if no tool applies the set.</returns>
    public async Task<SourceDifferences?> CompareAsync(JsonElement? template, int? replicas, CancellationToken cancellationToken)
    {
        if (workload.Tool is null)
        {
            return null;
        }

        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        (JsonObject? released, JsonElement values) = await ReleaseAsync(cancellationToken);
        JsonObject source = released ?? WithoutOwnChanges(live);
        JsonObject next = JsonObject.Create(live)!;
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
        bool isOfChart = workload.TemplateLabels.GetValueOrDefault("chart") == "consul-helm";
        return new(workload.Tool, HelmValues.ToSet(differences, isOfChart, values), released is not null, Patch(live, source) is not null);
    }

    /// <summary>Lets the tool change all fields again, except for an image or a size that its source does not have.</summary>
    public async Task GiveBackAsync(CancellationToken cancellationToken)
    {
        if (workload.Tool is null)
        {
            return;
        }

        (JsonObject? released, _) = await ReleaseAsync(cancellationToken);
        foreach (string name in new TemplateReferences(await cluster.GetAsync(workload, cancellationToken)).ConfigMaps)
        {
            await WriteAsync(KubernetesResource.ConfigMaps, name, static map => ManagingTool.Of(map) is null ? null : new FieldOwners(map).GiveBack([]));
        }

        await WriteAsync(resource, workload.Name, live => Patch(live, released ?? WithoutOwnChanges(live)));

        // The controller writes the status at any time.
        async Task WriteAsync(KubernetesResource kind, string name, Func<JsonElement, JsonObject?> change)
        {
            for (int attempt = 0; attempt < MostAttempts; attempt++)
            {
                if (
                    await cluster.Api.FindAsync(kind, workload.Namespace, name, cancellationToken) is not { } item
                    || change(item) is not { } patch
                    || await cluster.Api.TryMergeAsync(kind, workload.Namespace, name, patch, cancellationToken)
                )
                {
                    return;
                }
            }
        }
    }

    // An unfinished operation needs its pause and its size.
    private static JsonObject? Patch(JsonElement live, JsonObject source)
    {
        JsonElement server = Server(live);
        (bool Differs, string[] Field)[] fields =
        [
            (source["spec"]!["replicas"]?.ToString() != live.Find("spec", "replicas")?.ToString(), FieldOwners.Replicas),
            (Server(JsonSerializer.SerializeToElement(source)).Text("image") != server.Text("image"), FieldOwners.Image(server.Text("name"))),
        ];
        return live.Find("metadata", "annotations", OperationAnnotation.Name) is not null
            ? null
            : new FieldOwners(live).GiveBack(fields.Where(static one => one.Differs).Select(static one => one.Field));
    }

    private static JsonElement Server(JsonElement set) => ConsulContainer.Find(set.Find("spec", "template", "spec") ?? default);

    // Without access to the source, the owners show what the tool has not applied.
    private static JsonObject WithoutOwnChanges(JsonElement live)
    {
        (JsonObject source, FieldOwners owners, string server) = (JsonObject.Create(live)!, new(live), Server(live).Text("name"));
        if (owners.IsOnlyOurs(FieldOwners.Replicas))
        {
            source["spec"]!["replicas"] = -1;
        }

        if (owners.IsOnlyOurs(FieldOwners.Image(server)))
        {
            source.ObjectsAt("spec.template.spec.containers[]").First(container => (string?)container["name"] == server)["image"] = "unknown:0";
        }

        return source;
    }

    // Helm stores each revision as compressed JSON (helm/helm, pkg/storage/driver/util.go). The next upgrade starts from the deployed one.
    private async Task<(JsonObject? Workload, JsonElement Values)> ReleaseAsync(CancellationToken cancellationToken)
    {
        try
        {
            IReadOnlyList<JsonElement> secrets = workload.Release is null
                ? []
                : await cluster.Api.ListAsync(
                    KubernetesResource.Secrets,
                    workload.Namespace,
                    $"owner=helm,name={workload.Release},status=deployed",
                    null,
                    cancellationToken
                );
            if (secrets is not [var secret] || ServerSecret.Entry(secret, "release") is not { } text)
            {
                return default;
            }

            using var json = new GZipStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
            JsonElement release = JsonSerializer.Deserialize<JsonElement>(json);
            JsonObject? found = release
                .Text("manifest")
                .Split("\n---\n")
                .Where(part => part.Contains($"\nkind: {resource.Kind}", StringComparison.Ordinal))
                .SelectMany(static part => ManifestConverter.Read(part, null))
                .FirstOrDefault(item => (string?)item["metadata"]?["name"] == workload.Name);
            return (found, release.Find("config") ?? default);
        }
        catch (Exception exception) when (exception is ConsulPetsException { EndsCommand: false } or FormatException or InvalidDataException or JsonException)
        {
            cluster.OnDetail?.Invoke($"cannot read the values of {workload.Tool}: {exception.Message}");
            return default;
        }
    }
}
