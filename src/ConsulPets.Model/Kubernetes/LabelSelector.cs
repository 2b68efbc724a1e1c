namespace ConsulPets.Kubernetes;

/// <summary>A Kubernetes label selector. All its requirements must match.</summary>
internal sealed record LabelSelector(
    IReadOnlyDictionary<string, string> Labels,
    IReadOnlyList<LabelRequirement> Requirements
)
{
    public bool IsEmpty => Labels.Count == 0 && Requirements.Count == 0;

    /// <summary>
    /// Returns a selector for the Pods of several workloads: the labels that they share, and one that distinguishes
    /// them from others.
    /// </summary>
    /// <returns>Null if no label distinguishes them.</returns>
    public static LabelSelector? ForAll(IReadOnlyList<IReadOnlyDictionary<string, string>> pods)
    {
        LabelRequirement[] labels =
        [
            .. pods[0]
                .Keys.Where(key => pods.All(pod => pod.ContainsKey(key)))
                .Order(StringComparer.Ordinal)
                .Select(key => new LabelRequirement(key, "In", [.. pods.Select(pod => pod[key]).Distinct()])),
        ];
        return labels.FirstOrDefault(label => label.Values.Count == pods.Count) is { } distinct
            ? new(
                labels
                    .Where(static label => label.Values.Count == 1)
                    .ToDictionary(static label => label.Key, static label => label.Values[0]),
                [distinct]
            )
            : null;
    }

    public bool Fits(IReadOnlyDictionary<string, string> labels)
    {
        return Labels.All(label => labels.GetValueOrDefault(label.Key) == label.Value)
            && Requirements.All(requirement => requirement.Fits(labels));
    }
}

/// <param name="Operator">In, NotIn, Exists, DoesNotExist, and for nodes Gt and Lt.</param>
internal sealed record LabelRequirement(string Key, string Operator, IReadOnlyList<string> Values)
{
    /// <summary>
    /// Returns whether labels match. A missing label matches NotIn (k8s.io/apimachinery, pkg/labels/selector.go).
    /// </summary>
    public bool Fits(IReadOnlyDictionary<string, string> labels)
    {
        string? value = labels.GetValueOrDefault(Key);
        return Operator switch
        {
            "In" => value is not null && Values.Contains(value),
            "NotIn" => value is null || !Values.Contains(value),
            "Exists" => value is not null,
            "DoesNotExist" => value is null,
            "Gt" => Compare(value) > 0,
            "Lt" => Compare(value) < 0,
            _ => false,
        };
    }

    private int? Compare(string? value) =>
        long.TryParse(value, out long number) && Values is [{ } bound] && long.TryParse(bound, out long limit)
            ? number.CompareTo(limit)
            : null;
}
