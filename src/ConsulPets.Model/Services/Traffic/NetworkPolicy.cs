namespace ConsulPets.Services;

/// <summary>A NetworkPolicy, without its conditions for namespaces and addresses.</summary>
/// <param name="Ingress">Null if it does not limit that direction.</param>
/// <param name="Egress">Null if it does not limit that direction.</param>
internal sealed record NetworkPolicy(
    string Namespace,
    string Name,
    LabelSelector Pods,
    IReadOnlyList<NetworkRule>? Ingress,
    IReadOnlyList<NetworkRule>? Egress
)
{
    private static readonly Dictionary<string, string> SubstituteLabels = new()
    {
        ["app.kubernetes.io/managed-by"] = "consulpets",
    };

    /// <summary>Returns a policy that applies to a connection, if no rule of any policy can allow it.</summary>
    /// <param name="target">Null if no known Pod has the address.</param>
    public static NetworkPolicy? FindBlocking(
        IReadOnlyList<NetworkPolicy> policies,
        ServicePod caller,
        ServicePod? target,
        int port
    )
    {
        return FindInDirection(caller, target, static policy => policy.Egress)
            ?? (target is null ? null : FindInDirection(target, caller, static policy => policy.Ingress));

        NetworkPolicy? FindInDirection(
            ServicePod pod,
            ServicePod? peer,
            Func<NetworkPolicy, IReadOnlyList<NetworkRule>?> getRules
        )
        {
            NetworkPolicy[] applicable =
            [
                .. policies.Where(policy => policy.Selects(pod) && getRules(policy) is not null),
            ];
            bool canBeAllowed = applicable
                .SelectMany(policy => getRules(policy)!)
                .Any(rule => rule.CanAllow(peer, port));
            return canBeAllowed ? null : applicable.FirstOrDefault();
        }
    }

    /// <summary>Adds what the policies mean for a caller to the short-lived Pod that has replaced it.</summary>
    /// <param name="policies">Null if they were not read.</param>
    /// <param name="targets">The Pod and the port of each connection.</param>
    public static TrafficOrigin Evaluate(
        TrafficOrigin origin,
        IReadOnlyList<NetworkPolicy>? policies,
        ServicePod caller,
        IEnumerable<(ServicePod? Pod, int Port)> targets
    )
    {
        if (policies is null)
        {
            return origin with { HasUncheckedPolicies = true };
        }

        // If the short-lived Pod connects although a policy blocks it too, something else decides.
        ServicePod substitute = caller with { Labels = SubstituteLabels };
        NetworkPolicy? blockingPolicy = targets
            .Where(target => FindBlocking(policies, substitute, target.Pod, target.Port) is null)
            .Select(target => FindBlocking(policies, caller, target.Pod, target.Port))
            .FirstOrDefault(static policy => policy is not null);
        bool hasOtherEgressRules = policies.Any(policy =>
            policy.Egress is not null && policy.Selects(caller) != policy.Selects(substitute)
        );
        return origin with { BlockingPolicy = blockingPolicy, HasUncheckedPolicies = hasOtherEgressRules };
    }

    public override string ToString() => $"{Namespace}/{Name}";

    private bool Selects(ServicePod pod) => pod.Id.Namespace == Namespace && Pods.Matches(pod.Labels);
}

/// <param name="Peers">Null if a peer needs no label.</param>
/// <param name="Ports">Null for all ports, and if the rule has a name or a range.</param>
internal sealed record NetworkRule(IReadOnlyList<LabelSelector>? Peers, IReadOnlyList<long>? Ports)
{
    public bool CanAllow(ServicePod? peer, int port)
    {
        bool matchesPeer = Peers is null || peer is null || Peers.Any(selector => selector.Matches(peer.Labels));
        return matchesPeer && (Ports is null || Ports.Contains(port));
    }
}
