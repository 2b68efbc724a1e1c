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
    public static void Renew(ObjectRegistry registry, string node) =>
        registry.Update(
            ResourceKinds.Nodes,
            string.Empty,
            node,
            json =>
            {
                DateTimeOffset now = registry.Clock.GetUtcNow();
                PodState.SetCondition(json, "Ready", "True", now, "KubeletReady", "kubelet is posting ready status");
                PodState.Condition(json, "Ready")!["lastHeartbeatTime"] = JsonText.Timestamp(now);
                return json;
            },
            WriteRequest.NodeStatus
        );

    protected override TimeSpan? Sync(StoredObject node)
    {
        JsonObject? readyCondition = PodState.Condition(node.Json, "Ready");
        DateTimeOffset lastHeartbeat = PodState.Time(readyCondition.Text("lastHeartbeatTime")) ?? Now;
        TimeSpan remainingTime = lastHeartbeat + GracePeriod - Now;
        if (remainingTime > TimeSpan.Zero)
        {
            return remainingTime;
        }

        if (readyCondition.Text("status") != "Unknown")
        {
            Change(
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
            Event(node, "Normal", "NodeNotReady", $"Node {node.Name} status is now: NodeNotReady");
        }

        IEnumerable<StoredObject> readyPods = Registry
            .List(ResourceKinds.Pods)
            .Where(pod => PodState.Node(pod.Json) == node.Name && PodState.IsReady(pod.Json));
        foreach (StoredObject pod in readyPods)
        {
            Change(pod, json => PodState.SetCondition(json, "Ready", "False", Now), WriteRequest.Status);
            Event(pod, "Warning", "NodeNotReady", "Node is not ready");
        }

        return null;
    }
}
