using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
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
    public async Task<PreparedTemplate> ForUpdateAsync(
        ObservedWorkload workload,
        TemplateChange change,
        CancellationToken cancellationToken
    )
    {
        JsonElement live = await LiveAsync(workload, cancellationToken);
        JsonObject template = Template(live);
        (string OldName, string NewName, JsonObject Map)? configMap = change.ServerConfigJson is { } serverConfig
            ? await ConfigMapAsync(workload, template, serverConfig, cancellationToken)
            : null;
        JsonObject changed = PodTemplateEditor.Apply(
            template,
            change,
            configMap is { } names ? (names.OldName, names.NewName) : null
        );
        if (change.ReadyWhenVoting && !workload.IsReadyWhenVoting)
        {
            PodTemplateEditor.OwnerOf(changed, PodSetting.Image)["readinessProbe"] = await new ProbePreparer(
                cluster,
                workload
            ).ProbeAsync(live, cancellationToken);
        }

        JsonObject? newMap = configMap?.OldName == configMap?.NewName ? null : configMap?.Map;
        if (
            configMap is { Map: var map }
            && ServerPorts.AreIn(change.ServerConfigJson!)
            && ExpectedObjects.IsFromParameters(workload)
        )
        {
            ServerPorts.Follow(changed, (string)map["data"]![ServerConfigMaps.File]!);
        }

        if (newMap is not null && ExpectedObjects.IsFromParameters(workload))
        {
            SettingsOverlay.AddTo(changed);
        }

        StartGuard.Complete(changed);
        bool? hasGuard = await ScriptsExcludeGuardAsync(workload, live, change, cancellationToken)
            ? false
            : change.HasGuard;
        if (hasGuard == true)
        {
            StartGuard.Enforce(changed);
        }
        else if (hasGuard == false)
        {
            StartGuard.RemoveFrom(changed);
        }

        // An update that changes nothing else must remain one.
        if (
            ExpectedObjects.IsFromParameters(workload)
            && workload is { Tool: null, Controller: null }
            && !JsonNode.DeepEquals(changed, Template(live))
        )
        {
            PodTemplate.SetServiceLabel(changed, isPresent: true);
        }

        // A pipeline that repeats the values of a set writes nothing, so it gets no change from a webhook either.
        bool repeatsValues = TemplateSetup.Named(change).Any() && JsonNode.DeepEquals(changed, Template(live));
        bool writesNothing = repeatsValues && workload is { HasOperation: false, IsRolledOut: true };
        PreparedTemplate prepared = await TryAsync(workload, live, changed, newMap, cancellationToken, writesNothing);
        return prepared with { AddsRecoveryToken = await LacksRecoveryTokenAsync(workload, cancellationToken) };
    }

    /// <summary>Returns the template for other stages of protection, or the current one if they are the same.</summary>
    public Task<PreparedTemplate> ForProtectionAsync(
        ObservedWorkload workload,
        PetSetObjects objects,
        ProtectionStages from,
        ProtectionStages to,
        CancellationToken cancellationToken
    )
    {
        JsonElement live = objects.Workload.Json;
        if (from == to)
        {
            return TryAsync(workload, live, Template(live), null, cancellationToken);
        }

        LiveObject current = ExpectedObjects.ConfigMap(objects)!;
        JsonObject configuration = ServerConfigText.Parse(current.Json.Text("data", ServerConfigMaps.File));
        ProtectionSettings.Apply(configuration, from, to);
        JsonObject map = ServerConfigMaps.Replace(
            current.Json,
            workload,
            ServerConfiguration.Merge(configuration, settings: null)
        );
        string name = map.Name();
        JsonObject template = PodTemplateEditor.Apply(Template(live), new TemplateChange(), (current.Name, name));
        ProtectedObjects.ChangeTemplate(template, ExpectedObjects.SpecificationOf(workload, objects), from, to);
        return TryAsync(workload, live, template, name == current.Name ? null : map, cancellationToken);
    }

    private async Task<bool> ScriptsExcludeGuardAsync(
        ObservedWorkload workload,
        JsonElement live,
        TemplateChange change,
        CancellationToken cancellationToken
    )
    {
        bool addsScripts = ServerStart.RunsScripts(change.ServerConfigJson);
        if (change.IsGuardRequested || !(addsScripts || change.HasGuard == true))
        {
            return false;
        }

        List<string> settings =
        [
            .. ConsulContainer.Find(live.PodSpec()).EnumerateObject().Select(static field => field.Value.GetRawText()),
        ];
        foreach (string name in PodTemplateEditor.ConfigMaps(Template(live)))
        {
            settings.AddRange((await ConfigMapNamedAsync(workload, name, cancellationToken)).Map("data").Values);
        }

        return GuardRules.YieldsToScripts(workload, settings.Any(ServerStart.RunsScripts), addsScripts);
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
    public async Task<PreparedTemplate> ForUndoAsync(
        ObservedWorkload workload,
        long? revision,
        CancellationToken cancellationToken
    )
    {
        // The controller creates the newest revision. Before that, the previous revision looks like the newest.
        PetSetObservation observation = await new PetSetWaiter(cluster).WaitForControllerAsync(
            workload,
            cancellationToken
        );
        JsonElement live = await LiveAsync(workload, cancellationToken);
        string target = workload.FullName;
        IReadOnlyList<JsonElement> kept = await new ServerConfigMaps(api).RevisionsAsync(workload, cancellationToken);
        (ObservedRevision? chosen, PlanRefusal? refusal) = RollbackRevision.Of(
            observation,
            OperationAnnotation.Read(live.Annotations(), workload.Kind, target),
            OperationAnnotation.HashOf(live.GetProperty("spec").GetProperty("template")),
            [.. kept.Select(Revision)],
            revision
        );
        refusal?.Throw(target);
        if (chosen is null)
        {
            return await TryAsync(workload, live, Template(live), null, cancellationToken);
        }

        IEnumerable<ProtectionStages?> stages =
            from candidate in kept
            where Revision(candidate).Number >= chosen.Number
            orderby Revision(candidate).Number
            select WorkloadReader.Protection(candidate.GetProperty("data"));
        ProtectionPlanner
            .UndoRefusal(
                observation.Workload,
                [.. stages],
                observation.Pods.Any(pod => pod.Revision == chosen.PodRevision)
            )
            ?.Throw(target);
        JsonObject previous = Template(kept.First(candidate => candidate.Name() == chosen.Name).GetProperty("data"));
        previous.Remove("$patch");
        foreach (string name in PodTemplateEditor.ConfigMaps(previous))
        {
            await ConfigMapNamedAsync(workload, name, cancellationToken);
        }

        // If a webhook changes the previous template, no Pod has the result yet.
        PreparedTemplate prepared = await TryAsync(workload, live, previous, null, cancellationToken);
        bool isUnchanged = FieldDifference.Between(previous, JsonObject.Create(prepared.Template)!).Count == 0;
        if (!isUnchanged && prepared.Hash == prepared.ReplacedHash)
        {
            throw AdmissionRules.RollbackRefusal(workload).ToException(target);
        }

        return prepared with
        {
            PodRevision = isUnchanged ? chosen.PodRevision : null,
            Revision = chosen.Number,
        };
    }

    /// <summary>Deletes the server configurations of earlier updates that no Pod, template, or revision uses.</summary>
    public async Task DeleteUnusedConfigurationsAsync(ObservedWorkload workload, CancellationToken cancellationToken)
    {
        IReadOnlyList<JsonElement> maps = await api.ListAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            PetSetLabels.OfAllSets,
            null,
            cancellationToken
        );
        JsonElement[] earlier =
        [
            .. maps.Where(map =>
                ServerConfigMaps.IsFromUpdate(map.Name(), workload.Name) && OwnObjects.BelongsTo(map, workload.Name)
            ),
        ];
        if (earlier.Length == 0)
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
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(api).RevisionsAsync(
            workload,
            cancellationToken
        );
        JsonElement live = await LiveAsync(workload, cancellationToken);
        string[] users =
        [
            live.GetProperty("spec").GetRawText(),
            .. revisions.Select(static revision => revision.GetRawText()),
            .. pods.Select(static pod => pod.GetProperty("spec").GetRawText()),
        ];
        foreach (
            JsonElement map in earlier.Where(map =>
                !users.Any(user => user.Contains($"\"{map.Name()}\"", StringComparison.Ordinal))
            )
        )
        {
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
    private async Task<PreparedTemplate> TryAsync(
        ObservedWorkload workload,
        JsonElement live,
        JsonObject template,
        JsonObject? configMap,
        CancellationToken cancellationToken,
        bool writesNothing = false
    )
    {
        JsonObject patch = MergePatch.Between(Template(live), template);
        TemplateMutation? mutation = writesNothing
            ? null
            : await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken);
        JsonElement stored =
            patch.Count == 0 && mutation is null
                ? live
                : await api.TryOutMergeAsync(
                    KubernetesResource.Of(workload.Kind),
                    workload.Namespace,
                    workload.Name,
                    new JsonObject { ["spec"] = new JsonObject { ["template"] = patch.DeepClone() } },
                    cancellationToken
                );
        JsonElement result = stored.GetProperty("spec").GetProperty("template");
        return new PreparedTemplate(patch, OperationAnnotation.HashOf(result), configMap)
        {
            Template = result,
            Mutation = mutation,
            ChangesVolumes = !JsonNode.DeepEquals(Volumes(Template(live)), Volumes(Template(stored))),
            ReplacedHash = OperationAnnotation.HashOf(live.Template()),
            Backups = await new BackupScheduler(cluster, workload).FollowAsync(
                live.Template(),
                result,
                cancellationToken
            ),
        };

        static JsonNode? Volumes(JsonObject template)
        {
            StartGuard.RemoveFrom(template);
            return template["spec"]!["volumes"];
        }
    }

    private async Task<JsonElement> LiveAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        await cluster.GetAsync(workload, cancellationToken);

    internal static JsonObject Template(JsonElement owner) =>
        JsonNode.Parse(owner.GetProperty("spec").GetProperty("template").GetRawText())!.AsObject();

    // Pods of a StatefulSet have the name of the revision as a label. Pods of a DaemonSet have only its hash, which is
    // also a label of the revision.
    internal static ObservedRevision Revision(JsonElement revision) =>
        new(
            revision.Name(),
            revision.Labels().GetValueOrDefault("controller-revision-hash") ?? revision.Name(),
            revision.Number("revision") ?? 0
        );

    private async Task<(string OldName, string NewName, JsonObject Map)> ConfigMapAsync(
        ObservedWorkload workload,
        JsonObject template,
        string serverConfig,
        CancellationToken cancellationToken
    )
    {
        Advice action = Advice.Run(
            "Change the configuration in your Helm values or manifests. To apply the change afterwards",
            new Suggestion.Restart().For(workload.Name)
        );
        foreach (string name in PodTemplateEditor.ConfigMaps(template))
        {
            JsonElement map = await ConfigMapNamedAsync(workload, name, cancellationToken);
            if (map.TextOrNull("data", HelmValues.ExtraConfigFile) is { } current)
            {
                action = HelmValues.ExtraConfig(current, serverConfig);
            }

            if (PetSetLabels.IsOurs(map) && map.Find("data", ServerConfigMaps.File) is not null)
            {
                ExpectedObjects.CheckSettings(
                    workload,
                    map.Text("data", ServerConfigMaps.File),
                    serverConfig,
                    cluster.OnRemark
                );
                JsonObject changed = ServerConfigMaps.Change(map, workload, serverConfig);
                return (name, changed.Name(), changed);
            }
        }

        ExpectedObjects.CheckSettings(workload, "{}", serverConfig, onRemark: null);
        throw new ConsulPetsException(
            ErrorId.ServerConfigNotManaged,
            $"ConsulPets does not manage the server configuration of '{workload.FullName}'.",
            action,
            workload.FullName
        );
    }

    private async Task<JsonElement> ConfigMapNamedAsync(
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
}
