using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// The set with the name of a creation. If it has data, the creation changes neither its servers nor their
/// configuration.
/// </summary>
internal sealed class ExistingSet
{
    private readonly ClusterConnection cluster;
    private readonly PetSetObservation observation;
    private readonly PetSetObjects objects;
    private readonly GivenDifferences comparison;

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
        comparison = new GivenDifferences(workload with { Replicas = size }, objects);
    }

    public ObservedWorkload Workload => observation.Workload;

    /// <summary>
    /// Whether its servers have no data yet, so that the creation can continue with corrected values.
    /// </summary>
    public bool IsNew => BootstrapRules.HasNothingToLose(observation);

    public bool HasAssignedUser => objects.Workload.Json.PodSpec().Find("securityContext", "runAsUser") is null;

    public static async Task<ExistingSet> ReadAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation observation = await cluster.Observer.ObserveAsync(workload, default, cancellationToken);
        return new ExistingSet(
            cluster,
            observation,
            await new PetSetObjectReader(cluster).ReadAsync(workload, withSecrets: false, cancellationToken)
        );
    }

    /// <summary>Returns the specified values that the set does not have.</summary>
    public async Task<IReadOnlyList<GivenDifference>> DifferencesAsync(
        GivenSettings given,
        CancellationToken cancellationToken
    )
    {
        List<GivenDifference> found = [.. comparison.Of(given)];
        if (given.GossipEncryption is { } encrypts && await HasGossipKeyAsync(cancellationToken) == !encrypts)
        {
            found.Add(new GivenDifference("GossipEncryption", encrypts));
        }

        await RemoveAdmittedAsync(found, cancellationToken);
        return await WithoutAutopilotAsync(found, cancellationToken);
    }

    /// <summary>
    /// Returns the fields of a manifest that the set does not have, and the objects that can be applied to a running
    /// set.
    /// </summary>
    public async Task<(IReadOnlyList<GivenDifference> Differences, IReadOnlyList<ManifestObject> Changes)> CompareAsync(
        IReadOnlyList<ManifestObject> manifest,
        CancellationToken cancellationToken
    )
    {
        var differences = new List<GivenDifference>();
        var changes = new List<ManifestObject>();
        foreach (ManifestObject item in manifest)
        {
            // An update of the configuration has created another ConfigMap.
            JsonElement? live =
                item.Json["data"]?[ServerConfigMaps.File] is not null
                && ExpectedObjects.ConfigMap(objects) is { } configuration
                    ? configuration.Json
                    : objects.Find(item.Resource.Kind, item.Json.Name())?.Json
                        ?? await FindAsync(item, cancellationToken);
            IReadOnlyList<GivenDifference> found = live is { } existing
                ? comparison.Of(item.Resource, item.Json, existing)
                : [];

            // With two budgets, Kubernetes evicts no Pod.
            if (
                live is null
                    ? item.Resource.Kind != "PodDisruptionBudget" || !objects.HasBudget
                    : (
                        found.Count > 0
                        && item.Resource.Kind is not ("ConfigMap" or "Secret" or "StatefulSet" or "DaemonSet")
                    )
            )
            {
                changes.Add(item);
            }
            else
            {
                differences.AddRange(found);
            }
        }

        await RemoveAdmittedAsync(differences, cancellationToken);
        return (await WithoutAutopilotAsync(differences, cancellationToken), changes);
    }

    /// <inheritdoc cref="RejectedPods.Correction"/>
    public PodCorrection? Correct(IReadOnlyList<GivenDifference> differences, PreparedManifest? manifest) =>
        OperationAnnotation.Read(objects.Workload.Json.Annotations(), Workload.Kind, Workload.FullName) is null
        && RejectedPods.Correction(observation, differences) is { } change
            ? new PodCorrection(cluster, Workload, objects.Workload.Json, change)
            {
                Secured = differences.Any(RejectedPods.IsSecurityContext) ? manifest?.Objects[^1] : null,
            }
            : null;

    /// <summary>Returns the specification of a creation that continues.</summary>
    public async Task<PetSetSpecification> ContinueAsync(GivenSettings given, CancellationToken cancellationToken)
    {
        PetSetSpecification current = ExpectedObjects.SpecificationOf(Workload, objects);
        bool encrypts = current.Security.IsAny && await HasGossipKeyAsync(cancellationToken) != false;
        return given.Over(current with { Security = current.Security with { GossipEncryption = encrypts } });
    }

    /// <summary>
    /// Returns the Services and the disruption budget of a set from parameters that somebody deleted.
    /// </summary>
    public IReadOnlyList<ManifestObject> MissingCompanions(string? policyVersion)
    {
        if (!ExpectedObjects.IsFromParameters(Workload))
        {
            return [];
        }

        return
        [
            .. PetSetManifest
                .Build(ExpectedObjects.SpecificationOf(Workload, objects), policyVersion)
                .Where(item =>
                    item.Resource.Kind == "PodDisruptionBudget"
                        ? !objects.HasBudget
                        : item.Resource.Kind == "Service" && objects.Find("Service", item.Json.Name()) is null
                ),
        ];
    }

    // Null if the account cannot read the Secret.
    private async Task<bool?> HasGossipKeyAsync(CancellationToken cancellationToken)
    {
        string name = SecretNames.ServerSecrets(Workload.Name);
        return await cluster.TryAsync(
            "cannot check whether gossip is encrypted",
            async () =>
                (bool?)(
                    await cluster.Api.FindAsync(KubernetesResource.Secrets, Workload.Namespace, name, cancellationToken)
                        is { } found
                    && SecretData.Configuration(found)["encrypt"] is not null
                ),
            ErrorId.KubernetesForbidden
        );
    }

    // A Pod setting does not differ if admission turns the specified value into the value that the set has.
    private async Task RemoveAdmittedAsync(List<GivenDifference> differences, CancellationToken cancellationToken)
    {
        JsonElement live = objects.Workload.Json;
        JsonObject template = JsonObject.Create(live.Template())!;
        foreach (PodSetting setting in PodSetting.All)
        {
            if (
                differences.Find(difference => difference.Parameter == setting.Parameter)
                is not { Value: { } value } given
            )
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
            if (changes.Count > 0 && result is not null && Mutations.InTemplate(live, result.Value) is null)
            {
                differences.Remove(given);
            }
        }
    }

    // Set-ConsulAutopilot changes these settings in Raft, not in the configuration.
    private async Task<IReadOnlyList<GivenDifference>> WithoutAutopilotAsync(
        List<GivenDifference> found,
        CancellationToken cancellationToken
    )
    {
        GivenDifference? autopilot = found.Find(static difference =>
            difference.Parameter == ExistingSetRules.Autopilot
        );
        if (
            autopilot is not null
            && observation.Consul is { HasLeader: true }
            && ServerConfiguration.Autopilot([
                new JsonObject { ["autopilot"] = autopilot.Value!.DeepClone() }.ToJsonString(),
            ])
                is { } given
            && ExistingSetRules.HasAutopilot(
                await cluster.Agent(observation).AutopilotConfigurationAsync(stale: false, cancellationToken),
                given
            )
        )
        {
            found.Remove(autopilot);
        }

        return found;
    }

    // Accounts can list everything but Secrets.
    private async Task<JsonElement?> FindAsync(ManifestObject item, CancellationToken cancellationToken)
    {
        string name = item.Json.Name();
        return item.Resource == KubernetesResource.Secrets || !item.Resource.IsNamespaced
            ? await cluster.Api.FindAsync(
                item.Resource,
                item.Resource.IsNamespaced ? Workload.Namespace : null,
                name,
                cancellationToken
            )
            : await cluster.Api.FindInListAsync(item.Resource, Workload.Namespace, name, cancellationToken);
    }
}
