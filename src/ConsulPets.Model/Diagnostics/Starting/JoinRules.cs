namespace ConsulPets.Diagnostics;

/// <summary>
/// Decides whether servers that start find each other. One address in <c>retry_join</c> that works is enough.
/// </summary>
/// <param name="unresolvedNames">The names that are known not to resolve.</param>
/// <param name="isColdStart">Whether to check new Pods instead of the present ones.</param>
internal sealed class JoinRules(
    PetSetObservation set,
    ObservedStart start,
    IReadOnlyCollection<string> unresolvedNames,
    bool isColdStart
)
{
    public const string RepairDns = "Repair that name server, or give the Pods another one.";

    private readonly ObservedWorkload workload = set.Workload;

    private string UseServiceAdvice =>
        GetServiceHost(workload) is { } host
            ? $"Set 'retry_join' to the name of the headless Service: {host}."
            : "Set 'retry_join' to the name of a headless Service that selects the servers.";

    /// <summary>Returns the name that the findings propose for <c>retry_join</c>. Null without a Service.</summary>
    public static string? GetServiceHost(ObservedWorkload workload) =>
        workload.ServiceName is { } name ? $"{name}.{workload.Namespace}.svc" : null;

    /// <summary>Returns the addresses that a new Pod would join.</summary>
    public static IReadOnlyList<string> GetAddressesForNewPod(PetSetObservation set, ObservedStart start) =>
        start.JoinAddresses ?? [.. set.Servers.SelectMany(static server => server.JoinAddresses).Distinct()];

    /// <returns>Null if an address can work, or if nothing is known about it.</returns>
    public StartProblem? FindProblem(IReadOnlyList<string> addresses)
    {
        if (workload.Replicas < 2)
        {
            return null;
        }

        if (addresses.Count == 0)
        {
            // Servers remember the addresses of the others, which stay the same only on the host's network.
            bool areSettingsKnown = set.Servers.Any(static server => server.Settings.Count > 0);
            return areSettingsKnown && !workload.HostNetwork
                ? new StartProblem(
                    "The servers have no 'retry_join', so new Pods do not find each other.",
                    UseServiceAdvice
                )
                : null;
        }

        StartProblem?[] problems = [.. addresses.Select(CheckAddress)];
        return problems.Contains(null) ? null : problems[0];
    }

    private StartProblem? CheckAddress(string address)
    {
        if (JoinName.Parse(address, workload) is not { } name)
        {
            bool addressWillChange =
                isColdStart && !workload.HostNetwork && set.Pods.Any(pod => pod.HasAddress(address));
            return addressWillChange
                ? new StartProblem(
                    $"'retry_join' names {address}, which is the address of a Pod. A new Pod gets a different address.",
                    UseServiceAdvice
                )
                : null;
        }

        ObservedService? service = start.Services?.FirstOrDefault(candidate => candidate.Name == name.Service);
        bool isForServers =
            name.Service is not null
            && start.Services is not null
            && (name.BelongsToSet || service is { SelectsServers: true });
        if (isForServers && CheckService(service, name) is { } problem)
        {
            return problem;
        }

        return unresolvedNames.Contains(name.Host) ? DescribeUnresolvedName(name) : null;
    }

    private StartProblem DescribeUnresolvedName(JoinName name)
    {
        string detail = $"The name '{name.Host}' in 'retry_join' does not resolve";
        if (start.Trial?.SilentNameServers is { } nameServers)
        {
            return new StartProblem($"{detail}, because the name server {nameServers} does not answer.", RepairDns);
        }

        if (GetServiceHost(workload) is { } host && unresolvedNames.Contains(host))
        {
            return new StartProblem(
                $"{detail}.",
                $"The name of their Service, '{host}', does not resolve in the Pods either."
            );
        }

        string? otherCluster = name.BelongsToSet
            ? null
            : " But if the servers are meant to join another cluster, check that cluster and DNS.";
        return new StartProblem($"{detail}.", UseServiceAdvice + otherCluster);
    }

    private StartProblem? CheckService(ObservedService? service, JoinName name)
    {
        string title = $"the Service '{name.Service}'";
        bool noneIsReady = isColdStart || !set.Pods.Any(static pod => pod.Ready);
        return service switch
        {
            null => new StartProblem(
                $"'retry_join' names {title}, which does not exist.",
                "Create the Service with 'clusterIP: None' and 'publishNotReadyAddresses: true'."
            ),
            { SelectsServers: false } => new StartProblem(
                $"'retry_join' names {title}, whose selector does not match the servers.",
                $"Set the selector of the Service to {workload.Selector}."
            ),
            { PublishesUnready: false } when noneIsReady && StartRules.IsReadyOnlyWithLeader(start) => new StartProblem(
                $"'retry_join' names {title}, which lists only Pods that are ready. "
                    + "But a server becomes ready only after the servers have found each other and elected a leader.",
                "Set 'publishNotReadyAddresses: true' in the Service."
            ),
            { IsHeadless: false } when name.NamesPod && unresolvedNames.Contains(name.Host) => new StartProblem(
                $"The name '{name.Host}' in 'retry_join' does not resolve, because {title} is not headless.",
                "Create the Service again with 'clusterIP: None'."
            ),
            _ => null,
        };
    }
}
