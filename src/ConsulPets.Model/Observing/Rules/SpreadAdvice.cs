using System.Text.Json.Nodes;

namespace ConsulPets.Observing;

/// <summary>Says if a topology spread suits another number of servers, and how to adapt it.</summary>
internal static class SpreadAdvice
{
    // Most regions have three zones, and the defaults of -TopologySpread need no more.
    private const int UsualDomains = 3;

    /// <returns>Null if there is no risk.</returns>
    public static string? DescribeRisk(PetSetObservation set, ObservedPlacement placement, int replicas)
    {
        foreach (SpreadingRule rule in placement.Rules.Where(static rule => rule.Form == SpreadingForm.Even))
        {
            string? shortage = FindShortage(set, rule, replicas);
            if ((shortage ?? FindRisk(set, rule, replicas)) is not { } risk)
            {
                continue;
            }

            if (set.Workload.DeploymentTool is not null || !HasDefaults(set.Workload, placement, rule.TopologyKey))
            {
                string source = set.Workload.DeploymentTool ?? "that constraint";
                return $"{risk} To prevent that, adapt 'maxSkew' in {source}.";
            }

            if (shortage is not null)
            {
                var limits = new JsonObject { ["maxSkew"] = GetDefaultSkew(replicas), ["minDomains"] = replicas };
                return $"{risk} To use {UsualDomains} values, first run: "
                    + CreateCommand(set.Workload, placement, limits);
            }

            string time = replicas == set.Workload.Replicas ? string.Empty : " after the resize";
            string command = CreateCommand(set.Workload, placement, limits: []);
            return $"{risk} To get the defaults for {replicas} servers{time}, run: {command}";
        }

        return null;
    }

    // This is no reason to refuse a resize, because an autoscaler can add the nodes.
    private static string? FindShortage(PetSetObservation set, SpreadingRule rule, int replicas)
    {
        if (replicas <= set.Workload.Replicas)
        {
            return null;
        }

        int neededCount = rule.CountNeededDomains(replicas);
        return neededCount > UsualDomains && !UsesNodes(set, rule, neededCount)
            ? $"With this topology spread, {replicas} servers need {neededCount} values of {rule.TopologyKey}. "
                + "If the nodes have fewer, new servers stay Pending."
            : null;
    }

    private static string? FindRisk(PetSetObservation set, SpreadingRule rule, int replicas)
    {
        if (rule.IsOutgrownBy(replicas) && !UsesNodes(set, rule, replicas))
        {
            return $"If fewer than {rule.MinDomains} values of {rule.TopologyKey} remain, "
                + "the topology spread keeps even the new Pod of a healthy server Pending.";
        }

        bool isForLargerSet = replicas >= 3 && rule.MinDomains > replicas && rule.MaxSkew > replicas / 2;
        return isForLargerSet ? $"The topology spread allows a majority in one value of {rule.TopologyKey}." : null;
    }

    private static bool UsesNodes(PetSetObservation set, SpreadingRule rule, int count) =>
        rule.TopologyKey == PlacementRules.HostnameLabel && PlacementRules.HaveOwnNodes(set.Pods, count);

    // The parameter replaces all constraints, so the command repeats those that the user has written.
    private static string CreateCommand(ObservedWorkload workload, ObservedPlacement placement, JsonObject limits)
    {
        JsonArray constraints = JsonNode.Parse(placement.Constraints)!.AsArray();
        for (int index = 0; index < constraints.Count; index++)
        {
            string key = $"{constraints[index]!["topologyKey"]}";
            bool isEnforced = $"{constraints[index]!["whenUnsatisfiable"]}" == "DoNotSchedule";
            if (isEnforced && HasDefaults(workload, placement, key))
            {
                JsonNode replacement = limits.DeepClone();
                replacement["topologyKey"] = key;
                constraints[index] = replacement;
            }
        }

        ShellCommand parameter = ShellCommand.CreateParameter(PodSetting.TopologySpread.Parameter, constraints);
        return new Suggestion.Change(parameter).ToCommandText(workload);
    }

    /// <summary>Returns whether an enforced constraint has the defaults of -TopologySpread for some size.</summary>
    private static bool HasDefaults(ObservedWorkload workload, ObservedPlacement placement, string key)
    {
        EnforcedSpread? spread = placement.EnforcedSpreads.FirstOrDefault(other => other.Rule.TopologyKey == key);
        if (spread is not { HonorsAffinity: true, HonorsTaints: true, Rule.MinDomains: >= UsualDomains })
        {
            return false;
        }

        HashSet<string> labels = [.. spread.Selector.Labels.Select(static label => $"{label.Key}={label.Value}")];
        return spread.Rule.MaxSkew == GetDefaultSkew(spread.Rule.MinDomains)
            && labels.SetEquals(workload.Selector.Split(','))
            && spread.Selector.Requirements.All(static requirement => requirement.Key == PlacementRules.OrdinalLabel);
    }

    private static int GetDefaultSkew(int replicas) => (replicas + UsualDomains - 1) / UsualDomains;
}
