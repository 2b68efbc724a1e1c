namespace ConsulPets;

/// <summary>A Pod template that a pet set has or had.</summary>
public sealed record ConsulRevision : ClusterObject
{
    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The number. A template that is rolled out again gets a new one.</summary>
    public required long Revision { get; init; }

    /// <summary>When the pet set last got this template.</summary>
    public required DateTime Time { get; init; }

    /// <summary>The image of the Consul container.</summary>
    public required string Image { get; init; }

    /// <summary>
    /// The differences from the template that the set had before. Empty if that template is no longer known.
    /// </summary>
    public required TextList Changes { get; init; }

    /// <summary>The servers that run it.</summary>
    public required TextList Servers { get; init; }

    /// <summary>Whether it is the present template.</summary>
    public required bool IsCurrent { get; init; }

    /// <summary>Whether the template is known to have been replaced before all servers ran it.</summary>
    public bool NeverCompleted { get; init; }

    /// <summary>
    /// The number that the template got at first. It differs for a template that the set has returned to. Null if
    /// unknown.
    /// </summary>
    public long? FirstRevision { get; init; }

    /// <summary>When the pet set first got this template.</summary>
    public DateTime FirstTime { get; init; }

    /// <summary>What changed when the pet set first got this template.</summary>
    public TextList FirstChanges { get; init; } = [];
}
