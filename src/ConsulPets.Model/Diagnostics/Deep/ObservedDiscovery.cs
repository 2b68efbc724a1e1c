namespace ConsulPets.Diagnostics;

/// <summary>
/// Why an application that reaches Consul can still fail to find another one, or to get a lock. The servers are not at
/// fault, so no check warns about it.
/// </summary>
internal sealed record ObservedDiscovery
{
    public IReadOnlyList<UnavailableService> Unavailable { get; init; } = [];

    /// <summary>The instances whose Pods no longer exist, as Find-StalePet finds them.</summary>
    public IReadOnlyList<StalePet> DeadInstances { get; init; } = [];

    public IReadOnlyList<ObservedSession> Sessions { get; init; } = [];

    /// <summary>Why the catalog was not read. Null if the servers had enough free memory.</summary>
    public string? LackOfMemory { get; init; }

    /// <summary>Returns a few sentences for each problem.</summary>
    public IEnumerable<string> Describe(PetSetObservation set)
    {
        if (LackOfMemory is not null)
        {
            yield return $"The catalog was not searched. {LackOfMemory}";
        }

        if (Unavailable is [var firstService, ..])
        {
            string names = Phrases.List([.. Unavailable.Select(static service => $"'{service.Name}'")]);
            string reason =
                firstService.Output.Length == 0 ? "is critical." : $"reports: {LogTail.Quote(firstService.Output)}";
            Advice testAdvice = Advice.Run(
                "To find the cause",
                $"Test-ConsulService {firstService.Name} -PetSet {set.Workload.Name}"
            );
            yield return $"No instance of {names} is healthy. "
                + $"The check '{firstService.Check}' {reason} {testAdvice.Format(set.Workload.Scope)}.";
        }

        if (DeadInstances.Count > 0)
        {
            string names = Phrases.List([.. DeadInstances.Select(static instance => $"'{instance.Name}'")]);
            Advice findAdvice = Advice.Run(
                "To list such instances",
                $"Find-StalePet {set.Workload.Name} -Kind Service -SingleCluster"
            );
            yield return $"The catalog has instances whose Pods this Kubernetes cluster does not have: {names}. "
                + $"Test-ConsulService shows whether they receive traffic. {findAdvice.Format(set.Workload.Scope)}.";
        }

        // The check of a server's node passes as long as the server runs.
        ObservedSession[] endlessSessions =
        [
            .. Sessions.Where(session =>
                !session.EndsByItself
                && set.Consul!.Members.Any(member => member.IsServer && member.Name == session.Node)
            ),
        ];
        if (endlessSessions.Length > 0)
        {
            yield return $"The locks of {ObservedSession.Describe(endlessSessions)} outlive their owner, "
                + "because such a session has no TTL, and belongs to a server. "
                + "If the owner is gone, destroy the session.";
        }
    }
}

/// <summary>A service without a healthy instance, and one of its critical checks.</summary>
internal sealed record UnavailableService(string Name, string Check, string Output);
