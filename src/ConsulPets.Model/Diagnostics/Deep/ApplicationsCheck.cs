using System.Globalization;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

/// <summary>Answers whether a Pod reaches Consul as an application would.</summary>
internal static class ApplicationsCheck
{
    public const string Name = "Applications";

    /// <summary>Returns why no Pod needs to try. Other checks report the cause.</summary>
    public static string? Pointless(PetSetObservation set) =>
        set switch
        {
            _ when !set.Pods.Any(static pod => pod.Running) => "No server runs.",
            { Consul.HasLeader: false } => "There is no leader.",
            _ => null,
        };

    public static CheckVerdict Run(CheckSubject subject)
    {
        if (Pointless(subject.Observation) is { } reason)
        {
            return CheckVerdict.Unknown(reason);
        }

        Fact<ObservedApplications> fact = subject.Surroundings.Deep!.Applications;
        if (fact.Value is not { } seen)
        {
            return CheckVerdict.Unknown(
                $"The check did not run. {fact.Failure?.Message} {fact.Failure?.RecommendedAction}".TrimEnd()
            );
        }

        // A user can have replaced the client Service with one of another name. Nothing replaces the chart's Service,
        // which has the name of the set.
        bool exists = seen.Services.Any(service => service.Name == seen.Published);
        bool isReplaced =
            seen.Published != subject.Name
            && seen.Services.Any(static service => service is { IsHeadless: false, Servers.Count: > 0 });
        if (seen.Published is { } published && !exists && !isReplaced)
        {
            return Missing(subject, published);
        }

        if (seen.Obstacle is { } obstacle)
        {
            return CheckVerdict.Unknown($"The check did not run, because {Phrases.Sentence(obstacle)}");
        }

        if (
            exists
            && seen.Published is { } name
            && !seen.Results.Any(result =>
                result.Entrance.Service.Name == name && result.Entrance.Kind != EntranceKind.Dns
            )
        )
        {
            return Failed(
                name,
                $"Applications cannot connect, because the Service '{name}' has no port for Consul's HTTP API. "
                    + "Add that port."
            );
        }

        CheckVerdict? problem = seen
            .Results.Select(result => Problem(subject, seen, result))
            .FirstOrDefault(static verdict => verdict is not null);
        return problem
            ?? (
                seen.Results.Count == 0
                    ? CheckVerdict.Skipped("No Service leads to the HTTP API or the DNS port of the servers.")
                    : Passed(subject, seen)
            );
    }

    private static CheckVerdict Missing(CheckSubject subject, string service)
    {
        string detail = $"Applications cannot resolve the Service '{service}', because it does not exist.";
        return subject.Workload is { Tool: null } && service != subject.Name
            ? CheckVerdict.Failed(
                $"{detail} Create it again, which restarts no server.",
                new Suggestion.Configure($"New-ConsulPetSet {subject.Name}"),
                service
            )
            : CheckVerdict.Failed($"{detail} Apply {subject.Workload.Tool ?? "the manifest"} again.", null, service);
    }

