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
    private readonly List<string> gaps = [];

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
        bool containsWorkload = manifest.Any(item =>
            (string?)item.Converted["kind"] == $"{workload.Kind}"
            && (string?)item.Converted["metadata"]?["name"] == workload.Name
        );
        if (!containsWorkload)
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
            KubernetesResource resource = await cluster.Api.GetResourceAsync(
                (string)desired["apiVersion"]!,
                (string)desired["kind"]!,
                cancellationToken
            );
            string name = desired.Name();
            JsonElement? live;
            try
            {
                string? namespaceName = resource.IsNamespaced ? workload.Namespace : null;
                live = set.Find(resource.Kind, name)?.Json;
                live ??= await cluster.Api.FindAsync(resource, namespaceName, name, cancellationToken);
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
            {
                // The role for readers must not read Secrets.
                Action<string>? report = resource.Kind == KubernetesResource.Secrets.Kind ? OnSkipped : gaps.Add;
                report?.Invoke($"Cannot compare the {resource.Kind} '{name}': {exception.Message}");
                continue;
            }

            ConsulPetSetDifference[] objectDifferences =
            [
                .. ObjectDifferences.Between((workload.Namespace, workload.Name), resource, live, desired),
            ];

            // If the manifest was applied with kubectl, the set matches the original and not the improved object.
            if (
                objectDifferences.Length > 0
                && original is not null
                && JsonNode.DeepEquals(original["apiVersion"], desired["apiVersion"])
            )
            {
                ConsulPetSetDifference[] originalDifferences =
                [
                    .. ObjectDifferences.Between((workload.Namespace, workload.Name), resource, live, original),
                ];
                objectDifferences =
                    originalDifferences.Length < objectDifferences.Length ? originalDifferences : objectDifferences;
            }

            differences.AddRange(objectDifferences);
        }

        return await CompleteAsync(differences, workload, set, cancellationToken);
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

        var differences = new List<ConsulPetSetDifference>();
        foreach ((KubernetesResource resource, JsonObject desired) in ExpectedObjects.Build(workload, set))
        {
            JsonElement? live = set.Find(resource.Kind, desired.Name())?.Json;
            differences.AddRange(
                ObjectDifferences.Between((workload.Namespace, workload.Name), resource, live, desired)
            );
        }

        return await CompleteAsync(differences, workload, set, cancellationToken);
    }

    // No result means no difference, so it needs a complete comparison.
    private async Task<IReadOnlyList<ConsulPetSetDifference>> CompleteAsync(
        List<ConsulPetSetDifference> differences,
        ObservedWorkload workload,
        PetSetObjects set,
        CancellationToken cancellationToken
    )
    {
        differences.AddRange(await CompareSelectorsAsync(workload, set, cancellationToken));
        differences.AddRange(await CompareConsulAsync(workload, set, cancellationToken));
        if (differences.Count == 0 && gaps.Count > 0)
        {
            throw new ConsulPetsException(
                ErrorId.ComparisonIncomplete,
                $"Found no difference in '{workload.FullName}', but a part was not compared. {string.Join(' ', gaps)}",
                "For an object outside the namespace, your role needs a ClusterRoleBinding. "
                    + "For servers with ACLs, specify a token with -Token. Otherwise, fix the reported problem.",
                workload.FullName
            );
        }

        gaps.ForEach(gap => OnSkipped?.Invoke(gap));
        return differences;
    }

    // A temporary selector is a difference only if its command no longer runs.
    private async Task<IReadOnlyList<ConsulPetSetDifference>> CompareSelectorsAsync(
        ObservedWorkload workload,
        PetSetObjects set,
        CancellationToken cancellationToken
    )
    {
        var differences = new List<ConsulPetSetDifference>();
        foreach (LiveObject service in set.ServicesWithTemporarySelector)
        {
            if (await new AbandonedSelector(cluster, workload).ExistsInServiceAsync(service.Name, cancellationToken))
            {
                JsonObject restoredService = JsonObject.Create(ServiceSelectors.WithNormalSelector(service.Json))!;
                differences.AddRange(
                    ObjectDifferences.Between(
                        (workload.Namespace, workload.Name),
                        service.Resource,
                        service.Json,
                        restoredService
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
        if (names is not [var oldName] || oldName == workload.Name || !workload.IsCreatedByModule)
        {
            return manifest;
        }

        JsonObject[] copies = [.. manifest.Select(static item => (JsonObject)item.Converted.DeepClone())];
        new PetSetRenamer(copies, oldName, workload.Name, new ManifestChanges()).Rename();
        return [.. copies.Select(static item => new DesiredObject(item, null))];
    }

    private async Task<IReadOnlyList<ConsulPetSetDifference>> CompareConsulAsync(
        ObservedWorkload workload,
        PetSetObjects set,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await cluster.Observer.ObserveAsync(
            workload,
            new ConsulReadOptions(ToleratesRefusal: true),
            cancellationToken
        );
        if (workload.Replicas == 0)
        {
            return [];
        }

        ObservedPod? pod = null;
        if (observation.Consul is { HasLeader: true } consul)
        {
            pod = observation.Pods.FirstOrDefault(candidate => candidate.Name == consul.AnsweredBy);
        }

        if (pod is null)
        {
            string? reason = ConsulPreconditions.Check(observation)?.Message;
            gaps.Add($"Cannot compare the settings of Consul. {reason}".TrimEnd());
            return [];
        }

        ConsulPetSetDifference[] versionDifferences = [.. ConsulSettingDifferences.CompareVersions(observation)];
        IEnumerable<LiveObject> configMaps = set.Objects.Where(static item => item.Resource.Kind == "ConfigMap");
        string[] files = [.. configMaps.SelectMany(static item => item.Json.Map("data").Values)];
        if (ServerConfiguration.ParseAutopilot(files) is not { } configuredAutopilot)
        {
            return versionDifferences;
        }

        try
        {
            AutopilotConfiguration liveAutopilot = await cluster
                .Agent(workload, pod)
                .ReadAutopilotConfigurationAsync(stale: false, cancellationToken);
            return
            [
                .. versionDifferences,
                .. ConsulSettingDifferences.CompareAutopilot(observation, liveAutopilot, configuredAutopilot),
            ];
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            gaps.Add($"Cannot compare the settings of autopilot: {exception.Message}");
            return versionDifferences;
        }
    }
}
