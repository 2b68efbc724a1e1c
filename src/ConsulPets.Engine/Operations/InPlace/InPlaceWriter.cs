using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Changes a server inside its Pod. The Pod gets its new revision with the last request, so an interrupted change is repeated.</summary>
internal sealed class InPlaceWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod, PodChange change)
{
    // The official image runs Consul under dumb-init, which forwards signals. Its process has the name of the script, so only the command line shows it.
    private const string Check = """
        first=$(tr '\0' '\n' < /proc/1/cmdline | head -n 1)
        case "${first##*/}" in consul | dumb-init) ;; *) echo "the container runs $first, which may not forward signals" >&2; exit 1 ;; esac
        """;

    // The arguments are folders and their digests. The kubelet updates the files about a second after an annotation of the Pod has changed.
    private const string WaitForFiles = """
        attempts=0
        while [ $# -gt 0 ]; do
            if [ "$(cd "$1" && sha256sum -- * 2>/dev/null | LC_ALL=C sort | sha256sum)" = "$2  -" ]; then shift 2; continue; fi
            attempts=$((attempts + 1))
            [ $attempts -lt 150 ] || { echo "the kubelet has not updated the files in $1" >&2; exit 1; }
            sleep 0.1
        done
        """;

    private const string RevisionLabel = "controller-revision-hash";
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestResize = TimeSpan.FromSeconds(20);

    /// <summary>Tries the commands and the patches without an effect.</summary>
    /// <returns>False if the cluster cannot resize the Pod.</returns>
    /// <exception cref="ConsulPetsException">KubernetesForbidden, KubernetesInvalid, PodCommandFailed, and others.</exception>
    public async Task<bool> TryOutAsync(CancellationToken cancellationToken)
    {
        JsonObject patch = LastPatch(new InPlaceChange("dry-run", "dry-run", []), "dry-run");
        string script = $"{(change.Update.Way == ChangeWay.Restart ? Check : null)}\n{(change.Update.NeedsFiles ? "sha256sum < /dev/null" : null)}".Trim();
        await Task.WhenAll(
            PatchAsync(patch, dryRun: true, cancellationToken),
            script.Length == 0 ? Task.CompletedTask : RunAsync([script], null, cancellationToken)
        );
        return !change.Update.Has(ChangeWay.Resize)
            || await cluster.Api.TryResizePodAsync(workload.Namespace, pod.Name, ResizePatch(), true, cancellationToken);
    }

    /// <summary>Gives the Pod its new files and resources, and waits until it has them.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> PrepareAsync(OperationState state, InPlaceChange record, CancellationToken cancellationToken)
    {
        // The controller would replace a Pod that is not outdated yet.
        bool isOutdated = state.TemplateHash is not null && pod.Revision != workload.UpdateRevision;
        JsonObject patch = Patch(record, isOutdated ? InPlaceChange.Revision : null);

        // The checksum shows which files the server has loaded, so it changes last.
        patch["metadata"]!["annotations"]!.AsObject().Remove(SetupKey.Checksum.Name);
        if (!await PatchAsync(patch, dryRun: false, cancellationToken))
        {
            return false;
        }

        if (change.Update.NeedsFiles)
        {
            await RunAsync([WaitForFiles, "sh", .. change.Folders.SelectMany(static folder => (string[])[folder.Key, folder.Value])], null, cancellationToken);
        }

        return !change.Update.Has(ChangeWay.Resize) || await ResizeAsync(cancellationToken);
    }

    /// <summary>Changes the server while it runs.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> UpdateAsync(OperationState state, InPlaceChange record, CancellationToken cancellationToken)
    {
        if (!await PrepareAsync(state, record, cancellationToken))
        {
            return false;
        }

        if (change.Update.Has(ChangeWay.Reload))
        {
            await cluster.Agent(workload, pod).ReloadAsync(cancellationToken);
        }

        return await PatchAsync(LastPatch(record, await RevisionAsync(state, cancellationToken)), dryRun: false, cancellationToken);
    }

