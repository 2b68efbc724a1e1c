using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Manifests;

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
        ObservedPlacement placement = subject.Get(SetEvidence.Placement);
        if (subject.Workload.IsCreatedByModule)
        {
            placement = placement with { Rules = [.. placement.Rules.Where(static rule => !IsZonePreference(rule))] };
        }
        Result<IReadOnlyList<ObservedNode>> nodeResult = subject.Read(SetEvidence.Nodes);
        if (!nodeResult.TryGet(out IReadOnlyList<ObservedNode>? nodes, out ObservedFailure? failure))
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
                    .NameUnread("whether the nodes accept new Pods", nodeResult)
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

    private static bool IsZonePreference(SpreadingRule rule) =>
        rule is { Form: SpreadingForm.Preferred, TopologyKey: PlacementRules.ZoneLabel };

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
        CheckVerdict verdict = CheckSharedNodes(subject);
        string? risk = SpreadAdvice.DescribeRisk(
            subject.Observation,
            subject.Get(SetEvidence.Placement),
            subject.Workload.Replicas
        );
        return risk is null ? verdict : verdict.Advise(risk) with { IsNotable = true };
    }

    private static CheckVerdict CheckSharedNodes(CheckSubject subject)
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
                .NameUnread("the zones", subject.Read(SetEvidence.Nodes));
        }

        ObservedNode? freeNode = FindFreeNode(subject);
        string detail =
            $"{Phrases.List(names)} run on the same node {busiestNode.Key}, "
            + $"and would fail together.{DescribeZoneRisk(subject)}";
        if (freeNode is null)
        {
            return SuggestMoreNodes(subject, detail, names);
        }

        Suggestion? fix = subject.HasFailedPod ? null : new Suggestion.Restart([names[^1]]);
        string? limit = busiestNode.Last().DataClaim is null
            ? null
            : " A restart moves no server whose volume is tied to its node.";
        return CheckVerdict.Warning($"{detail} {freeNode.Name} has no server.{limit}", fix, names);
    }

    // The command is a preview, because only the user knows whether an autoscaler exists and the volumes can move.
    private static CheckVerdict SuggestMoreNodes(CheckSubject subject, string detail, string[] servers)
    {
        ObservedWorkload workload = subject.Workload;

        // The parameter would replace the constraints that the set has.
        if (subject.Get(SetEvidence.Placement).Rules.Any(static rule => rule.IsSpreadConstraint))
        {
            const string Limit =
                "To require more nodes, use a topology spread over nodes with 'maxSkew' 1, and raise its 'minDomains'.";
            return CheckVerdict.Warning($"{detail} {Limit}", null, servers);
        }

        if (workload.DeploymentTool is { } tool)
        {
            string field = workload.IsFromChart ? PodSetting.TopologySpread.HelmValue : PodSetting.TopologySpread.Field;
            string remedy =
                $"If you have an autoscaler and movable volumes, set '{field}' with 'minDomains' in {tool}.";
            return CheckVerdict.Warning($"{detail} {remedy}", null, servers);
        }

        JsonNode value = "Node";
        if (workload.Replicas > SpreadConstraints.DefaultMinDomains)
        {
            value = new JsonObject { ["topologyKey"] = "Node", ["minDomains"] = workload.Replicas };
        }

        var change = new Suggestion.Change(ShellCommand.CreateParameter(PodSetting.TopologySpread.Parameter, value));
        return CheckVerdict.Warning(detail, CanReplacePods(subject) ? new Suggestion.Preview(change) : null, servers);
    }

    private static bool CanReplacePods(CheckSubject subject)
    {
        (string status, _) = PetSetHealth.Evaluate(subject.Observation, subject.Matcher);
        return status == PetSetStatus.Healthy
            && !subject.Workload.HasOperation
            && SuggestionRules.FindRefusal(new Suggestion.Restart(), subject.Observation) is null;
    }

    private static ObservedNode? FindFreeNode(CheckSubject subject) =>
        subject
            .Find(SetEvidence.Nodes)
            ?.FirstOrDefault(node =>
                PlacementRules.CanScheduleOn(node, subject.Get(SetEvidence.Placement))
                && !subject.Observation.Pods.Any(pod => pod.Node == node.Name)
            );

    private static string? DescribeZoneRisk(CheckSubject subject)
    {
        if (!subject.Read(SetEvidence.Nodes).TryGet(out IReadOnlyList<ObservedNode>? nodes, out _))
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
                + $"which matters only if Consul must survive the loss of a whole zone."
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

        string effect =
            rule.GetMaxPods(domainCount) < subject.Workload.Replicas
                ? "The topology spread can keep a new Pod Pending."
                : $"Some servers must share a {unit}, or stay Pending.";
        return CheckVerdict.Warning($"{detail} {effect}{unavailableNote}", fix, names);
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
