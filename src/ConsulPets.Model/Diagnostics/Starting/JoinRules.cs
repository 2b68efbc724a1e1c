namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides whether servers that start find each other. One address in <c>retry_join</c> that works is enough.
/// </summary>
/// <param name="unresolved">The names that are known not to resolve.</param>
/// <param name="isColdStart">Whether to judge new Pods instead of the present ones.</param>
internal sealed class JoinRules(
    PetSetObservation set,
    ObservedStart start,
    IReadOnlyCollection<string> unresolved,
    bool isColdStart
)
{
    private readonly ObservedWorkload workload = set.Workload;

    private string UseService =>
        workload.ServiceName is { } name
            ? $"Set 'retry_join' to the name of the headless Service: {name}.{workload.Namespace}.svc."
            : "Set 'retry_join' to the name of a headless Service that selects the servers.";

    /// <summary>Returns the addresses that a new Pod would join.</summary>
    public static IReadOnlyList<string> Next(PetSetObservation set, ObservedStart start) =>
        start.Joins ?? [.. set.Servers.SelectMany(static server => server.Joins).Distinct()];

    /// <returns>Null if an address can work, or if nothing is known about it.</returns>
    public StartProblem? Problem(IReadOnlyList<string> addresses)
    {
        if (workload.Replicas < 2)
        {
            return null;
        }

        if (addresses.Count == 0)
        {
            // Servers remember the addresses of the others, which stay the same only on the host's network.
            bool isKnown = set.Servers.Any(static server => server.Settings.Count > 0);
            return isKnown && !workload.HostNetwork
                ? new("The servers have no 'retry_join', so new Pods do not find each other.", UseService)
                : null;
        }

        StartProblem?[] problems = [.. addresses.Select(Of)];
        return problems.Contains(null) ? null : problems[0];
    }

    private StartProblem? Of(string address)
    {
        if (JoinName.Of(address, workload) is not { } name)
        {
            return isColdStart && !workload.HostNetwork && set.Pods.Any(pod => pod.HasAddress(address))
                ? new(
                    $"'retry_join' names {address}, which is the address of a Pod. A new Pod gets a different address.",
                    UseService
                )
                : null;
        }

        ObservedService? service = start.Services?.FirstOrDefault(one => one.Name == name.Service);
        bool isForServers =
            name.Service is not null
            && start.Services is not null
            && (name.IsOwn || service is { SelectsServers: true });
        if (isForServers && OfService(service, name) is { } problem)
        {
            return problem;
        }

        string other = name.IsOwn
            ? "If the name is correct, check DNS."
            : "But if the servers are meant to join another cluster, check that cluster and DNS.";
        return unresolved.Contains(name.Host)
            ? new($"The name '{name.Host}' in 'retry_join' does not resolve.", $"{UseService} {other}")
            : null;
    }

    private StartProblem? OfService(ObservedService? service, JoinName name)
    {
        string title = $"the Service '{name.Service}'";
        bool noneIsReady = isColdStart || !set.Pods.Any(static pod => pod.Ready);
        return service switch
        {
            null => new(
                $"'retry_join' names {title}, which does not exist.",
                "Create the Service with 'clusterIP: None' and 'publishNotReadyAddresses: true'."
            ),
            { SelectsServers: false } => new(
                $"'retry_join' names {title}, whose selector does not match the servers.",
                $"Set the selector of the Service to {workload.Selector}."
            ),
            { PublishesUnready: false } when noneIsReady && StartRules.IsReadyOnlyWithLeader(start) => new(
                $"'retry_join' names {title}, which lists only Pods that are ready. "
                    + "But a server becomes ready only after the servers have found each other and elected a leader.",
                "Set 'publishNotReadyAddresses: true' in the Service."
            ),
            { IsHeadless: false } when name.NamesPod && unresolved.Contains(name.Host) => new(
                $"The name '{name.Host}' in 'retry_join' does not resolve, because {title} is not headless.",
                "Create the Service again with 'clusterIP: None'."
            ),
            _ => null,
        };
    }
}
