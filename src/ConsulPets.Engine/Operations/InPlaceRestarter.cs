using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Stops Consul inside its Pod, and changes the Pod's image before the kubelet starts the container again.</summary>
internal sealed class InPlaceRestarter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    // The official image runs Consul under dumb-init, which forwards signals. Its process has the name of the script, so only the command line shows it.
    private const string Check = """
        first=$(tr '\0' '\n' < /proc/1/cmdline | head -n 1)
        case "${first##*/}" in consul | dumb-init) ;; *) echo "the container runs $first, which may not forward signals" >&2; exit 1 ;; esac
        """;

    private const string RevisionLabel = "controller-revision-hash";
    private static readonly TimeSpan LongestCommand = TimeSpan.FromSeconds(30);

    /// <summary>Tries the command and the patch without an effect.</summary>
    /// <param name="image">Null if the image stays.</param>
    /// <exception cref="ConsulPetsException">KubernetesForbidden, KubernetesInvalid, PodCommandFailed, and others.</exception>
    public async Task TryOutAsync(string? image, CancellationToken cancellationToken)
    {
        await cluster.Api.TryPatchPodAsync(workload.Namespace, pod.Name, Patch("dry-run", image, "dry-run"), dryRun: true, cancellationToken);
        await RunAsync(Check, null, cancellationToken);
    }

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestartAsync(OperationState state, CancellationToken cancellationToken)
    {
        string? image = state.TemplateHash is null ? null : workload.Image;
        string? revision = image is null ? null : workload.UpdateRevision ?? await NewestRevisionAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();

        // The kubelet notices the stop within a second, so the patch does not wait for the end of the command. Ctrl-C must not separate the two.
        var signaled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task command = RunAsync($"{Check}\necho stopping && kill -INT 1", () => signaled.TrySetResult(), CancellationToken.None);
        await Task.WhenAny(signaled.Task, command);
        await (signaled.Task.IsCompleted ? signaled.Task : command);
        try
        {
            return await cluster.Api.TryPatchPodAsync(workload.Namespace, pod.Name, Patch(state.Run, image, revision), dryRun: false, CancellationToken.None);
        }
        finally
        {
            // The command can end together with its container.
            await command.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The status of a DaemonSet does not name it.
    private async Task<string> NewestRevisionAsync(CancellationToken cancellationToken) =>
        (await new ServerConfigMaps(cluster.Api).RevisionsAsync(workload, cancellationToken))
            .Select(TemplatePreparer.Revision)
            .MaxBy(static one => one.Number)!
            .PodRevision;

    private async Task RunAsync(string script, Action? onOutput, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(LongestCommand);
        try
        {
            var command = new PodCommand(cluster.Api.Connection, workload.Namespace, pod.Name, pod.Container) { OnOutput = onOutput };
            await command.RunAsync(["sh", "-c", script.ReplaceLineEndings("\n")], Stream.Null, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulPetsException(ErrorId.PodCommandFailed, $"A command in Pod '{pod.Name}' did not end.", "Check the Pod's node.", pod.Name);
        }
    }

    private JsonObject Patch(string run, string? image, string? revision)
    {
        var restart = new InPlaceRestart(
            run,
            cluster.Clock.GetUtcNow(),
            pod.ContainerId,
            image is null || image == pod.Image ? null : pod.StartedImage,
            pod.Restarts
        );
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["uid"] = pod.Uid,
                ["annotations"] = new JsonObject { [InPlaceRestart.AnnotationName] = OperationAnnotation.Write(restart) },
            },
        };
        if (image is not null)
        {
            patch["metadata"]!["labels"] = new JsonObject { [RevisionLabel] = revision };
            patch["spec"] = JsonSerializer.SerializeToNode(new { containers = new[] { new { name = pod.Container, image } } });
        }

        return patch;
    }
}