    private static CheckVerdict? Problem(CheckSubject subject, ObservedApplications seen, EntranceResult result)
    {
        Entrance entrance = result.Entrance;
        string service = entrance.Service.Name;
        string quote = LogEnd.Quote(result.Text);
        if (result.LacksName && service == seen.Published && PromisesName(subject.Workload))
        {
            return CheckVerdict.Failed(
                $"Applications cannot verify {entrance}, because the certificate of the servers lacks the name "
                    + $"{service}.{subject.Workload.Namespace}.svc. Put a certificate with this name into the Secret "
                    + $"'{subject.Workload.Credentials.ServerCertificate!.Name}'.",
                new Suggestion.Show($"Get-ConsulServerCertificate {subject.Name}"),
                service
            );
        }

        return result.Outcome switch
        {
            EntranceOutcome.Answered or EntranceOutcome.NotAsked => null,
            EntranceOutcome.NotFound when Entrances.HasAcls(subject.Observation) => null,
            EntranceOutcome.Broken when NeedsClientCertificate(subject, result) => null,
            EntranceOutcome.NotFound => CheckVerdict.Warning(
                $"DNS at {entrance} does not find {Entrances.Question(subject.Observation)}, although ACLs are off. "
                    + "The catalog lists no healthy server, or the Service leads to another DNS server.",
                new Suggestion.Show($"Invoke-ConsulApi health/service/consul {subject.Name}"),
                service
            ),
            EntranceOutcome.NoCA => CheckVerdict.Failed(
                $"Applications cannot verify {entrance}, because {CA(subject)} is missing or is not a "
                    + "certificate. Restore the CA certificate there.",
                null,
                service
            ),
            EntranceOutcome.NotTrusted => CheckVerdict.Failed(
                $"Applications cannot verify {entrance} with {CA(subject)}: {quote} "
                    + "Publish the CA that issued the servers' certificate there, or renew that certificate.",
                new Suggestion.Show($"Get-ConsulServerCertificate {subject.Name}"),
                service
            ),
            EntranceOutcome.Throttled => CheckVerdict.Failed(
                $"Consul refuses a read through {entrance} with {quote} Raise 'limits.request_limits', "
                    + "'limits.rpc_rate', or 'limits.http_max_conns_per_client', "
                    + "or find the client that uses up the limit.",
                null,
                service
            ),
            _ => Misrouted(subject, result) ?? Unreached(subject, seen, result),
        };
    }

    private static CheckVerdict? Misrouted(CheckSubject subject, EntranceResult result)
    {
        (ListedService service, ListedPort port, EntranceKind kind, int? listening) = result.Entrance;
        if (service.Servers.Count == 0)
        {
            return Failed(
                service.Name,
                $"{Step(result)}, because the Service selects no server, and so has no endpoints. "
                    + $"Set its selector to {subject.Workload.Selector}."
            );
        }

        if (port.Target != listening || listening is null)
        {
            string protocol = $"{kind}".ToUpperInvariant();
            string target = port.DescribeTarget();
            return Failed(
                service.Name,
                listening is null
                    ? $"{Step(result)}, because the servers do not offer {protocol}. "
                        + $"Remove this port from the Service, or turn on {protocol}."
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"{Step(result)}, because the Service leads to {target}, "
                            + $"and {protocol} is at port {listening}. Correct its 'targetPort'."
                    )
            );
        }

