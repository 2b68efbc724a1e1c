namespace ConsulPets.Diagnostics;

/// <summary>Decides whether the Services exist, and lead to ports on which the servers listen.</summary>
internal sealed class RouteRules(PetSetObservation set, ObservedServing serving)
{
    private static readonly PortKind Dns = new("DNS", ["dns"], [53, 8600], ["DNSPort"]);
    private static readonly PortKind[] Kinds =
    [
        new("API", ["http", "https", "ui", "api"], [8500, 8501], ["HTTPPort", "HTTPSPort"]),
        Dns,
    ];

    private readonly ObservedWorkload workload = set.Workload;

    public CheckVerdict? FindProblem()
    {
        if (!serving.Services.TryGet(out IReadOnlyList<ListedService>? services, out _))
        {
            return null;
        }

        return CheckHeadlessService(services)
            ?? CheckClientService(services)
            ?? CheckPorts(services)
            ?? PinnedServiceRule.Check(set, services, serving.ClientService);
    }

    /// <summary>Reports a temporary selector that leads to no working Pod, also if a command still uses it.</summary>
    public CheckVerdict? CheckSelectorOutage()
    {
        SelectorOutage? outage = FindProbedOutage() ?? FindObservedOutage();
        if (outage is null || workload.Replicas == 0 || FindServices(outage.Selector) is not [_, ..] services)
        {
            return null;
        }

        TemporarySelector selector = outage.Selector;
        string[] names = [.. services.Select(static service => service.Name)];
        string harm = services.Any(static service => service.Ports.Any(Dns.Includes))
            ? "DNS is down now, and applications cannot reach Consul"
            : $"requests to {Phrases.NameServices(names)} fail now";
        return CheckVerdict.Failed(
            $"{DescribeSelector(selector, names)} Because {outage.Reason}, {harm}.",
            selector.CreateFix(names),
            selector.Service
        );
    }

    /// <summary>Reports the selector that a killed command has left in a Service.</summary>
    public CheckVerdict? CheckAbandonedSelector()
    {
        if (serving is not { IsSelectorAbandoned: true, Selector: { } selector })
        {
            return null;
        }

        string[] names = [.. FindServices(selector).Select(static service => service.Name)];
        string detail = $"{DescribeSelector(selector, names)} {selector.Risk}";
        return CheckVerdict.Warning(detail, selector.CreateFix(names), selector.Service);
    }

    // The probe waits only briefly. The ordinary reads allow a busy or distant server more time.
    private SelectorOutage? FindProbedOutage()
    {
        return serving.Outage is { } outage && !outage.Servers.Any(HasAnswered) ? outage : null;

        bool HasAnswered(string server) => serving.Reads.GetValueOrDefault(server) is { Result: ReadResult.Answered };
    }

    // The set was observed before the Services were read, so it proves nothing while a command changes them.
    private SelectorOutage? FindObservedOutage()
    {
        if (serving is not { IsSelectorAbandoned: true, Selector: { SelectsOnlyAgents: false } selector })
        {
            return null;
        }

        var matcher = new ServerMatcher(set);
        return SelectorOutage.Find(selector, set.FindPods(pod => !HasFailed(pod)));

        bool HasFailed(ObservedPod pod) => matcher.FindMember(pod) is { Status: ConsulMemberStatus.Failed };
    }

    private ListedService[] FindServices(TemporarySelector selector) =>
        [.. (serving.Services.IfRead() ?? []).Where(service => selector.HasSameLabels(service.Temporary))];

    private string DescribeSelector(TemporarySelector selector, string[] services)
    {
        string command = serving.IsSelectorAbandoned ? "An interrupted command" : "A command";
        return $"{command} has left {Phrases.NameServices(services)} with the temporary selector {selector}.";
    }

    // Each StatefulSet names a Service, but the servers of a handwritten one can work without it.
    private CheckVerdict? CheckHeadlessService(IReadOnlyList<ListedService> services)
    {
        bool isInRetryJoin = set
            .Servers.SelectMany(static server => server.JoinAddresses)
            .Any(address => JoinName.Parse(address, workload) is { BelongsToSet: true });
        bool isRequired = isInRetryJoin || serving.ClientService is not null;
        if (workload.ServiceName is not { } name || !isRequired)
        {
            return null;
        }

        // One server joins nobody, and applications can use another Service.
        string consequence =
            workload.Replicas > 1
                ? "so its name does not resolve, and a new Pod cannot join the servers"
                : "so its name does not resolve";
        const string Fields = "'clusterIP: None', 'publishNotReadyAddresses: true', and ";
        CheckVerdict? problem = CheckService(services, name, consequence, Fields);
        return workload.Replicas > 1 || problem is null ? problem : problem with { Result = CheckResult.Warning };
    }

