namespace ConsulPets.Diagnostics;

/// <summary>What is known about one Pod, as named values that are equal for equal Pods.</summary>
/// <param name="Label">The Pod's name, with what no other Pod shares, such as its address.</param>
internal sealed record PodFacts(string Label, IReadOnlyList<PodFact> Values)
{
    private const int MaxLabels = 5;
    private const int MaxGroups = 5;

    public bool IsFaulty { get; init; }

    /// <summary>Returns one entry for equal Pods, and for each other Pod how it differs from that entry.</summary>
    public static IEnumerable<Fact> Describe(PageSection section, string subject, IReadOnlyList<PodFacts> pods)
    {
        PodFacts[][] groups = Group(pods);
        bool hasFault = pods.Any(static pod => pod.IsFaulty);
        foreach (PodFacts[] group in groups.Take(MaxGroups))
        {
            bool isFirst = group == groups[0];
            string labels = Phrases.List([.. group.Select(static pod => pod.Label)], MaxLabels);
            string verb = group.Length == 1 ? "differs" : "differ";
            string heading = isFirst ? $"{subject}: {labels}" : $"{subject}: {labels} {verb} in";
            IEnumerable<PodFact> values = isFirst ? group[0].Values : group[0].FindDifferences(groups[0][0]);
            foreach (PodFact value in values)
            {
                bool needsAttention = hasFault || !isFirst;
                FactPriority priority = (value.IsDetail, needsAttention) switch
                {
                    (false, true) => FactPriority.High,
                    (true, false) => FactPriority.Low,
                    _ => FactPriority.Normal,
                };
                yield return new Fact(section, heading, $"{value.Name}: {value.Text}", priority);
            }
        }

        int otherPods = groups.Skip(MaxGroups).Sum(static group => group.Length);
        if (otherPods > 0)
        {
            string text = $"{subject}: left out {Phrases.Count(otherPods, "Pod")} with other differences";
            yield return new Fact(section, null, text, FactPriority.High);
        }
    }

    /// <summary>Returns the groups of equal Pods: the largest one, then those with a fault, then the others.</summary>
    public static PodFacts[][] Group(IEnumerable<PodFacts> pods)
    {
        PodFacts[][] groups =
        [
            .. pods.GroupBy(static pod => string.Join('\n', pod.Values))
                .Select(static group => group.ToArray())
                .OrderByDescending(static group => group.Length),
        ];
        IEnumerable<PodFacts[]> otherGroups = groups.Skip(1).OrderBy(static group => group[0].IsFaulty ? 0 : 1);
        return [.. groups.Take(1), .. otherGroups];
    }

    public IEnumerable<PodFact> FindDifferences(PodFacts usual)
    {
        IEnumerable<PodFact> missingValues = usual
            .Values.ExceptBy(Values.Select(static value => value.Name), static value => value.Name)
            .Select(static value => value with { Text = "none" });
        HashSet<(string, string)> usualValues = [.. usual.Values.Select(static value => (value.Name, value.Text))];
        return Values.Where(value => !usualValues.Contains((value.Name, value.Text))).Concat(missingValues);
    }
}

internal sealed record PodFact(string Name, string Text, bool IsDetail = false);
