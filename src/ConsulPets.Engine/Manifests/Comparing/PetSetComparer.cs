using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Manifests;

/// <summary>An object of a manifest.</summary>
/// <param name="Original">The object before its conversion; null if unknown.</param>
internal sealed record DesiredObject(JsonObject Converted, JsonObject? Original);

/// <summary>
/// Compares a set with its manifest, and its servers with their configuration. It only reads, and uses no dry runs.
/// </summary>
internal sealed class PetSetComparer(ClusterConnection cluster)
{
    /// <summary>Receives a message for each part that could not be compared.</summary>
    public Action<string>? OnSkipped { get; init; }

    /// <param name="manifest">The manifest's objects. Objects that only the cluster has are not compared.</param>
    /// <exception cref="ConsulPetsException">
    /// PetSetNotInManifest, ManifestNamespaceMismatch, ManifestKindNotServed.
    /// </exception>
    public async Task<IReadOnlyList<ConsulPetSetDifference>> CompareWithManifestAsync(
        ObservedWorkload workload,
        IReadOnlyList<DesiredObject> manifest,
        CancellationToken cancellationToken
    )
    {
        manifest = Rename([.. manifest.Where(static item => HelmHooks.IsInstalled(item.Converted))], workload);
        if (
            !manifest.Any(item =>
                (string?)item.Converted["kind"] == $"{workload.Kind}"
                && (string?)item.Converted["metadata"]?["name"] == workload.Name
            )
        )
        {
            throw new ConsulPetsException(
                ErrorId.PetSetNotInManifest,
                $"The manifest does not contain the {workload.Kind} '{workload.Name}'.",
                "Specify a manifest that contains this set, or specify another set.",
                workload.FullName
            );
        }

        PetSetObjects set = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        var differences = new List<ConsulPetSetDifference>();
        foreach ((JsonObject desired, JsonObject? original) in manifest)
        {
            PreparedManifest.CheckNamespace(desired, workload.Namespace);
            KubernetesResource resource = await cluster.Api.ResourceAsync(
                (string)desired["apiVersion"]!,
                (string)desired["kind"]!,
                cancellationToken
            );
            string name = desired.Name();
            JsonElement? live;
            try
            {
                live = set.Find(resource.Kind, name)?.Json
                    ?? await cluster.Api.FindAsync(
                        resource,
                        resource.IsNamespaced ? workload.Namespace : null,
                        name,
                        cancellationToken
                    );
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
            {
                OnSkipped?.Invoke($"Cannot compare the {resource.Kind} '{name}': {exception.Message}");
                continue;
            }

            ConsulPetSetDifference[] found =
            [
                .. ObjectDifferences.Between((workload.Namespace, workload.Name), resource, live, desired),
            ];

            // If the manifest was applied with kubectl, the set matches the original and not the improved object.
            if (
                found.Length > 0
                && original is not null
                && JsonNode.DeepEquals(original["apiVersion"], desired["apiVersion"])
            )
            {
                ConsulPetSetDifference[] others =
                [
                    .. ObjectDifferences.Between((workload.Namespace, workload.Name), resource, live, original),
                ];
                found = others.Length < found.Length ? others : found;
            }

            differences.AddRange(found);
        }

        return
        [
            .. differences,
            .. await CompareSelectorsAsync(workload, set, cancellationToken),
            .. await CompareConsulAsync(workload, set, cancellationToken),
        ];
    }

    /// <summary>Compares a set of New-ConsulPetSet with the objects that this version would create.</summary>
    public async Task<IReadOnlyList<ConsulPetSetDifference>> CompareWithDefaultsAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        PetSetObjects set = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        if (!ExpectedObjects.IsFromParameters(workload))
        {
            throw new ConsulPetsException(
                ErrorId.PetSetNotManaged,
                $"Cannot compare '{workload.FullName}' without a manifest, "
                    + "because New-ConsulPetSet did not create it from parameters.",
                Advice.Run(
                    "To compare it with its manifest",
                    $"Compare-ConsulPetSet {workload.Name} -Manifest {workload.Name}.yaml"
                ),
                workload.FullName
            );
        }

        IEnumerable<ConsulPetSetDifference> differences = ExpectedObjects
            .Of(workload, set)
            .SelectMany(item =>
                ObjectDifferences.Between(
                    (workload.Namespace, workload.Name),
                    item.Resource,
                    set.Find(item.Resource.Kind, item.Desired.Name())?.Json,
                    item.Desired
                )
            );
        return
        [
            .. differences,
            .. await CompareSelectorsAsync(workload, set, cancellationToken),
            .. await CompareConsulAsync(workload, set, cancellationToken),
        ];
    }

