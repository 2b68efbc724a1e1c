namespace ConsulPets.Observing;

/// <summary>A <see cref="TemporarySelector"/> that leads to no working Pod.</summary>
/// <param name="Servers">The selected servers. Empty if their Pods are missing, or if it selects client agents.</param>
internal sealed record SelectorOutage(TemporarySelector Selector, IReadOnlyList<string> Servers)
{
    /// <summary>The UID of the Pod that has left the Service. Null if there is none.</summary>
    public string? OutsidePodUid { get; init; }

    /// <summary>What is down. It completes "because".</summary>
    public string Reason =>
        Selector switch
        {
            { OnlyServer: { } server } => $"{server} is down",
            { SelectsOnlyAgents: true } => "no client agent is ready",
            _ => "all servers with this label are down",
        };

    /// <summary>Returns the Pods to which Kubernetes sends the requests of a Service.</summary>
    public static ObservedPod[] GetEndpoints(TemporarySelector selector, IEnumerable<ObservedPod> pods) =>
        [.. pods.Where(pod => selector.Selects(pod) && pod is { Ready: true, Deleting: false })];

    /// <summary>Returns null if a selected server works, or if that is not known.</summary>
    /// <param name="responses">
    /// Whether each server that was asked has responded, by its name. If none has, the fault can be in the connection
    /// of this machine.
    /// </param>
    public static SelectorOutage? Find(
        TemporarySelector selector,
        IReadOnlyList<ObservedPod> pods,
        IReadOnlyDictionary<string, bool>? responses = null
    )
    {
        if (!GetEndpoints(selector, pods).All(IsSilent))
        {
            return null;
        }

        return new SelectorOutage(selector, [.. pods.Where(selector.Selects).Select(static pod => pod.Name)])
        {
            OutsidePodUid = pods.FirstOrDefault(static pod => pod.IsOutsideService)?.Uid,
        };

        bool IsSilent(ObservedPod pod) =>
            responses is not null
            && responses.Values.Contains(true)
            && responses.TryGetValue(pod.Name, out bool hasResponded)
            && !hasResponded;
    }
}