        return
            !service.IsHeadless && !subject.Observation.Pods.Any(pod => pod.Ready && service.Servers.Contains(pod.Name))
            ? Failed(
                service.Name,
                $"{Step(result)}, because no server is ready, so the Service has no endpoints. "
                    + "Find out why the readiness probe fails."
            )
            : null;
    }

    private static CheckVerdict Unreached(CheckSubject subject, ObservedApplications seen, EntranceResult result)
    {
        string service = result.Entrance.Service.Name;
        if (
            result.Outcome is EntranceOutcome.NotResolved or EntranceOutcome.NotConnected
            && seen.Policies is [_, ..] policies
        )
        {
            // The policy can admit the applications, and keep out only this Pod.
            return new(
                CheckResult.Unknown,
                $"{Step(result)}, probably because of the NetworkPolicy "
                    + $"{string.Join(" or ", policies.Select(static name => $"'{name}'"))}. "
                    + "Allow this connection for your applications, and for this check's Pod, "
                    + "which has the label app.kubernetes.io/managed-by=consulpets.",
                new Suggestion.Show($"kubectl describe networkpolicy {policies[0]}"),
                [service]
            );
        }

        string advice = result.Outcome switch
        {
            EntranceOutcome.NotResolved => "The Service exists, so check the DNS of the cluster.",
            EntranceOutcome.NotConnected => "The Service is correct. Check that 'client_addr' is 0.0.0.0, "
                + "and that no firewall or network plugin blocks the port.",
            _ => "Read the servers' logs with Get-ConsulPetLog. "
                + $"If they show nothing, check that the Service selects only the Pods of '{subject.Name}'.",
        };
        return Failed(
            service,
            result.Text.Length == 0
                ? $"{Step(result)}. {advice}"
                : $"{Step(result)}: {LogEnd.Quote(result.Text)} {advice}"
        );
    }

    private static CheckVerdict Passed(CheckSubject subject, ObservedApplications seen)
    {
        ILookup<bool, EntranceResult> byDns = seen.Results.ToLookup(static result =>
            result.Entrance.Kind == EntranceKind.Dns
        );
        bool hasCA = subject.Workload.Credentials.CACertificate is not null;
        string?[] sentences =
        [
            Say(
                byDns[false],
                static result => result.Outcome == EntranceOutcome.Answered,
                static list => $"A Pod without a token reached Consul at {list}."
            ),
            Say(
                byDns[false],
                static result => result.Outcome == EntranceOutcome.Broken,
                static list =>
                    $"A Pod connected to {list}, but did not read, because the servers require a client certificate."
            ),
            Say(
                byDns[false],
                result => result.Entrance.Kind == EntranceKind.Https && !hasCA,
                static list => $"The certificate at {list} was not verified, because the set publishes no CA."
            ),
            Say(
                byDns[false],
                static result => result.LacksName,
                static list => $"The certificate lacks the name of {list}, so clients must expect another name."
            ),
            Say(
                byDns[true],
                static result => result.Outcome == EntranceOutcome.Answered,
                static list => $"DNS answers at {list}."
            ),
            Say(
                byDns[true],
                static result => result.Outcome == EntranceOutcome.NotAsked,
                static _ => "DNS was not asked, because the image lacks nslookup."
            ),
            Say(
                byDns[true],
                static result => result.Outcome == EntranceOutcome.NotFound,
                list =>
                    $"DNS at {list} answers NXDOMAIN for {Entrances.Question(subject.Observation)}, "
                    + "because ACLs hide it. To use DNS, let the anonymous token read nodes and services, "
                    + "as docs/runbooks/connect-applications.md shows."
            ),
        ];
        bool isDenied = seen.Results.Any(static result => result.Outcome == EntranceOutcome.NotFound);
        string[] notes = [.. subject.Surroundings.Deep!.Discovery.Describe(subject.Observation)];
        return CheckVerdict.Passed(string.Join(' ', notes.Concat(sentences.OfType<string>()))) with
        {
            IsNotable = isDenied || notes.Length > 0,
        };

        static string? Say(
            IEnumerable<EntranceResult> results,
            Func<EntranceResult, bool> applies,
            Func<string, string> sentence
        ) =>
            results.Where(applies).Select(static result => $"{result.Entrance}").ToArray() is [_, ..] list
                ? sentence(Phrases.List(list))
                : null;
    }

    private static string Step(EntranceResult result) =>
        result switch
        {
            { Outcome: EntranceOutcome.NotResolved } =>
                $"A Pod cannot resolve the Service '{result.Entrance.Service.Name}'",
            { Entrance.Kind: EntranceKind.Dns } => $"A DNS query to {result.Entrance} (UDP) fails",
            { Outcome: EntranceOutcome.NotConnected } => $"A Pod cannot connect to {result.Entrance}",
            _ => $"A Pod cannot read from {result.Entrance}",
        };

    // With a certificate from elsewhere, clients often expect the name server.<datacenter>.consul.
    private static bool PromisesName(ObservedWorkload workload) =>
        workload.Credentials is { ServerCertificate: not null } credentials
        && (credentials.IsIssuedByChart || workload.CAConfigMap is not null);

    private static bool NeedsClientCertificate(CheckSubject subject, EntranceResult result) =>
        result.Entrance is { Kind: EntranceKind.Https } entrance
        && entrance.Port.Target == entrance.Listening
        && subject.Surroundings.Certificates.Value?.Any(static certificate => certificate.AsksForClient) == true;

    private static string CA(CheckSubject subject) =>
        subject.Workload.Credentials.CACertificate is { } ca
            ? $"the entry '{ca.Key}' of the {ca.Kind} '{ca.Name}'"
            : "the CA";

    private static CheckVerdict Failed(string service, string detail) =>
        CheckVerdict.Failed(detail, new Suggestion.Show($"kubectl describe service {service}"), service);
}
