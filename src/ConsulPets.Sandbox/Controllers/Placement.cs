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
    /// <param name="others">All Pods that are bound to a node.</param>
    /// <returns>The node, or null and the reason.</returns>
    public static (StoredObject? Node, string Reason) Choose(
        StoredObject pod,
        IReadOnlyList<StoredObject> nodes,
        IReadOnlyList<StoredObject> others
    )
    {
        ILookup<string?, StoredObject> byNode = others.ToLookup(static other => PodState.Node(other.Json));
        (StoredObject Node, string? Problem)[] rated =
        [
            .. nodes.Select(node => (node, WhyNot(pod.Json, node) ?? Conflict(pod, node, nodes, byNode))),
        ];
        string? owner = Owner.ControllerOf(pod)?.Uid;
        StoredObject? best = rated
            .Where(static one => one.Problem is null)
            .Select(static one => one.Node)
            .OrderBy(node =>
                byNode[node.Name].Count(other => owner is not null && Owner.ControllerOf(other)?.Uid == owner)
            )
            .ThenBy(node => byNode[node.Name].Count())
            .FirstOrDefault();
        IEnumerable<string> problems = rated
            .GroupBy(static one => one.Problem)
            .Select(static group => $"{group.Count()} {group.Key}")
            .Order(StringComparer.Ordinal);
        return (best, $"0/{nodes.Count} nodes are available: {string.Join(", ", problems)}.");
    }

    private static bool Tolerates(JsonObject toleration, JsonObject taint) =>
        (toleration.Text("effect") is null or "" || toleration.Text("effect") == taint.Text("effect"))
        && (toleration.Text("key") is null or "" || toleration.Text("key") == taint.Text("key"))
        && (
            toleration.Text("operator") == "Exists"
            || (toleration.Text("value") ?? string.Empty) == (taint.Text("value") ?? string.Empty)
        );

    private static string? Conflict(
        StoredObject pod,
        StoredObject node,
        IReadOnlyList<StoredObject> nodes,
        ILookup<string?, StoredObject> byNode
    )
    {
        foreach (
            JsonObject term in pod.Json.Items(
                "spec",
                "affinity",
                "podAntiAffinity",
                "requiredDuringSchedulingIgnoredDuringExecution"
            )
        )
        {
            string topology = term.Text("topologyKey") ?? string.Empty;
            ObjectSelector selector = ObjectSelector.OfManifest(term.Part("labelSelector"));
            bool isTaken = nodes
                .Where(other => other.Labels.Text(topology) == node.Labels.Text(topology))
                .SelectMany(other => byNode[other.Name])
                .Any(other => other.Namespace == pod.Namespace && selector.Matches(other.Json));
            if (isTaken)
            {
                return "node(s) didn't match pod anti-affinity rules";
            }
        }

        return null;
    }
}
