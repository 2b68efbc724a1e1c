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
    public static string? WhyNot(JsonObject pod, StoredObject node, bool isDaemon = false)
    {
        if (node.Json.Truth("spec", "unschedulable") == true && !isDaemon)
        {
            return "node(s) were unschedulable";
        }

        JsonObject[] tolerations = [.. pod.Items("spec", "tolerations")];
        JsonObject? taint = node
            .Json.Items("spec", "taints")
            .FirstOrDefault(taint =>
                taint.Text("effect") != "PreferNoSchedule"
                && !tolerations.Any(toleration => Tolerates(toleration, taint))
            );
        if (taint is not null)
        {
            return $"node(s) had untolerated taint {{{taint.Text("key")}: {taint.Text("value")}}}";
        }

        return ObjectSelector.OfMap(pod.Map("spec", "nodeSelector")).Matches(node.Json)
            ? null
            : "node(s) didn't match Pod's node affinity/selector";
    }

    /// <summary>Chooses the node with the fewest Pods of the same owner, then the fewest Pods.</summary>
    /// <param name="scheduledPods">All Pods that are bound to a node.</param>
    /// <returns>The node, or null and the reason.</returns>
    public static (StoredObject? Node, string Reason) Choose(
        StoredObject pod,
        IReadOnlyList<StoredObject> nodes,
        IReadOnlyList<StoredObject> scheduledPods
    )
    {
        ILookup<string?, StoredObject> podsByNode = scheduledPods.ToLookup(static otherPod =>
            PodState.Node(otherPod.Json)
        );
        (StoredObject Node, string? Problem)[] candidates =
        [
            .. nodes.Select(node =>
                (node, WhyNot(pod.Json, node) ?? FindAntiAffinityConflict(pod, node, nodes, podsByNode))
            ),
        ];
        string? ownerUid = Owner.ControllerOf(pod)?.Uid;
        StoredObject? bestNode = candidates
            .Where(static candidate => candidate.Problem is null)
            .Select(static candidate => candidate.Node)
            .OrderBy(node =>
                podsByNode[node.Name]
                    .Count(otherPod => ownerUid is not null && Owner.ControllerOf(otherPod)?.Uid == ownerUid)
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
        string? effect = toleration.Text("effect");
        if (!string.IsNullOrEmpty(effect) && effect != taint.Text("effect"))
        {
            return false;
        }

        string? key = toleration.Text("key");
        if (!string.IsNullOrEmpty(key) && key != taint.Text("key"))
        {
            return false;
        }

        string toleratedValue = toleration.Text("value") ?? string.Empty;
        string taintValue = taint.Text("value") ?? string.Empty;
        return toleration.Text("operator") == "Exists" || toleratedValue == taintValue;
    }

    private static string? FindAntiAffinityConflict(
        StoredObject pod,
        StoredObject node,
        IReadOnlyList<StoredObject> nodes,
        ILookup<string?, StoredObject> podsByNode
    )
    {
        JsonObject? antiAffinity = pod.Json.Part("spec", "affinity", "podAntiAffinity");
        foreach (JsonObject term in antiAffinity.Items("requiredDuringSchedulingIgnoredDuringExecution"))
        {
            string topologyKey = term.Text("topologyKey") ?? string.Empty;
            ObjectSelector selector = ObjectSelector.OfManifest(term.Part("labelSelector"));
            bool hasConflict = nodes
                .Where(otherNode => otherNode.Labels.Text(topologyKey) == node.Labels.Text(topologyKey))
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
