namespace ConsulPets.Diagnostics;

/// <summary>Answers whether a Pod reaches Consul as an application would.</summary>
internal sealed class ApplicationsCheck(CheckSubject subject, ObservedApplications observation)
{
    public const string Name = "Applications";

    /// <summary>Returns why no Pod needs to try. Other checks report the cause.</summary>
    public static string? FindReasonToSkip(PetSetObservation set) =>
        set switch
        {
            _ when !set.Pods.Any(static pod => pod.Running) => "No server runs.",
            { Consul.HasLeader: false } => "There is no leader.",
            _ => null,
        };

    public static CheckVerdict Run(CheckSubject subject)
    {
        if (FindReasonToSkip(subject.Observation) is { } reason)
        {
            return CheckVerdict.Unknown(reason);
        }

        Result<ObservedApplications> readResult = subject.Read(SetEvidence.Applications);
        return readResult.TryGet(out ObservedApplications? observation, out ObservedFailure? failure)
            ? new ApplicationsCheck(subject, observation).Evaluate()
            : CheckVerdict.Unknown($"The check did not run. {failure.Message}").Append(failure.RecommendedAction);
    }

    private CheckVerdict Evaluate()
    {
        // A user can have replaced the client Service with one of another name. Nothing replaces the chart's Service,
        // which has the name of the set.
        bool serviceExists = observation.Services.Any(service => service.Name == observation.PublishedService);
        bool isReplaced =
            observation.PublishedService != subject.Name
            && observation.Services.Any(static service => service is { IsHeadless: false, Servers.Count: > 0 });
        if (observation.PublishedService is { } publishedService && !serviceExists && !isReplaced)
        {
            return ReportMissingService(publishedService);
        }

        if (observation.Obstacle is { } obstacle)
        {
            return CheckVerdict.Unknown($"The check did not run, because {Phrases.EndWithPeriod(obstacle)}");
        }

        bool hasApiPort = observation.Results.Any(result =>
            result.ClientEndpoint.Service.Name == observation.PublishedService
            && result.ClientEndpoint.Kind != EndpointKind.Dns
        );
        if (observation.PublishedService is { } name && serviceExists && !hasApiPort)
        {
            return ReportServiceFault(
                name,
                $"Applications cannot connect, because the Service '{name}' has no port for Consul's HTTP API. "
                    + "Add that port."
            );
        }

        if (observation.Results.Count == 0)
        {
            return CheckVerdict.Skipped("No Service leads to the HTTP API or the DNS port of the servers.");
        }

        return observation.Results.Select(CheckEndpoint).FirstOrDefault(static problem => problem is not null)
            ?? subject.Get(SetEvidence.Discovery).NameGaps(ReportSuccess());
    }

    private CheckVerdict ReportMissingService(string service)
    {
        string detail = $"Applications cannot resolve the Service '{service}', because it does not exist.";
        if (subject.Workload is { DeploymentTool: null } && service != subject.Name)
        {
            var create = new Suggestion.Configure($"New-ConsulPetSet {subject.Name}");
            return CheckVerdict.Failed($"{detail} Create it again, which restarts no server.", create, service);
        }

        string source = subject.Workload.DeploymentTool ?? "the manifest";
        return CheckVerdict.Failed($"{detail} Apply {source} again.", null, service);
    }

