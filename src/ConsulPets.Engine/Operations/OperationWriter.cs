using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Raft;
using ConsulPets.Engine.Security;
using ConsulPets.Engine.Stale;
using ConsulPets.Engine.Storage;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Writes the steps of an operation.</summary>
/// <param name="template">The new template; null for an operation that does not change it.</param>
internal sealed partial class OperationWriter(ClusterConnection cluster, PreparedTemplate? template = null)
{
    private readonly LogCompactor compactor = new(cluster);
    private ClientServices? services;
    private bool areAgentsRecorded;
    private bool areImagesRecorded;

    /// <summary>Null to change the version without a snapshot.</summary>
    public UpgradeSaver? Saver { get; init; }

    /// <summary>The source of each Pod's in-place change. Null if all Pods are replaced.</summary>
    public InPlaceReader? InPlace { get; init; }

    /// <summary>Updates the backups, and adds a recovery token if the set lacks one.</summary>
    public async Task PrepareAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        if (template?.BackupCronJob is { } backups)
        {
            await cluster.Api.ApplyAsync(backups.Resource, backups.Json, force: true, dryRun: false, cancellationToken);
        }

        if (template?.TokenSecret is { } secret)
        {
            // The Secret of an interrupted run stays as it is.
            await cluster.Api.TryCreateAsync(KubernetesResource.Secrets, secret, cancellationToken);
        }
        else if (template is { AddsRecoveryToken: true })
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
    /// <param name="canStopServer">Returns whether the step may still stop its server, just before that write.</param>
    /// <returns>False if the set has changed since the observation. Then nothing was written.</returns>
    public async Task<bool> BeginAsync(
        OperationStep step,
        OperationObservation observation,
        string resourceVersion,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        if (Saver is not null && await Saver.RenewAsync(step, observation.Set, cancellationToken))
        {
            return false;
        }

        await RecordOnVolumesAsync(step, observation.Set, cancellationToken);
        if (!await PrepareStepAsync(step, observation, cancellationToken))
        {
            return false;
        }

        bool writesWorkload = step.State is not null || step.Kind == OperationStepKind.ReleaseOperation;
        if (!writesWorkload)
        {
            return true;
        }

        if (!await PatchAsync(step, observation, resourceVersion, canStopServer, cancellationToken))
        {
            return false;
        }

        ObservedWorkload workload = observation.Set.Workload;
        bool isPausedByHelm = workload.Release is not null && step.State is { OriginalSettings.Partition: > 0 };
        if (isPausedByHelm && step.State!.WrittenShape != observation.Shape)
        {
            await new SetSource(cluster, workload).ReleasePartitionAsync(cancellationToken);
        }

        return true;
    }

    /// <summary>Writes the rest of a step.</summary>
    /// <param name="canStopServer">Returns whether the step may still stop its server, just before that write.</param>
    /// <returns>False if the observation is outdated.</returns>
    public async Task<bool> CompleteAsync(
        OperationStep step,
        OperationObservation observation,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        bool stopsServer = step.Kind is OperationStepKind.DeletePod or OperationStepKind.RestartInPlace;
        if (stopsServer)
        {
            await compactor.CompactAsync(step, observation.Set, cancellationToken);
        }

        switch (step.Kind)
        {
            case OperationStepKind.DeletePod or OperationStepKind.Rejoin when !await canStopServer(cancellationToken):
                return false;
            case OperationStepKind.DeletePod:
                return await DeletePodAsync(step, observation.Set, cancellationToken);
            case OperationStepKind.UpdateRunning
            or OperationStepKind.PrepareRestart
            or OperationStepKind.RestartInPlace:
                return await ChangeInPlaceAsync(step, observation, canStopServer, cancellationToken);
            case OperationStepKind.LeaveService:
                services ??= new ClientServices(cluster, observation.Set.Workload);
                return await services.RemoveServerAsync(step, observation.Services!.Leavable, cancellationToken);
            case OperationStepKind.ReturnToService:
                services ??= new ClientServices(cluster, observation.Set.Workload);
                return await services.RestoreServerAsync(step, GetTargetPod(step, observation.Set), cancellationToken);
            case OperationStepKind.RestoreSelector:
                return await new ClientServices(cluster, observation.Set.Workload).RestoreSelectorAsync(
                    observation.Selector!,
                    cancellationToken
                );
            case OperationStepKind.LendCpu or OperationStepKind.RestoreCpu:
                return await ChangeLoanAsync(step, observation.Set, cancellationToken);
            case OperationStepKind.DeleteClaim:
                return await DeleteClaimAsync(step, observation.Set, canStopServer, cancellationToken);
            case OperationStepKind.TransferLeadership:
                await new AnyServerWriter(cluster, observation.Set).TransferLeaderAsync(step.Id!, cancellationToken);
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
                return await ConfigureAutopilotAsync(step, observation.Set, cancellationToken);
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
            cluster.OnVerbose?.Invoke($"cannot delete unused server configurations: {exception.Message}");
        }
    }

