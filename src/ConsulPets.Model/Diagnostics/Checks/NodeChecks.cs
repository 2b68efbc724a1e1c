using System.Globalization;

namespace ConsulPets.Diagnostics;

internal static class NodeChecks
{
    private const string Hostname = PlacementRules.HostnameLabel;

    public static CheckVerdict CheckNodes(CheckSubject subject)
    {
        int replicas = subject.Workload.Replicas;
        if (subject.Workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict.Passed($"{Phrases.Count(replicas, "node")} with one server each.");
        }

        // New sets prefer zones also in a cluster that has none.
        ObservedPlacement placement = subject.Surroundings.Placement;
        if (subject.Workload.IsCreatedByModule)
        {
            var defaultZoneRule = new SpreadingRule(SpreadingForm.Preferred, PlacementRules.ZoneLabel);
            placement = placement with { Rules = [.. placement.Rules.Where(rule => rule != defaultZoneRule)] };
        }
        if (!subject.Surroundings.Nodes.TryGet(out IReadOnlyList<ObservedNode>? nodes, out ObservedFailure? failure))
        {
            // Running servers prove that there are enough nodes, if the current rules placed them.
            int usedNodeCount = subject
                .Observation.Pods.Where(pod => pod is { Ready: true, Node: not null })
                .Where(pod => PetSetHealth.IsUpToDate(subject.Workload, pod) is true or null)
                .Select(static pod => pod.Node)
                .Distinct()
                .Count();

            return usedNodeCount >= replicas && placement.Rules.All(static rule => rule.TopologyKey == Hostname)
                ? CheckVerdict
                    .Passed($"The servers run on {Phrases.Count(usedNodeCount, "node")}.")
                    .NameUnread("whether the nodes accept new Pods", isUnread: true)
                : subject.ReportUnreadable("the nodes", failure);
        }

        ObservedNode[] suitableNodes = [.. nodes.Where(node => PlacementRules.MatchesNode(node, placement))];
        ObservedNode[] availableNodes = [.. suitableNodes.Where(node => PlacementRules.CanScheduleOn(node, placement))];
        IEnumerable<SpreadingRule> rules = placement
            .Rules.DefaultIfEmpty(new SpreadingRule(SpreadingForm.Preferred, Hostname))
            .OrderBy(static rule => rule.Form);
        foreach (SpreadingRule rule in rules)
        {
            int domainCount = PlacementRules.CountTopologyDomains(rule, availableNodes);
            if (domainCount < replicas && !SurvivesLossOfDomain(rule, domainCount, replicas))
            {
                return ReportTooFewTopologyDomains(
                    subject,
                    rule,
                    domainCount,
                    [.. suitableNodes.Except(availableNodes)]
                );
            }
        }

        return CheckVerdict.Passed(
            $"{Phrases.Count(availableNodes.Length, "node")} for {Phrases.Count(replicas, "server")}."
        );
    }

    // Five servers in three zones survive the loss of a zone.
    private static bool SurvivesLossOfDomain(SpreadingRule rule, int domainCount, int replicas)
    {
        if (rule.Form == SpreadingForm.Required || rule.TopologyKey == Hostname || domainCount <= 0)
        {
            return false;
        }

        int maxServersPerDomain = (replicas + domainCount - 1) / domainCount;
        return maxServersPerDomain <= new RaftQuorum(replicas, replicas).Tolerance;
    }

