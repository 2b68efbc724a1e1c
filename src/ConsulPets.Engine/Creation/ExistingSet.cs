using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// A set that already has the name of the set to create. If it has data, the creation changes neither its servers nor
/// their configuration.
/// </summary>
internal sealed class ExistingSet
{
    private readonly ClusterConnection cluster;
    private readonly PetSetObservation observation;
    private readonly PetSetObjects objects;
    private readonly ExistingSetComparer comparer;

    private ExistingSet(ClusterConnection cluster, PetSetObservation observation, PetSetObjects objects)
    {
        this.cluster = cluster;
        this.observation = observation;
        this.objects = objects;

        // A suspended set, or one that is being resized, has the size that it will have.
        ObservedWorkload workload = observation.Workload;
        OperationState? operation = OperationAnnotation.Read(
            objects.Workload.Json.Annotations(),
            workload.Kind,
            workload.FullName
        );
        int size = operation?.Kind switch
        {
            OperationKind.Suspend => operation.FromReplicas,
            OperationKind.Resize or OperationKind.Resume => operation.TargetReplicas,
            _ => workload.Replicas,
        };
        comparer = new ExistingSetComparer(workload with { Replicas = size }, objects);
    }

    public ObservedWorkload Workload => observation.Workload;

    /// <summary>
    /// Whether its servers have no data yet, so that the creation can continue with corrected values.
    /// </summary>
    public bool IsNew => BootstrapRules.HasNothingToLose(observation);

    public bool HasNoVolume => BootstrapRules.HasNoVolume(observation);

    public JsonElement WorkloadJson => objects.Workload.Json;

    /// <summary>The configuration file of the servers. Null if the module does not manage it.</summary>
    public string? Settings => ExpectedObjects.FindServerConfigMap(objects)?.Json.Text("data", ServerConfigMaps.File);

    public bool HasAssignedUser => objects.Workload.Json.PodSpec().Find("securityContext", "runAsUser") is null;

