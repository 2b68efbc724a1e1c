using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Creates the new template of an update or undo, and validates it with a dry run before anything changes. The same
/// values always result in the same template, which identifies an interrupted operation.
/// </summary>
internal sealed class TemplatePreparer(ClusterConnection cluster)
{
    private readonly KubernetesApi api = cluster.Api;

    /// <summary>Returns the template of an update.</summary>
    public async Task<PreparedTemplate> PrepareUpdateAsync(
        ObservedWorkload workload,
        TemplateChange change,
        CancellationToken cancellationToken
    )
    {
        JsonElement workloadJson = await ReadWorkloadAsync(workload, cancellationToken);
        SecretRefusals.CheckAnnotations(change, workloadJson);
        JsonObject template = CopyTemplate(workloadJson);
        (string OldName, string NewName)? mapNames = null;
        JsonObject? configMap = null;
        JsonObject? newMap = null;
        if (change.ServerConfigJson is { } serverConfig)
        {
            (string oldName, string newName, configMap) = await BuildConfigMapAsync(
                workload,
                template,
                serverConfig,
                cancellationToken
            );
            mapNames = (oldName, newName);
            newMap = oldName == newName ? null : configMap;
        }

        change = await AddSpreadDefaultsAsync(change, workload, workloadJson, cancellationToken);
        JsonObject newTemplate = PodTemplateEditor.Apply(template, change, mapNames);
        if (change.ReadyWhenVoting)
        {
            var probe = new ProbePreparer(cluster, workload);
            await probe.AddToAsync(newTemplate, workloadJson, change.AddsProbeToken, cancellationToken);
        }

        bool isFromParameters = ExpectedObjects.IsFromParameters(workload);
        if (configMap is not null && ServerPorts.AreConfiguredIn(change.ServerConfigJson!) && isFromParameters)
        {
            ServerPorts.ApplyConfiguration(newTemplate, (string)configMap["data"]![ServerConfigMaps.File]!);
        }

        if (newMap is not null && isFromParameters)
        {
            SettingsOverlay.AddTo(newTemplate);
        }

        if (change.RenewsGuard)
        {
            newTemplate["metadata"]!["annotations"]!.AsObject().Remove(ServerStart.Annotation);
        }

        StartGuard.RestoreMissingScript(newTemplate);
        bool? hasGuard = await ShouldOmitGuardForScriptsAsync(workload, workloadJson, change, cancellationToken)
            ? false
            : change.HasGuard;
        if (hasGuard == true)
        {
            StartGuard.Enforce(newTemplate);
        }
        else if (hasGuard == false)
        {
            StartGuard.RemoveFrom(newTemplate);
        }

        // The label is added only together with another change, so that it never causes a rollout by itself.
        bool isManagedByModule = isFromParameters && workload is { DeploymentTool: null, GitOpsController: null };
        if (isManagedByModule && !JsonNode.DeepEquals(newTemplate, CopyTemplate(workloadJson)))
        {
            PodTemplate.SetServiceLabel(newTemplate, isPresent: true);
        }

        // A pipeline that repeats the values of a set writes nothing, so it gets no change from a webhook either.
        bool repeatsValues =
            TemplateSetup.GetSpecifiedKeys(change).Any()
            && JsonNode.DeepEquals(newTemplate, CopyTemplate(workloadJson));
        bool writesNothing = repeatsValues && workload is { HasOperation: false, IsRolledOut: true };
        Task<PreparedTemplate> templateTask = DryRunAsync(
            workload,
            workloadJson,
            newTemplate,
            newMap,
            cancellationToken,
            writesNothing
        );
        Task<bool> lacksTokenTask = LacksRecoveryTokenAsync(workload, cancellationToken);
        await Task.WhenAll(templateTask, lacksTokenTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        PreparedTemplate preparedTemplate = await templateTask;
        return preparedTemplate with
        {
            AddsRecoveryToken = change.AddsProbeToken || await lacksTokenTask,
            TokenSecret = change.AddsProbeToken ? ChartRecoveryToken.CreateSecret(workload) : null,
        };
    }

    /// <summary>Returns the template that Helm will write, from the result of its dry run.</summary>
    public static PreparedTemplate PrepareRehearsal(JsonElement workloadJson, JsonElement result, Rehearsal rehearsal)
    {
        JsonObject patch = MergePatch.Between(CopyTemplate(workloadJson), CopyTemplate(result));
        return Describe(workloadJson, result, patch, null) with { Rehearsal = rehearsal };
    }

    /// <summary>Returns the template for other stages of protection, or the current one if they are the same.</summary>
    public Task<PreparedTemplate> PrepareProtectionAsync(
        ObservedWorkload workload,
        PetSetObjects objects,
        ProtectionStages from,
        ProtectionStages to,
        CancellationToken cancellationToken
    )
    {
        JsonElement workloadJson = objects.Workload.Json;
        if (from == to)
        {
            return DryRunAsync(workload, workloadJson, CopyTemplate(workloadJson), null, cancellationToken);
        }

        LiveObject currentMap = ExpectedObjects.FindServerConfigMap(objects)!;
        JsonObject configuration = ServerConfigText.Parse(currentMap.Json.Text("data", ServerConfigMaps.File));
        ProtectionSettings.Apply(configuration, from, to);
        JsonObject map = ServerConfigMaps.Replace(
            currentMap.Json,
            workload,
            ServerConfiguration.Merge(configuration, settings: null)
        );
        string name = map.Name();
        JsonObject template = PodTemplateEditor.Apply(
            CopyTemplate(workloadJson),
            new TemplateChange(),
            (currentMap.Name, name)
        );
        ProtectedObjects.ChangeTemplate(template, ExpectedObjects.ReadSpecification(workload, objects), from, to);
        return DryRunAsync(workload, workloadJson, template, name == currentMap.Name ? null : map, cancellationToken);
    }

    private async Task<bool> ShouldOmitGuardForScriptsAsync(
        ObservedWorkload workload,
        JsonElement workloadJson,
        TemplateChange change,
        CancellationToken cancellationToken
    )
    {
        bool addsScripts = ServerStart.RunsScripts(change.ServerConfigJson);
        bool addsGuard = change.HasGuard is true;
        if (change.IsGuardRequested || change.HasGuard is false || (!addsScripts && !addsGuard))
        {
            return false;
        }

        List<string> settings =
        [
            .. ConsulContainer
                .Find(workloadJson.PodSpec())
                .EnumerateObject()
                .Select(static field => field.Value.GetRawText()),
        ];
        foreach (string name in PodTemplateEditor.GetRequiredConfigMaps(CopyTemplate(workloadJson)))
        {
            JsonElement configMap = await GetConfigMapAsync(workload, name, cancellationToken);
            settings.AddRange(configMap.Map("data").Values);
        }

        bool hasScripts = settings.Any(ServerStart.RunsScripts);
        StartGuardRules.CheckFirstScript(workload, hasScripts, addsScripts)?.Throw(workload.FullName);
        return !workload.HasStartGuard && (hasScripts || addsScripts);
    }

    // An account without this right can update the set, and another account can add the token later.
    private Task<bool> LacksRecoveryTokenAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        cluster.TryAsync(
            $"{workload.FullName}: cannot check for a recovery token",
            () => new RecoveryToken(api).IsMissingAsync(workload, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.SecretNotManaged
        );

    /// <summary>Returns the template of an undo.</summary>
    /// <param name="revision">The number of the revision; null for the previous one.</param>
    public async Task<PreparedTemplate> PrepareUndoAsync(
        ObservedWorkload workload,
        long? revision,
        bool addsGuard,
        CancellationToken cancellationToken
    )
    {
        // The controller creates the newest revision. Before that, the previous revision looks like the newest.
        PetSetObservation observation = await new PetSetWaiter(cluster).WaitForControllerAsync(
            workload,
            cancellationToken
        );
        JsonElement workloadJson = await ReadWorkloadAsync(workload, cancellationToken);
        string target = workload.FullName;
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        (ObservedRevision? targetRevision, PlanRefusal? refusal) = RollbackRevision.Choose(
            observation,
            OperationAnnotation.Read(workloadJson.Annotations(), workload.Kind, target),
            OperationAnnotation.ComputeHash(workloadJson.GetProperty("spec").GetProperty("template")),
            [.. revisions.Select(ParseRevision)],
            revision
        );
        refusal?.Throw(target);
        if (targetRevision is null)
        {
            return await DryRunAsync(workload, workloadJson, CopyTemplate(workloadJson), null, cancellationToken);
        }

        IEnumerable<ProtectionStages?> stages =
            from candidate in revisions
            where ParseRevision(candidate).Number >= targetRevision.Number
            orderby ParseRevision(candidate).Number
            select WorkloadReader.ParseProtection(candidate.GetProperty("data"));
        bool isRevisionInUse = observation.Pods.Any(pod => pod.Revision == targetRevision.PodRevision);
        ProtectionPlanner.CheckUndo(observation.Workload, [.. stages], isRevisionInUse)?.Throw(target);

        JsonElement revisionJson = revisions.First(candidate => candidate.Name() == targetRevision.Name);
        if (GetChartChecksum(revisionJson.GetProperty("data")) != GetChartChecksum(workloadJson))
        {
            throw RollbackRevision.RefuseChartSettings(workload, targetRevision.Number).ToException(target);
        }

        JsonObject previousTemplate = CopyTemplate(revisionJson.GetProperty("data"));
        previousTemplate.Remove("$patch");
        foreach (string name in PodTemplateEditor.GetRequiredConfigMaps(previousTemplate))
        {
            // Throws an exception if the ConfigMap no longer exists.
            await GetConfigMapAsync(workload, name, cancellationToken);
        }

        if (addsGuard)
        {
            StartGuard.Enforce(previousTemplate);
        }

        // If a webhook changes the previous template, no Pod has the result yet.
        PreparedTemplate preparedTemplate = await DryRunAsync(
            workload,
            workloadJson,
            previousTemplate,
            null,
            cancellationToken
        );
        bool isUnchanged =
            FieldDifference.Between(previousTemplate, JsonObject.Create(preparedTemplate.Template)!).Count == 0;
        if (!isUnchanged && !addsGuard && preparedTemplate.Hash == preparedTemplate.ReplacedHash)
        {
            throw AdmissionRules.CreateRollbackRefusal(workload).ToException(target);
        }

        return preparedTemplate with
        {
            PodRevision = isUnchanged && !addsGuard ? targetRevision.PodRevision : null,
            Revision = targetRevision.Number,
        };
    }

    /// <summary>Deletes the server configurations of earlier updates that no Pod, template, or revision uses.</summary>
    public async Task DeleteUnusedConfigurationsAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> maps = await api.ListAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            PetSetLabels.AllSetsSelector,
            null,
            cancellationToken
        );
        JsonElement[] mapsFromUpdates =
        [
            .. maps.Where(map =>
                ServerConfigMaps.IsFromUpdate(map.Name(), workload.Name) && ManagedObjects.BelongsTo(map, workload.Name)
            ),
        ];
        if (mapsFromUpdates.Length == 0)
        {
            return;
        }

        IReadOnlyList<JsonElement> pods = await api.ListAsync(
            KubernetesResource.Pods,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        JsonElement workloadJson = await ReadWorkloadAsync(workload, cancellationToken);
        string[] referencingJson =
        [
            workloadJson.GetProperty("spec").GetRawText(),
            .. revisions.Select(static revision => revision.GetRawText()),
            .. pods.Select(static pod => pod.GetProperty("spec").GetRawText()),
        ];
        foreach (JsonElement map in mapsFromUpdates)
        {
            string quotedName = $"\"{map.Name()}\"";
            if (referencingJson.Any(json => json.Contains(quotedName, StringComparison.Ordinal)))
            {
                continue;
            }

            await api.DeleteAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                map.Name(),
                map.Uid(),
                cancellationToken
            );
        }
    }

