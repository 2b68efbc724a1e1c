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
    private const string Check = """
        first=$(tr '\0' '\n' < /proc/1/cmdline | head -n 1)
        case "${first##*/}" in consul | dumb-init) ;; *) echo "the container runs $first, which may not forward signals" >&2; exit 1 ;; esac
        """;

    private const string RevisionLabel = "controller-revision-hash";
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(30);

    private readonly PodResourceWriter resources = new(cluster, workload, pod);
    private readonly ServerPodWriter podWriter = new(cluster.Api, workload, pod.Name);

    /// <summary>Tries the commands and the patches without an effect.</summary>
    /// <param name="usesConsul">Whether Consul has to reload or restart.</param>
    /// <returns>
    /// Why Consul cannot restart inside the Pod, and why the Pod cannot change at all. Null for each that is possible.
    /// </returns>
    /// <exception cref="ConsulPetsException">
    /// KubernetesForbidden, KubernetesInvalid, PodCommandFailed, and others.
    /// </exception>
    public async Task<(string? Restart, string? Pod)> TryOutAsync(bool usesConsul, CancellationToken cancellationToken)
    {
        // The last patch can replace the very image that a webhook would change in the earlier patches.
        var record = new InPlaceChange("dry-run", "dry-run", []);
        Task<PodPreview?[]> previews = Task.WhenAll(
            podWriter.PreviewAsync(Patch(record, null, []), cancellationToken),
            podWriter.PreviewAsync(LastPatch(record, "dry-run"), cancellationToken)
        );
        string script = $"({Check}) 2>&1\n{(change.Update.NeedsFiles ? "sha256sum < /dev/null > /dev/null" : "true")}";
        Task<string> command = usesConsul ? RunAsync([script], null, cancellationToken) : Task.FromResult(string.Empty);
        await Task.WhenAll(previews, command);
        if (
            (await previews).Select(static preview => preview?.Mutation).OfType<PodMutation>().FirstOrDefault() is
            { } mutation
        )
        {
            return (null, mutation.Reason);
        }

        bool canSetResources =
            !change.Update.Has(ChangeWay.Resources)
            || await resources.WriteAsync(change.Resources, dryRun: true, cancellationToken);
        return (
            await command is { Length: > 0 } complaint ? complaint : null,
            canSetResources ? null : "the cluster cannot resize a running Pod"
        );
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
        if (change.Update.Has(ChangeWay.Resources) && !await SetResourcesAsync(record, revision, cancellationToken))
        {
            return false;
        }

        // The checksum shows which files the server has loaded, so it changes last.
        if (
            !await podWriter.PatchAsync(
                Patch(record, revision, change.Annotations.Where(static one => one.Key != SetupKey.Checksum.Name)),
                cancellationToken
            )
        )
        {
            return false;
        }

        if (change.Update.NeedsFiles)
        {
            await RunAsync(
                [
                    ShellScript.Command("wait-for-files.sh"),
                    "sh",
                    .. change.Folders.SelectMany(static folder => (string[])[folder.Key, folder.Value]),
                ],
                null,
                cancellationToken
            );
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

        if (change.Update.Has(ChangeWay.Reload))
        {
            await cluster.Agent(workload, pod).ReloadAsync(cancellationToken);
        }

        await Task.Delay(step.Delay, cluster.Clock, cancellationToken);
        return await podWriter.PatchAsync(
            LastPatch(step.Change!, await RevisionAsync(state, cancellationToken)),
            cancellationToken
        );
    }

    /// <summary>Stops Consul, and changes the Pod's images before the kubelet starts the container again.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestartAsync(
        OperationState state,
        InPlaceChange record,
        CancellationToken cancellationToken
    )
    {
        JsonObject patch = LastPatch(record, await RevisionAsync(state, cancellationToken));
        if (await podWriter.CheckAsync(patch, cancellationToken) is not { } preview)
        {
            return false;
        }

        cancellationToken.ThrowIfCancellationRequested();

        // The kubelet notices the stop within a second, so the patch does not wait for the end of the command. Ctrl-C
        // must not separate the two.
        var signaled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task command = RunAsync(
            [$"{Check}\necho stopping && kill -INT 1"],
            () => signaled.TrySetResult(),
            CancellationToken.None
        );
        await Task.WhenAny(signaled.Task, command);
        await (signaled.Task.IsCompleted ? signaled.Task : command);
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
        finally
        {
            // The command can end together with its container.
            await command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Records a resize that an earlier command has sent without its record.</summary>
    public Task RecordResourcesAsync(string run, CancellationToken cancellationToken) =>
        podWriter.PatchAsync(
            Patch(
                new(run, run, [ChangeWay.Resources]) { From = pod.Revision, FilesOf = pod.Changed?.FilesOf },
                InPlaceChange.Revision,
                []
            ),
            cancellationToken
        );

    private async Task<bool> SetResourcesAsync(
        InPlaceChange record,
        string? revision,
        CancellationToken cancellationToken
    )
    {
        bool wasInterrupted = pod.Changed is { IsComplete: false };
        InPlaceChange begun = record with
        {
            Ways = [.. (wasInterrupted ? pod.Changed!.Ways : []).Union([ChangeWay.Resources])],
        };

        // The kubelet looks at a Pod once a second, so a record that comes first delays the resize. UnrecordedResources
        // covers a kill between the two requests.
        bool recordsFirst = change.Update.LimitsMemory || workload.Kind != PetSetKind.StatefulSet || revision is null;
        if (
            (recordsFirst && !await podWriter.PatchAsync(Patch(begun, revision, []), cancellationToken))
            || !await resources.WriteAsync(change.Resources, dryRun: false, cancellationToken)
            || (!recordsFirst && !await podWriter.PatchAsync(Patch(begun, revision, []), cancellationToken))
        )
        {
            return false;
        }

        if (
            await resources.WaitAsync(
                change.Resources,
                number =>
                    podWriter.PatchAsync(Patch(begun with { Reminders = number }, revision, []), cancellationToken),
                cancellationToken
            )
            is not { } refusal
        )
        {
            return true;
        }

        // Otherwise, the container would get the refused resources at its next start.
        if (
            change.RunningResources is { } running
            && await resources.WriteAsync(running, dryRun: false, cancellationToken)
            && !wasInterrupted
        )
        {
            await podWriter.PatchAsync(Patch(pod.Changed, pod.Revision, []), cancellationToken);
        }

        throw refusal;
    }

    // The status of a DaemonSet does not name the newest revision.
    private async Task<string?> RevisionAsync(OperationState state, CancellationToken cancellationToken) =>
        state.TemplateHash is null
            ? null
            : workload.UpdateRevision
                ?? (await new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken))
                    .Select(TemplatePreparer.Revision)
                    .MaxBy(static revision => revision.Number)!
                    .PodRevision;

    /// <param name="arguments">The script, and its arguments from <c>$0</c> on.</param>
    /// <returns>The output.</returns>
    private async Task<string> RunAsync(string[] arguments, Action? onOutput, CancellationToken cancellationToken)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(LongestCommand);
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
                "Check the Pod's node.",
                pod.Name
            );
        }
    }

    private JsonObject Patch(InPlaceChange? record, string? revision, IEnumerable<KeyValuePair<string, string?>> others)
    {
        var annotations = new JsonObject(
            others.Select(static one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value))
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

    private JsonObject LastPatch(InPlaceChange record, string? revision)
    {
        DateTimeOffset?[] files = [record.FilesOf, change.FilesOf];
        JsonObject patch = Patch(
            record with
            {
                IsComplete = true,
                FilesOf = files.Max(),
            },
            revision,
            change.Annotations
        );
        if (change.HasServiceLabel is { } hasLabel)
        {
            (patch["metadata"]!["labels"] ??= new JsonObject())[ServiceLabel.Name] = hasLabel
                ? ServiceLabel.Inside
                : null;
        }

        var spec = new JsonObject();
        if (change.Image is { } image)
        {
            spec["containers"] = new JsonArray(Image(pod.Container, image));
        }

        if (change.InitImages.Count > 0)
        {
            spec["initContainers"] = new JsonArray([
                .. change.InitImages.Select(static one => Image(one.Key, one.Value)),
            ]);
        }

        patch["spec"] = spec;
        return patch;

        static JsonObject Image(string name, string image) => new() { ["name"] = name, ["image"] = image };
    }
}
