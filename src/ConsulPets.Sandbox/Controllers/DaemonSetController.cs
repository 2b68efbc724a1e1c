using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>Runs one Pod of a DaemonSet on each node that fits. Cordoned nodes fit too.</summary>
internal sealed class DaemonSetController(ControllerContext context)
    : WorkloadController(context, "daemonset-controller", ResourceKinds.DaemonSets, RevisionLabel, ResourceKinds.Nodes)
{
    protected override TimeSpan? Sync(StoredObject set)
    {
        if (set.IsBeingDeleted)
        {
            return null;
        }

        List<StoredObject> pods = OwnedBy(set, ResourceKinds.Pods);
        string hash = Revise(set, pods).Latest.Labels.Text(RevisionLabel)!;
        JsonObject template = set.Json.Part("spec", "template")!;
        IEnumerable<StoredObject> fitting = Registry
            .List(ResourceKinds.Nodes)
            .Where(node => Placement.WhyNot(template, node, isDaemon: true) is null);
        HashSet<string> nodes = [.. fitting.Select(static node => node.Name)];
        try
        {
            Place(set, template, hash, nodes, pods);
            if (set.Json.Text("spec", "updateStrategy", "type") != "OnDelete")
            {
                Roll(set, hash, nodes.Count, pods);
            }
        }
        finally
        {
            WriteStatus(set, Status(set, hash, nodes, pods));
        }

        return pods.Select(pod => PodState.UntilAvailable(pod.Json, set.Json, Now))
            .Where(static left => left > TimeSpan.Zero)
            .Min();
    }

    protected override string? RevisionName(StoredObject workload, StoredObject pod) =>
        $"{workload.Name}-{pod.Labels.Text(RevisionLabel)}";

    private void Place(
        StoredObject set,
        JsonObject template,
        string hash,
        HashSet<string> nodes,
        List<StoredObject> pods
    )
    {
        foreach (StoredObject pod in pods.Where(static pod => !pod.IsBeingDeleted))
        {
            string node = PodState.Node(pod.Json) ?? string.Empty;
            bool isDuplicate = pods.Any(other =>
                other.Revision < pod.Revision && !other.IsBeingDeleted && PodState.Node(other.Json) == node
            );
            if (isDuplicate || PodState.HasFinished(pod.Json) || !nodes.Contains(node))
            {
                Remove(set, pod);
            }
        }

        foreach (string node in nodes.Where(node => pods.All(pod => PodState.Node(pod.Json) != node)))
        {
            JsonObject pod = PodFromTemplate(set, template, hash);
            pod.Make("spec")["nodeName"] = node;
            Do(
                set,
                "Create",
                () => Registry.Create(ResourceKinds.Pods, set.Namespace, pod, WriteRequest.Controller),
                static name => $"Created pod: {name}",
                "Error creating"
            );
        }
    }

    private void Roll(StoredObject set, string hash, int nodes, List<StoredObject> pods)
    {
        long allowed = IntOrPercent.Of(set.Json.At("spec", "updateStrategy", "rollingUpdate", "maxUnavailable"), nodes)
            ?? 1;
        StoredObject[] available = [.. pods.Where(pod => IsAvailable(set, pod))];
        StoredObject[] outdated = [.. pods.Where(pod => !pod.IsBeingDeleted && pod.Labels.Text(RevisionLabel) != hash)];

        // An outdated Pod that is not available anyway does not count.
        IEnumerable<StoredObject> next = outdated
            .Intersect(available)
            .Take((int)Math.Max(0, allowed - (nodes - available.Length)));
        foreach (StoredObject pod in outdated.Except(available).Concat(next))
        {
            Remove(set, pod);
        }
    }

    private bool IsAvailable(StoredObject set, StoredObject pod) =>
        !pod.IsBeingDeleted && PodState.UntilAvailable(pod.Json, set.Json, Now) == TimeSpan.Zero;

    private void Remove(StoredObject set, StoredObject pod) =>
        Do(set, "Delete", () => Delete(pod), static name => $"Deleted pod: {name}", "Error deleting");

    private JsonObject Status(StoredObject set, string hash, HashSet<string> nodes, List<StoredObject> pods)
    {
        StoredObject[] wanted = [.. pods.Where(pod => nodes.Contains(PodState.Node(pod.Json) ?? string.Empty))];
        int available = wanted.Count(pod => IsAvailable(set, pod));
        return new JsonObject
        {
            ["observedGeneration"] = set.Json.Number("metadata", "generation"),
            ["desiredNumberScheduled"] = nodes.Count,
            ["currentNumberScheduled"] = wanted.Length,
            ["numberMisscheduled"] = pods.Count - wanted.Length,
            ["numberReady"] = wanted.Count(static pod => PodState.IsReady(pod.Json)),
            ["updatedNumberScheduled"] = wanted.Count(pod => pod.Labels.Text(RevisionLabel) == hash),
            ["numberAvailable"] = available,
            ["numberUnavailable"] = nodes.Count - available,
        };
    }
}
