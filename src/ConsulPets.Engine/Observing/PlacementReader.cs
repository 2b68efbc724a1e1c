using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// Parses how a workload places and updates its Pods, and the nodes and disruption budgets of the cluster.
/// </summary>
internal static class PlacementReader
{
    public static ObservedUpdate Update(JsonElement workload) =>
        new(
            workload.TextOrNull("spec", "updateStrategy", "type") ?? "RollingUpdate",
            workload.TextOrNull("status", "currentRevision")
        );

    public static ObservedPlacement Placement(JsonElement workload)
    {
        JsonElement spec = workload.PodSpec();
        Dictionary<string, string> labels = workload.Template().Labels();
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
                    .Select(NodeTerm),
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
            Rules = [.. Rules(spec, labels).Distinct()],
        };
    }

    public static ObservedNode Node(JsonElement node)
    {
        Dictionary<string, string> labels = node.Labels();
        string name = node.Name();

        // A node affinity term can select nodes by this field.
        labels["metadata.name"] = name;
        return new ObservedNode(
            name,
            labels,
            node.Items("status", "conditions")
                .Any(static condition => condition.Text("type") == "Ready" && condition.Text("status") == "True"),
            node.Is("spec", "unschedulable"),
            [
                .. node.Items("spec", "taints")
                    .Select(static taint => new ObservedTaint(
                        taint.Text("key"),
                        taint.Text("value"),
                        taint.Text("effect")
                    )),
            ]
        );
    }

    /// <param name="policyVersion">
    /// The API version of the object. An empty selector matches every Pod in v1, and none in v1beta1.
    /// </param>
    public static ObservedBudget Budget(JsonElement budget, string policyVersion)
    {
        LabelSelector? selector = budget.Find("spec", "selector") is { } found ? Selector(found) : null;
        return new ObservedBudget(
            budget.Name(),
            selector is { IsEmpty: true } && policyVersion == "v1beta1" ? null : selector,
            Amount(budget.Find("spec", "minAvailable")),
            Amount(budget.Find("spec", "maxUnavailable"))
        );
    }

    // Returns only rules about the set's own Pods. Rules about other Pods do not determine how many nodes the set
    // needs.
    private static IEnumerable<SpreadingRule> Rules(JsonElement spec, Dictionary<string, string> labels)
    {
        foreach (
            JsonElement term in spec.Items(
                    "affinity",
                    "podAntiAffinity",
                    "requiredDuringSchedulingIgnoredDuringExecution"
                )
                .Where(term => IsAbout(term, labels))
        )
        {
            yield return new SpreadingRule(SpreadingForm.Required, term.Text("topologyKey"));
        }

        foreach (
            JsonElement constraint in spec.Items("topologySpreadConstraints")
                .Where(constraint => IsAbout(constraint, labels))
        )
        {
            yield return new SpreadingRule(
                constraint.Text("whenUnsatisfiable") == "ScheduleAnyway" ? SpreadingForm.Preferred : SpreadingForm.Even,
                constraint.Text("topologyKey")
            );
        }

        foreach (
            JsonElement weighted in spec.Items(
                "affinity",
                "podAntiAffinity",
                "preferredDuringSchedulingIgnoredDuringExecution"
            )
        )
        {
            if (weighted.Find("podAffinityTerm") is { } term && IsAbout(term, labels))
            {
                yield return new SpreadingRule(SpreadingForm.Preferred, term.Text("topologyKey"));
            }
        }
    }

    private static bool IsAbout(JsonElement rule, Dictionary<string, string> labels) =>
        rule.Find("labelSelector") is { } selector && Selector(selector).Fits(labels);

    public static LabelSelector Selector(JsonElement selector) =>
        new(selector.Map("matchLabels"), [.. selector.Items("matchExpressions").Select(Requirement)]);

    private static LabelSelector NodeTerm(JsonElement term) =>
        new(
            new Dictionary<string, string>(),
            [.. term.Items("matchExpressions").Concat(term.Items("matchFields")).Select(Requirement)]
        );

    private static LabelRequirement Requirement(JsonElement requirement) =>
        new(requirement.Text("key"), requirement.Text("operator"), [.. requirement.Texts("values")]);

    private static string? Amount(JsonElement? amount) =>
        amount is { ValueKind: JsonValueKind.String } text ? text.GetString() : amount?.GetRawText();
}