    public static CheckVerdict CheckSpread(CheckSubject subject)
    {
        ObservedPod[] scheduledPods = [.. subject.Observation.Pods.Where(static pod => pod.Node is not null)];
        IGrouping<string?, ObservedPod>? busiestNode = scheduledPods
            .GroupBy(static pod => pod.Node)
            .MaxBy(static node => node.Count());
        if (busiestNode is null)
        {
            return subject.Workload.Replicas > 0
                ? CheckVerdict.Unknown("No Pod has a node yet.")
                : CheckVerdict.Skipped("There are no Pods.");
        }

        string[] names = [.. busiestNode.Select(static pod => pod.Name)];
        if (names.Length == 1)
        {
            return CheckVerdict
                .Passed($"Each server has its own node.{DescribeZoneRisk(subject)}")
                .NameUnread("the zones", subject.Surroundings.Nodes);
        }

        ObservedNode? freeNode = FindFreeNode(subject);
        string detail =
            $"{Phrases.List(names)} run on the same node {busiestNode.Key}, "
            + $"and would fail together.{DescribeZoneRisk(subject)}";
        if (freeNode is null)
        {
            return CheckVerdict.Warning(detail, null, names);
        }

        Suggestion? fix = subject.HasFailedPod ? null : new Suggestion.Restart([names[^1]]);
        return CheckVerdict.Warning($"{detail} {freeNode.Name} has no server.", fix, names);
    }

    private static ObservedNode? FindFreeNode(CheckSubject subject)
    {
        if (!subject.Surroundings.Nodes.TryGet(out IReadOnlyList<ObservedNode>? nodes, out _))
        {
            return null;
        }

        return nodes.FirstOrDefault(node =>
            PlacementRules.CanScheduleOn(node, subject.Surroundings.Placement)
            && !subject.Observation.Pods.Any(pod => pod.Node == node.Name)
        );
    }

    private static string? DescribeZoneRisk(CheckSubject subject)
    {
        if (!subject.Surroundings.Nodes.TryGet(out IReadOnlyList<ObservedNode>? nodes, out _))
        {
            return null;
        }
        string?[] zones =
        [
            .. subject
                .Observation.PodsWithNeighbors.Where(pod => !subject.Observation.NeedsNoVote(pod))
                .Select(pod => PlacementRules.FindZone(pod.Node, nodes)),
        ];
        IGrouping<string, string>? largestZone = zones
            .OfType<string>()
            .GroupBy(static zone => zone)
            .MaxBy(static zone => zone.Count());
        if (zones.Length <= 1 || largestZone is null)
        {
            return null;
        }

        int serversInZone = largestZone.Count();
        if (new RaftQuorum(zones.Length, zones.Length - serversInZone).HasQuorum)
        {
            return null;
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $" The zone {largestZone.Key} has {serversInZone} of {zones.Length} servers, "
                + $"so Consul does not survive its loss."
        );
    }

    private static CheckVerdict ReportTooFewTopologyDomains(
        CheckSubject subject,
        SpreadingRule rule,
        int domainCount,
        ObservedNode[] unavailableNodes
    )
    {
        string capacity =
            rule.TopologyKey == Hostname
                ? Phrases.Count(domainCount, "node")
                : $"{Phrases.Count(domainCount, "value")} of {rule.TopologyKey}";
        string[] names = [.. unavailableNodes.Select(static node => node.Name)];
        string detail = $"{capacity} for {Phrases.Count(subject.Workload.Replicas, "server")}.";
        string unavailableNote = names.Length == 0 ? string.Empty : $" Not ready or cordoned: {Phrases.List(names)}.";
        string unit = rule.TopologyKey == Hostname ? "node" : "value";
        Suggestion fix = SuggestShowNodes(unavailableNodes);
        if (rule.Form == SpreadingForm.Required)
        {
            return CheckVerdict.Failed(
                $"{detail} The anti-affinity rule requires a separate {unit} for each server.{unavailableNote}",
                fix,
                names
            );
        }

        return CheckVerdict.Warning($"{detail} Some servers share a {unit}.{unavailableNote}", fix, names);
    }

    private static Suggestion.Show SuggestShowNodes(ObservedNode[] unavailableNodes)
    {
        if (unavailableNodes.Length == 0)
        {
            return new Suggestion.Show($"kubectl get nodes --show-labels", IsClusterWide: true);
        }

        ObservedNode? cordonedNode = unavailableNodes.FirstOrDefault(static node =>
            node is { Cordoned: true, Ready: true }
        );
        return new Suggestion.Show(
            $"kubectl describe node {(cordonedNode ?? unavailableNodes[0]).Name}",
            IsClusterWide: true
        );
    }
}
