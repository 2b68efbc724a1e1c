using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Operations;

/// <summary>Tries, begins, and ends the <see cref="CpuLoan"/> of a server.</summary>
internal sealed class CpuLoanWriter(ClusterConnection cluster, ObservedWorkload workload, ObservedPod pod)
{
    // Less than a whole core, which the static CPU manager would have to reserve.
    private const string Amount = "500m";

    // The kubelet can evict other Pods to make room for a Pod with this priority.
    private const long CriticalPriority = 2_000_000_000;

    private static readonly TimeSpan DryRunTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the loan that a Pod can get without a restart and in its QoS class. Null if none.</summary>
    public static CpuLoan? FindLoan(JsonElement podJson)
    {
        ObservedPod pod = WorkloadReader.ParsePod(podJson);
        JsonNode resources = JsonNode.Parse(pod.Resources)!;
        if ((string?)resources["limits"]?["cpu"] is not { } limit || Quantity.Parse(limit) >= Quantity.Parse(Amount))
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
        bool canEvict = raisesRequest && podJson.Number("spec", "priority") >= CriticalPriority;
        string? request = raisesRequest ? (string?)resources["requests"]?["cpu"] : null;
        return wouldRestart || canEvict ? null : new CpuLoan(Amount, limit, request);
    }

    /// <summary>Returns the loan if the API server accepts it in a dry run. Otherwise, null.</summary>
    public async Task<CpuLoan?> DryRunAsync(JsonElement podJson, CancellationToken cancellationToken)
    {
        if (FindLoan(podJson) is not { } loan)
        {
            return null;
        }

        using var deadline = new Deadline(DryRunTimeout, cancellationToken);
        try
        {
            return await ResizeAsync(loan.AddTo(OwnResources), dryRun: true, deadline.Token) ? loan : null;
        }
        catch (Exception exception)
            when (exception is ConsulPetsException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            cluster.OnVerbose?.Invoke($"cannot lend {pod.Name} CPU for its restart: {exception.Message}");
            return null;
        }
    }

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> LendAsync(CpuLoan loan, CancellationToken cancellationToken) =>
        await RecordAsync(loan, cancellationToken)
        && await ResizeAsync(loan.AddTo(OwnResources), dryRun: false, cancellationToken);

    /// <returns>False if the Pod no longer exists.</returns>
    public async Task<bool> RestoreAsync(CancellationToken cancellationToken)
    {
        if (pod.HasLentCpu)
        {
            await ResizeAsync(OwnResources, dryRun: false, cancellationToken);
        }

        return await RecordAsync(null, cancellationToken);
    }

    private JsonObject OwnResources => JsonNode.Parse(pod.Resources)!.AsObject();

    // The patch names only CPU, so that it cannot undo a change of the memory.
    private Task<bool> ResizeAsync(JsonObject resources, bool dryRun, CancellationToken cancellationToken)
    {
        var amounts = new JsonObject();
        foreach (string field in (string[])["limits", "requests"])
        {
            if ((string?)resources[field]?["cpu"] is { } amount)
            {
                amounts[field] = new JsonObject { ["cpu"] = amount };
            }
        }

        var writer = new PodResourceWriter(cluster, workload, pod) { FieldManager = CpuLoan.FieldManager };
        return writer.WriteAsync(new JsonObject { ["resources"] = amounts }, dryRun, cancellationToken);
    }

    private Task<bool> RecordAsync(CpuLoan? loan, CancellationToken cancellationToken)
    {
        var annotations = new JsonObject
        {
            [CpuLoan.AnnotationName] = loan is null ? null : OperationAnnotation.Write(loan),
        };
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["uid"] = pod.Uid, ["annotations"] = annotations },
        };
        return new ServerPodWriter(cluster.Api, workload, pod.Name).PatchAsync(patch, cancellationToken);
    }
}
