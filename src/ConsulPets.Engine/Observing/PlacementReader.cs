using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Parses how a workload places and updates its Pods, and the nodes and disruption budgets of the cluster.
/// </summary>
internal static class PlacementReader
{
    public static ObservedUpdate ParseUpdateStrategy(JsonElement workload) =>
        new(
            workload.TextOrNull("spec", "updateStrategy", "type") ?? "RollingUpdate",
            workload.TextOrNull("status", "currentRevision")
        );

    public static ObservedPlacement ParsePlacement(JsonElement workload) => ParseTemplate(workload.Template());

    public static ObservedPlacement ParseTemplate(JsonElement template)
    {
        JsonElement spec = template.Find("spec") ?? default;
        Dictionary<string, string> labels = template.Labels();
        return new ObservedPlacement
        {
            NodeSelector = spec.Map("nodeSelector"),
            NodeAffinity =
            [
                .. spec.Items(
                        "affinity",
                        "nodeAffinity",
                        "requiredDuringSchedulingIgnoredDuringExecution",
                        "nodeSelectorTerms"
                    )
                    .Select(ParseNodeTerm),
            ],
            Tolerations =
            [
                .. spec.Items("tolerations")
                    .Select(static toleration => new ObservedToleration(
                        toleration.Text("key"),
                        toleration.TextOrNull("operator") ?? "Equal",
                        toleration.Text("value"),
                        toleration.Text("effect")
                    )),
            ],
            Rules = [.. ParseSpreadingRules(spec, labels).Distinct()],
            EnforcedSpreads = [.. ParseEnforcedSpreads(spec, labels)],
            Constraints = spec.Find("topologySpreadConstraints")?.GetRawText() ?? "[]",
        };
    }

    public static ObservedNode ParseNode(JsonElement node)
    {
        Dictionary<string, string> labels = node.Labels();
        string name = node.Name();

        // A node affinity term can select nodes by this field.
        labels["metadata.name"] = name;
        bool isReady = node.Items("status", "conditions")
            .Any(static condition => condition.Text("type") == "Ready" && condition.Text("status") == "True");
        IEnumerable<ObservedTaint> taints = node.Items("spec", "taints")
            .Select(static taint => new ObservedTaint(taint.Text("key"), taint.Text("value"), taint.Text("effect")));
        return new ObservedNode(name, labels, isReady, node.Is("spec", "unschedulable"), [.. taints]);
    }

    /// <param name="policyVersion">
    /// The API version of the object. An empty selector matches every Pod in v1, and none in v1beta1.
    /// </param>
    public static ObservedBudget ParseBudget(JsonElement budget, string policyVersion)
    {
        LabelSelector? selector = budget.Find("spec", "selector") is { } json ? ParseSelector(json) : null;
        return new ObservedBudget(
            budget.Name(),
            selector is { IsEmpty: true } && policyVersion == "v1beta1" ? null : selector,
            ReadIntOrString(budget.Find("spec", "minAvailable")),
            ReadIntOrString(budget.Find("spec", "maxUnavailable"))
        );
    }

    // Returns only rules about the set's own Pods. Rules about other Pods do not determine how many nodes the set
    // needs.
    private static IEnumerable<SpreadingRule> ParseSpreadingRules(JsonElement spec, Dictionary<string, string> labels)
    {
        JsonElement antiAffinity = spec.Find("affinity", "podAntiAffinity") ?? default;
        IEnumerable<JsonElement> requiredTerms = antiAffinity.Items("requiredDuringSchedulingIgnoredDuringExecution");
        foreach (JsonElement term in requiredTerms.Where(term => SelectsLabels(term, labels)))
        {
            yield return new SpreadingRule(SpreadingForm.Required, term.Text("topologyKey"));
        }

        foreach (
            JsonElement constraint in spec.Items("topologySpreadConstraints")
                .Where(constraint => SelectsLabels(constraint, labels))
        )
        {
            yield return ParseConstraint(constraint);
        }

        foreach (JsonElement weightedTerm in antiAffinity.Items("preferredDuringSchedulingIgnoredDuringExecution"))
        {
            if (weightedTerm.Find("podAffinityTerm") is { } term && SelectsLabels(term, labels))
            {
                yield return new SpreadingRule(SpreadingForm.Preferred, term.Text("topologyKey"));
            }
        }
    }

    // With matchLabelKeys, the Pods that count depend on labels that the new Pod does not have yet.
    private static IEnumerable<EnforcedSpread> ParseEnforcedSpreads(
        JsonElement spec,
        Dictionary<string, string> labels
    ) =>
        from constraint in spec.Items("topologySpreadConstraints")
        where SelectsLabels(constraint, labels) && constraint.Find("matchLabelKeys") is null
        let rule = ParseConstraint(constraint)
        where rule.Form == SpreadingForm.Even
        select new EnforcedSpread(
            rule,
            ParseSelector(constraint.GetProperty("labelSelector")),
            HonorsAffinity: constraint.Text("nodeAffinityPolicy") != "Ignore",
            HonorsTaints: constraint.Text("nodeTaintsPolicy") == "Honor"
        );

    private static SpreadingRule ParseConstraint(JsonElement constraint)
    {
        bool isPreference = constraint.Text("whenUnsatisfiable") == "ScheduleAnyway";
        LabelRequirement? exclusion = ParseSelector(constraint.GetProperty("labelSelector"))
            .Requirements.FirstOrDefault(static requirement =>
                requirement is { Key: PlacementRules.OrdinalLabel, Operator: "NotIn", Values.Count: 1 }
            );
        return new SpreadingRule(
            isPreference ? SpreadingForm.Preferred : SpreadingForm.Even,
            constraint.Text("topologyKey")
        )
        {
            IsSpreadConstraint = true,
            MinDomains = (int)(constraint.Number("minDomains") ?? 1),
            MaxSkew = (int)(constraint.Number("maxSkew") ?? 1),
            UncountedOrdinal = int.TryParse(exclusion?.Values[0], out int ordinal) ? ordinal : null,
        };
    }

    private static bool SelectsLabels(JsonElement rule, Dictionary<string, string> labels) =>
        rule.Find("labelSelector") is { } selector && ParseSelector(selector).Matches(labels);

    public static LabelSelector ParseSelector(JsonElement selector) =>
        new(selector.Map("matchLabels"), [.. selector.Items("matchExpressions").Select(ParseRequirement)]);

    /// <summary>Returns the terms that tie a PersistentVolume to nodes.</summary>
    public static LabelSelector[] ParseVolumeAffinity(JsonElement volume) =>
        [.. volume.Items("spec", "nodeAffinity", "required", "nodeSelectorTerms").Select(ParseNodeTerm)];

    public static LabelSelector ParseNodeTerm(JsonElement term) =>
        new(
            new Dictionary<string, string>(),
            [.. term.Items("matchExpressions").Concat(term.Items("matchFields")).Select(ParseRequirement)]
        );

    private static LabelRequirement ParseRequirement(JsonElement requirement) =>
        new(requirement.Text("key"), requirement.Text("operator"), [.. requirement.Texts("values")]);

    private static string? ReadIntOrString(JsonElement? amount) =>
        amount is { ValueKind: JsonValueKind.String } text ? text.GetString() : amount?.GetRawText();
}