    // A temporary selector is a difference only if its command no longer runs.
    private async Task<IReadOnlyList<ConsulPetSetDifference>> CompareSelectorsAsync(
        ObservedWorkload workload,
        PetSetObjects set,
        CancellationToken cancellationToken
    )
    {
        var differences = new List<ConsulPetSetDifference>();
        foreach (LiveObject service in set.Narrowed)
        {
            if (await new AbandonedSelector(cluster, workload).IsInAsync(service.Name, cancellationToken))
            {
                JsonObject normal = JsonObject.Create(ServiceSelectors.Restored(service.Json))!;
                differences.AddRange(
                    ObjectDifferences.Between(
                        (workload.Namespace, workload.Name),
                        service.Resource,
                        service.Json,
                        normal
                    )
                );
            }
        }

        return differences;
    }

    // New-ConsulPetSet -Name can create a set under another name than the manifest's.
    private static IReadOnlyList<DesiredObject> Rename(IReadOnlyList<DesiredObject> manifest, ObservedWorkload workload)
    {
        string[] names =
        [
            .. manifest
                .Where(item => (string?)item.Converted["kind"] == $"{workload.Kind}")
                .Select(static item => item.Converted["metadata"]!["name"]!.ToString()),
        ];
        if (names is not [var oldName] || oldName == workload.Name || !workload.IsOurs)
        {
            return manifest;
        }

        JsonObject[] renamed = [.. manifest.Select(static item => (JsonObject)item.Converted.DeepClone())];
        new PetSetRenamer(renamed, oldName, workload.Name, new ManifestChanges()).Rename();
        return [.. renamed.Select(static item => new DesiredObject(item, null))];
    }

    private async Task<IReadOnlyList<ConsulPetSetDifference>> CompareConsulAsync(
        ObservedWorkload workload,
        PetSetObjects set,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await cluster.Observer.ObserveAsync(
            workload,
            new ConsulQuestions(ToleratesRefusal: true),
            cancellationToken
        );
        if (workload.Replicas == 0)
        {
            return [];
        }

        if (
            observation.Consul is not { HasLeader: true } consul
            || observation.Pods.FirstOrDefault(pod => pod.Name == consul.AnsweredBy) is not { } pod
        )
        {
            OnSkipped?.Invoke($"Cannot compare the settings of Consul, because '{workload.FullName}' has no leader.");
            return [];
        }

        ConsulPetSetDifference[] versions = [.. ConsulSettingDifferences.Versions(observation)];
        IEnumerable<LiveObject> configMaps = set.Objects.Where(static item => item.Resource.Kind == "ConfigMap");
        if (
            ServerConfiguration.Autopilot([.. configMaps.SelectMany(static item => item.Json.Map("data").Values)])
            is not { } configured
        )
        {
            return versions;
        }

        try
        {
            AutopilotConfiguration live = await cluster
                .Agent(workload, pod)
                .AutopilotConfigurationAsync(stale: false, cancellationToken);
            return [.. versions, .. ConsulSettingDifferences.Autopilot(observation, live, configured)];
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            OnSkipped?.Invoke($"Cannot compare the settings of autopilot: {exception.Message}");
            return versions;
        }
    }
}
