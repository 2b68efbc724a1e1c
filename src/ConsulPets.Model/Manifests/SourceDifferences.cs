namespace ConsulPets.Manifests;

/// <summary>What a set has, and the source of its tool does not: the values of a Helm release, for example.</summary>
/// <param name="Values">The values to set there, for example <c>server.replicas=5</c>.</param>
/// <param name="IsRead">
/// Whether the source was read. Otherwise, the values are those that this module has written.
/// </param>
/// <param name="OwnsFields">Whether this module still owns fields that it can give back.</param>
internal sealed record SourceDifferences(string Tool, IReadOnlyList<string> Values, bool IsRead, bool OwnsFields)
{
    /// <summary>Keeps Kubernetes from replacing the servers of HashiCorp's chart without regard to Raft.</summary>
    private const string PauseAdvice =
        "Run 'helm upgrade' with server.updatePartition=99, and then roll out the change with Update-ConsulPetSet.";

    public bool IsOfChart { get; init; }

    /// <summary>The installed version of HashiCorp's chart. Null for another chart, or if it is unknown.</summary>
    public string? ChartVersion { get; init; }

    /// <summary>Returns what a command that causes the differences says. Null if nothing differs.</summary>
    public string? FindWarning(ObservedWorkload workload)
    {
        if (Values.Count == 0)
        {
            return null;
        }

        bool areAllAssignments = Values.All(static value => value.Contains('=', StringComparison.Ordinal));
        if (!IsOfChart || !areAllAssignments || ChartVersion is null)
        {
            return $"When this command has succeeded, update the source of the set. {Advice}";
        }

        string values = string.Join(',', ["server.updatePartition=99", .. Values]);
        string command = workload.Scope.FormatCommand(
            $"helm upgrade {workload.Release} hashicorp/consul --version {ChartVersion} --reuse-values --set {values}"
        );
        return "Until the values match, 'helm upgrade' fails or reverts this change. When the change has succeeded "
            + "on all servers, set the value with a paused rollout, and run Update-ConsulPetSet. "
            + $"Only if that succeeds, set server.updatePartition=0. For an unmodified chart, begin with: {command}";
    }

    /// <summary>Null if nothing differs.</summary>
    public string? Advice
    {
        get
        {
            if (Values.Count == 0)
            {
                return null;
            }

            string advice =
                $"In the configuration of {Tool}, set {string.Join(", ", Values)}. "
                + $"Otherwise, the next update of {Tool} fails or reverts these values.";
            return IsOfChart ? $"{advice} {PauseAdvice}" : advice;
        }
    }
}