    /// <summary>Stops Consul, and changes the Pod's images before the kubelet starts the container again.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestartAsync(OperationState state, InPlaceChange record, CancellationToken cancellationToken)
    {
        JsonObject patch = LastPatch(record, await RevisionAsync(state, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();

        // The kubelet notices the stop within a second, so the patch does not wait for the end of the command. Ctrl-C must not separate the two.
        var signaled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task command = RunAsync([$"{Check}\necho stopping && kill -INT 1"], () => signaled.TrySetResult(), CancellationToken.None);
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
            return await PatchAsync(patch, dryRun: false, CancellationToken.None);
        }
        finally
        {
            // The command can end together with its container.
            await command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns why a container does not have its resources yet. Null if it has them.</summary>
    internal static string? PendingResize(JsonElement pod, string container)
    {
        JsonElement wanted = pod.Items("spec", "containers").First(one => one.Text("name") == container);
        JsonElement status = pod.Items("status", "containerStatuses").FirstOrDefault(one => one.Text("name") == container);
        if (
            pod.Items("status", "conditions").Where(static one => one.Text("type") is "PodResizePending" or "PodResizeInProgress").ToArray()
            is [var pending, ..]
        )
        {
            return pending.TextOrNull("message") ?? "the kubelet is resizing it";
        }

        // The runtime rounds a request for CPU, so the kubelet's own record counts.
        Dictionary<string, string> requests = status.Find("allocatedResources") is null
            ? status.Map("resources", "requests")
            : status.Map("allocatedResources");
        return Has(requests, wanted.Map("resources", "requests")) && Has(status.Map("resources", "limits"), wanted.Map("resources", "limits"))
            ? null
            : "the kubelet has not reported the new resources";

        static bool Has(Dictionary<string, string> found, Dictionary<string, string> amounts) =>
            amounts.All(amount => amount.Key is not ("cpu" or "memory") || Quantity.Parse(found.GetValueOrDefault(amount.Key)) == Quantity.Parse(amount.Value));
    }

    private async Task<bool> ResizeAsync(CancellationToken cancellationToken)
    {
        if (!await cluster.Api.TryResizePodAsync(workload.Namespace, pod.Name, ResizePatch(), dryRun: false, cancellationToken))
        {
            return false;
        }

        await new ClusterWaiter(cluster.Clock, LongestResize) { Pause = static () => TimeSpan.FromMilliseconds(100) }.WaitAsync(
            async () =>
                await cluster.Api.FindInListAsync(KubernetesResource.Pods, workload.Namespace, pod.Name, cancellationToken) is { } json && json.Uid() == pod.Uid
                    ? PendingResize(json, pod.Container)
                    : null,
            problem => new ConsulPetsException(ErrorId.PodCommandFailed, $"Cannot resize Pod '{pod.Name}': {problem}.", "Check the Pod's node.", pod.Name),
            cancellationToken
        );
        return true;
    }

    // The status of a DaemonSet does not name the newest revision.
    private async Task<string?> RevisionAsync(OperationState state, CancellationToken cancellationToken) =>
        state.TemplateHash is null
            ? null
            : workload.UpdateRevision
                ?? (await new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken))
                    .Select(TemplatePreparer.Revision)
                    .MaxBy(static one => one.Number)!
                    .PodRevision;

    /// <param name="arguments">The script, and its arguments from <c>$0</c> on.</param>
    private async Task RunAsync(string[] arguments, Action? onOutput, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(LongestCommand);
        try
        {
            var command = new PodCommand(cluster.Api.Connection, workload.Namespace, pod.Name, pod.Container) { OnOutput = onOutput };
            await command.RunAsync(["sh", "-c", .. arguments.Select(static argument => argument.ReplaceLineEndings("\n"))], Stream.Null, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulPetsException(ErrorId.PodCommandFailed, $"A command in Pod '{pod.Name}' did not end.", "Check the Pod's node.", pod.Name);
        }
    }

    private Task<bool> PatchAsync(JsonObject patch, bool dryRun, CancellationToken cancellationToken) =>
        cluster.Api.TryPatchPodAsync(workload.Namespace, pod.Name, patch, dryRun, cancellationToken);

    private JsonObject Patch(InPlaceChange record, string? revision)
    {
        var annotations = new JsonObject(change.Annotations.Select(static one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value)))
        {
            [InPlaceChange.AnnotationName] = OperationAnnotation.Write(record),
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
        JsonObject patch = Patch(record with { IsComplete = true, FilesOf = ((DateTimeOffset?[])[record.FilesOf, change.FilesOf]).Max() }, revision);
        var spec = new JsonObject();
        if (change.Image is { } image)
        {
            spec["containers"] = new JsonArray(Image(pod.Container, image));
        }

        if (change.InitImages.Count > 0)
        {
            spec["initContainers"] = new JsonArray([.. change.InitImages.Select(static one => Image(one.Key, one.Value))]);
        }

        patch["spec"] = spec;
        return patch;

        static JsonObject Image(string name, string image) => new() { ["name"] = name, ["image"] = image };
    }

    private JsonObject ResizePatch()
    {
        JsonObject container = change.Resources.DeepClone().AsObject();
        container["name"] = pod.Container;
        return new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = pod.Uid },
            ["spec"] = new JsonObject { ["containers"] = new JsonArray(container) },
        };
    }
}
