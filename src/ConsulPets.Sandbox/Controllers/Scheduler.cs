using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Binds Pods to nodes, after their claims are bound to volumes.</summary>
internal sealed class Scheduler(ControllerContext context)
    : Controller(context, "default-scheduler", ResourceKinds.Pods, ResourceKinds.Nodes, ResourceKinds.Claims)
{
    protected override IEnumerable<StoredObject> Items() =>
        base.Items().Where(static pod => PodState.Node(pod.Json) is null && !pod.IsBeingDeleted);

    protected override TimeSpan? Sync(StoredObject pod)
    {
        StoredObject[] others =
        [
            .. Registry
                .List(ResourceKinds.Pods)
                .Where(static other => PodState.Node(other.Json) is not null && !PodState.HasFinished(other.Json)),
        ];
        IReadOnlyList<StoredObject> nodes = Registry.List(ResourceKinds.Nodes);
        (StoredObject? node, string reason) = Placement.Choose(pod, nodes, others);
        if (ClaimProblem(pod) is { } problem)
        {
            Refuse(pod, $"0/{nodes.Count} nodes are available: {problem}.");
        }
        else if (node is null)
        {
            Refuse(pod, reason);
        }
        else
        {
            Bind(pod, node.Name);
        }

        return null;
    }

    private string? ClaimProblem(StoredObject pod)
    {
        foreach (
            string name in pod
                .Json.Items("spec", "volumes")
                .Select(static volume => volume.Text("persistentVolumeClaim", "claimName"))
                .OfType<string>()
        )
        {
            StoredObject? claim = Registry.Find(ResourceKinds.Claims, pod.Namespace, name);
            string? problem =
                claim is null ? $"persistentvolumeclaim \"{name}\" not found"
                : claim.IsBeingDeleted ? $"persistentvolumeclaim \"{name}\" is being deleted"
                : claim.Json.Text("status", "phase") != "Bound" ? "pod has unbound immediate PersistentVolumeClaims"
                : null;
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    private void Refuse(StoredObject pod, string reason)
    {
        if (PodState.Condition(pod.Json, "PodScheduled").Text("message") == reason)
        {
            return;
        }

        Change(
            pod,
            json => PodState.SetCondition(json, "PodScheduled", "False", Now, "Unschedulable", reason),
            WriteRequest.Status
        );
        Event(pod, "Warning", "FailedScheduling", reason);
    }

    private void Bind(StoredObject pod, string node)
    {
        Change(pod, json => json.Make("spec")["nodeName"] = node, new WriteRequest());
        Event(pod, "Normal", "Scheduled", $"Successfully assigned {pod.Namespace}/{pod.Name} to {node}");
    }
}