    // A user can have replaced the Service with one of another name.
    private CheckVerdict? CheckClientService(IReadOnlyList<ListedService> services)
    {
        if (serving.ClientService is not { } name)
        {
            return null;
        }

        const string Consequence = "so applications that use it cannot reach Consul";
        CheckVerdict? problem = CheckService(services, name, Consequence, fields: string.Empty);
        if (problem is null || services.Any(service => service.Name == name))
        {
            return problem;
        }

        bool hasReplacement = services.Any(static service => !service.IsHeadless && service.Servers.Count > 0);
        return hasReplacement ? null : problem with { Result = CheckResult.Warning };
    }

    /// <param name="fields">What the Service needs besides its selector.</param>
    private CheckVerdict? CheckService(
        IReadOnlyList<ListedService> services,
        string name,
        string consequence,
        string fields
    )
    {
        ListedService? service = services.FirstOrDefault(service => service.Name == name);
        if (service is null)
        {
            return ReportMissingService(name, consequence, fields);
        }

        if (service.Selector.Count == 0 || service.Servers.Count > 0 || !set.Pods.Any(static pod => pod.Running))
        {
            return null;
        }

        string remedy = DescribeRemedy($"Set its selector to {workload.Selector}");
        return CheckVerdict.Failed(
            $"The Service '{name}' selects no server, {consequence}. {remedy}",
            SuggestShowService(name),
            name
        );
    }

    private CheckVerdict ReportMissingService(string name, string consequence, string fields)
    {
        string problem = $"The Service '{name}' does not exist, {consequence}.";
        if (workload.DeploymentTool is null && serving.ClientService is not null)
        {
            return CheckVerdict.Failed(
                $"{problem} New-ConsulPetSet creates only what is missing.",
                new Suggestion.Configure($"New-ConsulPetSet {workload.Name}"),
                name
            );
        }

        string remedy = DescribeRemedy($"Create it with {fields}the selector {workload.Selector}");
        return CheckVerdict.Failed($"{problem} {remedy}", null, name);
    }

    // Manifests often list ports that are turned off, so one port of a kind that works is enough. A client of a
    // headless Service chooses the port itself.
    private CheckVerdict? CheckPorts(IReadOnlyList<ListedService> services)
    {
        foreach (ListedService service in services.Where(service => !service.IsHeadless && service.Servers.Count > 0))
        {
            foreach (PortKind kind in Kinds)
            {
                ListedPort[] ports = [.. service.Ports.Where(kind.Includes)];
                int[] listeningPorts = kind.GetListeningPorts(set);
                bool hasWorkingPort = ports.Any(port =>
                    port.IsOfSidecar || (port.Target is { } target && listeningPorts.Contains(target))
                );
                if (ports is [var firstPort, ..] && listeningPorts.Length > 0 && !hasWorkingPort)
                {
                    // Any other Service can be unused, so its fault is only a warning.
                    return CheckVerdict.Fault(
                        fails: service.Name == serving.ClientService,
                        $"Port {firstPort.Number} of the Service '{service.Name}' leads to "
                            + $"{firstPort.DescribeTarget()}, but Consul's {kind.Name} listens on {listeningPorts[0]}, "
                            + $"so applications cannot connect. Set 'targetPort' to {listeningPorts[0]}{SourceNote}.",
                        SuggestShowService(service.Name),
                        service.Name
                    );
                }
            }
        }

        return null;
    }

    private string SourceNote => workload.DeploymentTool is null ? string.Empty : " in the source of the Service";

    private string DescribeRemedy(string manualStep) =>
        workload.Release is { } release
            ? $"Run 'helm upgrade' for the release '{release}' with the same chart and values."
            : $"{manualStep}{SourceNote}.";

    private static Suggestion.Show SuggestShowService(string service) =>
        new($"kubectl get service {service} --output yaml");

    /// <param name="NamePrefixes">The parts of the names of such ports.</param>
    /// <param name="Settings">The settings with Consul's ports, as <c>/v1/agent/self</c> names them.</param>
    private sealed record PortKind(string Name, string[] NamePrefixes, int[] Numbers, string[] Settings)
    {
        public bool Includes(ListedPort port) =>
            Numbers.Contains(port.Number) || NamePrefixes.Contains(port.Name.Split('-')[0]);

        public int[] GetListeningPorts(PetSetObservation set) =>
            [
                .. set
                    .Servers.SelectMany(server => Settings.Select(server.FindIntegerSetting))
                    .OfType<int>()
                    .Where(static port => port > 0)
                    .Distinct(),
            ];
    }
}