    private CheckVerdict? CheckEndpoint(EndpointResult result)
    {
        ClientEndpoint endpoint = result.ClientEndpoint;
        string service = endpoint.Service.Name;
        string quote = LogTail.Quote(result.Text);
        if (result.LacksName && service == observation.PublishedService && ShouldCertificateNameService())
        {
            return CheckVerdict.Failed(
                $"Applications cannot verify {endpoint}, because the certificate of the servers lacks the name "
                    + $"{service}.{subject.Workload.Namespace}.svc. Put a certificate with this name into the Secret "
                    + $"'{subject.Workload.Credentials.ServerCertificate!.Name}'.",
                new Suggestion.Show($"Get-ConsulServerCertificate {subject.Name}"),
                service
            );
        }

        return result.Outcome switch
        {
            EndpointOutcome.Answered or EndpointOutcome.NotAsked => null,
            EndpointOutcome.NotFound when ClientEndpoints.HasAcls(subject.Observation) => null,
            EndpointOutcome.Broken when NeedsClientCertificate(result) => null,
            EndpointOutcome.NotFound => CheckVerdict.Warning(
                $"DNS at {endpoint} does not find {ClientEndpoints.GetDnsQueryName(subject.Observation)}, "
                    + "although ACLs are off. The catalog lists no healthy server, "
                    + "or the Service leads to another DNS server.",
                new Suggestion.Show($"Invoke-ConsulApi health/service/consul {subject.Name}"),
                service
            ),
            EndpointOutcome.NoCA => CheckVerdict.Failed(
                $"Applications cannot verify {endpoint}, because {DescribeCA()} is missing or is not a "
                    + "certificate. Restore the CA certificate there.",
                null,
                service
            ),
            EndpointOutcome.NotTrusted => CheckVerdict.Failed(
                $"Applications cannot verify {endpoint} with {DescribeCA()}: {quote} "
                    + "Publish the CA that issued the servers' certificate there, or renew that certificate.",
                new Suggestion.Show($"Get-ConsulServerCertificate {subject.Name}"),
                service
            ),
            EndpointOutcome.Throttled => CheckVerdict.Failed(
                $"Consul refuses a read through {endpoint} with {quote} Raise 'limits.request_limits', "
                    + "'limits.rpc_rate', or 'limits.http_max_conns_per_client', "
                    + "or find the client that uses up the limit.",
                null,
                service
            ),
            _ => CheckServiceRouting(result) ?? ReportUnreachable(result),
        };
    }

    private CheckVerdict? CheckServiceRouting(EndpointResult result)
    {
        (ListedService service, ListedPort port, EndpointKind kind, int? listeningPort) = result.ClientEndpoint;
        string protocol = $"{kind}".ToUpperInvariant();
        if (service.Servers.Count == 0)
        {
            return Report(
                "the Service selects no server, and so has no endpoints. "
                    + $"Set its selector to {subject.Workload.Selector}."
            );
        }

        if (listeningPort is null)
        {
            return Report(
                $"the servers do not offer {protocol}. Remove this port from the Service, or turn on {protocol}."
            );
        }

        if (port.Target != listeningPort)
        {
            return Report(
                $"the Service leads to {port.DescribeTarget()}, and {protocol} is at port {listeningPort}. "
                    + "Correct its 'targetPort'."
            );
        }

        bool hasReadyServer = subject.Observation.Pods.Any(pod => pod.Ready && service.Servers.Contains(pod.Name));
        return service.IsHeadless || hasReadyServer
            ? null
            : Report("no server is ready, so the Service has no endpoints.");

        CheckVerdict Report(string reason) =>
            ReportServiceFault(service.Name, $"{DescribeFailedStep(result)}, because {reason}");
    }

    private CheckVerdict ReportUnreachable(EndpointResult result)
    {
        string service = result.ClientEndpoint.Service.Name;
        bool canBeBlocked = result.Outcome is EndpointOutcome.NotResolved or EndpointOutcome.NotConnected;
        if (canBeBlocked && observation.Policies is [_, ..] policies)
        {
            string policyNames = string.Join(" or ", policies.Select(static name => $"'{name}'"));
            return new CheckVerdict(
                CheckResult.Unknown,
                $"{DescribeFailedStep(result)}, and the cause is not known. The NetworkPolicy {policyNames} "
                    + "selects the servers, and might keep out only this check's Pod, which has the label "
                    + "app.kubernetes.io/managed-by=consulpets.",
                Suggestion.ShowFacts(subject.Name),
                [service]
            );
        }

        string error = result.Text.Length == 0 ? "." : $": {LogTail.Quote(result.Text)}";
        string problem = DescribeFailedStep(result) + error;
        return result.Outcome == EndpointOutcome.NotResolved
            ? ReportServiceFault(service, $"{problem} The Service exists, so check the DNS of the cluster.")
            : CheckVerdict.Failed($"{problem} The cause is not known.", Suggestion.ShowFacts(subject.Name), service);
    }

