using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Changes a server inside its Pod. The Pod gets its new revision with the last request, so an interrupted change is
/// repeated.
/// </summary>
internal sealed class InPlaceWriter(
    ClusterConnection cluster,
    ObservedWorkload workload,
    ObservedPod pod,
    PodChange change
)
{
    // The official image runs Consul under dumb-init, which forwards signals. Its process has the name of the script,
    // so only the command line shows it.
    private const string SignalCheckScript = $$"""
        first=$(tr '\0' '\n' < /proc/1/cmdline | head -n 1)
        case "${first##*/}" in consul | dumb-init) ;; *) echo "{{SignalProblem}}" >&2; exit 1 ;; esac
        """;

    private const string SignalProblem = "the container runs $first, which may not forward signals";

    private const string RevisionLabel = "controller-revision-hash";
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(30);

    private readonly PodResourceWriter resourceWriter = new(cluster, workload, pod);
    private readonly ServerPodWriter podWriter = new(cluster.Api, workload, pod.Name);

    /// <summary>Tries the commands and the patches without an effect.</summary>
    /// <param name="usesConsul">Whether Consul has to reload or restart.</param>
    /// <returns>
    /// Why Consul cannot restart inside the Pod, and why the Pod cannot change at all. Null for each that is possible.
    /// </returns>
    /// <exception cref="ConsulPetsException">
    /// KubernetesForbidden, KubernetesInvalid, PodCommandFailed, and others.
    /// </exception>
    public async Task<(string? Restart, string? Pod)> DryRunAsync(bool usesConsul, CancellationToken cancellationToken)
    {
        // The last patch can replace the very image that a webhook would change in the earlier patches.
        var record = new InPlaceChange("dry-run", "dry-run", []);
        Task<PodPreview?[]> previews = Task.WhenAll(
            podWriter.PreviewAsync(CreatePatch(record, null, []), cancellationToken),
            podWriter.PreviewAsync(CreateFinalPatch(record, "dry-run"), cancellationToken)
        );
        string toolCheck = change.Update.NeedsFiles ? "sha256sum < /dev/null > /dev/null" : "true";
        string script = $"({SignalCheckScript}) 2>&1\n{toolCheck}";
        Task<string> command = usesConsul
            ? RunScriptAsync([script], null, cancellationToken)
            : Task.FromResult(string.Empty);
        await Task.WhenAll(previews, command);
        foreach (PodPreview? preview in await previews)
        {
            if (preview?.Mutation is { } mutation)
            {
                return (null, mutation.Reason);
            }
        }

        string output = await command;
        return (output.Length > 0 ? output : null, null);
    }

    /// <summary>Gives the Pod its new resources and files, and waits until it has them.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    /// <exception cref="ConsulPetsException">
    /// The results of <see cref="PodResourceWriter.WaitAsync"/>, and others.
    /// </exception>
    public async Task<bool> PrepareAsync(
        OperationState state,
        InPlaceChange record,
        CancellationToken cancellationToken
    )
    {
        // The controller would replace a Pod that is not outdated yet.
        string? revision =
            state.TemplateHash is not null && pod.Revision != workload.UpdateRevision ? InPlaceChange.Revision : null;

        // The resources come first, so that nothing else has changed if the kubelet refuses them.
        if (
            change.Update.Requires(UpdateMethod.Resources)
            && !await SetResourcesAsync(record, revision, cancellationToken)
        )
        {
            return false;
        }

        // The checksum shows which files the server has loaded, so it changes last.
        IEnumerable<KeyValuePair<string, string?>> annotations = change.Annotations.Where(static annotation =>
            annotation.Key != SetupKey.Checksum.Name
        );
        if (!await podWriter.PatchAsync(CreatePatch(record, revision, annotations), cancellationToken))
        {
            return false;
        }

        if (change.Update.NeedsFiles)
        {
            List<string> arguments = [ShellScript.ReadWithoutComments("wait-for-files.sh"), "sh"];
            foreach ((string folder, string digest) in change.FolderDigests)
            {
                arguments.Add(folder);
                arguments.Add(digest);
            }

            await WaitForFilesAsync([.. arguments], cancellationToken);
        }

        return true;
    }

    /// <summary>Changes the server while it runs.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> UpdateAsync(OperationState state, OperationStep step, CancellationToken cancellationToken)
    {
        if (!await PrepareAsync(state, step.Change!, cancellationToken))
        {
            return false;
        }

        if (change.Update.Requires(UpdateMethod.Reload))
        {
            await cluster.Agent(workload, pod).ReloadAsync(cancellationToken);
        }

        await Task.Delay(step.Delay, cluster.Clock, cancellationToken);
        string? revision = await FindTargetRevisionAsync(state, cancellationToken);
        return await podWriter.PatchAsync(CreateFinalPatch(step.Change!, revision), cancellationToken);
    }

    /// <summary>Stops Consul, and changes the Pod's images before the kubelet starts the container again.</summary>
    /// <returns>False if the Pod no longer exists, or if its server must not stop anymore.</returns>
    public async Task<bool> RestartAsync(
        OperationState state,
        OperationStep step,
        Func<CancellationToken, Task<bool>> canStopServer,
        CancellationToken cancellationToken
    )
    {
        string? revision = await FindTargetRevisionAsync(state, cancellationToken);
        JsonObject patch = CreateFinalPatch(step.Change!, revision);
        if (await podWriter.CheckAsync(patch, cancellationToken) is not { } preview)
        {
            return false;
        }

        await Task.Delay(step.GetTimeUntilStop(cluster.Clock.GetUtcNow()), cluster.Clock, cancellationToken);
        if (!await canStopServer(cancellationToken))
        {
            return false;
        }

        cancellationToken.ThrowIfCancellationRequested();

        // The kubelet notices the stop within a second, so the patch does not wait for the end of the command. Ctrl-C
        // must not separate the two.
        var signalSent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task command = RunScriptAsync(
            [$"{SignalCheckScript}\necho stopping && kill -INT 1"],
            () => signalSent.TrySetResult(),
            CancellationToken.None
        );
        await Task.WhenAny(signalSent.Task, command);
        if (!signalSent.Task.IsCompleted)
        {
            // The command has ended without output. This throws its error.
            await command;
        }

        try
        {
            var restart = new InPlaceRestart(
                state.Run,
                cluster.Clock.GetUtcNow(),
                pod.ContainerId,
                change.Image is null ? null : pod.StartedImage,
                pod.Restarts
            );
            patch["metadata"]!["annotations"]![InPlaceRestart.AnnotationName] = OperationAnnotation.Write(restart);
            return await podWriter.SendAsync(preview, patch, CancellationToken.None);
        }
        catch (ConsulPetsException exception) when (exception.IsTemporary)
        {
            // The server has got the signal, so the step must not be repeated.
            throw exception.WithErrorId(ErrorId.PodCommandFailed);
        }
        finally
        {
            // The command can end together with its container.
            await command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Records a resize that an earlier command has sent without its record.</summary>
    public Task RecordResourcesAsync(string runId, CancellationToken cancellationToken)
    {
        var record = new InPlaceChange(runId, runId, [UpdateMethod.Resources])
        {
            PreviousRevision = pod.Revision,
            FilesChangedAt = pod.LastInPlaceChange?.FilesChangedAt,
        };
        return podWriter.PatchAsync(CreatePatch(record, InPlaceChange.Revision, []), cancellationToken);
    }

    private async Task<bool> SetResourcesAsync(
        InPlaceChange record,
        string? revision,
        CancellationToken cancellationToken
    )
    {
        bool wasInterrupted = pod.LastInPlaceChange is { IsComplete: false };
        IEnumerable<UpdateMethod> startedMethods = wasInterrupted ? pod.LastInPlaceChange!.Methods : [];
        InPlaceChange resizeRecord = record with { Methods = [.. startedMethods.Union([UpdateMethod.Resources])] };

        // The kubelet looks at a Pod once a second, so a record that comes first delays the resize. UnrecordedResources
        // covers a kill between the two requests.
        bool recordsFirst = change.Update.LimitsMemory || workload.Kind != PetSetKind.StatefulSet || revision is null;
        if (recordsFirst && !await WriteRecordAsync(resizeRecord))
        {
            return false;
        }

        if (!await resourceWriter.WriteAsync(change.Resources, dryRun: false, cancellationToken))
        {
            return false;
        }

        if (!recordsFirst && !await WriteRecordAsync(resizeRecord))
        {
            return false;
        }

        ConsulPetsException? refusal = await resourceWriter.WaitAsync(
            count => WriteRecordAsync(resizeRecord with { Reminders = count }),
            cancellationToken
        );
        if (refusal is null)
        {
            return true;
        }

        // Otherwise, the container would get the refused resources at its next start.
        if (change.RunningResources is { } runningResources)
        {
            bool isRestored = await resourceWriter.WriteAsync(runningResources, dryRun: false, cancellationToken);
            if (isRestored && !wasInterrupted)
            {
                await podWriter.PatchAsync(CreatePatch(pod.LastInPlaceChange, pod.Revision, []), cancellationToken);
            }
        }

        throw refusal;

        Task<bool> WriteRecordAsync(InPlaceChange newRecord) =>
            podWriter.PatchAsync(CreatePatch(newRecord, revision, []), cancellationToken);
    }

    // Only the script's own exit code or its timeout shows that the files do not arrive. If the connection was lost,
    // or if the new memory limit has killed the server, the planner must see the server again.
    private async Task WaitForFilesAsync(string[] arguments, CancellationToken cancellationToken)
    {
        try
        {
            await RunScriptAsync(arguments, null, cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception is { ErrorId: ErrorId.PodCommandFailed, RemoteMessage: not null, ExitCode: not 1 })
        {
            throw exception.WithErrorId(ErrorId.PodUnreachable);
        }
    }

    // The status of a DaemonSet does not name the newest revision.
    private async Task<string?> FindTargetRevisionAsync(OperationState state, CancellationToken cancellationToken)
    {
        if (state.TemplateHash is null)
        {
            return null;
        }

        if (workload.UpdateRevision is not null)
        {
            return workload.UpdateRevision;
        }

        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        return revisions.Select(TemplatePreparer.ParseRevision).MaxBy(static revision => revision.Number)!.PodRevision;
    }

    /// <param name="arguments">The script, and its arguments from <c>$0</c> on.</param>
    /// <returns>The output.</returns>
    private async Task<string> RunScriptAsync(string[] arguments, Action? onOutput, CancellationToken cancellationToken)
    {
        using var timeoutSource = new Deadline(CommandTimeout, cancellationToken);
        try
        {
            var command = new PodCommand(cluster.Api.Connection, workload.Namespace, pod.Name, pod.Container)
            {
                OnOutput = onOutput,
            };
            string output = await command.ReadAsync(
                ["sh", "-c", .. arguments.Select(static argument => argument.ReplaceLineEndings("\n"))],
                timeoutSource.Token
            );
            return output.Trim();
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulPetsException(
                ErrorId.PodCommandFailed,
                $"A command in Pod '{pod.Name}' did not end.",
                Advice.CollectFacts(workload.Name),
                pod.Name
            );
        }
    }

    private JsonObject CreatePatch(
        InPlaceChange? record,
        string? revision,
        IEnumerable<KeyValuePair<string, string?>> otherAnnotations
    )
    {
        var annotations = new JsonObject(
            otherAnnotations.Select(static annotation =>
                KeyValuePair.Create(annotation.Key, (JsonNode?)annotation.Value)
            )
        )
        {
            [InPlaceChange.AnnotationName] = record is null ? null : OperationAnnotation.Write(record),
        };
        var metadata = new JsonObject { ["uid"] = pod.Uid, ["annotations"] = annotations };
        if (revision is not null)
        {
            metadata["labels"] = new JsonObject { [RevisionLabel] = revision };
        }

        return new JsonObject { ["metadata"] = metadata };
    }

    private JsonObject CreateFinalPatch(InPlaceChange record, string? revision)
    {
        DateTimeOffset?[] editTimes = [record.FilesChangedAt, change.FilesEditedAt];
        JsonObject patch = CreatePatch(
            record with
            {
                IsComplete = true,
                FilesChangedAt = editTimes.Max(),
            },
            revision,
            change.Annotations
        );
        if (change.HasServiceLabel is { } hasLabel)
        {
            JsonNode labels = patch["metadata"]!["labels"] ??= new JsonObject();
            labels[ServiceLabel.Name] = hasLabel ? ServiceLabel.ServingValue : null;
        }

        var spec = new JsonObject();
        if (change.Image is { } image)
        {
            spec["containers"] = new JsonArray(CreateImagePatch(pod.Container, image));
        }

        if (change.InitImages.Count > 0)
        {
            spec["initContainers"] = new JsonArray([
                .. change.InitImages.Select(static initImage => CreateImagePatch(initImage.Key, initImage.Value)),
            ]);
        }

        patch["spec"] = spec;
        return patch;

        static JsonObject CreateImagePatch(string name, string image) => new() { ["name"] = name, ["image"] = image };
    }
}
