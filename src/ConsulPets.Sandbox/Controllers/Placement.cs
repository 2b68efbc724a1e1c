using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Controllers;

/// <summary>
/// Chooses nodes for Pods by cordon, taints, node selector, and required anti-affinity. All Pods run on this machine,
/// so CPU and memory do not count.
/// </summary>
internal static class Placement
{
    /// <summary>Returns why a Pod cannot run on a node, or null if it can.</summary>
    public static string? FindNodeProblem(JsonObject pod, StoredObject node, bool isDaemon = false)
    {
        if (node.Json.GetBoolean("spec", "unschedulable") == true && !isDaemon)
        {
            return "node(s) were unschedulable";
        }

        JsonObject[] tolerations = [.. pod.GetObjects("spec", "tolerations")];
        JsonObject? taint = node
            .Json.GetObjects("spec", "taints")
            .FirstOrDefault(taint =>
                taint.GetString("effect") != "PreferNoSchedule"
                && !tolerations.Any(toleration => Tolerates(toleration, taint))
            );
        if (taint is not null)
        {
            return $"node(s) had untolerated taint {{{taint.GetString("key")}: {taint.GetString("value")}}}";
        }

        return ObjectSelector.FromLabels(pod.GetStringMap("spec", "nodeSelector")).Matches(node.Json)
            ? null
            : "node(s) didn't match Pod's node affinity/selector";
    }

    /// <summary>Chooses the node with the fewest Pods of the same owner, then the fewest Pods.</summary>
    /// <param name="scheduledPods">All Pods that are bound to a node.</param>
    /// <returns>The node, or null and the reason.</returns>
    public static (StoredObject? Node, string Reason) ChooseNode(
        StoredObject pod,
        IReadOnlyList<StoredObject> nodes,
        IReadOnlyList<StoredObject> scheduledPods
    )
    {
        ILookup<string?, StoredObject> podsByNode = scheduledPods.ToLookup(static otherPod =>
            PodState.GetNodeName(otherPod.Json)
        );
        (StoredObject Node, string? Problem)[] candidates =
        [
            .. nodes.Select(node =>
                (node, FindNodeProblem(pod.Json, node) ?? FindAntiAffinityConflict(pod, node, nodes, podsByNode))
            ),
        ];
        string? ownerUid = Owner.FindController(pod)?.Uid;
        StoredObject? bestNode = candidates
            .Where(static candidate => candidate.Problem is null)
            .Select(static candidate => candidate.Node)
            .OrderBy(node =>
                podsByNode[node.Name]
                    .Count(otherPod => ownerUid is not null && Owner.FindController(otherPod)?.Uid == ownerUid)
            )
            .ThenBy(node => podsByNode[node.Name].Count())
            .FirstOrDefault();
        IEnumerable<string> problems = candidates
            .GroupBy(static candidate => candidate.Problem)
            .Select(static group => $"{group.Count()} {group.Key}")
            .Order(StringComparer.Ordinal);
        return (bestNode, $"0/{nodes.Count} nodes are available: {string.Join(", ", problems)}.");
    }

    private static bool Tolerates(JsonObject toleration, JsonObject taint)
    {
        string? effect = toleration.GetString("effect");
        if (!string.IsNullOrEmpty(effect) && effect != taint.GetString("effect"))
        {
            return false;
        }

        string? key = toleration.GetString("key");
        if (!string.IsNullOrEmpty(key) && key != taint.GetString("key"))
        {
            return false;
        }

        string toleratedValue = toleration.GetString("value") ?? string.Empty;
        string taintValue = taint.GetString("value") ?? string.Empty;
        return toleration.GetString("operator") == "Exists" || toleratedValue == taintValue;
    }

    private static string? FindAntiAffinityConflict(
        StoredObject pod,
        StoredObject node,
        IReadOnlyList<StoredObject> nodes,
        ILookup<string?, StoredObject> podsByNode
    )
    {
        JsonObject? antiAffinity = pod.Json.GetObject("spec", "affinity", "podAntiAffinity");
        foreach (JsonObject term in antiAffinity.GetObjects("requiredDuringSchedulingIgnoredDuringExecution"))
        {
            string topologyKey = term.GetString("topologyKey") ?? string.Empty;
            ObjectSelector selector = ObjectSelector.FromManifest(term.GetObject("labelSelector"));
            bool hasConflict = nodes
                .Where(otherNode => otherNode.Labels.GetString(topologyKey) == node.Labels.GetString(topologyKey))
                .SelectMany(otherNode => podsByNode[otherNode.Name])
                .Any(otherPod => otherPod.Namespace == pod.Namespace && selector.Matches(otherPod.Json));
            if (hasConflict)
            {
                return "node(s) didn't match pod anti-affinity rules";
            }
        }

        return null;
    }
}
