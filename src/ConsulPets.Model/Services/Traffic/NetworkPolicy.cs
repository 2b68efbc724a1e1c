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
