namespace ConsulPets.Observing;

/// <param name="CurrentRevision">
/// The StatefulSet's current revision. It becomes the newest one when all Pods are updated. With the strategy
/// OnDelete, that happens only from Kubernetes 1.37 on. Null in a DaemonSet.
/// </param>
internal sealed record ObservedUpdate(string Strategy, string? CurrentRevision)
{
    /// <summary>The merge patch that sets the strategy OnDelete.</summary>
    public const string OnDeletePatch = """{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}""";

    public bool IsOnDelete => Strategy == "OnDelete";

    /// <summary>A sentence that says why the strategy endangers the servers. Null if it does not.</summary>
    public string? Risk =>
        Strategy switch
        {
            "RollingUpdate" or "OnDelete" => null,
            "Recreate" => "With the update strategy Recreate, Kubernetes deletes all servers at once "
                + "when the Pod template changes.",
            _ => $"ConsulPets does not know which servers Kubernetes stops with the update strategy '{Strategy}'.",
        };
}

/// <param name="Selector">Null if it selects no Pods.</param>
/// <param name="MinAvailable">A number or a percentage.</param>
/// <param name="MaxUnavailable">A number or a percentage.</param>
internal sealed record ObservedBudget(
    string Name,
    LabelSelector? Selector,
    string? MinAvailable,
    string? MaxUnavailable
);

internal sealed record ObservedNode(
    string Name,
    IReadOnlyDictionary<string, string> Labels,
    bool Ready,
    bool Cordoned,
    IReadOnlyList<ObservedTaint> Taints
);

internal sealed record ObservedTaint(string Key, string Value, string Effect);

internal sealed record ObservedToleration(string Key, string Operator, string Value, string Effect);

/// <summary>The scheduling rules of a Pod template.</summary>
internal sealed record ObservedPlacement
{
    public IReadOnlyDictionary<string, string> NodeSelector { get; init; } = new Dictionary<string, string>();

    /// <summary>A node must match one of these terms. Empty if there is no rule.</summary>
    public IReadOnlyList<LabelSelector> NodeAffinity { get; init; } = [];

    public IReadOnlyList<ObservedToleration> Tolerations { get; init; } = [];

    /// <summary>Anti-affinity and topology spread between the Pods of the set.</summary>
    public IReadOnlyList<SpreadingRule> Rules { get; init; } = [];

    /// <summary>The topology spread constraints that the scheduler enforces.</summary>
    public IReadOnlyList<EnforcedSpread> EnforcedSpreads { get; init; } = [];

    /// <summary>All topology spread constraints, as JSON.</summary>
    public string Constraints { get; init; } = "[]";
}

/// <param name="Selector">Selects the Pods that the constraint counts.</param>
/// <param name="HonorsAffinity">Whether only nodes that the Pod selects form the domains.</param>
/// <param name="HonorsTaints">Whether only nodes whose taints the Pod tolerates form the domains.</param>
internal sealed record EnforcedSpread(
    SpreadingRule Rule,
    LabelSelector Selector,
    bool HonorsAffinity,
    bool HonorsTaints
);

internal sealed record SpreadingRule(SpreadingForm Form, string TopologyKey)
{
    /// <summary>Whether the rule is a topology spread constraint, and not anti-affinity.</summary>
    public bool IsSpreadConstraint { get; init; }

    /// <summary>With fewer values of the topology key, each value accepts only <see cref="MaxSkew"/> Pods.</summary>
    public int MinDomains { get; init; }

    public int MaxSkew { get; init; }

    /// <summary>The ordinal of a server that the selector leaves out. Null if there is none.</summary>
    public int? UncountedOrdinal { get; init; }

    /// <summary>
    /// Returns whether some servers fit only while the topology key has enough values. If a value disappears, these
    /// servers keep running, but get no new Pods.
    /// </summary>
    public bool IsOutgrownBy(int replicas) =>
        Form == SpreadingForm.Even && MinDomains > 1 && replicas > MinDomains * MaxSkew;

    /// <summary>Returns how many Pods the rule allows if the topology key has this many values.</summary>
    public int GetMaxPods(int domainCount) =>
        Form switch
        {
            SpreadingForm.Required => domainCount,
            SpreadingForm.Even when domainCount < MinDomains => AddUncountedServer(domainCount * MaxSkew),
            _ => int.MaxValue,
        };

    /// <summary>Returns how many values of the topology key a spread constraint needs for this many Pods.</summary>
    public int CountNeededDomains(int replicas) =>
        Enumerable.Range(1, MinDomains).First(count => GetMaxPods(count) >= replicas);

    private int AddUncountedServer(int count) =>
        UncountedOrdinal is { } ordinal && ordinal <= count ? count + 1 : count;
}

internal enum SpreadingForm
{
    /// <summary>Required anti-affinity: one Pod per value of the topology key.</summary>
    Required,

    /// <summary>Topology spread with <c>DoNotSchedule</c>: Pods share a value if there are too few.</summary>
    Even,

    /// <summary>Preferred anti-affinity, or topology spread with <c>ScheduleAnyway</c>.</summary>
    Preferred,
}
