namespace ConsulPets.Observing;

/// <summary>Where the scheduler can place Pods. Ignores CPU and memory.</summary>
internal static class PlacementRules
{
    public const string HostnameLabel = "kubernetes.io/hostname";
    public const string ZoneLabel = "topology.kubernetes.io/zone";
    public const string OrdinalLabel = "apps.kubernetes.io/pod-index";

    /// <summary>Returns the zone of a node. Null if it has none, or if the node is unknown.</summary>
    public static string? FindZone(string? nodeName, IEnumerable<ObservedNode> nodes) =>
        nodes.FirstOrDefault(candidate => candidate.Name == nodeName)?.Labels.GetValueOrDefault(ZoneLabel);

    public static bool MatchesNode(ObservedNode node, ObservedPlacement placement) =>
        SelectsNode(node, placement) && node.Taints.All(taint => IsTemporary(taint) || AllowsPods(taint, placement));

    /// <summary>Returns whether the scheduler counts a node and its Pods for a topology spread constraint.</summary>
    public static bool IsCounted(ObservedNode node, ObservedPlacement placement, EnforcedSpread spread)
    {
        bool hasAllKeys = placement.EnforcedSpreads.All(other => node.Labels.ContainsKey(other.Rule.TopologyKey));
        bool passesAffinity = !spread.HonorsAffinity || SelectsNode(node, placement);
        bool passesTaints = !spread.HonorsTaints || node.Taints.All(taint => AllowsPods(taint, placement));
        return hasAllKeys && passesAffinity && passesTaints;
    }

    private static bool SelectsNode(ObservedNode node, ObservedPlacement placement)
    {
        bool matchesSelector = placement.NodeSelector.All(label =>
            node.Labels.GetValueOrDefault(label.Key) == label.Value
        );
        bool matchesAffinity =
            placement.NodeAffinity.Count == 0 || placement.NodeAffinity.Any(term => term.Matches(node.Labels));
        return matchesSelector && matchesAffinity;
    }

    public static bool CanScheduleOn(ObservedNode node, ObservedPlacement placement) =>
        node is { Ready: true, Cordoned: false } && MatchesNode(node, placement);

    /// <summary>Returns the number of different values of the rule's topology key.</summary>
    public static int CountTopologyDomains(SpreadingRule rule, IEnumerable<ObservedNode> nodes) =>
        nodes.Select(node => node.Labels.GetValueOrDefault(rule.TopologyKey)).OfType<string>().Distinct().Count();

    /// <summary>Refuses topology spread constraints that leave a server without a node.</summary>
    public static PlanRefusal? CheckSpreadConstraints(
        ObservedWorkload workload,
        ObservedPlacement placement,
        IEnumerable<ObservedNode> nodes
    )
    {
        ObservedNode[] availableNodes = [.. nodes.Where(node => CanScheduleOn(node, placement))];
        foreach (SpreadingRule rule in placement.Rules.Where(static rule => rule.IsSpreadConstraint))
        {
            int domainCount = CountTopologyDomains(rule, availableNodes);
            if (rule.GetMaxPods(domainCount) < workload.Replicas)
            {
                int neededCount = rule.CountNeededDomains(workload.Replicas);
                return new PlanRefusal(
                    ErrorId.PodRejected,
                    $"A server of '{workload.Name}' would stay Pending. The topology spread asks for "
                        + $"{Phrases.Count(neededCount, "value")} of {rule.TopologyKey}, "
                        + $"and the suitable nodes have {Phrases.Count(domainCount, "value")}.",
                    "Add nodes, or change -TopologySpread. If an autoscaler adds nodes, use -Force."
                );
            }
        }

        return null;
    }

    /// <summary>Returns whether each server has its own node, to which a spread over nodes lets it return.</summary>
    public static bool HaveOwnNodes(IEnumerable<ObservedPod> pods, int replicas) =>
        pods.Select(static pod => pod.Node).OfType<string>().Distinct().Count() >= replicas;

    // Kubernetes adds these taints to nodes that are not ready or cordoned.
    private static bool IsTemporary(ObservedTaint taint) =>
        taint.Key
            is "node.kubernetes.io/unschedulable"
                or "node.kubernetes.io/not-ready"
                or "node.kubernetes.io/unreachable";

    private static bool AllowsPods(ObservedTaint taint, ObservedPlacement placement) =>
        taint.Effect == "PreferNoSchedule" || placement.Tolerations.Any(toleration => Tolerates(toleration, taint));

    private static bool Tolerates(ObservedToleration toleration, ObservedTaint taint)
    {
        bool isExistsOperator = toleration.Operator == "Exists";
        bool matchesEffect = toleration.Effect.Length == 0 || toleration.Effect == taint.Effect;
        bool matchesKey = toleration.Key.Length == 0 ? isExistsOperator : toleration.Key == taint.Key;
        bool matchesValue = isExistsOperator || toleration.Value == taint.Value;
        return matchesEffect && matchesKey && matchesValue;
    }
}
