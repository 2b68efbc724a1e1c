using ConsulPets.Keys;

namespace ConsulPets.Engine.Keys;

/// <summary>Rotates the gossip key of a set.</summary>
internal sealed class GossipKeyRotator(ClusterConnection cluster, ObservedWorkload workload)
    : PlannedChange<GossipKeyStep, (GossipKeyObservation Observation, string Version)>(
        cluster,
        workload,
        "The rotation of the gossip key of"
    )
{
    private readonly GossipKeySecret secret = new(cluster.Api, workload);
    private readonly NeighborFinder neighbors = new(cluster);

    /// <summary>Returns the first step without running it.</summary>
    /// <exception cref="ConsulPetsException">
    /// GossipNotEncrypted, SecretIsManaged, ConsulUnreachable, and others.
    /// </exception>
    public async Task<(GossipKeyObservation Observation, Decision<GossipKeyStep> First)> PlanAsync(
        CancellationToken cancellationToken
    )
    {
        (GossipKeyObservation observation, _) = await ObserveAsync(cancellationToken);
        await secret.CheckManagerAsync(cancellationToken);
        return (observation, GossipKeyPlanner.Decide(observation, isStarted: false));
    }

    protected override async Task<(GossipKeyObservation Observation, string Version)> ObserveAsync(
        CancellationToken cancellationToken
    )
    {
        GossipKeyPlanner.ProtectionRefusal(Workload)?.Throw(Workload.FullName);
        (StoredGossipKeys keys, string version) = await secret.ReadAsync(cancellationToken);
        PetSetObservation set = await neighbors.AddAsync(
            await Cluster.Observer.ObserveAgainAsync(Workload, default, cancellationToken),
            cancellationToken
        );
        var others = new Dictionary<string, StoredGossipKeys?>();
        foreach (ObservedWorkload other in Others(set))
        {
            others[other.FullName] = await Cluster.TryAsync(
                other.FullName,
                () => ReadOtherAsync(new GossipKeySecret(Cluster.Api, other), cancellationToken),
                ErrorId.GossipNotEncrypted,
                ErrorId.SecretIsManaged,
                ErrorId.KubernetesForbidden
            );
        }

        IReadOnlyList<GossipPool> pools = set.Consul is null
            ? []
            : await PoolsAsync(Cluster.Agent(set), cancellationToken);
        return (
            new GossipKeyObservation(set, pools, keys) { Others = others, AgentEntry = secret.AgentEntry },
            version
        );
    }

    protected override Decision<GossipKeyStep> Decide((GossipKeyObservation Observation, string Version) found)
    {
        IsStarted |= found.Observation.Stored is { Next: not null } or { Previous: not null };
        return GossipKeyPlanner.Decide(found.Observation, IsStarted);
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<GossipKeyStep> decision,
        (GossipKeyObservation Observation, string Version) found,
        CancellationToken cancellationToken
    )
    {
        ((PetSetObservation set, _, StoredGossipKeys stored), string version) = found;
        ConsulClient agent = Cluster.Agent(set);
        switch (decision.Step)
        {
            case GossipKeyStep.Save:
                return StepResult.Of(await secret.AddNextAsync(stored.Current, version, cancellationToken));
            case GossipKeyStep.Install:
                await agent.InstallGossipKeyAsync(stored.Next!, cancellationToken);
                return StepResult.Written;
            case GossipKeyStep.Use:
                await agent.UseGossipKeyAsync(stored.Next ?? stored.Current, cancellationToken);
                return StepResult.Written;
            case GossipKeyStep.Promote:
                return StepResult.Of(
                    await secret.PromoteAsync(stored.Next!, stored.Current, version, cancellationToken)
                );
            case GossipKeyStep.Correct:
                return StepResult.Of(
                    await secret.PromoteAsync(found.Observation.InUse!, previous: null, version, cancellationToken)
                );
            case GossipKeyStep.Share:
                var other = new GossipKeySecret(Cluster.Api, Others(set).First(one => one.FullName == decision.Target));
                (_, string otherVersion) = await other.ReadAsync(cancellationToken);
                return StepResult.Of(
                    await other.PromoteAsync(stored.Current, previous: null, otherVersion, cancellationToken)
                );
            case GossipKeyStep.Remove:
                await agent.RemoveGossipKeyAsync(stored.Previous!, cancellationToken);
                return StepResult.Written;
            default:
                return StepResult.Of(await secret.DeletePreviousAsync(stored.Current, version, cancellationToken));
        }
    }

    // The agent asks all members over UDP. If one packet is lost, it waits for several seconds and then fails.
    private async Task<IReadOnlyList<GossipPool>> PoolsAsync(ConsulClient agent, CancellationToken cancellationToken) =>
        await Cluster.TryAsync(
            "asking again for the gossip keys",
            () => agent.GossipPoolsAsync(cancellationToken),
            ErrorId.PodUnreachable,
            ErrorId.ConsulRequestFailed
        ) ?? await agent.GossipPoolsAsync(cancellationToken);

    private static async Task<StoredGossipKeys> ReadOtherAsync(
        GossipKeySecret other,
        CancellationToken cancellationToken
    )
    {
        await other.CheckManagerAsync(cancellationToken);
        return (await other.ReadAsync(cancellationToken)).Keys;
    }

    // Sets can mount the same Secret.
    private IEnumerable<ObservedWorkload> Others(PetSetObservation set) =>
        set
            .Neighbors.Select(static neighbor => neighbor.Workload)
            .Where(other =>
                (other.Namespace, other.Credentials.GossipKey) != (Workload.Namespace, Workload.Credentials.GossipKey)
            );
}
