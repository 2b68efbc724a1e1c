using System.Globalization;

namespace ConsulPets.Diagnostics;

internal static class NodeChecks
{
    private const string Hostname = PlacementRules.Hostname;

    public static CheckVerdict Nodes(CheckSubject subject)
    {
        int replicas = subject.Workload.Replicas;
        if (subject.Workload.Kind == PetSetKind.DaemonSet)
        {
            return CheckVerdict.Passed($"{Phrases.Count(replicas, "node")} with one server each.");
        }

        // New sets prefer zones also in a cluster that has none.
        ObservedPlacement placement = subject.Surroundings.Placement;
        placement = placement with
        {
            Rules =
            [
                .. placement.Rules.Where(rule =>
                    !subject.Workload.IsOurs || rule != new SpreadingRule(SpreadingForm.Preferred, PlacementRules.Zone)
                ),
            ],
        };
        if (subject.Surroundings.Nodes.Value is not { } nodes)
        {
            // Running servers prove that there are enough nodes, if the current rules placed them.
            int used = subject
                .Observation.Pods.Where(pod =>
                    pod is { Ready: true, Node: not null } && PetSetHealth.IsUpToDate(subject.Workload, pod) != false
                )
                .Select(static pod => pod.Node)
                .Distinct()
                .Count();

            return used >= replicas && placement.Rules.All(static rule => rule.TopologyKey == Hostname)
                ? CheckVerdict.Passed($"The servers run on {Phrases.Count(used, "node")}.")
                : subject.Unreadable("the nodes", subject.Surroundings.Nodes.Failure);
        }

        ObservedNode[] suitable = [.. nodes.Where(node => PlacementRules.Suits(node, placement))];
        ObservedNode[] available = [.. suitable.Where(node => PlacementRules.IsOpen(node, placement))];
        foreach (
            SpreadingRule rule in placement
                .Rules.DefaultIfEmpty(new SpreadingRule(SpreadingForm.Preferred, Hostname))
                .OrderBy(static rule => rule.Form)
        )
        {
            int places = PlacementRules.Places(rule, available);
            if (places < replicas && !IsTolerable(rule, places, replicas))
            {
                return TooFew(subject, rule, places, [.. suitable.Except(available)]);
            }
        }

        return CheckVerdict.Passed(
            $"{Phrases.Count(available.Length, "node")} for {Phrases.Count(replicas, "server")}."
        );
    }

    // Five servers in three zones survive the loss of a zone.
    private static bool IsTolerable(SpreadingRule rule, int places, int replicas) =>
        rule.Form != SpreadingForm.Required
        && rule.TopologyKey != Hostname
        && places > 0
        && (replicas + places - 1) / places <= new RaftQuorum(replicas, replicas).Tolerance;

    public static CheckVerdict Spread(CheckSubject subject)
    {
        ObservedPod[] placed = [.. subject.Observation.Pods.Where(static pod => pod.Node is not null)];
        if (placed.GroupBy(static pod => pod.Node).MaxBy(static node => node.Count()) is not { } largest)
        {
            return subject.Workload.Replicas > 0
                ? CheckVerdict.Unknown("No Pod has a node yet.")
                : CheckVerdict.Skipped("There are no Pods.");
        }

        string[] names = [.. largest.Select(static pod => pod.Name)];
        if (names.Length == 1)
        {
            return CheckVerdict.Passed($"Each server has its own node.{Zones(subject)}");
        }

        ObservedNode? free = subject.Surroundings.Nodes.Value?.FirstOrDefault(node =>
            PlacementRules.IsOpen(node, subject.Surroundings.Placement) && !placed.Any(pod => pod.Node == node.Name)
        );
        string detail =
            $"{Phrases.List(names)} run on the same node {largest.Key}, and would fail together.{Zones(subject)}";
        return free is null
            ? CheckVerdict.Warning(detail, null, names)
            : CheckVerdict.Warning(
                $"{detail} {free.Name} has no server.",
                subject.HasFailedPod ? null : new Suggestion.Restart([names[^1]]),
                names
            );
    }

    private static string? Zones(CheckSubject subject)
    {
        string?[] zones =
        [
            .. subject
                .Observation.PodsWithNeighbors.Where(pod => !subject.Observation.NeedsNoVote(pod))
                .Select(pod => PlacementRules.ZoneOf(pod.Node, subject.Surroundings.Nodes.Value ?? [])),
        ];
        return
            zones.Length > 1
            && zones.OfType<string>().GroupBy(static zone => zone).MaxBy(static zone => zone.Count()) is { } largest
            && !new RaftQuorum(zones.Length, zones.Length - largest.Count()).HasQuorum
            ? string.Create(
                CultureInfo.InvariantCulture,
                $" The zone {largest.Key} has {largest.Count()} of {zones.Length} servers, "
                    + $"so Consul does not survive its loss."
            )
            : null;
    }

    private static CheckVerdict TooFew(CheckSubject subject, SpreadingRule rule, int places, ObservedNode[] unavailable)
    {
        string available =
            rule.TopologyKey == Hostname
                ? Phrases.Count(places, "node")
                : $"{Phrases.Count(places, "value")} of {rule.TopologyKey}";
        string[] names = [.. unavailable.Select(static node => node.Name)];
        string detail = $"{available} for {Phrases.Count(subject.Workload.Replicas, "server")}.";
        string closed = names.Length == 0 ? string.Empty : $" Not ready or cordoned: {Phrases.List(names)}.";
        return rule.Form == SpreadingForm.Required
            ? CheckVerdict.Failed(
                $"{detail} The anti-affinity rule requires a separate "
                    + $"{(rule.TopologyKey == Hostname ? "node" : "value")} for each server.{closed}",
                NodeFix(unavailable),
                names
            )
            : CheckVerdict.Warning(
                $"{detail} Some servers share a {(rule.TopologyKey == Hostname ? "node" : "value")}.{closed}",
                NodeFix(unavailable),
                names
            );
    }

    private static Suggestion.Show NodeFix(ObservedNode[] unavailable)
    {
        if (unavailable.Length == 0)
        {
            return new Suggestion.Show($"kubectl get nodes --show-labels", IsClusterWide: true);
        }

        ObservedNode? cordoned = unavailable.FirstOrDefault(static node => node is { Cordoned: true, Ready: true });
        return new Suggestion.Show($"kubectl describe node {(cordoned ?? unavailable[0]).Name}", IsClusterWide: true);
    }
}
