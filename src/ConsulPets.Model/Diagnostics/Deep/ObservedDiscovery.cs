namespace ConsulPets.Diagnostics;

/// <summary>
/// Why an application that reaches Consul can still fail to find another one, or to get a lock. The servers are not at
/// fault, so no check warns about it.
/// </summary>
internal sealed record ObservedDiscovery
{
    public Result<IReadOnlyList<UnavailableService>> Unavailable { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>The instances whose Pods no longer exist, as Find-StalePet finds them.</summary>
    public Result<IReadOnlyList<StalePet>> DeadInstances { get; init; } = new(ObservedFailure.NotApplicable);

    public Result<IReadOnlyList<ObservedSession>> Sessions { get; init; } = new(ObservedFailure.NotApplicable);

    /// <summary>Names the lists that were not read.</summary>
    public CheckVerdict NameGaps(CheckVerdict verdict) =>
        verdict
            .NameUnread("the health of services", Unavailable)
            .NameUnread("instances without a Pod", DeadInstances)
            .NameUnread("sessions", Sessions);

    /// <summary>Returns a few sentences for each problem.</summary>
    public IEnumerable<string> Describe(PetSetObservation set)
    {
        if (DeadInstances.Failure is { ErrorId: ErrorId.ServerLacksMemory } failure)
        {
            yield return $"The catalog was not searched. {failure.Message}";
        }

        if (Unavailable.IfRead() is [var firstService, ..] services)
        {
            string names = Phrases.List(services.Select(static service => $"'{service.Name}'"));
            string reason =
                firstService.Output.Length == 0 ? "is critical." : $"reports: {LogTail.Quote(firstService.Output)}";
            Advice testAdvice = Advice.Run(
                "To find the cause",
                $"Test-ConsulService {firstService.Name} -PetSet {set.Workload.Name}"
            );
            yield return $"No instance of {names} is healthy. "
                + $"The check '{firstService.Check}' {reason} {testAdvice.Format(set.Workload.Scope)}.";
        }

        if (DeadInstances.IfRead() is [_, ..] instances)
        {
            string names = Phrases.List(instances.Select(static instance => $"'{instance.Name}'"));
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
            .. (Sessions.IfRead() ?? []).Where(session =>
                !session.HasTtlOrCustomCheck
                && set.Consul!.Members.Any(member => member.IsServer && member.Name == session.Node)
            ),
        ];
        if (endlessSessions.Length > 0)
        {
            yield return $"The locks of {ObservedSession.Describe(endlessSessions)} outlive their owner, "
                + "because such a session has no TTL, and belongs to a server. "
                + "A session with the behavior 'delete' deletes its locked keys when it is invalidated, "
                + "so first save them. If the owner is gone, destroy the session.";
        }
    }
}

/// <summary>A service without a healthy instance, and one of its critical checks.</summary>
internal sealed record UnavailableService(string Name, string Check, string Output);
