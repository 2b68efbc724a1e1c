using ConsulPets.Diagnostics;

namespace ConsulPets.Services;

/// <summary>Decides what the outcome of a TCP connection proves.</summary>
internal static class ConnectionRules
{
    public const string NoInstance = "No healthy instance has an address and a TCP port that another Pod can try.";

    /// <param name="canBeInMesh">Whether proxies can be in front of the instances.</param>
    /// <param name="deadAddresses">The addresses that no Pod has.</param>
    public static CheckVerdict CheckInstances(
        IReadOnlyList<TrafficTarget> targets,
        ObservedTraffic traffic,
        bool canBeInMesh,
        IReadOnlyList<string> deadAddresses
    )
    {
        if (targets.Count == 0)
        {
            return CheckVerdict.Skipped(NoInstance);
        }

        TrafficTarget[] failedTargets =
        [
            .. targets.Where(target => traffic.Results[target].Outcome != TrafficOutcome.Connected),
        ];
        if (failedTargets.Length == 0)
        {
            string addresses = Phrases.List(targets.Select(static target => target.ToString()));
            return DescribeConnected(addresses, traffic.Origin, canBeInMesh || traffic.Origin.HasSidecar);
        }

        if (canBeInMesh)
        {
            return CheckVerdict.Skipped(
                $"{failedTargets[0]} accepts no direct connection from {traffic.Origin}, "
                    + "which is normal in a mesh. For Envoy, use 'consul-k8s troubleshoot'."
            );
        }

        CheckVerdict fault = ServiceChecks.FindMostSevere(
            failedTargets.Select(target => DescribeFailure(target, traffic, deadAddresses.Contains(target.Host)))
        )!;
        fault = fault with { Target = [.. failedTargets.Select(static target => target.ToString())] };
        string detail = $"{failedTargets.Length} of {targets.Count} connections failed. {fault.Detail}";
        bool haveAllFailed = failedTargets.Length == targets.Count;
        return haveAllFailed ? fault : fault with { Result = CheckResult.Warning, Detail = detail };
    }

    public static CheckVerdict CheckConsulAddress(ConsulAddressTraffic consul)
    {
        (string setting, TrafficTarget target) = consul.Address!;
        ObservedTraffic traffic = consul.Traffic;
        TrafficOrigin origin = traffic.Origin;
        string subject = $"{origin.Caller!.FullName} looks for Consul at {target} ({setting}).";
        if (target.IsLoopback && origin.IsTemporary)
        {
            return CheckVerdict.Skipped($"{subject} Only that Pod can try this address.");
        }

        if (traffic.Results[target].Outcome == TrafficOutcome.Connected)
        {
            return DescribeConnected(
                $"the address for Consul, {target} ({setting})",
                origin,
                origin.HasSidecar && !target.IsLoopback
            );
        }

        if (consul.Address.IsPortGuessed && traffic.Results[target].Outcome == TrafficOutcome.Refused)
        {
            return CheckVerdict.Skipped(
                $"{setting} has no port, and {target} refuses the connection. The application can use another port."
            );
        }

        CheckVerdict fault = DescribeFailure(target, traffic);
        fault = fault with { Detail = $"{subject} {fault.Detail}" };
        return consul.Alternative is { } service && traffic.Results[service].Outcome == TrafficOutcome.Connected
            ? fault.Append($"To reach the servers, use their Service {service}.")
            : fault;
    }

    /// <summary>Returns only a warning for a short-lived Pod, which a correct NetworkPolicy can block.</summary>
    public static CheckVerdict DescribeBlocked(string detail, TrafficOrigin origin) =>
        CheckVerdict.Fault(fails: !origin.IsTemporary, AppendFromPodAdvice(detail, origin), null);

    private static string AppendFromPodAdvice(string detail, TrafficOrigin origin) =>
        origin.Caller is null ? $"{detail} To test as a caller that the policies allow, use -FromPod." : detail;

    private static CheckVerdict DescribeRefusal(string connection, TrafficOrigin origin)
    {
        string detail =
            $"{connection} is refused, as it is if the program listens on another port, or only on loopback.";
        if (origin.IsTemporary)
        {
            detail = AppendFromPodAdvice($"{detail} NetworkPolicies can also refuse it.", origin);
        }

        return CheckVerdict.Failed(detail);
    }

    private static CheckVerdict DescribeConnected(string destination, TrafficOrigin origin, bool canBeSidecar)
    {
        string detail = $"From {origin}, TCP connects to {destination}.";
        if (!canBeSidecar && origin.BlockingPolicy is { } policy)
        {
            return CheckVerdict.Unknown($"{detail} But the NetworkPolicy {policy} does not allow that for the caller.");
        }

        if (!canBeSidecar && origin.HasUncheckedPolicies)
        {
            return CheckVerdict.Skipped($"{detail} Not checked: the NetworkPolicies for the caller.");
        }

        return canBeSidecar
            ? CheckVerdict.Skipped($"{detail} That proves nothing, because a sidecar can have accepted the connection.")
            : CheckVerdict.Passed(detail);
    }

    private static CheckVerdict DescribeFailure(TrafficTarget target, ObservedTraffic traffic, bool isDead = false)
    {
        string connection = $"The connection from {traffic.Origin} to {target}";
        return traffic.Results[target].Outcome switch
        {
            TrafficOutcome.NotResolved => DescribeUnresolvedHost(target, traffic),
            TrafficOutcome.Refused when target.IsLoopback => CheckVerdict.Failed(
                $"{connection} is refused, because nothing in the Pod listens there."
            ),
            TrafficOutcome.Refused => DescribeRefusal(connection, traffic.Origin),
            TrafficOutcome.TimedOut when isDead => Blocked("times out, because no Pod has this address."),
            TrafficOutcome.TimedOut => Blocked("times out, and the cause is not known.") with { LacksCause = true },
            TrafficOutcome.Unreachable when isDead => CheckVerdict.Failed(
                $"{connection} finds no route, because no Pod has this address."
            ),
            TrafficOutcome.Unreachable => Blocked(
                "finds no route. A NetworkPolicy or a firewall can reject it in this way."
            ),
            _ => CheckVerdict.Unknown($"{connection} fails for an unknown reason.") with { LacksCause = true },
        };

        CheckVerdict Blocked(string outcome) => DescribeBlocked($"{connection} {outcome}", traffic.Origin);
    }

    private static CheckVerdict DescribeUnresolvedHost(TrafficTarget target, ObservedTraffic traffic)
    {
        string problem = $"In {traffic.Origin}, the name '{target.Host}' does not resolve.";
        if (traffic.Origin.LacksResolver)
        {
            return CheckVerdict.Skipped($"{problem} The caller has its own DNS server.");
        }

        bool lacksDns =
            traffic.Results.ContainsKey(TrafficTarget.ClusterName) && !traffic.Resolves(TrafficTarget.ClusterName);
        return lacksDns
            ? DnsAnswerRules.DescribeMissingClusterDns(problem, traffic.Origin)
            : CheckVerdict.Failed(problem);
    }
}
