using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Answers whether a Pod reaches Consul as an application would.</summary>
internal static class ApplicationsCheck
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
        if (!readResult.TryGet(out ObservedApplications? observation, out ObservedFailure? failure))
        {
            return CheckVerdict.Unknown(
                $"The check did not run. {failure.Message} {failure.RecommendedAction}".TrimEnd()
            );
        }

        // A user can have replaced the client Service with one of another name. Nothing replaces the chart's Service,
        // which has the name of the set.
        bool serviceExists = observation.Services.Any(service => service.Name == observation.PublishedService);
        bool isReplaced =
            observation.PublishedService != subject.Name
            && observation.Services.Any(static service => service is { IsHeadless: false, Servers.Count: > 0 });
        if (observation.PublishedService is { } publishedService && !serviceExists && !isReplaced)
        {
            return ReportMissingService(subject, publishedService);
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

        foreach (EndpointResult result in observation.Results)
        {
            if (CheckEndpoint(subject, observation, result) is { } problem)
            {
                return problem;
            }
        }

        return subject.Get(SetEvidence.Discovery).NameGaps(ReportSuccess(subject, observation));
    }

    private static CheckVerdict ReportMissingService(CheckSubject subject, string service)
    {
        string detail = $"Applications cannot resolve the Service '{service}', because it does not exist.";
        return subject.Workload is { DeploymentTool: null } && service != subject.Name
            ? CheckVerdict.Failed(
                $"{detail} Create it again, which restarts no server.",
                new Suggestion.Configure($"New-ConsulPetSet {subject.Name}"),
                service
            )
            : CheckVerdict.Failed(
                $"{detail} Apply {subject.Workload.DeploymentTool ?? "the manifest"} again.",
                null,
                service
            );
    }

    private static CheckVerdict? CheckEndpoint(
        CheckSubject subject,
        ObservedApplications observation,
        EndpointResult result
    )
    {
        ClientEndpoint endpoint = result.ClientEndpoint;
        string service = endpoint.Service.Name;
        string quote = LogTail.Quote(result.Text);
        if (
            result.LacksName
            && service == observation.PublishedService
            && ShouldCertificateNameService(subject.Workload)
        )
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
            EndpointOutcome.Broken when NeedsClientCertificate(subject, result) => null,
            EndpointOutcome.NotFound => CheckVerdict.Warning(
                $"DNS at {endpoint} does not find {ClientEndpoints.GetDnsQueryName(subject.Observation)}, "
                    + "although ACLs are off. The catalog lists no healthy server, "
                    + "or the Service leads to another DNS server.",
                new Suggestion.Show($"Invoke-ConsulApi health/service/consul {subject.Name}"),
                service
            ),
            EndpointOutcome.NoCA => CheckVerdict.Failed(
                $"Applications cannot verify {endpoint}, because {DescribeCA(subject)} is missing or is not a "
                    + "certificate. Restore the CA certificate there.",
                null,
                service
            ),
            EndpointOutcome.NotTrusted => CheckVerdict.Failed(
                $"Applications cannot verify {endpoint} with {DescribeCA(subject)}: {quote} "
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
            _ => CheckServiceRouting(subject, result) ?? ReportUnreachable(subject, observation, result),
        };
    }

    private static CheckVerdict? CheckServiceRouting(CheckSubject subject, EndpointResult result)
    {
        (ListedService service, ListedPort port, EndpointKind kind, int? listeningPort) = result.ClientEndpoint;
        if (service.Servers.Count == 0)
        {
            return ReportServiceFault(
                service.Name,
                $"{DescribeFailedStep(result)}, because the Service selects no server, and so has no endpoints. "
                    + $"Set its selector to {subject.Workload.Selector}."
            );
        }

        string protocol = $"{kind}".ToUpperInvariant();
        if (listeningPort is null)
        {
            return ReportServiceFault(
                service.Name,
                $"{DescribeFailedStep(result)}, because the servers do not offer {protocol}. "
                    + $"Remove this port from the Service, or turn on {protocol}."
            );
        }

        if (port.Target is null || port.Target != listeningPort)
        {
            string detail = string.Create(
                CultureInfo.InvariantCulture,
                $"{DescribeFailedStep(result)}, because the Service leads to {port.DescribeTarget()}, "
                    + $"and {protocol} is at port {listeningPort}. Correct its 'targetPort'."
            );
            return ReportServiceFault(service.Name, detail);
        }

        bool hasReadyServer = subject.Observation.Pods.Any(pod => pod.Ready && service.Servers.Contains(pod.Name));
        if (service.IsHeadless || hasReadyServer)
        {
            return null;
        }

        return ReportServiceFault(
            service.Name,
            $"{DescribeFailedStep(result)}, because no server is ready, so the Service has no endpoints."
        );
    }

    private static CheckVerdict ReportUnreachable(
        CheckSubject subject,
        ObservedApplications observation,
        EndpointResult result
    )
    {
        string service = result.ClientEndpoint.Service.Name;
        if (
            result.Outcome is EndpointOutcome.NotResolved or EndpointOutcome.NotConnected
            && observation.Policies is [_, ..] policies
        )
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

        string problem =
            result.Text.Length == 0
                ? $"{DescribeFailedStep(result)}."
                : $"{DescribeFailedStep(result)}: {LogTail.Quote(result.Text)}";
        return result.Outcome == EndpointOutcome.NotResolved
            ? ReportServiceFault(service, $"{problem} The Service exists, so check the DNS of the cluster.")
            : CheckVerdict.Failed($"{problem} The cause is not known.", Suggestion.ShowFacts(subject.Name), service);
    }

    private static CheckVerdict ReportSuccess(CheckSubject subject, ObservedApplications observation)
    {
        EndpointResult[] apiResults =
        [
            .. observation.Results.Where(static result => result.ClientEndpoint.Kind != EndpointKind.Dns),
        ];
        EndpointResult[] dnsResults =
        [
            .. observation.Results.Where(static result => result.ClientEndpoint.Kind == EndpointKind.Dns),
        ];
        bool hasCA = subject.Workload.Credentials.CACertificate is not null;
        string?[] sentences =
        [
            DescribeMatches(
                apiResults,
                static result => result.Outcome == EndpointOutcome.Answered,
                static addresses => $"A Pod without a token reached Consul at {addresses}."
            ),
            DescribeMatches(
                apiResults,
                static result => result.Outcome == EndpointOutcome.Broken,
                static addresses =>
                    $"A Pod connected to {addresses}, but did not read, "
                    + "because the servers require a client certificate."
            ),
            DescribeMatches(
                apiResults,
                result => result.ClientEndpoint.Kind == EndpointKind.Https && !hasCA,
                static addresses => $"The certificate at {addresses} was not verified, because the set publishes no CA."
            ),
            DescribeMatches(
                apiResults,
                static result => result.LacksName,
                static addresses =>
                    $"The certificate lacks the name of {addresses}, which is harmless if clients expect another name."
            ),
            DescribeMatches(
                dnsResults,
                static result => result.Outcome == EndpointOutcome.Answered,
                static addresses => $"DNS answers at {addresses}."
            ),
            DescribeMatches(
                dnsResults,
                static result => result.Outcome == EndpointOutcome.NotAsked,
                static _ => "DNS was not asked, because the image lacks nslookup."
            ),
            DescribeMatches(
                dnsResults,
                static result => result.Outcome == EndpointOutcome.NotFound,
                addresses =>
                    $"DNS at {addresses} answers NXDOMAIN for {ClientEndpoints.GetDnsQueryName(subject.Observation)}, "
                    + "because ACLs hide it. That is harmless unless applications use Consul's DNS. "
                    + "To open it, use New-ConsulToken -For Dns."
            ),
        ];
        bool isDenied = observation.Results.Any(static result => result.Outcome == EndpointOutcome.NotFound);
        string[] notes = [.. subject.Get(SetEvidence.Discovery).Describe(subject.Observation)];
        if (notes.Length > 0)
        {
            notes = [.. notes, "That concerns single applications, and not the servers."];
        }

        return CheckVerdict.Passed(string.Join(' ', notes.Concat(sentences.OfType<string>()))) with
        {
            IsNotable = isDenied || notes.Length > 0,
        };

        static string? DescribeMatches(
            IEnumerable<EndpointResult> results,
            Func<EndpointResult, bool> filter,
            Func<string, string> createSentence
        )
        {
            string[] addresses = [.. results.Where(filter).Select(static result => $"{result.ClientEndpoint}")];
            return addresses.Length > 0 ? createSentence(Phrases.List(addresses)) : null;
        }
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
    private static bool ShouldCertificateNameService(ObservedWorkload workload) =>
        workload.Credentials is { ServerCertificate: not null } credentials
        && (credentials.IsIssuedByChart || workload.CAConfigMap is not null);

    private static bool NeedsClientCertificate(CheckSubject subject, EndpointResult result) =>
        result.ClientEndpoint is { Kind: EndpointKind.Https } endpoint
        && endpoint.Port.Target == endpoint.ListeningPort
        && (subject.Find(SetEvidence.Certificates) ?? []).Any(static certificate => certificate.AsksForClient);

    private static string DescribeCA(CheckSubject subject) =>
        subject.Workload.Credentials.CACertificate is { } ca
            ? $"the entry '{ca.Key}' of the {ca.Kind} '{ca.Name}'"
            : "the CA";

    private static CheckVerdict ReportServiceFault(string service, string detail) =>
        CheckVerdict.Failed(detail, new Suggestion.Show($"kubectl describe service {service}"), service);
}
