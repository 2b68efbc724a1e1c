using ConsulPets.Operations;

namespace ConsulPets.Diagnostics;

/// <summary>What a new Pod of the present template depends on.</summary>
internal sealed record ObservedStart
{
    public IReadOnlyList<ObservedProbe> Probes { get; init; } = [];

    /// <summary>
    /// The values of <c>retry_join</c> in the template and its files. Null if a script or an unreadable file can add
    /// one.
    /// </summary>
    public IReadOnlyList<string>? JoinAddresses { get; init; }

    /// <summary>The Services of the namespace. Null if they cannot be read.</summary>
    public IReadOnlyList<ObservedService>? Services { get; init; }

    /// <summary>The Secrets and ConfigMaps without which the kubelet does not start a Pod.</summary>
    public IReadOnlyList<RequiredFile> RequiredFiles { get; init; } = [];

    /// <summary>The entries of Secrets and ConfigMaps with which Consul does not start.</summary>
    public IReadOnlyList<BrokenEntry> BrokenEntries { get; init; } = [];

    /// <summary>The names of the Secrets and ConfigMaps that cannot be read.</summary>
    public IReadOnlyList<string> UnreadFiles { get; init; } = [];

    /// <summary>
    /// The data folder if it disappears with the Pod. Empty for a server that keeps its data in memory.
    /// </summary>
    public string? TemporaryData { get; init; }

    /// <summary>Only for the check 'ColdStart'.</summary>
    public StartDryRun? Trial { get; init; }
}

/// <param name="Kind">readiness, liveness, or startup.</param>
/// <param name="Text">The command with the scripts that it runs, or the path of the request.</param>
/// <param name="FailureWindow">The time after which Kubernetes gives up on a new container.</param>
internal sealed record ObservedProbe(string Kind, string Text, bool IsRequest, TimeSpan FailureWindow);

internal sealed record ObservedService(string Name, bool IsHeadless, bool SelectsServers, bool PublishesUnready);

/// <param name="Keys">The keys that the Pod template names.</param>
internal sealed record RequiredFile(string Kind, string Name, IReadOnlyList<string> Keys);

internal enum EntryFlaw
{
    Missing,
    NotText,
    NotGossipKey,
    NotCertificate,
    Expired,
    OtherKey,
    OtherCA,
}

internal sealed record BrokenEntry(string Kind, string Name, string Key, EntryFlaw Flaw);

/// <summary>What short-lived Pods and a dry run have shown.</summary>
internal sealed record StartDryRun
{
    /// <summary>Why Kubernetes would reject a new Pod, or would not start it.</summary>
    public PlanRefusal? Refusal { get; init; }

    /// <summary>
    /// The result of the Pod with Consul's image and the files of the servers. Null if it did not run.
    /// </summary>
    public ImageCheck? Consul { get; init; }

    /// <summary>
    /// The same for the servers that would start with another image or other files. Null if their revisions cannot be
    /// read.
    /// </summary>
    public IReadOnlyList<EarlierStart>? EarlierStarts { get; init; } = [];

    /// <summary>Whether no unknown script completes the files before Consul reads them.</summary>
    public bool IsStartKnown { get; init; }

    /// <summary>The images of the other containers that a node cannot get.</summary>
    public IReadOnlyList<string> MissingImages { get; init; } = [];

    /// <summary>
    /// The names in <c>retry_join</c> that do not resolve, and then also that of the headless Service if it does not.
    /// Null if they were not tried.
    /// </summary>
    public IReadOnlyList<string>? UnresolvedNames { get; init; }

    /// <summary>The addresses of the Pod's name servers, if none of them answers.</summary>
    public string? SilentNameServers { get; init; }
}

/// <summary>A reason why a set does not start.</summary>
/// <param name="Detail">What is wrong, in full sentences.</param>
/// <param name="Remedy">What a person must change, in full sentences.</param>
internal sealed record StartProblem(string Detail, string Remedy);
