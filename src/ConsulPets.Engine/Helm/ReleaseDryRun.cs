using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Sends each write of Helm to the API server as a dry run. Helm's own dry run only renders the chart, so it misses
/// what the API server refuses.
/// </summary>
internal sealed partial class ReleaseDryRun(ClusterConnection cluster, InstalledRelease release, ReleaseTarget target)
{
    private const int MaxParallelRequests = 16;
    private const string HelmFieldManager = "helm";

    private readonly ResourceFinder resources = new(cluster.Api);
    private readonly ReleaseHistory history = release.History;

    /// <exception cref="ConsulPetsException">ManifestKindNotServed, ManifestInvalid, and others.</exception>
    public async Task<PlannedObject[]> RunAsync(CancellationToken cancellationToken)
    {
        PlannedObject[] objects = await ListAsync(cancellationToken);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = MaxParallelRequests,
            CancellationToken = cancellationToken,
        };
        await Parallel.ForAsync(0, objects.Length, options, async (index, token) =>
            objects[index] = await TryAsync(objects[index], token)
        );
        return objects;
    }

    private async Task<PlannedObject[]> ListAsync(CancellationToken cancellationToken)
    {
        // Most documents are the same in both revisions, and the definitions among them are long.
        string[] originalDocuments = target.Base.Manifest.Split(HelmRevision.Separator);
        string[] targetDocuments = target.Revision.Manifest.Split(HelmRevision.Separator);
        string[] failedDocuments = target.Failed?.Manifest.Split(HelmRevision.Separator) ?? [];
        Dictionary<string, JsonObject[]> parsedDocuments = originalDocuments
            .Union(targetDocuments)
            .Union(failedDocuments)
            .ToDictionary(static document => document, HelmRevision.ParseDocument);

        var objects = new Dictionary<(string, string, string?, string), PlannedObject>();
        foreach (JsonObject manifest in targetDocuments.SelectMany(document => parsedDocuments[document]))
        {
            await AddAsync(manifest, item => item with { Target = manifest });
        }

        foreach (JsonObject manifest in originalDocuments.SelectMany(document => parsedDocuments[document]))
        {
            await AddAsync(manifest, item => item with { Original = manifest });
        }

        foreach (JsonObject manifest in failedDocuments.SelectMany(document => parsedDocuments[document]))
        {
            // Helm can have failed because it could not create a definition.
            if (await LocateAsync(manifest, cancellationToken) is not null)
            {
                await AddAsync(manifest, item => item with { Failed = manifest });
            }
        }

        var hooks = new List<PlannedObject>();
        foreach (HelmHook hook in target.Hooks)
        {
            foreach (JsonObject manifest in HelmRevision.ParseDocument(hook.Manifest))
            {
                // The release can bring the definition of a hook's kind.
                if (await LocateAsync(manifest, cancellationToken) is { } item)
                {
                    hooks.Add(item with { Target = manifest, Hook = hook });
                }
            }
        }

        return [.. objects.Values, .. hooks];

        async Task AddAsync(JsonObject manifest, Func<PlannedObject, PlannedObject> complete)
        {
            PlannedObject item = await LocateAsync(manifest, cancellationToken)
                ?? throw ReleaseRules
                    .RefuseKind($"{manifest["apiVersion"]}", $"{manifest["kind"]}", manifest.Name())
                    .ToException(history.FullName);
            (string, string, string?, string) key = (item.Resource.Group, item.Kind, item.Namespace, item.Name);
            objects[key] = complete(objects.GetValueOrDefault(key, item));
        }
    }

    private async Task<PlannedObject?> LocateAsync(JsonObject manifest, CancellationToken cancellationToken)
    {
        KubernetesResource? resource = await resources.FindAsync(
            $"{manifest["apiVersion"]}",
            $"{manifest["kind"]}",
            cancellationToken
        );
        if (resource is null || manifest.Name().Length == 0)
        {
            return null;
        }

        string namespaceName = $"{manifest["metadata"]!["namespace"]}" is [_, ..] own ? own : history.Namespace;
        return new PlannedObject(resource, resource.IsNamespaced ? namespaceName : null, manifest.Name());
    }

    private async Task<PlannedObject> TryAsync(PlannedObject item, CancellationToken cancellationToken)
    {
        try
        {
            item = item with
            {
                Live = await cluster.Api.FindAsync(item.Resource, item.Namespace, item.Name, cancellationToken),
            };
            return item with { Result = await WriteAsync(item, cancellationToken) };
        }
        catch (ConsulPetsException exception)
            when (exception is { EndsCommand: false, Request: not null, ErrorId: not ErrorId.KubernetesBusy })
        {
            return item with { Refusal = exception };
        }
    }

    private async Task<JsonElement?> WriteAsync(PlannedObject item, CancellationToken cancellationToken)
    {
        if (item.IsDeleted)
        {
            await cluster.Api.DeleteAsync(
                item.Resource,
                item.Namespace,
                item.Name,
                null,
                cancellationToken,
                dryRun: true
            );
        }

        if (item.Target is null || item is { Hook: not null, Live: not null })
        {
            return null;
        }

        JsonObject manifest = CompleteManifest(item);
        if (item.Live is not { } live)
        {
            return await cluster.Api.DryRunCreateAsync(item.Resource, manifest, cancellationToken);
        }

        if (target.IsAppliedByServer)
        {
            return await ApplyAsync(item, manifest, cancellationToken);
        }

        JsonObject liveObject = JsonObject.Create(live)!;
        JsonObject patch = MergePatch.Between(liveObject, ThreeWayMerge.Apply(item.Original, manifest, liveObject));
        return patch.Count == 0
            ? live
            : await cluster.Api.DryRunMergeAsync(item.Resource, item.Namespace, item.Name, patch, cancellationToken);
    }

    private async Task<JsonElement> ApplyAsync(
        PlannedObject item,
        JsonObject manifest,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await SendAsync(target.ForcesConflicts);
        }
        catch (ConsulPetsException exception) when (IsResolvedFirst(item, exception))
        {
            return await SendAsync(force: true);
        }

        Task<JsonElement> SendAsync(bool force) =>
            cluster.Api.ApplyAsync(item.Resource, manifest, force, dryRun: true, cancellationToken, HelmFieldManager);
    }

    // Helm takes over what an earlier Helm has patched, and this module gives up its fields of the servers first.
    private bool IsResolvedFirst(PlannedObject item, ConsulPetsException exception)
    {
        if (exception is not { ErrorId: ErrorId.FieldConflict or ErrorId.OwnFieldConflict, Request: { } request })
        {
            return false;
        }

        bool isOfServers = item.Is(release.Servers) || item.Resource.Kind == KubernetesResource.ConfigMaps.Kind;
        return ConflictingManager()
            .Matches(request.Message)
            .All(manager =>
                manager.Value == HelmFieldManager || (isOfServers && manager.Value == KubernetesApi.FieldManager)
            );
    }

    // Adds what Helm adds to each object.
    private JsonObject CompleteManifest(PlannedObject item)
    {
        JsonObject manifest = item.Target!.DeepClone().AsObject();
        JsonObject metadata = manifest["metadata"]!.AsObject();
        metadata.Remove("creationTimestamp");
        metadata.Remove("namespace");
        if (item.Namespace is not null)
        {
            metadata["namespace"] = item.Namespace;
        }

        if (item.Hook is null)
        {
            metadata["labels"] ??= new JsonObject();
            metadata["labels"]![PetSetLabels.ManagedBy] = "Helm";
            metadata["annotations"] ??= new JsonObject();
            metadata["annotations"]!["meta.helm.sh/release-name"] = history.Name;
            metadata["annotations"]!["meta.helm.sh/release-namespace"] = history.Namespace;
        }

        // The volumes change before Helm runs, because a StatefulSet accepts no other size.
        if (
            item.Is(release.Servers)
            && item.Live is { } live
            && ServerVolumes.FindLargerSize(live, manifest) is not null
        )
        {
            ServerVolumes.KeepSize(live, manifest);
        }

        return manifest;
    }

    [GeneratedRegex("""(?<=conflicts? with ")[^"]+""", RegexOptions.CultureInvariant)]
    private static partial Regex ConflictingManager();
}
