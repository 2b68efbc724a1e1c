using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Marks a node as unknown, and its Pods as not ready, if its heartbeat stops.</summary>
internal sealed class NodeController(ControllerContext context)
    : Controller(context, "node-controller", ResourceKinds.Nodes, ResourceKinds.Pods)
{
    // The default of kube-controller-manager --node-monitor-grace-period.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(40);

    /// <summary>Records that a node is alive. The node must call this more often than the grace period.</summary>
    public static void RecordHeartbeat(ObjectRegistry registry, string node) =>
        registry.Update(
            ResourceKinds.Nodes,
            string.Empty,
            node,
            json =>
            {
                DateTimeOffset now = registry.Clock.GetUtcNow();
                PodState.SetCondition(json, "Ready", "True", now, "KubeletReady", "kubelet is posting ready status");
                PodState.FindCondition(json, "Ready")!["lastHeartbeatTime"] = JsonText.FormatTimestamp(now);
                return json;
            },
            WriteRequest.NodeStatus
        );

    protected override TimeSpan? Sync(StoredObject node)
    {
        JsonObject? readyCondition = PodState.FindCondition(node.Json, "Ready");
        DateTimeOffset lastHeartbeat = PodState.ParseTime(readyCondition.GetString("lastHeartbeatTime")) ?? Now;
        TimeSpan remainingTime = lastHeartbeat + GracePeriod - Now;
        if (remainingTime > TimeSpan.Zero)
        {
            return remainingTime;
        }

        if (readyCondition.GetString("status") != "Unknown")
        {
            UpdateObject(
                node,
                json =>
                    PodState.SetCondition(
                        json,
                        "Ready",
                        "Unknown",
                        Now,
                        "NodeStatusUnknown",
                        "Kubelet stopped posting node status."
                    ),
                WriteRequest.Status
            );
            RecordEvent(node, "Normal", "NodeNotReady", $"Node {node.Name} status is now: NodeNotReady");
        }

        IEnumerable<StoredObject> readyPods = Registry
            .List(ResourceKinds.Pods)
            .Where(pod => PodState.GetNodeName(pod.Json) == node.Name && PodState.IsReady(pod.Json));
        foreach (StoredObject pod in readyPods)
        {
            UpdateObject(pod, json => PodState.SetCondition(json, "Ready", "False", Now), WriteRequest.Status);
            RecordEvent(pod, "Warning", "NodeNotReady", "Node is not ready");
        }

        return null;
    }
}
