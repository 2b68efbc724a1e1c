namespace ConsulPets.Engine.Observing;

/// <summary>
/// Finds the other sets whose servers belong to the same Consul cluster. This needs no request if all servers in gossip
/// are from one set, and then two for each neighbor. It remembers the neighbors of one set.
/// </summary>
internal sealed class NeighborFinder(ClusterConnection cluster)
{
    private readonly HashSet<string> searched = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ObservedWorkload> known = new(StringComparer.Ordinal);

    /// <summary>Whether gossip has servers that are not from the set.</summary>
    public bool HasSearched => searched.Count > 0;

    /// <summary>Returns an observation with the neighbors of the set.</summary>
    public async Task<PetSetObservation> AddAsync(PetSetObservation set, CancellationToken cancellationToken) =>
        set.Consul is { } consul
            ? set with
            {
                Neighbors = await FindAsync(set.Workload, set.Pods, consul.Members, cancellationToken),
            }
            : set;

    /// <summary>Returns the neighbors of a set that was not observed. Empty if no server responds.</summary>
    public async Task<IReadOnlyList<ObservedNeighbor>> FindAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.PodsAsync(workload, cancellationToken);
        foreach (ConsulClient agent in PetSetObserver.AskingOrder(pods).Select(pod => cluster.Agent(workload, pod)))
        {
            IReadOnlyList<ObservedMember>? members = await cluster.TryAsync(workload.FullName, async () =>
                (await agent.MembersAsync(wan: false, cancellationToken)).Members
            );
            if (members is not null)
            {
                return await FindAsync(workload, pods, members, cancellationToken);
            }
        }

        return [];
    }

    private async Task<IReadOnlyList<ObservedNeighbor>> FindAsync(
        ObservedWorkload workload,
        IReadOnlyList<ObservedPod> pods,
        IReadOnlyList<ObservedMember> members,
        CancellationToken cancellationToken
    )
    {
        ObservedMember[] others =
        [
            .. members.Where(member =>
                member.IsServer
                && PetName.Ordinal(member.Name, workload.Name) is null
                && !pods.Any(pod => ServerMatcher.MemberFor(pod, members) == member)
            ),
        ];
        if (others.Any(member => !searched.Contains(member.Name)))
        {
            await SearchAsync(workload, others, workload.Namespace, cancellationToken);
            await SearchAsync(workload, others, null, cancellationToken);
            searched.UnionWith(others.Select(static member => member.Name));
        }

        ObservedNeighbor?[] neighbors = await Task.WhenAll(
            known.Values.Select(neighbor =>
                cluster.TryAsync(
                    neighbor.FullName,
                    async () =>
                        new ObservedNeighbor(
                            await cluster.Observer.ReadAgainAsync(neighbor, cancellationToken),
                            await cluster.Observer.PodsAsync(neighbor, cancellationToken)
                        ),
                    ErrorId.PetSetNotFound
                )
            )
        );
        return [.. neighbors.OfType<ObservedNeighbor>()];
    }

    // A server of another namespace can be in another Consul cluster and have the same name, so there only the address
    // counts.
    private async Task SearchAsync(
        ObservedWorkload workload,
        ObservedMember[] others,
        string? namespaceName,
        CancellationToken cancellationToken
    )
    {
        if (others.All(member => known.Values.Any(neighbor => PetName.Ordinal(member.Name, neighbor.Name) is not null)))
        {
            return;
        }

        IReadOnlyList<ObservedWorkload>? found = await cluster.TryAsync(
            "cannot look for other sets of the same Consul cluster",
            () => cluster.Observer.FindWorkloadsAsync(namespaceName, null, cancellationToken),
            ErrorId.KubernetesForbidden
        );
        foreach (
            ObservedWorkload candidate in (found ?? []).Where(candidate =>
                candidate.Uid != workload.Uid && !known.ContainsKey(candidate.Uid)
            )
        )
        {
            IReadOnlyList<ObservedPod> pods = await cluster.Observer.PodsAsync(candidate, cancellationToken);

            // The Pod of a server that restarts is missing for a moment. Another Pod can have the address of a server
            // that has stopped.
            bool IsNamed(ObservedMember member) =>
                PetName.Ordinal(member.Name, candidate.Name) is { } ordinal
                    ? candidate.Wants(ordinal)
                    : pods.Any(pod => pod.Name == member.Name);
            bool HasAddress(ObservedMember member) =>
                pods.Any(pod => pod.HasAddress(member.Address))
                && (member.Status == ConsulMemberStatus.Alive || candidate.HostNetwork || IsNamed(member));
            if (
                others.Any(member =>
                    HasAddress(member) || (candidate.Namespace == workload.Namespace && IsNamed(member))
                )
            )
            {
                known[candidate.Uid] = candidate;
            }
        }
    }
}
