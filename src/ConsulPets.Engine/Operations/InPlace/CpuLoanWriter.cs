using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Tries, begins, and ends the <see cref="CpuLoan"/> of a server.</summary>
internal sealed class CpuLoanWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    // Less than a whole core, which the static CPU manager would have to reserve.
    private const string Amount = "500m";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly PodResourceWriter resourceWriter = new(cluster, workload, pod)
    {
        FieldManager = CpuLoan.FieldManager,
    };

    /// <summary>Returns the loan that keeps a Pod's QoS class, and stops no container. Null if there is none.</summary>
    public static CpuLoan? FindLoan(JsonElement podJson)
    {
        var own = CpuAmounts.From(JsonNode.Parse(WorkloadReader.ParsePod(podJson).Resources)!);
        if (own.Limit is null || Quantity.Parse(own.Limit) >= Quantity.Parse(Amount))
        {
            return null;
        }

        bool wouldRestart = ConsulContainer
            .Find(podJson.GetProperty("spec"))
            .Items("resizePolicy")
            .Any(static policy =>
                policy.Text("resourceName") == "cpu" && policy.Text("restartPolicy") == "RestartContainer"
            );
        bool raisesRequest = podJson.Text("status", "qosClass") == "Guaranteed";

        // Kubernetes can evict Pods of a lower priority to make room for a larger request.
        bool canEvict = raisesRequest && podJson.Number("spec", "priority") > 0;
        var lent = new CpuAmounts(Amount, raisesRequest ? Amount : own.Request);
        return wouldRestart || canEvict ? null : new CpuLoan(own, lent);
    }

    /// <summary>Returns the loan if the API server accepts it unchanged in a dry run. Otherwise, null.</summary>
    public async Task<CpuLoan?> DryRunAsync(JsonElement podJson, CancellationToken cancellationToken)
    {
        if (FindLoan(podJson) is not { } loan)
        {
            return null;
        }

        JsonElement? result = null;
        await cluster.RunOptionalAsync(
            async timeoutToken => result = await ResizeAsync(loan.Lent, dryRun: true, timeoutToken),
            cancellationToken,
            Timeout
        );
        return result is { } resizedPod && HasOnlyLoan(podJson, resizedPod, loan) ? loan : null;
    }

    /// <summary>Gives the Pod its loan, and takes it back if the kubelet does not apply it at once.</summary>
    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> LendAsync(CpuLoan loan, CancellationToken cancellationToken)
    {
        if (!await RecordAsync(loan, cancellationToken))
        {
            return false;
        }

        await ResizeAsync(loan.Lent, dryRun: false, cancellationToken);

        // A container that stops during its resize can fail to start again (kubernetes#138760).
        if (await resourceWriter.FindDelayAsync(Timeout, cancellationToken) is not { } delay)
        {
            return true;
        }

        cluster.OnVerbose?.Invoke($"{pod.Name} restarts with its own CPU: {delay}");
        await ResizeAsync(loan.Own, dryRun: false, cancellationToken);
        return await RecordAsync(null, cancellationToken);
    }

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestoreAsync(CancellationToken cancellationToken)
    {
        if (pod.HasLentCpu)
        {
            await ResizeAsync(pod.CpuLoan!.Own, dryRun: false, cancellationToken);
        }

        return await RecordAsync(null, cancellationToken);
    }

    // Admission can change the amounts, or add the defaults of a LimitRange.
    private static bool HasOnlyLoan(JsonElement podJson, JsonElement resizedPod, CpuLoan loan)
    {
        string consul = ConsulContainer.Find(podJson.GetProperty("spec")).Text("name");
        return podJson
            .Items("spec", "containers")
            .Zip(resizedPod.Items("spec", "containers"))
            .All(pair =>
            {
                JsonNode before = pair.First.Copy("resources")["resources"] ?? new JsonObject();
                JsonNode after = pair.Second.Copy("resources")["resources"] ?? new JsonObject();
                return JsonNode.DeepEquals(
                    after,
                    pair.First.Text("name") == consul ? loan.Lent.ApplyTo(before) : before
                );
            });
    }

    private Task<JsonElement?> ResizeAsync(CpuAmounts amounts, bool dryRun, CancellationToken cancellationToken) =>
        resourceWriter.PatchAsync(
            new JsonObject { ["resources"] = amounts.ApplyTo(new JsonObject()) },
            dryRun,
            cancellationToken
        );

    private Task<bool> RecordAsync(CpuLoan? loan, CancellationToken cancellationToken)
    {
        var annotations = new JsonObject
        {
            [CpuLoan.AnnotationName] = loan is null ? null : OperationAnnotation.Write(loan),
        };
        return new ServerPodWriter(cluster.Api, workload, pod.Name).AnnotateAsync(
            pod.Uid,
            annotations,
            cancellationToken
        );
    }
}