    // The answer to the dry run includes the API server's defaults, so only it can be compared with stored templates.
    private async Task<PreparedTemplate> DryRunAsync(
        ObservedWorkload workload,
        JsonElement workloadJson,
        JsonObject template,
        JsonObject? configMap,
        CancellationToken cancellationToken,
        bool writesNothing = false
    )
    {
        JsonObject patch = MergePatch.Between(CopyTemplate(workloadJson), template);
        TemplateMutation? mutation = writesNothing
            ? null
            : await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken);
        JsonElement patchedWorkload = workloadJson;
        if (patch.Count > 0 || mutation is not null)
        {
            var workloadPatch = new JsonObject { ["spec"] = new JsonObject { ["template"] = patch.DeepClone() } };
            patchedWorkload = await api.DryRunMergeAsync(
                KubernetesResource.FromKind(workload.Kind),
                workload.Namespace,
                workload.Name,
                workloadPatch,
                cancellationToken
            );
        }

        return Describe(workloadJson, patchedWorkload, patch, configMap) with
        {
            Mutation = mutation,
            BackupCronJob = await new BackupScheduler(cluster, workload).PlanCronJobUpdateAsync(
                workloadJson.Template(),
                patchedWorkload.Template(),
                cancellationToken
            ),
        };
    }

    private static PreparedTemplate Describe(
        JsonElement workloadJson,
        JsonElement patchedWorkload,
        JsonObject patch,
        JsonObject? configMap
    )
    {
        JsonElement result = patchedWorkload.Template();
        return new PreparedTemplate(patch, OperationAnnotation.ComputeHash(result), configMap)
        {
            Template = result,
            ChangesVolumes = !JsonNode.DeepEquals(
                GetVolumesWithoutGuard(CopyTemplate(workloadJson)),
                GetVolumesWithoutGuard(CopyTemplate(patchedWorkload))
            ),
            ReplacedHash = OperationAnnotation.ComputeHash(workloadJson.Template()),
        };

        static JsonNode? GetVolumesWithoutGuard(JsonObject template)
        {
            StartGuard.RemoveFrom(template);
            return template["spec"]!["volumes"];
        }
    }

    private async Task<TemplateChange> AddSpreadDefaultsAsync(
        TemplateChange change,
        ObservedWorkload workload,
        JsonElement workloadJson,
        CancellationToken cancellationToken
    )
    {
        if (!change.Values.ContainsKey(PodSetting.TopologySpread))
        {
            return change;
        }

        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        if (PlacementRules.HaveOwnNodes(pods, workload.Replicas))
        {
            change = SpreadConstraints.KeepNodeSpread(change, PlacementReader.ParsePlacement(workloadJson));
        }

        JsonNode selector = JsonObject.Create(workloadJson)!["spec"]!["selector"]!;
        return SpreadConstraints.AddDefaults(change, selector, workload.Replicas, workload.FirstOrdinal);
    }

    private async Task<JsonElement> ReadWorkloadAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        await cluster.GetAsync(workload, cancellationToken);

    internal static JsonObject CopyTemplate(JsonElement owner) =>
        JsonNode.Parse(owner.GetProperty("spec").GetProperty("template").GetRawText())!.AsObject();

    // Pods of a StatefulSet have the name of the revision as a label. Pods of a DaemonSet have only its hash, which is
    // also a label of the revision.
    internal static ObservedRevision ParseRevision(JsonElement revision) =>
        new(
            revision.Name(),
            revision.Labels().GetValueOrDefault("controller-revision-hash") ?? revision.Name(),
            revision.Number("revision") ?? 0
        );

    private async Task<(string OldName, string NewName, JsonObject Map)> BuildConfigMapAsync(
        ObservedWorkload workload,
        JsonObject template,
        string serverConfig,
        CancellationToken cancellationToken
    )
    {
        Advice action = Advice.Run(
            "Change the configuration in your Helm values or manifests. To apply the change afterwards",
            new Suggestion.Restart().ToCommand(workload.Name)
        );
        foreach (string name in PodTemplateEditor.GetRequiredConfigMaps(template))
        {
            JsonElement map = await GetConfigMapAsync(workload, name, cancellationToken);
            if (map.TextOrNull("data", HelmValues.ExtraConfigFile) is { } extraConfig)
            {
                action = HelmValues.DescribeExtraConfigChange(extraConfig, serverConfig);
            }

            if (PetSetLabels.IsManagedByModule(map) && map.Find("data", ServerConfigMaps.File) is not null)
            {
                string storedSettings = map.Text("data", ServerConfigMaps.File);
                SecretRefusals.CheckSettings(serverConfig, storedSettings, workload.Name);
                ExpectedObjects.CheckSettings(workload, storedSettings, serverConfig, cluster.OnPlanNote);
                JsonObject newMap = ServerConfigMaps.Change(map, workload, serverConfig);
                return (name, newMap.Name(), newMap);
            }
        }

        SecretRefusals.CheckUnmanagedSettings(serverConfig);
        ExpectedObjects.CheckSettings(workload, "{}", serverConfig, onPlanNote: null);
        throw new ConsulPetsException(
            ErrorId.ServerConfigNotManaged,
            $"ConsulPets does not manage the server configuration of '{workload.FullName}'.",
            action,
            workload.FullName
        );
    }

    private async Task<JsonElement> GetConfigMapAsync(
        ObservedWorkload workload,
        string name,
        CancellationToken cancellationToken
    ) =>
        await api.FindInListAsync(KubernetesResource.ConfigMaps, workload.Namespace, name, cancellationToken)
        ?? throw new ConsulPetsException(
            ErrorId.ServerConfigNotFound,
            $"The ConfigMap '{name}' does not exist, so the servers of '{workload.FullName}' could not start.",
            "Create the ConfigMap again, or choose another revision with -ToRevision.",
            $"{workload.Namespace}/{name}"
        );

    private static string? GetChartChecksum(JsonElement workloadJson) =>
        workloadJson.Template().Annotations().GetValueOrDefault(SetupKey.Checksum.Name);
}
