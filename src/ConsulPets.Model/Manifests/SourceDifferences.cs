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