    private static ObservedPod GetTargetPod(OperationStep step, PetSetObservation set) =>
        set.Pods.First(pod => pod.Uid == step.Uid);

    // Does the work that must precede the patch of the workload. Returns false if the set must be observed again.
    private async Task<bool> PrepareStepAsync(
        OperationStep step,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        switch (step.Kind)
        {
            case OperationStepKind.ReleaseOperation when observation.State?.Kind == OperationKind.Reset:
                return await CorrectCatalogAsync(observation, cancellationToken);
            case OperationStepKind.SetReplicas or OperationStepKind.SetPartition:
                if (step.Kind == OperationStepKind.SetReplicas)
                {
                    await ServerAnnouncer.AnnounceAsync(
                        cluster,
                        observation.Set,
                        step.Number!.Value,
                        cancellationToken
                    );
                }

                await compactor.CompactAsync(step, observation.Set, cancellationToken);
                return true;
            case OperationStepKind.WriteTemplate:
                bool hasChangedPods = await RecordResourcesAsync(observation, cancellationToken);
                if (hasChangedPods)
                {
                    return false;
                }

                if (template!.ConfigMap is { } configMap)
                {
                    var configWriter = new ServerConfigWriter(cluster.Api);
                    await configWriter.CreateAsync(observation.Set.Workload, configMap, cancellationToken);
                }

                return true;
            case OperationStepKind.AcceptVolumes:
                await AcceptVolumesAsync(step, observation, cancellationToken);
                return true;
            default:
                return true;
        }
    }

