namespace ConsulPets;

/// <summary>A Consul server in a pet set: its Pod, gossip member, Raft peer, and volume.</summary>
public record ConsulPet : ClusterObject
{
    /// <summary>The name of the Pod.</summary>
    public required string Name { get; init; }

    /// <summary>The name of the pet set.</summary>
    public required string PetSet { get; init; }

    /// <summary>The Consul datacenter. Null if unknown.</summary>
    public string? Datacenter { get; init; }

    /// <summary>The ordinal in the StatefulSet: 2 for <c>consul-2</c>. Null in a DaemonSet.</summary>
    public int? Ordinal { get; init; }

    /// <summary>
    /// The phase of the Pod, or what prevents it from running: Terminating, ImagePullBackOff, CrashLoopBackOff.
    /// </summary>
    public required string Phase { get; init; }

    /// <summary>
    /// The status as <c>kubectl get pods</c> shows it. Unlike <see cref="Phase"/>, it covers all containers: Init:0/1,
    /// OOMKilled, Evicted.
    /// </summary>
    public string? Status { get; init; }

    /// <summary>Why the Pod is not ready. Null if it is ready, or if Kubernetes reports only the status.</summary>
    public string? Message { get; init; }

    /// <summary>Whether the Pod is ready. A ready Pod is not always a voter: see <see cref="RaftRole"/>.</summary>
    public required bool Ready { get; init; }

    /// <summary>How often the Consul container restarted in this Pod.</summary>
    public required int Restarts { get; init; }

    /// <summary>The Kubernetes node. Null until the Pod is scheduled.</summary>
    public string? Node { get; init; }

    /// <summary>
    /// The IP address of the Pod. It changes when the Pod is replaced, and Consul can advertise another one.
    /// </summary>
    public string? PodIP { get; init; }

    /// <summary>The node ID in Consul, which is also the Raft ID. Null if the server is not a member yet.</summary>
    public string? NodeId { get; init; }

    /// <summary>
    /// The status in gossip: Alive, Leaving, Left, or Failed. None if the server is not a member yet. Unknown if no
    /// server responds.
    /// </summary>
    public required string MemberStatus { get; init; }

    /// <summary>
    /// The role in Raft: Leader, Voter, or NonVoter. None if the server is not a Raft peer, or if Raft is unknown.
    /// </summary>
    public required string RaftRole { get; init; }

    /// <summary>When Autopilot last changed its opinion of the server's health. Null if unknown.</summary>
    public DateTime? StableSince { get; init; }

    /// <summary>The Consul version that runs. Null if the server is not a member yet.</summary>
    public string? Version { get; init; }

    /// <summary>The image of the Consul container.</summary>
    public required string Image { get; init; }

    /// <summary>The controller revision of the Pod's template.</summary>
    public string? Revision { get; init; }

    /// <summary>Whether the Pod runs the newest revision. Null if unknown.</summary>
    public bool? UpToDate { get; init; }

    /// <summary>The PersistentVolumeClaim with the data. Null if the server has no volume.</summary>
    public string? Volume { get; init; }

    /// <summary>When the Pod was created.</summary>
    public required DateTime Created { get; init; }

    /// <summary>Whether an operation is paused after this server.</summary>
    internal bool IsCanary { get; init; }

    /// <inheritdoc/>
    public sealed override string ToString() => Name;
}
