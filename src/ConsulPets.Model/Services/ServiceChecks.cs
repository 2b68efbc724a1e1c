using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>The checks along the path from a Pod to its callers, in order. Scripts rely on these names.</summary>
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
    private static readonly string[] ResultOrder = [CheckResult.Failed, CheckResult.Unknown, CheckResult.Warning];

    /// <summary>Returns a result for each check, starting with the earliest check that fails.</summary>
    public static IReadOnlyList<ConsulPetSetCheck> Run(ServiceView view)
    {
        List<(ServiceCheckName Link, CheckVerdict Verdict)> checks =
        [
            (ServiceCheckName.Servers, CheckServers(view.Set)),
            (ServiceCheckName.Pod, ServicePodCheck.Run(view)),
            (ServiceCheckName.Login, ServiceLoginCheck.Run(view)),
            (ServiceCheckName.Registration, ServiceRegistrationCheck.Run(view)),
            (ServiceCheckName.Health, ServiceHealthCheck.Run(view)),
            (ServiceCheckName.Discovery, ServiceDiscoveryCheck.Run(view)),
        ];
        if (view.Source is { } source)
        {
            checks.Add((ServiceCheckName.Intention, SourceServiceChecks.CheckIntentions(view, source)));
            checks.Add((ServiceCheckName.Upstream, SourceServiceChecks.CheckUpstream(view, source)));
        }

        if (checks.All(static check => check.Verdict.Result != CheckResult.Failed))
        {
            checks.Add((ServiceCheckName.Traffic, SkipTraffic(view)));
        }

        return
        [
            .. checks
                .Select(check => (check.Link, Verdict: ApplyReadFailures(view, check.Link, check.Verdict)))
                .OrderBy(static check => GetResultRank(check.Verdict.Result))
                .ThenBy(static check => GetPosition(check.Link, check.Verdict))
                .Select(check => CreateResult(check.Link, check.Verdict, view.Set)),
        ];
    }

    /// <summary>Returns the first failure, or else the first other fault. Null if there is no fault.</summary>
    public static CheckVerdict? FindMostSevere(IEnumerable<CheckVerdict?> verdicts)
    {
        CheckVerdict[] faults = [.. verdicts.OfType<CheckVerdict>()];
        return faults.FirstOrDefault(static fault => fault.Result == CheckResult.Failed) ?? faults.FirstOrDefault();
    }

    public static ConsulPetSetCheck CreateResult(
        ServiceCheckName checkName,
        CheckVerdict verdict,
        PetSetObservation set
    ) =>
        PetSetChecks.CreateResult(
            $"{checkName}",
            verdict with
            {
                Target = [.. verdict.Target.Select(PlainText.Sanitize)],
            },
            set
        );

    public static string Describe(ObservedFailure failure, PetSetObservation set) =>
        failure.ErrorId == ErrorId.KubernetesForbidden
            ? $"{failure.Message} For the roles, see the help of Test-ConsulService."
            : $"{failure.Message} {failure.Advice.Format(set.Workload.Scope)}";

    public static string Quote(string text) => LogTail.Quote(SecretPatterns.Hide(text.Trim().Split('\n')[0]));

    private static int GetResultRank(string result)
    {
        int index = Array.IndexOf(ResultOrder, result);
        return index >= 0 ? index : ResultOrder.Length;
    }

    // A failed login also makes a container fail, so a minor finding comes directly after the result of the login.
    private static (ServiceCheckName Check, int Offset) GetPosition(ServiceCheckName checkName, CheckVerdict verdict) =>
        verdict.IsMinor ? (ServiceCheckName.Login, 1) : (checkName, 0);

    private static CheckVerdict CheckServers(PetSetObservation set) =>
        set.Consul!.Quorum is { } quorum && quorum.HealthyVoters < quorum.Voters
            ? CheckVerdict.Warning(
                $"Only {quorum.HealthyVoters} of {quorum.Voters} voters are healthy, "
                    + "so clients of the other servers can fail.",
                new Suggestion.Show($"Test-ConsulPetSet {set.Workload.Name}")
            )
            : CheckVerdict.Passed($"{set.Workload.FullName} has a leader.");

    private static CheckVerdict SkipTraffic(ServiceView view) =>
        CheckVerdict.Skipped(
            view.IsInMesh
                ? "Not seen: the network and Envoy. For Envoy, use 'consul-k8s troubleshoot'."
                : "Not seen: the network, the DNS forwarding of the cluster, and the tokens of callers."
        );

    // A missing permission is not a fault of the service. Any other error leaves the answer open.
    private static CheckVerdict ApplyReadFailures(ServiceView view, ServiceCheckName checkName, CheckVerdict verdict)
    {
        ObservedFailure[] failures =
        [
            .. view.ReadFailures.Where(read => read.Link == checkName).Select(static read => read.Failure),
        ];
        ObservedFailure? failure = failures.FirstOrDefault(static failure => !failure.IsDenied)
            ?? failures.FirstOrDefault();
        if (failure is null || verdict.Result == CheckResult.Failed)
        {
            return verdict;
        }

        string reason = Describe(failure, view.Set);
        if (!failure.IsDenied)
        {
            return CheckVerdict.Unknown(reason);
        }

        string result = verdict.Result == CheckResult.Passed ? CheckResult.Skipped : verdict.Result;
        return verdict with { Result = result, Detail = $"{verdict.Detail} {reason}" };
    }
}
