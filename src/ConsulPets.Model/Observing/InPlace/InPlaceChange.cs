using System.Text.Json.Serialization;

namespace ConsulPets.Observing;

/// <summary>How a server gets a change, from the cheapest method to the most expensive one.</summary>
internal enum UpdateMethod
{
    /// <summary>The running server is not affected.</summary>
    Nothing,
    Reload,

    /// <summary>Kubernetes changes the CPU and memory of the running Pod.</summary>
    Resources,

    /// <summary>Consul restarts inside its Pod.</summary>
    Restart,
    NewPod,
}

/// <summary>
/// The last change inside a Pod. It is an annotation of the Pod, which the first and the last request of the change
/// write.
/// </summary>
/// <param name="Run">The command run that started the operation.</param>
/// <param name="ChangedBy">The command run that changed the Pod.</param>
/// <param name="Methods">
/// What the change needs. If it is interrupted, the next change needs the same, because nobody knows how far it got.
/// </param>
internal sealed record InPlaceChange(
    string Run,
    [property: JsonPropertyName("by")] string ChangedBy,
    [property: JsonPropertyName("ways")] IReadOnlyList<UpdateMethod> Methods
)
{
    public const string AnnotationName = "consulpets.io/changed-in-place";

    /// <summary>
    /// The revision label of a Pod during the change. So the Pod is outdated for each template, also for the one that
    /// an undo returns to.
    /// </summary>
    public const string Revision = "changing";

    [JsonIgnore]
    public UpdateMethod Method => Methods.DefaultIfEmpty().Max();

    public bool IsComplete { get; init; }

    /// <summary>The revision of the Pod before the change.</summary>
    [JsonPropertyName("from")]
    public string? PreviousRevision { get; init; }

    public bool WasHealthy { get; init; }

    /// <summary>Whether the memory limit gets lower, or is new.</summary>
    public bool LimitsMemory { get; init; }

    /// <summary>How often the command has changed the Pod only to make the kubelet report its state.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Reminders { get; init; }

    /// <summary>
    /// The last change of the Pod's ConfigMaps that has taken effect. The time comes from the API server.
    /// </summary>
    [JsonPropertyName("filesOf")]
    public DateTimeOffset? FilesChangedAt { get; init; }
}