    private async Task<bool> ChangeInPlaceAsync(
        OperationStep step,
        OperationObservation observation,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        ObservedPod pod = GetTargetPod(step, observation.Set);
        var writer = new InPlaceWriter(cluster, observation.Set.Workload, pod, InPlace!.GetChange(pod));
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
                _ => await writer.RestartAsync(observation.State!, step, canStopServer, cancellationToken),
            };
        }
        catch (ConsulPetsException exception)
        {
            // If a webhook is down for a moment, a new dry run would fail too, and lead to a new Pod.
            if (exception.FailedWebhook is null)
            {
                InPlace.Forget(pod);
            }

            if (PodRefusals.Classify(exception) is RefusalKind.NodeTooSmall or RefusalKind.Unknown)
            {
                throw exception.WithErrorId(ErrorId.ChangeRejected);
            }

            throw;
        }
    }

    private Task<bool> ChangeLoanAsync(OperationStep step, PetSetObservation set, CancellationToken cancellationToken)
    {
        ObservedPod pod = GetTargetPod(step, set);
        var writer = new CpuLoanWriter(cluster, set.Workload, pod);
        return step.Kind == OperationStepKind.LendCpu
            ? writer.LendAsync(InPlace!.GetChange(pod).Update.CpuLoan!, cancellationToken)
            : writer.RestoreAsync(cancellationToken);
    }

    private async Task<bool> RecordResourcesAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        IReadOnlyList<ObservedPod> recordedPods = await new UnrecordedResources(cluster, observation.Set).RecordAsync(
            observation.State!.Run,
            cancellationToken
        );
        foreach (ObservedPod pod in recordedPods)
        {
            InPlace?.Forget(pod);
        }

        return recordedPods.Count > 0;
    }

    // Before the first step, because any later one can start a server with the image, and the command can be killed at
    // any time.
    private async Task RecordOnVolumesAsync(
        OperationStep step,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        // A repair cannot be foreseen, and has no other proof for a claim that the user has supplied.
        bool needsAgents =
            step.State?.Kind == OperationKind.Suspend || set.Claims.Any(static claim => claim.IsSupplied);
        if (needsAgents && !areAgentsRecorded)
        {
            await AgentRecorder.RecordAsync(cluster, set, cancellationToken);
            areAgentsRecorded = true;
        }

        ObservedWorkload workload = set.Workload;
        if (!areImagesRecorded && (template is not null || workload.Replicas == 0))
        {
            var volumes = new VolumeImages(cluster, workload.Namespace, workload.Name);
            await volumes.RecordAsync(workload.ClaimTemplates, template?.Image ?? workload.Image, cancellationToken);
        }

        areImagesRecorded = true;
    }

    private Task<bool> PatchAsync(
        OperationStep step,
        OperationObservation observation,
        string resourceVersion,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = observation.Set;
        ObservedWorkload workload = set.Workload;
        JsonObject patch = CreatePatch(step, workload.Kind, resourceVersion);
        IReadOnlyList<string> incompleteRevisions = RevisionHistory.GetIncompleteAfterChange(set);
        if (
            step.Kind == OperationStepKind.WriteTemplate
            && !incompleteRevisions.SequenceEqual(workload.IncompleteRevisions)
        )
        {
            patch["metadata"]!["annotations"]![ObservedWorkload.IncompleteAnnotation] =
                incompleteRevisions.Count == 0 ? null : string.Join(',', incompleteRevisions);
        }

        if (step.Kind == OperationStepKind.WriteTemplate)
        {
            bool hasGuard = template!.Template.Annotations().ContainsKey(ServerStart.Annotation);
            bool removesGuard = workload.HasStartGuard && !hasGuard && step.State?.Kind == OperationKind.Update;
            if (removesGuard || (hasGuard && workload.IsGuardRemoved))
            {
                patch["metadata"]!["annotations"]![ObservedWorkload.GuardRemovedAnnotation] = hasGuard ? null : "true";
            }
        }

        // The operation's state now records the update strategy from before the pause.
        if (observation.PartitionBeforePause is not null && step.State?.TemplateHash is not null)
        {
            patch["metadata"]!["annotations"]![PausedRollout.AnnotationName] = null;
        }

        if (Saver?.Record is { } snapshot)
        {
            patch["metadata"]!["annotations"]![UpgradeSnapshot.AnnotationName] = OperationAnnotation.Write(snapshot);
        }

        string plannedHash = step.State?.WrittenShape.TemplateHash ?? observation.TemplateHash;
        bool isStoppingStep = step.Kind is OperationStepKind.SetPartition or OperationStepKind.SetReplicas;
        var writer = new WorkloadWriter(cluster, workload) { Precondition = isStoppingStep ? canStopServer : null };
        return writer.PatchAsync(patch, plannedHash, cancellationToken);
    }

    private async Task AcceptVolumesAsync(
        OperationStep step,
        OperationObservation observation,
        CancellationToken cancellationToken
    )
    {
        ObservedWorkload workload = observation.Set.Workload;
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        IEnumerable<string> addedClaimUids = step.State!.AcceptedClaims.Except(observation.State!.AcceptedClaims);
        IEnumerable<ObservedClaim> claims = observation.Set.Claims.Where(claim => addedClaimUids.Contains(claim.Uid));
        var resetter = new DataAgeResetter(cluster) { SeparatesCopies = step.State.Kind == OperationKind.Resume };
        await resetter.ResetAsync(
            workload.Namespace,
            json.GetProperty("spec").GetProperty("template"),
            [.. claims.Select(static claim => claim.Name)],
            cancellationToken
        );
    }

    // Consul can keep the entry of the server that had the old volume.
    private async Task<bool> CorrectCatalogAsync(OperationObservation observation, CancellationToken cancellationToken)
    {
        var corrector = new CatalogCorrector(cluster, observation.Set.Workload);
        StepResult result = await corrector.NextAsync(cancellationToken);
        return result.IsDone;
    }

    /// <summary>Returns the patch that changes the workload and stores the operation's state in one request.</summary>
    internal JsonObject CreatePatch(OperationStep step, PetSetKind kind, string resourceVersion)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = resourceVersion,
                ["annotations"] = new JsonObject
                {
                    [OperationAnnotation.Name] = step.State is null ? null : OperationAnnotation.Write(step.State),
                },
            },
        };

        // The user is rolling back, so no message may suggest continuing Protect-ConsulPetSet.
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
            OperationStepKind.SetReplicas when template is not null && step.Number == 0 => new JsonObject
            {
                ["replicas"] = step.Number,
                ["template"] = template.Patch.DeepClone(),
            },
            OperationStepKind.SetReplicas => new JsonObject { ["replicas"] = step.Number },
            _ => null,
        };
        if (spec is not null)
        {
            patch["spec"] = spec;
        }

        return patch;
    }
}
