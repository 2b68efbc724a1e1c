namespace ConsulPets.Operations;

/// <summary>A Pod of any workload that occupies a node.</summary>
internal sealed record PlacedPod(string Name, string Node, IReadOnlyDictionary<string, string> Labels);

/// <summary>
/// Refuses to delete the Pod of a running server if a topology spread would keep its new Pod Pending (kubernetes,
/// pkg/scheduler/framework/plugins/podtopologyspread/filtering.go).
/// </summary>
/// <param name="Pods">The Pods of the set's namespace.</param>
internal sealed record SpreadRules(OperationView View, IReadOnlyList<ObservedNode> Nodes, IReadOnlyList<PlacedPod> Pods)
{
    private ObservedPlacement Placement => View.Observation.Placement;

    /// <summary>
    /// Returns whether a Pod needs the check. With -Force, the user relies on an autoscaler. But in an outage, -Force
    /// is also needed for the disruption budget, and must not cost another working server.
    /// </summary>
    public static bool Applies(OperationView view, ObservedPod pod)
    {
        bool isWaived = view.Operation.Waivers.Preflight && !(IsOutage(view) && pod.Ready);
        return view.IsStatefulSet && view.Observation.Placement.EnforcedSpreads.Count > 0 && pod.Running && !isWaived;
    }

    /// <summary>Decides without the list of nodes. A server without a node suggests a lost domain.</summary>
    public static PlanRefusal? CheckWithoutNodes(OperationView view, ObservedPod pod)
    {
        ObservedPod? lostPod = view.Pods.FirstOrDefault(other =>
            other.Node is null || (other.DeletionDue is { } due && due < view.Set.ObservedAt)
        );
        bool sharesNode = view.Pods.Count(other => other.Node == pod.Node) > 1;
        SpreadingRule? rule = view
            .Observation.Placement.Rules.Where(rule => sharesNode || rule.TopologyKey != PlacementRules.HostnameLabel)
            .FirstOrDefault(rule => rule.IsOutgrownBy(view.Workload.Replicas));
        if (lostPod is null || rule is null || !pod.Ready || view.Operation.Waivers.Preflight)
        {
            return null;
        }

        return new PlanRefusal(
            ErrorId.PodRejected,
            $"A new Pod of '{pod.Name}' can stay Pending. Its topology spread needs {rule.MinDomains} values of "
                + $"{rule.TopologyKey}, {lostPod.Name} has no working node, and the command cannot list the nodes.",
            "Use an account that can list nodes. If you know that enough values remain, use -Force."
        );
    }

    /// <inheritdoc cref="Check"/>
    public RolloutFinding CheckChange(
        ObservedPod pod,
        IReadOnlyList<LabelSelector>? volumeAffinity,
        RolloutChange change
    )
    {
        PlanRefusal? refusal = Check(pod, volumeAffinity);
        if (refusal is null || volumeAffinity is not null || !TriesUnknownVolume(change))
        {
            return RolloutFinding.Refuse(refusal);
        }

        const string Note =
            "The command cannot read whether the volumes can change zones. "
            + "If they cannot, one server stays Pending until you roll back the new topology spread.";
        return new RolloutFinding { Refusal = Check(pod, volumeAffinity: []), Notes = [Note] };
    }

    /// <param name="volumeAffinity">The terms that tie its volume to nodes. Null if they are unknown.</param>
    public PlanRefusal? Check(ObservedPod pod, IReadOnlyList<LabelSelector>? volumeAffinity)
    {
        // A server on a lost node has nothing to lose.
        if (!Nodes.Any(node => node.Name == pod.Node && node.Ready))
        {
            return null;
        }

        string? zone = PlacementRules.FindZone(pod.Node, Nodes);
        bool assumesZone = volumeAffinity is null && zone is not null;
        string assumption = assumesZone ? $" if its volume is tied to {zone}" : "";
        string roleAdvice = assumesZone
            ? " To let the command read the volume, apply module/rights/operator.yaml."
            : "";
        List<ObservedNode> candidates =
        [
            .. from node in Nodes
            where PlacementRules.CanScheduleOn(node, Placement)
            where CanUseVolume(node)
            select node,
        ];
        foreach (EnforcedSpread spread in Placement.EnforcedSpreads)
        {
            string key = spread.Rule.TopologyKey;
            HashSet<string?> openDomains = FindOpenDomains(spread, pod);
            int excludedCount = candidates.RemoveAll(node => !openDomains.Contains(node.Labels.GetValueOrDefault(key)));
            if (excludedCount > 0 && candidates.Count == 0)
            {
                return new PlanRefusal(
                    ErrorId.PodRejected,
                    $"A new Pod of '{pod.Name}' would stay Pending, because the topology spread over {key} "
                        + $"excludes each node that the server can use{assumption}.",
                    "Bring the missing nodes back, or add others. If all servers are ready, you can also change "
                        + "-TopologySpread with Update-ConsulPetSet, or use -Force so that an autoscaler adds a node."
                        + roleAdvice
                );
            }
        }

        return null;

        // Most disks in a cluster with zones cannot leave their zone.
        bool CanUseVolume(ObservedNode node) =>
            volumeAffinity is null
                ? zone is null || node.Labels.GetValueOrDefault(PlacementRules.ZoneLabel) == zone
                : volumeAffinity.Count == 0 || volumeAffinity.Any(term => term.Matches(node.Labels));
    }

    private static bool IsOutage(OperationView view) =>
        view.Pods.Count(static pod => pod is { Ready: true, Deleting: false }) < view.Workload.Replicas;

    // A new spread is meant to move servers, and a rollback brings a Pending one back.
    private bool TriesUnknownVolume(RolloutChange change) =>
        !IsOutage(View)
        && View.Operation.Kind == OperationKind.Update
        && change.Differences.Any(static difference => difference.Key.Group == PodSetting.TopologySpread.Noun);

    private HashSet<string?> FindOpenDomains(EnforcedSpread spread, ObservedPod pod)
    {
        PlacedPod[] countedPods = [.. Pods.Where(other => spread.Selector.Matches(other.Labels))];
        ILookup<string, PlacedPod> otherPodsByNode = countedPods
            .Where(other => other.Name != pod.Name)
            .ToLookup(static other => other.Node);
        Dictionary<string, int> counts = Nodes
            .Where(node => PlacementRules.IsCounted(node, Placement, spread))
            .GroupBy(node => node.Labels[spread.Rule.TopologyKey])
            .ToDictionary(
                static domain => domain.Key,
                domain => domain.Sum(node => otherPodsByNode[node.Name].Count())
            );
        int lowestCount = counts.Count < spread.Rule.MinDomains ? 0 : counts.Values.Min();
        int ownCount = countedPods.Count(other => other.Name == pod.Name);
        return [.. counts.Keys.Where(domain => counts[domain] + ownCount - lowestCount <= spread.Rule.MaxSkew)];
    }
}
