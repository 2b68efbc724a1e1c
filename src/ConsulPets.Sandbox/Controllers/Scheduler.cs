using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Binds Pods to nodes, after their claims are bound to volumes.</summary>
internal sealed class Scheduler(ControllerContext context)
    : Controller(context, "default-scheduler", ResourceKinds.Pods, ResourceKinds.Nodes, ResourceKinds.Claims)
{
    protected override IEnumerable<StoredObject> ListObjects() =>
        base.ListObjects().Where(static pod => PodState.GetNodeName(pod.Json) is null && !pod.IsBeingDeleted);

    protected override TimeSpan? Sync(StoredObject pod)
    {
        StoredObject[] scheduledPods =
        [
            .. Registry
                .List(ResourceKinds.Pods)
                .Where(static otherPod =>
                    PodState.GetNodeName(otherPod.Json) is not null && !PodState.HasFinished(otherPod.Json)
                ),
        ];
        IReadOnlyList<StoredObject> nodes = Registry.List(ResourceKinds.Nodes);
        (StoredObject? node, string reason) = Placement.ChooseNode(pod, nodes, scheduledPods);
        if (FindClaimProblem(pod) is { } problem)
        {
            MarkUnschedulable(pod, $"0/{nodes.Count} nodes are available: {problem}.");
        }
        else if (node is null)
        {
            MarkUnschedulable(pod, reason);
        }
        else
        {
            Bind(pod, node.Name);
        }

        return null;
    }

    private string? FindClaimProblem(StoredObject pod)
    {
        IEnumerable<string> claimNames = pod
            .Json.GetObjects("spec", "volumes")
            .Select(static volume => volume.GetString("persistentVolumeClaim", "claimName"))
            .OfType<string>();
        foreach (string name in claimNames)
        {
            StoredObject? claim = Registry.Find(ResourceKinds.Claims, pod.Namespace, name);
            if (claim is null)
            {
                return $"persistentvolumeclaim \"{name}\" not found";
            }

            if (claim.IsBeingDeleted)
            {
                return $"persistentvolumeclaim \"{name}\" is being deleted";
            }

            if (claim.Json.GetString("status", "phase") != "Bound")
            {
                return "pod has unbound immediate PersistentVolumeClaims";
            }
        }

        return null;
    }

    private void MarkUnschedulable(StoredObject pod, string reason)
    {
        if (PodState.FindCondition(pod.Json, "PodScheduled").GetString("message") == reason)
        {
            return;
        }

        UpdateObject(
            pod,
            json => PodState.SetCondition(json, "PodScheduled", "False", Now, "Unschedulable", reason),
            WriteRequest.Status
        );
        RecordEvent(pod, "Warning", "FailedScheduling", reason);
    }

    private void Bind(StoredObject pod, string node)
    {
        UpdateObject(pod, json => json.GetOrAddObject("spec")["nodeName"] = node, new WriteRequest());
        RecordEvent(pod, "Normal", "Scheduled", $"Successfully assigned {pod.Namespace}/{pod.Name} to {node}");
    }
}
