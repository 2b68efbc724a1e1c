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

        List<StoredObject> pods = SyncOwnership(set, ResourceKinds.Pods);
        string hash = SyncRevisions(set, pods).Latest.Labels.GetString(RevisionLabel)!;
        JsonObject template = set.Json.GetObject("spec", "template")!;
        IEnumerable<StoredObject> eligibleNodes = Registry
            .List(ResourceKinds.Nodes)
            .Where(node => Placement.FindNodeProblem(template, node, isDaemon: true) is null);
        HashSet<string> nodes = [.. eligibleNodes.Select(static node => node.Name)];
        try
        {
            EnsureOnePodPerNode(set, template, hash, nodes, pods);
            if (set.Json.GetString("spec", "updateStrategy", "type") != "OnDelete")
            {
                ReplaceOutdatedPods(set, hash, nodes.Count, pods);
            }
        }
        finally
        {
            WriteStatus(set, BuildStatus(set, hash, nodes, pods));
        }

        return FindTimeUntilNextAvailablePod(set, pods);
    }

    protected override string? GetRevisionName(StoredObject workload, StoredObject pod) =>
        $"{workload.Name}-{pod.Labels.GetString(RevisionLabel)}";

    private void EnsureOnePodPerNode(
        StoredObject set,
        JsonObject template,
        string hash,
        HashSet<string> nodes,
        List<StoredObject> pods
    )
    {
        foreach (StoredObject pod in pods.Where(static pod => !pod.IsBeingDeleted))
        {
            string node = PodState.GetNodeName(pod.Json) ?? string.Empty;
            bool isDuplicate = pods.Any(otherPod =>
                otherPod.Revision < pod.Revision
                && !otherPod.IsBeingDeleted
                && PodState.GetNodeName(otherPod.Json) == node
            );
            if (isDuplicate || PodState.HasFinished(pod.Json) || !nodes.Contains(node))
            {
                DeletePodWithEvent(set, pod);
            }
        }

        foreach (string node in nodes.Where(node => pods.All(pod => PodState.GetNodeName(pod.Json) != node)))
        {
            JsonObject pod = BuildPod(set, template, hash);
            pod.GetOrAddObject("spec")["nodeName"] = node;
            WriteWithEvent(
                set,
                "Create",
                () => Registry.Create(ResourceKinds.Pods, set.Namespace, pod, WriteRequest.Controller),
                static name => $"Created pod: {name}",
                "Error creating"
            );
        }
    }

    private void ReplaceOutdatedPods(StoredObject set, string hash, int nodeCount, List<StoredObject> pods)
    {
        long maxUnavailable = IntOrPercent.Resolve(
            set.Json.GetNode("spec", "updateStrategy", "rollingUpdate", "maxUnavailable"),
            nodeCount
        ) ?? 1;
        StoredObject[] availablePods = [.. pods.Where(pod => IsAvailable(set, pod))];
        StoredObject[] outdatedPods =
        [
            .. pods.Where(pod => !pod.IsBeingDeleted && pod.Labels.GetString(RevisionLabel) != hash),
        ];

        // An outdated Pod that is already unavailable is deleted regardless of maxUnavailable.
        int unavailableCount = nodeCount - availablePods.Length;
        int allowedDeletions = (int)Math.Max(0, maxUnavailable - unavailableCount);
        IEnumerable<StoredObject> nextBatch = outdatedPods.Intersect(availablePods).Take(allowedDeletions);
        foreach (StoredObject pod in outdatedPods.Except(availablePods).Concat(nextBatch))
        {
            DeletePodWithEvent(set, pod);
        }
    }

    private bool IsAvailable(StoredObject set, StoredObject pod) =>
        !pod.IsBeingDeleted && PodState.GetTimeUntilAvailable(pod.Json, set.Json, Now) == TimeSpan.Zero;

    private void DeletePodWithEvent(StoredObject set, StoredObject pod) =>
        WriteWithEvent(set, "Delete", () => DeletePod(pod), static name => $"Deleted pod: {name}", "Error deleting");

    private JsonObject BuildStatus(StoredObject set, string hash, HashSet<string> nodes, List<StoredObject> pods)
    {
        StoredObject[] scheduledPods =
        [
            .. pods.Where(pod => nodes.Contains(PodState.GetNodeName(pod.Json) ?? string.Empty)),
        ];
        int availableCount = scheduledPods.Count(pod => IsAvailable(set, pod));
        return new JsonObject
        {
            ["observedGeneration"] = set.Json.GetNumber("metadata", "generation"),
            ["desiredNumberScheduled"] = nodes.Count,
            ["currentNumberScheduled"] = scheduledPods.Length,
            ["numberMisscheduled"] = pods.Count - scheduledPods.Length,
            ["numberReady"] = scheduledPods.Count(static pod => PodState.IsReady(pod.Json)),
            ["updatedNumberScheduled"] = scheduledPods.Count(pod => pod.Labels.GetString(RevisionLabel) == hash),
            ["numberAvailable"] = availableCount,
            ["numberUnavailable"] = nodes.Count - availableCount,
        };
    }
}
