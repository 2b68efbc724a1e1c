using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>The checks along the path from a Pod to its callers, in order.</summary>
internal enum ServiceCheckName
{
    Servers,
    Pod,
    Login,
    Registration,
    Health,
    Discovery,
    Intention,
    Upstream,
    Traffic,
}

/// <summary>The checks of Test-ConsulService.</summary>
internal static class ServiceChecks
{
    /// <summary>Returns a result for each check, starting with the earliest check that fails.</summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(ServiceResults results)
    {
        List<(ServiceCheckName Name, CheckVerdict Verdict)> checks = [];
        Add(ServiceCheckName.Servers, static view => CheckServers(view.Set));
        Add(ServiceCheckName.Pod, ServicePodCheck.Run);
        Add(ServiceCheckName.Login, ServiceLoginCheck.Run);
        Add(ServiceCheckName.Registration, ServiceRegistrationCheck.Run);
        Add(ServiceCheckName.Health, ServiceHealthCheck.Run);
        Add(ServiceCheckName.Discovery, static view => view.DnsName?.CheckTag(view) ?? ServiceDiscoveryCheck.Run(view));
        if (results.Evidence.Find(ServiceEvidence.Access) is not null)
        {
            Add(ServiceCheckName.Intention, static view => new SourceServiceChecks(view).CheckIntentions());
            Add(ServiceCheckName.Upstream, static view => new SourceServiceChecks(view).CheckUpstream());
        }

        if (results.Traffic is { } traffic)
        {
            Add(ServiceCheckName.Traffic, view => ServiceTrafficCheck.Run(view, traffic.Plan));
        }
        else if (checks.All(static check => check.Verdict.Result != CheckResult.Failed))
        {
            Add(ServiceCheckName.Traffic, SkipTraffic);
        }

        if (results.Service.NeedsNoRegistration)
        {
            // A Pod that only uses Consul can still be denied.
            bool isInfrastructure = results.Service.Pods.Requested!.IsInfrastructure;
            checks.RemoveAll(check => isInfrastructure && check.Name == ServiceCheckName.Login);
            checks.RemoveAll(static check => check.Name is ServiceCheckName.Health or ServiceCheckName.Discovery);
        }

        return
        [
            .. checks
                .OrderByDescending(static check => GetSeverity(check.Verdict.Result))
                .ThenBy(check => GetPosition(check.Name, check.Verdict, results))
                .Select(check => CreateResult(check.Name, check.Verdict, results.Service.Set)),
        ];

        void Add(ServiceCheckName name, Func<ServiceView, CheckVerdict> runCheck) =>
            checks.Add(
                (name, ServiceView.Evaluate(results, runCheck).SuggestFactsIfUnexplained(results.Service.Set.Workload))
            );
    }

    /// <summary>Returns the only result if the instances cannot be read. Null if the servers are the cause.</summary>
    public static ConsulPetSetCheck? ExplainUnreadCatalog(ObservedFailure failure, PetSetObservation set)
    {
        CheckVerdict? verdict = failure.ErrorId switch
        {
            ErrorId.ServerLacksMemory => CheckVerdict.Unknown(CheckEvidence.Describe(failure, set)),
            ErrorId.InvalidArgument => CheckVerdict.Failed(CheckEvidence.Describe(failure, set)),
            _ => null,
        };
        return verdict is null ? null : CreateResult(ServiceCheckName.Registration, verdict, set);
    }

    public static CheckVerdict DescribeOtherNamespace(string subject) =>
        CheckVerdict.Unknown(
            $"{subject} can be in another namespace or partition of Consul Enterprise, "
                + "which this command does not read."
        );

    /// <summary>Returns the first failure, or else the first other fault. Null if there is no fault.</summary>
    public static CheckVerdict? FindMostSevere(IEnumerable<CheckVerdict?> verdicts)
    {
        CheckVerdict[] faults = [.. verdicts.OfType<CheckVerdict>()];
        return faults.FirstOrDefault(static fault => fault.Result == CheckResult.Failed) ?? faults.FirstOrDefault();
    }

    public static ConsulPetSetCheck CreateResult(ServiceCheckName name, CheckVerdict verdict, PetSetObservation set)
    {
        string[] target = [.. verdict.Target.Select(PlainText.Sanitize)];
        return PetSetChecks.CreateResult($"{name}", verdict with { Target = target }, set);
    }

    /// <summary>Returns the start of a text on one line.</summary>
    public static string Quote(string text)
    {
        string[] lines = SecretPatterns
            .Hide(text)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return LogTail.Quote(string.Join(' ', lines));
    }

    // Passed and skipped checks keep the order of the path.
    private static CheckResult GetSeverity(CheckResult result) =>
        result == CheckResult.Skipped ? CheckResult.Passed : result;

    /// <summary>Returns a position that puts a cause before its symptoms.</summary>
    private static (ServiceCheckName Check, int Offset) GetPosition(
        ServiceCheckName checkName,
        CheckVerdict verdict,
        ServiceResults results
    )
    {
        if (checkName == ServiceCheckName.Traffic && ServiceTrafficCheck.IsCause(results.Traffic))
        {
            return (ServiceCheckName.Servers, 1);
        }

        // A failed login also makes a container fail, so a minor finding comes directly after the result of the login.
        return verdict.IsMinor ? (ServiceCheckName.Login, 1) : (checkName, 0);
    }

    private static CheckVerdict CheckServers(PetSetObservation set)
    {
        string detail = $"{set.Workload.FullName} has a leader.";
        if (Voters.GetQuorum(set) is not { } quorum)
        {
            return CheckVerdict.Skipped($"{detail} The health of its voters was not read. That needs operator:read.");
        }

        return quorum.HealthyVoters < quorum.Voters
            ? CheckVerdict.Warning(
                $"Only {quorum.HealthyVoters} of {quorum.Voters} voters are healthy, "
                    + "so clients of the other servers can fail.",
                new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")
            )
            : CheckVerdict.Passed(detail);
    }

    private static CheckVerdict SkipTraffic(ServiceView view) =>
        CheckVerdict.Skipped(
            view.IsInMesh
                ? "Not seen: the network and Envoy. For Envoy, use 'consul-k8s troubleshoot'."
                : "Not seen: the network, the DNS forwarding of the cluster, and the tokens of callers."
        );
}
