namespace ConsulPets.Services;

/// <summary>The parts of a NetworkPolicy that depend on the labels of a caller.</summary>
/// <param name="Sources">The Pods that its rules for ingress allow.</param>
internal sealed record NetworkPolicy(
    string Namespace,
    string Name,
    LabelSelector Pods,
    bool LimitsEgress,
    IReadOnlyList<LabelSelector> Sources
)
{
    /// <summary>Returns whether it can block a caller, and allow another Pod of the caller's namespace.</summary>
    public bool CanFavor(
        IReadOnlyDictionary<string, string> otherLabels,
        IReadOnlyDictionary<string, string> callerLabels,
        string callerNamespace
    )
    {
        bool selectsOnlyOne = Pods.Matches(otherLabels) != Pods.Matches(callerLabels);
        if (LimitsEgress && Namespace == callerNamespace && selectsOnlyOne)
        {
            return true;
        }

        return Sources.Any(source => source.Matches(otherLabels) && !source.Matches(callerLabels));
    }

    public override string ToString() => $"{Namespace}/{Name}";
}
