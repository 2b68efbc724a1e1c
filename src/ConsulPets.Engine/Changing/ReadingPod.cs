using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>A temporary Pod that sends the output of a command to this machine.</summary>
internal static class ReadingPod
{
    /// <summary>
    /// If the command is killed, the Pod ends after the copy, and other Pods can mount its volume again.
    /// </summary>
    public static readonly string[] Life =
    [
        "sh",
        "-c",
        "sleep 60; while grep -qsxE 'cat|rclone' /proc/[0-9]*/comm; do sleep 5; done",
    ];

    private const int LongestLifeSeconds = 4 * 3600;

    /// <param name="pod">A Pod whose container runs <see cref="Life"/>.</param>
    /// <param name="notStarted">Returns the error for the last state of a Pod that does not start.</param>
    public static Task RunAsync(
        ClusterConnection cluster,
        JsonObject pod,
        string[] command,
        Stream output,
        Func<string, ConsulPetsException> notStarted,
        CancellationToken cancellationToken
    )
    {
        pod["spec"]!["terminationGracePeriodSeconds"] = 1;
        return UseAsync(cluster, pod, ShortPod.StartTimeout, ReadAsync, notStarted, cancellationToken);

        Task ReadAsync()
        {
            cluster.OnWaiting?.Invoke($"{pod.Name()}: reading");
            var container = new PodCommand(
                cluster.Api.Connection,
                (string)pod["metadata"]!["namespace"]!,
                pod.Name(),
                ShortPod.ContainerOf(pod)
            );
            return container.RunAsync(command, output, cancellationToken);
        }
    }

    /// <summary>Does some work as soon as the container of a Pod runs, and deletes the Pod afterwards.</summary>
    public static Task UseAsync(
        ClusterConnection cluster,
        JsonObject pod,
        TimeSpan startTimeout,
        Func<Task> work,
        Func<string, ConsulPetsException> notStarted,
        CancellationToken cancellationToken
    )
    {
        (string namespaceName, string name) = ((string)pod["metadata"]!["namespace"]!, pod.Name());
        string container = ShortPod.ContainerOf(pod);
        pod["spec"]!["activeDeadlineSeconds"] = LongestLifeSeconds;
        return new ShortPod(cluster).UseAsync(
            pod,
            async events =>
            {
                var waiter = new ClusterWaiter(cluster.Clock, startTimeout)
                {
                    Events = events,
                    OnWaiting = state => cluster.OnWaiting?.Invoke($"{name}: {state}"),
                };
                await waiter.WaitAsync(StateAsync, notStarted, cancellationToken);
                await work();
                return true;
            },
            cancellationToken
        );

        async Task<string?> StateAsync()
        {
            JsonElement? found = await cluster.Api.FindInListAsync(
                KubernetesResource.Pods,
                namespaceName,
                name,
                cancellationToken
            );
            ObservedPod started = found is { } json
                ? WorkloadReader.Pod(json, container)
                : throw notStarted("it does not exist");
            return started.Running ? null
                : started.Waiting.FirstOrDefault(static waiting =>
                    waiting is { IsImageProblem: true, Reason: not "ErrImagePull" }
                )
                    is { } problem
                    ? throw notStarted(problem.Message)
                : ShortPod.StateOf(started);
        }
    }
}
