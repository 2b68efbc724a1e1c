using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <param name="ExitCode">Null if the command did not run to its end.</param>
/// <param name="Output">
/// What the command wrote to <c>/dev/termination-log</c>, the end of its log if it failed, or why it did not run.
/// </param>
/// <param name="LacksImage">Whether the node could not get the image.</param>
/// <param name="HasStarted">Whether the command has started, although it did not run to its end.</param>
internal sealed record TemporaryPodResult(
    int? ExitCode,
    string Output,
    bool LacksImage = false,
    bool HasStarted = false
);

/// <summary>
/// Creates a Pod for a task, and deletes it afterwards. A Pod with the same name is from an interrupted command, so the
/// caller needs the set's Lease or a unique name.
/// </summary>
internal sealed class TemporaryPod(ClusterConnection cluster)
{
    /// <summary>Long enough for an autoscaler to add a node, and for that node to get the image.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    private const int DeletionAttempts = 5;
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(10);

    // How long a Pod that has a node can wait for a problem to pass.
    private static readonly TimeSpan StuckTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether a Pod that the scheduler cannot place waits for an autoscaler.</summary>
    public bool WaitsForNode { get; init; } = true;

    /// <summary>
    /// Runs a Pod of <see cref="HelperPod.BuildForCommand"/> to its end. The command must succeed again if it has run
    /// before.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// KubernetesForbidden, KubernetesInvalid, and others, if the Pod cannot be created.
    /// </exception>
    public async Task<TemporaryPodResult> RunAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        // Ends the Pod if this command is killed.
        pod["spec"]!["activeDeadlineSeconds"] = (int)StartTimeout.TotalSeconds;
        TemporaryPodResult result = await UseAsync(
            pod,
            events => WaitAsync(pod, events, cancellationToken),
            cancellationToken
        );
        if (!result.LacksImage)
        {
            return result;
        }

        string? secret = await cluster.TryAsync("cannot read the pull Secrets", () =>
            FindMissingPullSecretAsync(pod, cancellationToken)
        );
        if (secret is null)
        {
            return result;
        }