    private CheckVerdict ReportSuccess()
    {
        ILookup<bool, EndpointResult> byIsDns = observation.Results.ToLookup(static result =>
            result.ClientEndpoint.Kind == EndpointKind.Dns
        );
        ILookup<EndpointOutcome, EndpointResult> api = byIsDns[false].ToLookup(static result => result.Outcome);
        ILookup<EndpointOutcome, EndpointResult> dns = byIsDns[true].ToLookup(static result => result.Outcome);
        bool hasCA = subject.Workload.Credentials.CACertificate is not null;
        string?[] sentences =
        [
            Describe(api[EndpointOutcome.Answered], static list => $"A Pod without a token reached Consul at {list}."),
            Describe(api[EndpointOutcome.Broken], static list =>
                $"A Pod connected to {list}, but did not read, because the servers require a client certificate."
            ),
            Describe(
                byIsDns[false].Where(result => result.ClientEndpoint.Kind == EndpointKind.Https && !hasCA),
                static list => $"The certificate at {list} was not verified, because the set publishes no CA."
            ),
            Describe(byIsDns[false].Where(static result => result.LacksName), static list =>
                $"The certificate lacks the name of {list}, which is harmless if clients expect another name."
            ),
            Describe(dns[EndpointOutcome.Answered], static list => $"DNS answers at {list}."),
            dns.Contains(EndpointOutcome.NotAsked) ? "DNS was not asked, because the image lacks nslookup." : null,
            Describe(dns[EndpointOutcome.NotFound], list =>
                $"DNS at {list} answers NXDOMAIN for {ClientEndpoints.GetDnsQueryName(subject.Observation)}, "
                + "because ACLs hide it. That is harmless unless applications use Consul's DNS. "
                + "To open it, use New-ConsulToken -For Dns."
            ),
        ];

        string[] notes = [.. subject.Get(SetEvidence.Discovery).Describe(subject.Observation)];
        if (notes.Length > 0)
        {
            notes = [.. notes, "That concerns single applications, and not the servers."];
        }

        bool isDenied = observation.Results.Any(static result => result.Outcome == EndpointOutcome.NotFound);
        string detail = string.Join(' ', notes.Concat(sentences.OfType<string>()));
        return CheckVerdict.Passed(detail) with { IsNotable = isDenied || notes.Length > 0 };

        static string? Describe(IEnumerable<EndpointResult> results, Func<string, string> createSentence) =>
            results.Any()
                ? createSentence(Phrases.List(results.Select(static result => $"{result.ClientEndpoint}")))
                : null;
    }

    private static string DescribeFailedStep(EndpointResult result) =>
        result switch
        {
            { Outcome: EndpointOutcome.NotResolved } =>
                $"A Pod cannot resolve the Service '{result.ClientEndpoint.Service.Name}'",
            { ClientEndpoint.Kind: EndpointKind.Dns } => $"A DNS query to {result.ClientEndpoint} (UDP) fails",
            { Outcome: EndpointOutcome.NotConnected } => $"A Pod cannot connect to {result.ClientEndpoint}",
            _ => $"A Pod cannot read from {result.ClientEndpoint}",
        };

    // With a certificate from elsewhere, clients often expect the name server.<datacenter>.consul.
    private bool ShouldCertificateNameService() =>
        subject.Workload.Credentials is { ServerCertificate: not null } credentials
        && (credentials.IsIssuedByChart || subject.Workload.CAConfigMap is not null);

    private bool NeedsClientCertificate(EndpointResult result) =>
        result.ClientEndpoint is { Kind: EndpointKind.Https } endpoint
        && endpoint.Port.Target == endpoint.ListeningPort
        && (subject.Find(SetEvidence.Certificates) ?? []).Any(static certificate => certificate.AsksForClient);

    private string DescribeCA() =>
        subject.Workload.Credentials.CACertificate is { } ca
            ? $"the entry '{ca.Key}' of the {ca.Kind} '{ca.Name}'"
            : "the CA";

    private static CheckVerdict ReportServiceFault(string service, string detail) =>
        CheckVerdict.Failed(detail, new Suggestion.Show($"kubectl describe service {service}"), service);
}
