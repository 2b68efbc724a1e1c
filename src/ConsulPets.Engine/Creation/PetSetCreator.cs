using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
using ConsulPets.Engine.Storage;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Creates a pet set by server-side apply. An interrupted creation continues when it is run again with the same values.
/// </summary>
internal sealed partial class PetSetCreator(ClusterConnection cluster)
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly KubernetesApi api = cluster.Api;
    private readonly ManifestApplier applier = new(cluster);

    public async Task<ObservedWorkload> CreateAsync(
        CreationPlan plan,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        PetSetSpecification specification = plan.Specification;
        if (plan.RunningSet is { } runningSet)
        {
            await ApplyAsync(plan.Objects, [], options, cancellationToken);
            return plan.Correction is null ? runningSet : await plan.Correction.WriteAsync(cancellationToken);
        }

        string[] claimsToDelete = options.PurgeVolumes ? [.. plan.LeftoverClaims] : [];
        if (claimsToDelete.Length > 0)
        {
            // Before the volumes: if the command is interrupted, the remaining volumes make the next run delete both.
            await new PetSetSecrets(api).DeleteAsync(specification.Namespace, plan.LeftoverSecrets, cancellationToken);
        }

        var claims = new PetSetClaims(cluster, specification.Namespace, specification.Name);
        await claims.DeleteAsync(claimsToDelete, DeletionTimeout, cancellationToken);
        await claims.WaitUntilDeletedAsync(
            [.. plan.DeletingClaims, .. claimsToDelete],
            DeletionTimeout,
            cancellationToken
        );

        // The Pods mount these objects. The token must be stored before a server uses it.
        var secrets = new PetSetSecrets(api) { OnWritten = cluster.OnWritten, SharedSecrets = options.SharedSecrets };
        string? caCertificate = await secrets.EnsureAsync(
            specification,
            options.CA,
            cluster.Clock.GetUtcNow(),
            cancellationToken
        );
        IReadOnlyList<ManifestObject> objects = plan.Objects;
        if (caCertificate is not null)
        {
            objects = [PetSetManifest.BuildCAConfigMap(specification, caCertificate), .. objects];
        }

        IReadOnlyList<string> adoptedClaims = options.AdoptVolumes ? plan.LeftoverClaims : [];
        CreationOptions applyOptions = options with { Force = options.Force || plan.TakesOver };
        JsonElement workload = await ApplyAsync(objects, adoptedClaims, applyOptions, cancellationToken);

        PetSetKind kind =
            plan.Objects[^1].Resource.Kind == "StatefulSet" ? PetSetKind.StatefulSet : PetSetKind.DaemonSet;
        ObservedWorkload createdSet = WorkloadReader.ParseWorkload(workload, kind) with
        {
            Scope = api.Connection.GetCommandScope(specification.Namespace),
        };
        if (options.AdoptVolumes)
        {
            await new VolumeImages(cluster, createdSet.Namespace, createdSet.Name).RecordAsync(
                createdSet.ClaimTemplates,
                createdSet.Image,
                cancellationToken
            );
            await new VolumeRecords(cluster, createdSet).AdoptAsync(cancellationToken);
        }

        if (plan.IsChanged)
        {
            await DeleteStuckPodsAsync(createdSet, cancellationToken);
        }

        return createdSet;
    }

    // Returns the last object.
    private async Task<JsonElement> ApplyAsync(
        IReadOnlyList<ManifestObject> objects,
        IReadOnlyList<string> adoptedClaims,
        CreationOptions options,
        CancellationToken cancellationToken
    )
    {
        JsonElement appliedObject = default;
        foreach (ManifestObject item in objects)
        {
            if (item == objects[^1] && adoptedClaims.Count > 0)
            {
                // The Pods that prepare the volumes need the set's service account.
                JsonElement template = JsonSerializer.SerializeToElement(item.Json["spec"]!["template"]);
                var resetter = new DataAgeResetter(cluster) { SeparatesCopies = true };
                await resetter.ResetAsync(
                    (string)item.Json["metadata"]!["namespace"]!,
                    template,
                    adoptedClaims,
                    cancellationToken
                );
            }

            appliedObject = await applier.ApplyAsync(item, options.Force, dryRun: false, cancellationToken);
            cluster.OnWritten?.Invoke($"{item.Resource.Kind} {item.Json["metadata"]!["name"]}");
        }

        return appliedObject;
    }

    // After a correction of the image, the controller still waits for the Pods with the wrong one
    // (kubernetes/kubernetes#67250). Deleting Pods that do not run is safe. But before the controller has seen the new
    // template, it would create them from the old one. Pods that run without data can hold the quota that the missing
    // ones need.
    private async Task DeleteStuckPodsAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        PetSetObservation observation = await new PetSetWaiter(cluster).WaitForControllerAsync(
            workload,
            cancellationToken
        );
        bool blocksOthers =
            WaitRules.LacksPods(observation)
            && observation.Consul is not null
            && BootstrapRules.HasNothingToLose(observation);
        foreach (ObservedPod pod in observation.Pods)
        {
            if (pod.Deleting || (pod.Running && !blocksOthers))
            {
                continue;
            }

            bool isOutdated =
                pod.Image != workload.Image || PetSetHealth.IsUpToDate(observation.Workload, pod) is false;
            if (!isOutdated)
            {
                continue;
            }
            cluster.OnVerbose?.Invoke(
                $"deleting {pod.Name}, which is outdated, so that Kubernetes creates it from the new template"
            );
            try
            {
                await api.DeleteAsync(
                    KubernetesResource.Pods,
                    workload.Namespace,
                    pod.Name,
                    pod.Uid,
                    cancellationToken
                );
            }
            catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesConflict)
            {
                cluster.OnVerbose?.Invoke($"the controller has replaced {pod.Name} already");
            }
        }
    }
}
