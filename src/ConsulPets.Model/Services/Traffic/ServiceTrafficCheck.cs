using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Answers whether a Pod resolves the name of a service, and reaches its instances.</summary>
internal static class ServiceTrafficCheck
{
    private static readonly CheckResult[] ResultOrder =
    [
        CheckResult.Failed,
        CheckResult.Unknown,
        CheckResult.Warning,
        CheckResult.Skipped,
        CheckResult.Passed,
    ];

    public static CheckVerdict Run(ServiceView view, TrafficPlan plan)
    {
        List<CheckVerdict> verdicts = [];
        List<TrafficOrigin> origins = [];
        ConsulAddressTraffic? consul = view.RequireConsulTraffic();
        if (consul is { Address: not null })
        {
            verdicts.Add(ConnectionRules.CheckConsulAddress(consul));
            origins.Add(consul.Traffic.Origin);
        }

        if (view.RequireTraffic() is { Results.Count: > 0 } traffic)
        {
            verdicts.AddRange(CheckService(view, plan, traffic));
            origins.Add(traffic.Origin);
        }

        if (verdicts.Count == 0)
        {
            verdicts.Add(
                CheckVerdict.Skipped(plan.Targets.Count == 0 ? ConnectionRules.NoInstance : "No connection was tried.")
            );
        }

        CheckVerdict[] sortedVerdicts =
        [
            .. verdicts.OrderBy(static verdict => Array.IndexOf(ResultOrder, verdict.Result)),
        ];
        IEnumerable<string> limits = origins
            .Where(static origin => origin.Obstacle is not null)
            .Select(DescribeLimits)
            .Distinct();
        string detail = string.Join(' ', sortedVerdicts.Select(static verdict => verdict.Detail).Concat(limits));
        CheckVerdict result = sortedVerdicts[0] with { Detail = detail };
        result = result.SuggestFactsIfUnexplained(view.Set.Workload, view.RequestedPod?.Id.FullName);
        return result.NameUnread(
            "the Pod's address for Consul, which is in no variable or option",
            consul is { Address: null }
        );
    }

    /// <summary>
    /// Returns whether the Pod cannot reach Consul, which explains why it is unready or not registered.
    /// </summary>
    public static bool IsCause(TrafficResults? results) =>
        results?.Consul?.IfRead() is { Address: not null } consul
        && ConnectionRules.CheckConsulAddress(consul).Result == CheckResult.Failed;

    /// <summary>Returns whether the probe has run, and has found a fault.</summary>
    public static bool HasFault(ServiceResults results)
    {
        if (results.Traffic is not { } traffic || traffic.Service.IfRead() is null)
        {
            return false;
        }

        CheckVerdict verdict = ServiceView.Evaluate(results, view => Run(view, traffic.Plan));
        return verdict.IsFinding;
    }

    private static CheckVerdict[] CheckService(ServiceView view, TrafficPlan plan, ObservedTraffic traffic)
    {
        bool hasSidecars = view.RequirePods().Any(static pod => pod.HasSidecar);
        bool canBeInMesh = view.RequireProxies() is null || view.IsInMesh;
        var expectation = new DnsExpectation([.. view.Instances.Select(static instance => instance.Address)])
        {
            IsComplete = view.IsComplete,
            IsHidden = view.RequireIsPublic() is false && !view.HasDnsToken,
            IsOptional = canBeInMesh,
            IsDomainKnown = view.RequireSettings() is not null,
            IsRequired = view.DnsName is not null,
        };
        string[] deadAddresses = [.. view.RequireOrphans().Select(static orphan => orphan.Instance.Address)];
        return
        [
            DnsAnswerRules.Check(plan, traffic, expectation),
            ConnectionRules.CheckInstances(plan.Instances, traffic, canBeInMesh || hasSidecars, deadAddresses),
        ];
    }

    private static string DescribeLimits(TrafficOrigin origin) =>
        $"The test cannot run in {origin.Caller!.FullName} ({origin.Obstacle}). The short-lived Pod "
        + "cannot show the effects of its labels, sidecar, or node.";
}
