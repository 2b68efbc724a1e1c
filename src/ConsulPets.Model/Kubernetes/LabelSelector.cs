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
    public static LabelSelector? FindCommonSelector(IReadOnlyList<IReadOnlyDictionary<string, string>> pods)
    {
        LabelRequirement[] labels =
        [
            .. pods[0]
                .Keys.Where(key => pods.All(pod => pod.ContainsKey(key)))
                .Order(StringComparer.Ordinal)
                .Select(key => new LabelRequirement(key, "In", [.. pods.Select(pod => pod[key]).Distinct()])),
        ];
        LabelRequirement? distinguishingLabel = labels.FirstOrDefault(label => label.Values.Count == pods.Count);
        if (distinguishingLabel is null)
        {
            return null;
        }

        Dictionary<string, string> sharedLabels = labels
            .Where(static label => label.Values.Count == 1)
            .ToDictionary(static label => label.Key, static label => label.Values[0]);
        return new LabelSelector(sharedLabels, [distinguishingLabel]);
    }

    public bool Matches(IReadOnlyDictionary<string, string> labels)
    {
        return Labels.All(label => labels.GetValueOrDefault(label.Key) == label.Value)
            && Requirements.All(requirement => requirement.Matches(labels));
    }

    /// <summary>Returns the selector in the syntax of a request.</summary>
    public override string ToString()
    {
        IEnumerable<string> labels = Labels.Select(static label => $"{label.Key}={label.Value}");
        return string.Join(',', labels.Concat(Requirements.Select(static requirement => $"{requirement}")));
    }
}

/// <param name="Operator">In, NotIn, Exists, DoesNotExist, and for nodes Gt and Lt.</param>
internal sealed record LabelRequirement(string Key, string Operator, IReadOnlyList<string> Values)
{
    /// <summary>
    /// Returns whether labels match. A missing label matches NotIn (k8s.io/apimachinery, pkg/labels/selector.go).
    /// </summary>
    public bool Matches(IReadOnlyDictionary<string, string> labels)
    {
        string? value = labels.GetValueOrDefault(Key);
        return Operator switch
        {
            "In" => value is not null && Values.Contains(value),
            "NotIn" => value is null || !Values.Contains(value),
            "Exists" => value is not null,
            "DoesNotExist" => value is null,
            "Gt" => CompareWithBound(value) is { } order && order > 0,
            "Lt" => CompareWithBound(value) is { } order && order < 0,
            _ => false,
        };
    }

    public override string ToString() =>
        Operator switch
        {
            "Exists" => Key,
            "DoesNotExist" => $"!{Key}",
            _ => $"{Key} {Operator.ToLowerInvariant()} ({string.Join(',', Values)})",
        };

    private int? CompareWithBound(string? value)
    {
        if (Values.Count != 1 || !long.TryParse(Values[0], out long bound))
        {
            return null;
        }

        return long.TryParse(value, out long number) ? number.CompareTo(bound) : null;
    }
}