        return result with
        {
            Output = $"the pull Secret '{secret}' does not exist in this namespace: {result.Output}",
        };
    }

    /// <summary>Does some work while a Pod exists.</summary>
    /// <param name="work">The work. It receives the events of the Pod.</param>
    /// <exception cref="ConsulPetsException">
    /// KubernetesForbidden, KubernetesInvalid, and others, if the Pod cannot be created.
    /// </exception>
    public async Task<T> UseAsync<T>(
        JsonObject pod,
        Func<ClusterEvents, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        (string namespaceName, string name) = GetNamespaceAndName(pod);
        await using ClusterEvents events = new ClusterEvents(cluster, namespaceName).Watch(
            KubernetesResource.Pods,
            null,
            $"metadata.name={name}"
        );
        try
        {
            long startedAt = cluster.Clock.GetTimestamp();
            while (!await new PodCreator(cluster, namespaceName).TryCreateAsync(pod, cancellationToken))
            {
                if (cluster.Clock.GetElapsedTime(startedAt) > StartTimeout)
                {
                    throw new ConsulPetsException(
                        ErrorId.WaitTimedOut,
                        $"The Pod '{name}' of an interrupted command still exists, although it was deleted.",
                        "Check the node and the finalizers of that Pod. When the Pod is gone, run the command again.",
                        $"{namespaceName}/{name}"
                    );
                }

                cluster.OnWaiting?.Invoke($"deleting the Pod {name} of an interrupted command");
                await DeleteAsync(namespaceName, name, cancellationToken);
                await events.WaitForNextAsync(StuckTimeout, cancellationToken);
            }

            return await work(events);
        }
        finally
        {
            await CleanUpAsync(namespaceName, name);
        }
    }

    /// <summary>
    /// Deletes the Pods that an interrupted command has created for a set. The caller holds the set's Lease.
    /// </summary>
    public Task DeleteLeftOverAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        cluster.TryAsync($"{workload.FullName}: cannot delete the Pods of an interrupted command", async () =>
        {
            string selector = $"{PetSetLabels.ManagedBy}={PetSetLabels.Manager}";
            IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                selector,
                null,
                cancellationToken
            );
            foreach (JsonElement pod in pods)
            {
                // The set owns servers and helper Pods, but it is the controller only of the servers.
                if (pod.Owners().Any(owner => owner.Find("controller") is null && BelongsTo(workload, owner)))
                {
                    await cluster.Api.DeleteAsync(
                        KubernetesResource.Pods,
                        workload.Namespace,
                        pod.Name(),
                        pod.Uid(),
                        cancellationToken
                    );
                }
            }

            return true;
        });

    private async Task<string?> FindMissingPullSecretAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        foreach (JsonNode? secret in pod["spec"]!["imagePullSecrets"] as JsonArray ?? [])
        {
            string? name = (string?)secret!["name"];
            if (string.IsNullOrEmpty(name))
            {
                continue;
            }

            JsonElement? json = await cluster.Api.FindAsync(
                KubernetesResource.Secrets,
                GetNamespaceAndName(pod).Namespace,
                name,
                cancellationToken
            );
            if (json is null)
            {
                return name;
            }
        }

        return null;
    }

    // A Pod that works on a volume belongs to the claim, or to the Pod of its server.
    private static bool BelongsTo(ObservedWorkload workload, JsonElement owner) =>
        owner.Text("kind") switch
        {
            "PersistentVolumeClaim" => workload.ClaimTemplates.Any(template =>
                PodNaming.ParseClaimOrdinal(owner.Text("name"), template, workload.Name) is not null
            ),
            "Pod" => PodNaming.ParseOrdinal(owner.Text("name"), workload.Name) is not null,
            _ => owner.Text("uid") == workload.Uid,
        };

    // The token is new, because a canceled command deletes the Pod too.
    private async Task CleanUpAsync(string namespaceName, string name)
    {
        using var timeoutSource = new CancellationTokenSource(DeletionTimeout, Deadline.Clock);
        for (int attempt = 0; attempt < DeletionAttempts; attempt++)
        {
            try
            {
                await DeleteAsync(namespaceName, name, timeoutSource.Token);
                return;
            }
            catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
            {
                // After the last attempt, the next command that needs the name deletes the Pod.
            }
        }
    }

    private async Task<TemporaryPodResult> WaitAsync(
        JsonObject manifest,
        ClusterEvents events,
        CancellationToken cancellationToken
    )
    {
        (string namespaceName, string name) = GetNamespaceAndName(manifest);
        long? stuckSince = null;
        bool isRunning = false;
        string pullProblem = string.Empty;
        TemporaryPodResult? result = null;
        var waiter = new ClusterWaiter(cluster.Clock, StartTimeout)
        {
            Events = events,
            OnWaiting = state => cluster.OnWaiting?.Invoke($"{name}: {state}"),
        };
        string? lastState = await waiter.TryWaitAsync(CheckAsync, cancellationToken);
        if (result is not null)
        {
            return result;
        }

        return isRunning
            ? new TemporaryPodResult(null, $"the Pod {name} does not finish", HasStarted: true)
            : CreateNotStartedResult(lastState);

        TemporaryPodResult CreateNotStartedResult(string? state) =>
            new(null, $"the Pod {name} does not start: {state}", pullProblem.Length > 0);

        async Task<string?> CheckAsync()
        {
            JsonElement? json = await cluster.Api.FindInListAsync(
                KubernetesResource.Pods,
                namespaceName,
                name,
                cancellationToken
            );
            result = json is null
                ? new TemporaryPodResult(null, $"the Pod {name} was deleted")
                : FindResult(json.Value, GetContainerName(manifest));
            if (result is not null)
            {
                return null;
            }

            ObservedPod pod = WorkloadReader.ParsePod(json!.Value, GetContainerName(manifest));
            string state = DescribeState(pod);
            isRunning = pod.Running;
            if (
                pod.Waiting.FirstOrDefault(container =>
                    container.IsImageProblem && container.Container == pod.Container
                ) is
                { } problem
            )
            {
                // The kubelet tries again after the first failure. Later, its message lacks the cause.
                bool willRetry = problem.Reason == "ErrImagePull";
                if (willRetry || pullProblem.Length == 0)
                {
                    pullProblem = problem.Message;
                }

                if (!willRetry)
                {
                    result = new TemporaryPodResult(null, pullProblem, LacksImage: true);
                    return null;
                }
            }

            if (!WaitsForNode && pod is { Node: null, PhaseDetail: not null })
            {
                result = CreateNotStartedResult(state);
                return null;
            }

            // Without a detail, the Pod makes progress. Without a node, an autoscaler can be adding one.
            if (pod.PhaseDetail is null || pod.Node is null)
            {
                stuckSince = null;
                return state;
            }

            stuckSince ??= cluster.Clock.GetTimestamp();
            if (cluster.Clock.GetElapsedTime(stuckSince.Value) < StuckTimeout)
            {
                return state;
            }

            result = CreateNotStartedResult(state);
            return null;
        }
    }

    /// <summary>Returns the name of the container that does the work. A webhook can put others before it.</summary>
    public static string GetContainerName(JsonObject pod) => (string)pod["spec"]!["containers"]![0]!["name"]!;

    /// <summary>Returns what a Pod does, or what it waits for.</summary>
    public static string DescribeState(ObservedPod pod) =>
        pod switch
        {
            { Node: null, PhaseDetail: { } detail } => $"waiting for a node: {detail}",
            { PhaseDetail: { } detail } => $"{pod.Phase}: {detail}",
            _ => pod.Phase,
        };

    private static (string Namespace, string Name) GetNamespaceAndName(JsonObject pod) =>
        ((string)pod["metadata"]!["namespace"]!, pod.Name());

    private Task<bool> DeleteAsync(string namespaceName, string name, CancellationToken cancellationToken) =>
        cluster.Api.DeleteAsync(KubernetesResource.Pods, namespaceName, name, uid: null, cancellationToken);

    private static TemporaryPodResult? FindResult(JsonElement pod, string container)
    {
        // With a reason, Kubernetes ended the Pod, for example because the node is full.
        if (pod.Text("status", "phase") == "Failed" && pod.TextOrNull("status", "reason") is { } reason)
        {
            return new TemporaryPodResult(null, $"{reason}: {pod.Text("status", "message")}".TrimEnd(' ', ':'));
        }

        return ContainerStatus.Read(pod, container).End is { } end
            ? new TemporaryPodResult(end.Code, end.Message.Trim())
            : null;
    }
}
