using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Decides whether the Services exist, and lead to ports on which the servers listen.</summary>
internal sealed class RouteRules(PetSetObservation set, ObservedServing serving)
{
    private static readonly PortKind[] Kinds =
    [
        new("API", ["http", "https", "ui", "api"], [8500, 8501], ["HTTPPort", "HTTPSPort"]),
        new("DNS", ["dns"], [53, 8600], ["DNSPort"]),
    ];

    private readonly ObservedWorkload workload = set.Workload;

    public CheckVerdict? Problem() =>
        serving.Services is { } services ? Headless(services) ?? Client(services) ?? Ports(services) : null;

    /// <summary>Reports the selector that a killed command has left in the client Service.</summary>
    public CheckVerdict? AbandonedSelector()
    {
        if (serving is not { IsSelectorAbandoned: true, Selector: { } selector, Services: { } services })
        {
            return null;
        }

        string problem =
            $"An interrupted command has left the Service '{selector.Service}' with the temporary selector {selector}.";
        IReadOnlyList<string> selected = services.First(service => service.Name == selector.Service).Servers;
        string[] ready = [.. set.Pods.Where(static pod => pod.Ready).Select(static pod => pod.Name)];
        if (ready.Length > 0 && !ready.Any(selected.Contains))
        {
            return CheckVerdict.Failed(
                $"{problem} No ready server matches it, so applications cannot reach Consul.",
                selector.Fix,
                selector.Service
            );
        }

        string harm = selector.OnlyServer is { } server
            ? $"If {server} stops, applications cannot reach Consul."
            : "A server without this label gets no requests.";
        return CheckVerdict.Warning($"{problem} {harm}", selector.Fix, selector.Service);
    }

    // Each StatefulSet names a Service, but the servers of a handwritten one can work without it.
    private CheckVerdict? Headless(IReadOnlyList<ListedService> services)
    {
        bool isJoined = set
            .Servers.SelectMany(static server => server.Joins)
            .Any(address => JoinName.Of(address, workload) is { IsOwn: true });
        if (workload.ServiceName is not { } name || !(isJoined || serving.ClientService is not null))
        {
            return null;
        }

        // One server joins nobody, and applications can use another Service.
        string harm =
            workload.Replicas > 1
                ? "so its name does not resolve, and a new Pod cannot join the servers"
                : "so its name does not resolve";
        CheckVerdict? problem = Flaw(services, name, harm, "'clusterIP: None', 'publishNotReadyAddresses: true', and ");
        return workload.Replicas > 1 || problem is null ? problem : problem with { Result = CheckResult.Warning };
    }

    // A user can have replaced the Service with one of another name.
    private CheckVerdict? Client(IReadOnlyList<ListedService> services)
    {
        if (serving.ClientService is not { } name)
        {
            return null;
        }

        CheckVerdict? problem = Flaw(services, name, "so applications that use it cannot reach Consul", string.Empty);
        if (problem is null || services.Any(service => service.Name == name))
        {
            return problem;
        }

        return services.Any(service => !service.IsHeadless && service.Servers.Count > 0)
            ? null
            : problem with
            {
                Result = CheckResult.Warning,
            };
    }

    /// <param name="fields">What the Service needs besides its selector.</param>
    private CheckVerdict? Flaw(IReadOnlyList<ListedService> services, string name, string harm, string fields)
    {
        if (services.FirstOrDefault(service => service.Name == name) is { } found)
        {
            return !found.HasSelector || found.Servers.Count > 0 || !set.Pods.Any(static pod => pod.Running)
                ? null
                : CheckVerdict.Failed(
                    $"The Service '{name}' selects no server, {harm}. "
                        + $"{Cure($"Set its selector to {workload.Selector}")}",
                    Show(name),
                    name
                );
        }

        string missing = $"The Service '{name}' does not exist, {harm}.";
        return workload.Tool is null && serving.ClientService is not null
            ? CheckVerdict.Failed(
                $"{missing} New-ConsulPetSet creates only what is missing.",
                new Suggestion.Configure($"New-ConsulPetSet {workload.Name}"),
                name
            )
            : CheckVerdict.Failed(
                $"{missing} {Cure($"Create it with {fields}the selector {workload.Selector}")}",
                null,
                name
            );
    }

    // Manifests often list ports that are turned off, so one port of a kind that works is enough. A client of a
    // headless Service chooses the port itself.
    private CheckVerdict? Ports(IReadOnlyList<ListedService> services)
    {
        foreach (ListedService service in services.Where(service => !service.IsHeadless && service.Servers.Count > 0))
        {
            foreach (PortKind kind in Kinds)
            {
                ListedPort[] ports = [.. service.Ports.Where(kind.Includes)];
                int[] open = kind.OpenPorts(set);
                if (
                    ports is [var first, ..]
                    && open.Length > 0
                    && !ports.Any(port => port.IsOfSidecar || open.Contains(port.Target ?? 0))
                )
                {
                    // Any other Service can be unused, so its fault is only a warning.
                    string result = service.Name == serving.ClientService ? CheckResult.Failed : CheckResult.Warning;
                    string flaw = Invariant(
                        $"Port {first.Number} of the Service '{service.Name}' leads to {first.DescribeTarget()}"
                    );
                    string rest = string.Create(
                        CultureInfo.InvariantCulture,
                        $"Consul's {kind.Name} listens on {open[0]}, so applications cannot connect. "
                            + $"Set 'targetPort' to {open[0]}"
                    );
                    return new(result, $"{flaw}, but {rest}{Where}.", Show(service.Name), [service.Name]);
                }
            }
        }

        return null;
    }

    private string Where => workload.Tool is null ? string.Empty : " in the source of the Service";

    private string Cure(string byHand) =>
        workload.Release is { } release
            ? $"Run 'helm upgrade' for the release '{release}' with the same chart and values."
            : $"{byHand}{Where}.";

    private static Suggestion.Show Show(string service) => new($"kubectl get service {service} --output yaml");

    /// <param name="Words">The parts of the names of such ports.</param>
    /// <param name="Settings">The settings with Consul's ports, as <c>/v1/agent/self</c> names them.</param>
    private sealed record PortKind(string Name, string[] Words, int[] Numbers, string[] Settings)
    {
        public bool Includes(ListedPort port) =>
            Numbers.Contains(port.Number) || Words.Contains(port.Name.Split('-')[0]);

        public int[] OpenPorts(PetSetObservation set) =>
            [
                .. set
                    .Servers.SelectMany(server => Settings.Select(server.Number))
                    .OfType<int>()
                    .Where(static port => port > 0)
                    .Distinct(),
            ];
    }
}
