namespace ConsulPets.Observing;

/// <summary>What an unfinished upgrade or rollback of a Helm release has recorded on its servers.</summary>
/// <param name="Run">The ID of the command run. An upgrade gives its revision this label.</param>
/// <param name="Revision">The number of the revision that Helm creates.</param>
internal sealed record ReleaseChange(string Run, long Revision)
{
    public const string AnnotationName = "consulpets.io/release-change";

    /// <summary>The annotation with the numbers of the revisions that never reached all servers and Pods.</summary>
    public const string IncompleteAnnotation = "consulpets.io/incomplete-releases";

    /// <summary>The revision to which a rollback returns. Null for an upgrade.</summary>
    public long? RollbackTo { get; init; }

    /// <summary>The number of servers that the run can have set before Helm.</summary>
    public int Replicas { get; init; }

    /// <summary>The image that the run can have set before Helm.</summary>
    public string? Image { get; init; }

    /// <summary>
    /// The other workloads that were not ready before the first attempt, with their numbers of ready Pods. A later
    /// attempt must not excuse what an earlier one has broken.
    /// </summary>
    public IReadOnlyDictionary<string, int> Unready { get; init; } = new Dictionary<string, int>();

    /// <summary>Whether the volumes get a new size, and some of them can still lack it.</summary>
    public bool ChangesVolumes { get; init; }

    /// <summary>Whether the update strategy OnDelete is borrowed.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The update strategy from before the hold, as JSON. Null for the default of Kubernetes.</summary>
    public string? Strategy { get; init; }

    /// <summary>The longest time for which Helm waits in one of its steps.</summary>
    public int TimeoutSeconds { get; init; }

    /// <summary>Null until Helm has started.</summary>
    public HelmProcessId? Helm { get; init; }
}

/// <summary>Identifies a process, whose ID alone can be used again.</summary>
internal sealed record HelmProcessId(string Computer, int Id, DateTimeOffset Started);
