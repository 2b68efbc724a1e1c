using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Raft;
using ConsulPets.Engine.Storage;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Writes the steps of an operation.</summary>
/// <param name="template">The new template; null for an operation that does not change it.</param>
internal sealed class OperationWriter(ClusterConnection cluster, PreparedTemplate? template = null)
{
    private readonly LogCompactor compactor = new(cluster);
    private ClientServices? services;
    private bool isImageRecorded;

    /// <summary>Null to change the version without a snapshot.</summary>
    public UpgradeSaver? Saver { get; init; }

    /// <summary>Knows what the Pods get. Null if they are all replaced.</summary>
    public InPlaceReader? InPlace { get; init; }

    /// <summary>Updates the backups, and adds what a set lacks that an earlier version created.</summary>
    public async Task PrepareAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (template?.Backups is { } backups)
        {
            await cluster.Api.ApplyAsync(backups.Resource, backups.Json, force: true, dryRun: false, cancellationToken);
        }

        if (template is { AddsRecoveryToken: true })
        {
            // An account without this right can update the set, and another account can add the token later.
            await cluster.TryAsync(
                $"{workload.FullName}: cannot add a recovery token",
                async () =>
                {
                    await new RecoveryToken(cluster.Api).AddAsync(workload, cancellationToken);
                    return true;
                },
                ErrorId.KubernetesForbidden
            );
        }
    }

    /// <summary>Writes the part of a step that is in the workload. <see cref="CompleteAsync"/> follows.</summary>
    /// <returns>False if the set has changed since the observation. Then nothing was written.</returns>
    public async Task<bool> BeginAsync(
        OperationStep step,
        OperationObservation observation,
        string version,
        CancellationToken cancellationToken
    )
    {
        if (Saver is not null && await Saver.RenewAsync(step, observation.Set, cancellationToken))
        {
            return false;
        }

        await RecordImageAsync(observation.Set.Workload, cancellationToken);
        switch (step.Kind)
        {
            case OperationStepKind.ReleaseOperation
                when observation.State?.Kind == OperationKind.Reset
                    && !await CorrectCatalogAsync(observation, cancellationToken):
            case OperationStepKind.SetReplicas
            or OperationStepKind.SetPartition
                when await compactor.CompactAsync(step, observation.Set, cancellationToken):
            case OperationStepKind.WriteTemplate when await RecordResourcesAsync(observation, cancellationToken):
                return false;
            case OperationStepKind.WriteTemplate when template!.ConfigMap is { } configMap:
                await new ServerConfigWriter(cluster.Api).CreateAsync(
                    observation.Set.Workload,
                    configMap,
                    cancellationToken
                );
                break;
            case OperationStepKind.AcceptVolumes:
                await AcceptVolumesAsync(step, observation, cancellationToken);
                break;
            default:
                break;
        }

        bool writesWorkload = step.State is not null || step.Kind == OperationStepKind.ReleaseOperation;
        return !writesWorkload || await PatchAsync(step, observation, version, cancellationToken);
    }

    /// <summary>Writes the rest of a step.</summary>
    /// <returns>False if the observation is outdated.</returns>
    public async Task<bool> CompleteAsync(
        OperationStep step,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        switch (step.Kind)
        {
            case OperationStepKind.DeletePod
            or OperationStepKind.RestartInPlace
                when await compactor.CompactAsync(step, observation.Set, cancellationToken):
                return false;
            case OperationStepKind.DeletePod:
                return await DeletePodAsync(step, observation.Set, cancellationToken);
            case OperationStepKind.UpdateRunning
            or OperationStepKind.PrepareRestart
            or OperationStepKind.RestartInPlace:
                return await ChangeInPlaceAsync(step, observation, cancellationToken);
            case OperationStepKind.LeaveService or OperationStepKind.ReturnToService:
                services ??= new ClientServices(cluster, observation.Set.Workload);
                return step.Kind == OperationStepKind.LeaveService
                    ? await services.LeaveAsync(step, observation.Services!.Leavable, cancellationToken)
                    : await services.ReturnAsync(
                        step,
                        observation.Set.Pods.First(pod => pod.Uid == step.Uid),
                        cancellationToken
                    );
            case OperationStepKind.RestoreSelector:
                return await new ClientServices(cluster, observation.Set.Workload).RestoreAsync(
                    observation.Selector!,
                    cancellationToken
                );
            case OperationStepKind.DeleteClaim:
                // Otherwise, a disruption budget could prevent the restart after the volume is deleted.
                ObservedPod? server = observation.Set.Pods.FirstOrDefault(pod => pod.DataClaim == step.Target);
                if (server is { Running: true } && !step.IgnoresDisruptionBudget)
                {
                    await EvictAsync(
                        server.Name,
                        server.Uid,
                        observation.Set.Workload.Namespace,
                        dryRun: true,
                        cancellationToken
                    );
                }

                return await cluster.Api.DeleteAsync(
                    KubernetesResource.Claims,
                    observation.Set.Workload.Namespace,
                    step.Target,
                    step.Uid,
                    cancellationToken
                );
            case OperationStepKind.TransferLeadership:
                await new AnyServer(cluster, observation.Set).TransferLeaderAsync(step.Id!, cancellationToken);
                return true;
            case OperationStepKind.Rejoin:
                await RejoinAsync(step, observation.Set, cancellationToken);
                return true;
            case OperationStepKind.JoinGossip:
                return await JoinGossipAsync(step.Target, observation.Set, cancellationToken);
            case OperationStepKind.ForceLeave:
                return await StaleRemover.ForceLeaveAsync(cluster, observation.Set, step.Target, cancellationToken);
            case OperationStepKind.RemoveRaftPeer:
                return await cluster.Agent(observation.Set).RemoveRaftPeerAsync(step.Id!, cancellationToken);
            case OperationStepKind.SetMinQuorum
            or OperationStepKind.PauseCleanup
            or OperationStepKind.ResumeCleanup
            or OperationStepKind.SetUpgradeMigration:
                ConsulClient agent = cluster.Agent(observation.Set);
                AutopilotConfiguration settings = await agent.AutopilotConfigurationAsync(
                    stale: false,
                    cancellationToken
                );
                settings = step.Kind switch
                {
                    OperationStepKind.SetMinQuorum => settings with { MinQuorum = step.Number!.Value },
                    OperationStepKind.SetUpgradeMigration => settings with
                    {
                        DisableUpgradeMigration = step.Number == 0,
                    },
                    _ => settings with { CleanupDeadServers = step.Kind == OperationStepKind.ResumeCleanup },
                };
                return await new AnyServer(cluster, observation.Set).WriteAsync(server =>
                    server.SetAutopilotConfigurationAsync(settings, cancellationToken)
                );
            case OperationStepKind.SetBootstrapExpect:
                return await new ServerConfigWriter(cluster.Api).SetBootstrapExpectAsync(
                    observation.Set.Workload,
                    step.Number!.Value,
                    cancellationToken
                );
            case OperationStepKind.WriteTemplate or OperationStepKind.AcceptVolumes or OperationStepKind.SetReplicas:
            case OperationStepKind.AnnotateOperation or OperationStepKind.ReleaseOperation:
            case OperationStepKind.FreezePartition
            or OperationStepKind.SetPartition
            or OperationStepKind.LowerPartition
            or OperationStepKind.SetOnDelete:
                return true;
            default:
                throw new InvalidOperationException($"The step {step.Kind} is not implemented.");
        }
    }

    /// <summary>
    /// Deletes unused server configurations. This needs the set's Lease, because no template refers yet to the new
    /// configuration of another command.
    /// </summary>
    public async Task CleanUpAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (template is null)
        {
            return;
        }

        try
        {
            await new TemplatePreparer(cluster).DeleteUnusedConfigurationsAsync(workload, cancellationToken);
        }
        catch (ConsulPetsException exception)
        {
            // The next update deletes them.
            cluster.OnDetail?.Invoke($"cannot delete unused server configurations: {exception.Message}");
        }
    }

    private async Task<bool> ChangeInPlaceAsync(
        OperationStep step,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedPod pod = observation.Set.Pods.First(one => one.Uid == step.Uid);
        var writer = new InPlaceWriter(cluster, observation.Set.Workload, pod, InPlace!.ChangeOf(pod));
        try
        {
            return step.Kind switch
            {
                OperationStepKind.UpdateRunning => await writer.UpdateAsync(
                    observation.State!,
                    step,
                    cancellationToken
                ),
                OperationStepKind.PrepareRestart => await writer.PrepareAsync(
                    observation.State!,
                    step.Change!,
                    cancellationToken
                ),
                _ => await writer.RestartAsync(observation.State!, step.Change!, cancellationToken),
            };
        }
        catch (ConsulPetsException)
        {
            InPlace.Forget(pod);
            throw;
        }
    }

    private async Task<bool> RecordResourcesAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedPod> recorded = await new UnrecordedResources(cluster, observation.Set).RecordAsync(
            observation.State!.Run,
            cancellationToken
        );
        foreach (ObservedPod pod in recorded)
        {
            InPlace?.Forget(pod);
        }

        return recorded.Count > 0;
    }

    private async Task RejoinAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.Agent(set.Workload, set.Pods.First(pod => pod.Uid == step.Uid)).LeaveAsync(cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.ConsulPermissionDenied)
        {
            string message = $"Cannot {step.Description}: {step.Reason}. {exception.Message}";
            throw new ConsulPetsException(exception.ErrorId, message, exception.Advice, step.Target, exception);
        }
    }

    // Before the first step, because any later one can start a server with the image, and the command can be killed at
    // any time.
    private async Task RecordImageAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (!isImageRecorded && (template is not null || workload.Replicas == 0))
        {
            var volumes = new VolumeImages(cluster, workload.Namespace, workload.Name);
            await volumes.RecordAsync(workload.ClaimTemplates, template?.Image ?? workload.Image, cancellationToken);
        }

        isImageRecorded = true;
    }

    private Task<bool> PatchAsync(
        OperationStep step,
        OperationObservation observation,
        string version,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = observation.Set;
        ObservedWorkload workload = set.Workload;
        JsonObject patch = Patch(step, workload.Kind, version);
        IReadOnlyList<string> incomplete = RevisionHistory.IncompleteAfterChange(set);
        if (step.Kind == OperationStepKind.WriteTemplate && !incomplete.SequenceEqual(workload.IncompleteRevisions))
        {
            patch["metadata"]!["annotations"]![ObservedWorkload.IncompleteAnnotation] =
                incomplete.Count == 0 ? null : string.Join(',', incomplete);
        }

        // The state of the update has taken over the previous strategy.
        if (observation.PartitionBeforePause is not null && step.State?.TemplateHash is not null)
        {
            patch["metadata"]!["annotations"]![PausedRollout.AnnotationName] = null;
        }

        if (Saver?.Record is { } snapshot)
        {
            patch["metadata"]!["annotations"]![UpgradeSnapshot.AnnotationName] = OperationAnnotation.Write(snapshot);
        }

        string plannedHash = step.State?.Written.TemplateHash ?? observation.TemplateHash;
        return new WorkloadWriter(cluster, workload).PatchAsync(patch, plannedHash, cancellationToken);
    }

    private async Task AcceptVolumesAsync(
        OperationStep step,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = observation.Set.Workload;
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        IEnumerable<string> added = step.State!.Accepted.Except(observation.State!.Accepted);
        await new VolumeAccepter(cluster).AcceptAsync(
            workload.Namespace,
            json.GetProperty("spec").GetProperty("template"),
            [.. observation.Set.Claims.Where(claim => added.Contains(claim.Uid)).Select(static claim => claim.Name)],
            cancellationToken
        );
    }

    // Consul can keep the entry of the server that had the old volume.
    private async Task<bool> CorrectCatalogAsync(
        OperationObservation observation,
        CancellationToken cancellationToken
    ) => (await new CatalogCorrector(cluster, observation.Set.Workload).NextAsync(cancellationToken)).IsDone;

    /// <summary>Returns the patch that changes the workload and stores the operation's state in one request.</summary>
    internal JsonObject Patch(OperationStep step, PetSetKind kind, string version)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = version,
                ["annotations"] = new JsonObject
                {
                    [OperationAnnotation.Name] = step.State is null ? null : OperationAnnotation.Write(step.State),
                },
            },
        };

        // The user has turned back, so nothing may suggest continuing.
        if (step.State?.Kind == OperationKind.Undo)
        {
            patch["metadata"]!["annotations"]![ProtectionGoal.AnnotationName] = null;
        }

        JsonObject? spec = step.Kind switch
        {
            OperationStepKind.WriteTemplate => new JsonObject { ["template"] = template!.Patch.DeepClone() },
            // A DaemonSet has no partition.
            OperationStepKind.SetPartition when kind == PetSetKind.DaemonSet => new JsonObject
            {
                ["updateStrategy"] = new JsonObject { ["type"] = "RollingUpdate" },
            },
            OperationStepKind.FreezePartition or OperationStepKind.LowerPartition or OperationStepKind.SetPartition =>
                new JsonObject { ["updateStrategy"] = UpdateStrategy.Partition(step.Number!.Value) },
            OperationStepKind.SetOnDelete => new JsonObject { ["updateStrategy"] = UpdateStrategy.OnDelete() },
            OperationStepKind.SetReplicas => new JsonObject { ["replicas"] = step.Number },
            _ => null,
        };
        if (spec is not null)
        {
            patch["spec"] = spec;
        }

        return patch;
    }

    // Before Kubernetes 1.27, a disruption budget can forbid evicting a Pod that does not run (KEP 3017). So such a Pod
    // is deleted.
    private async Task<bool> DeletePodAsync(
        OperationStep step,
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        string place = observation.Workload.Namespace;
        if (
            step.IgnoresDisruptionBudget
            || observation.Pods.FirstOrDefault(pod => pod.Name == step.Target) is not { Running: true }
            || step.Uid is null
        )
        {
            return await cluster.Api.DeleteAsync(
                KubernetesResource.Pods,
                place,
                step.Target,
                step.Uid,
                cancellationToken
            );
        }

        await EvictAsync(step.Target, step.Uid, place, dryRun: false, cancellationToken);
        return true;
    }

    private async Task EvictAsync(
        string pod,
        string uid,
        string namespaceName,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        // Kubernetes 1.21 serves policy/v1 only for disruption budgets. Every cluster that serves v1beta1 accepts it
        // for evictions.
        IReadOnlyList<string> versions = await cluster.Api.ServedVersionsAsync("policy", cancellationToken);
        await cluster.Api.EvictAsync(
            namespaceName,
            pod,
            uid,
            versions.Contains("v1beta1") ? "v1beta1" : "v1",
            dryRun,
            cancellationToken
        );
    }

    // Joins through the members that can list the server as leaving. So the server learns their message, and announces
    // itself with a newer one.
    private async Task<bool> JoinGossipAsync(
        string server,
        PetSetObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedMember[] members =
        [
            .. observation.Consul!.Members.Where(member =>
                member.Name != server
                && (
                    member.NodeId == observation.Consul.Leader?.Id
                    || new ServerMatcher(observation).Pod(member)?.Name == observation.Consul.AnsweredBy
                )
            ),
        ];
        if (observation.Pods.FirstOrDefault(pod => pod.Name == server) is not { } pod || members.Length == 0)
        {
            return false;
        }

        foreach (ObservedMember member in members)
        {
            await cluster.Agent(observation.Workload, pod).JoinAsync(member.GossipAddress, cancellationToken);
        }

        return true;
    }
}