    public static async Task<ExistingSet> ReadAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
        PetSetObjects objects = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        return new ExistingSet(cluster, observation, objects);
    }

    /// <summary>Returns the specified values that the set does not have.</summary>
    public async Task<IReadOnlyList<SettingDifference>> FindDifferencesAsync(
        SpecifiedSettings parameters,
        CancellationToken cancellationToken
    )
    {
        List<SettingDifference> differences = [.. comparer.Compare(parameters)];
        if (parameters.GossipEncryption is { } encrypts)
        {
            bool? hasGossipKey = await HasGossipKeyAsync(cancellationToken);
            if (hasGossipKey is not null && hasGossipKey.Value != encrypts)
            {
                differences.Add(new SettingDifference("GossipEncryption", encrypts));
            }
        }

        await RemoveAdmissionDifferencesAsync(differences, cancellationToken);
        await RemoveMatchingAutopilotAsync(differences, cancellationToken);
        return differences;
    }

    /// <summary>
    /// Returns the fields of a manifest that the set does not have, and the objects that can be applied to a running
    /// set.
    /// </summary>
    public async Task<(
        IReadOnlyList<SettingDifference> Differences,
        IReadOnlyList<ManifestObject> Changes
    )> CompareAsync(IReadOnlyList<ManifestObject> manifest, CancellationToken cancellationToken)
    {
        var differences = new List<SettingDifference>();
        var changes = new List<ManifestObject>();
        foreach (ManifestObject item in manifest)
        {
            JsonElement? liveObject = await FindLiveObjectAsync(item, cancellationToken);
            if (liveObject is null)
            {
                // With two budgets, Kubernetes evicts no Pod.
                bool isSecondBudget = item.Resource.Kind == "PodDisruptionBudget" && objects.HasBudget;
                if (!isSecondBudget)
                {
                    changes.Add(item);
                }

                continue;
            }

            IReadOnlyList<SettingDifference> objectDifferences = comparer.Compare(
                item.Resource,
                item.Json,
                liveObject.Value
            );
            bool affectsServers = item.Resource.Kind is "ConfigMap" or "Secret" or "StatefulSet" or "DaemonSet";
            if (affectsServers)
            {
                differences.AddRange(objectDifferences);
            }
            else if (objectDifferences.Count > 0)
            {
                changes.Add(item);
            }
        }

        await RemoveAdmissionDifferencesAsync(differences, cancellationToken);
        await RemoveMatchingAutopilotAsync(differences, cancellationToken);
        return (differences, changes);
    }

    /// <inheritdoc cref="RejectedPods.FindCorrection"/>
    public PodCorrection? FindCorrection(IReadOnlyList<SettingDifference> differences, PreparedManifest? manifest)
    {
        OperationState? operation = OperationAnnotation.Read(
            objects.Workload.Json.Annotations(),
            Workload.Kind,
            Workload.FullName
        );
        if (operation is not null)
        {
            return null;
        }

        TemplateChange? change = RejectedPods.FindCorrection(observation, differences);
        if (change is null)
        {
            return null;
        }

        bool changesSecurityContext = differences.Any(RejectedPods.IsSecurityContext);
        return new PodCorrection(cluster, Workload, objects.Workload.Json, change)
        {
            SecurityContextSource = changesSecurityContext ? manifest?.Objects[^1] : null,
        };
    }

    /// <summary>Returns the specification of a creation that continues.</summary>
    public async Task<PetSetSpecification> MergeSpecificationAsync(
        SpecifiedSettings parameters,
        CancellationToken cancellationToken
    )
    {
        PetSetSpecification specification = ExpectedObjects.ReadSpecification(Workload, objects);
        bool encrypts = false;
        if (specification.Security.HasAnyFeature)
        {
            // If the Secret cannot be read, assume that it has a key.
            encrypts = await HasGossipKeyAsync(cancellationToken) ?? true;
        }
        return parameters.ApplyTo(
            specification with
            {
                Security = specification.Security with { GossipEncryption = encrypts },
            }
        );
    }

    /// <summary>
    /// Returns the Services and the disruption budget of a set from parameters that somebody deleted.
    /// </summary>
    public IReadOnlyList<ManifestObject> GetMissingObjects(string? policyVersion)
    {
        if (!ExpectedObjects.IsFromParameters(Workload))
        {
            return [];
        }

        PetSetSpecification specification = ExpectedObjects.ReadSpecification(Workload, objects);
        return [.. PetSetManifest.Build(specification, policyVersion).Where(IsMissingServiceOrBudget)];
    }

    private bool IsMissingServiceOrBudget(ManifestObject item) =>
        item.Resource.Kind switch
        {
            "PodDisruptionBudget" => !objects.HasBudget,
            "Service" => objects.Find("Service", item.Json.Name()) is null,
            _ => false,
        };

    // Null if the account cannot read the Secret.
    private async Task<bool?> HasGossipKeyAsync(CancellationToken cancellationToken)
    {
        string name = SecretNames.ServerSecrets(Workload.Name);
        return await cluster.TryAsync(
            "cannot check whether gossip is encrypted",
            HasKeyAsync,
            ErrorId.KubernetesForbidden
        );

        async Task<bool?> HasKeyAsync()
        {
            JsonElement? secret = await cluster.Api.FindAsync(
                KubernetesResource.Secrets,
                Workload.Namespace,
                name,
                cancellationToken
            );
            return secret is not null && SecretData.ParseConfiguration(secret.Value)["encrypt"] is not null;
        }
    }

    // A Pod setting does not differ if admission turns the specified value into the value that the set has.
    private async Task RemoveAdmissionDifferencesAsync(
        List<SettingDifference> differences,
        CancellationToken cancellationToken
    )
    {
        JsonElement liveWorkload = objects.Workload.Json;
        JsonObject template = JsonObject.Create(liveWorkload.Template())!;
        foreach (PodSetting setting in PodSetting.All)
        {
            SettingDifference? difference = differences.Find(candidate => candidate.Parameter == setting.Parameter);
            if (difference?.Value is not { } value)
            {
                continue;
            }

            var change = new TemplateChange
            {
                Values = ImmutableDictionary<PodSetting, JsonNode>.Empty.Add(setting, value),
            };
            JsonObject changes = MergePatch.Between(template, PodTemplateEditor.Apply(template, change));
            var patch = new JsonObject { ["spec"] = new JsonObject { ["template"] = changes } };
            JsonElement? result = await cluster.TryAsync($"cannot try -{setting.Parameter}", () =>
                cluster.Api.MergeAsync(
                    objects.Workload.Resource,
                    Workload.Namespace,
                    Workload.Name,
                    patch,
                    dryRun: true,
                    cancellationToken
                )
            );
            if (changes.Count > 0 && result is not null && Mutations.FindInTemplate(liveWorkload, result.Value) is null)
            {
                differences.Remove(difference);
            }
        }
    }

    // Set-ConsulAutopilot changes these settings in Raft, not in the configuration.
    private async Task RemoveMatchingAutopilotAsync(
        List<SettingDifference> differences,
        CancellationToken cancellationToken
    )
    {
        SettingDifference? autopilot = differences.Find(static difference =>
            difference.Parameter == ExistingSetRules.Autopilot
        );
        if (autopilot is null || observation.Consul is not { HasLeader: true })
        {
            return;
        }

        string configuration = new JsonObject { ["autopilot"] = autopilot.Value!.DeepClone() }.ToJsonString();
        if (ServerConfiguration.ParseAutopilot([configuration]) is not { } desiredSettings)
        {
            return;
        }

        AutopilotConfiguration liveSettings = await cluster
            .Agent(observation)
            .ReadAutopilotConfigurationAsync(stale: false, cancellationToken);
        if (ExistingSetRules.HasAutopilot(liveSettings, desiredSettings))
        {
            differences.Remove(autopilot);
        }
    }

    private async Task<JsonElement?> FindLiveObjectAsync(ManifestObject item, CancellationToken cancellationToken)
    {
        // After an update of the configuration, the ConfigMap has another name.
        bool isServerConfigMap = item.Json["data"]?[ServerConfigMaps.File] is not null;
        if (isServerConfigMap && ExpectedObjects.FindServerConfigMap(objects) is { } configMap)
        {
            return configMap.Json;
        }

        string name = item.Json.Name();
        if (objects.Find(item.Resource.Kind, name) is { } knownObject)
        {
            return knownObject.Json;
        }

        // Accounts can list everything but Secrets.
        if (item.Resource == KubernetesResource.Secrets || !item.Resource.IsNamespaced)
        {
            string? namespaceName = item.Resource.IsNamespaced ? Workload.Namespace : null;
            return await cluster.Api.FindAsync(item.Resource, namespaceName, name, cancellationToken);
        }

        return await cluster.Api.FindInListAsync(item.Resource, Workload.Namespace, name, cancellationToken);
    }
}
