using ConsulPets.Security;

namespace ConsulPets.Engine.Security;

/// <summary>Rotates the gossip key of a set.</summary>
internal sealed class GossipKeyRotator(ClusterConnection cluster, ObservedWorkload workload)
    : PlannedChange<GossipKeyRotationStep, (GossipKeyObservation Observation, string Version)>(
        cluster,
        workload,
        "The rotation of the gossip key of"
    )
{
    private const int MaxKeyringAttempts = 4;

    private readonly GossipKeySecret secret = new(cluster.Api, workload);
    private readonly NeighborFinder neighbors = new(cluster);

    /// <summary>Returns the first step without running it.</summary>
    /// <exception cref="ConsulPetsException">
    /// GossipNotEncrypted, SecretIsManaged, ConsulUnreachable, and others.
    /// </exception>
    public async Task<(GossipKeyObservation Observation, Decision<GossipKeyRotationStep> First)> PlanAsync(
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
        GossipKeyPlanner.CheckEncryptionEnforced(Workload)?.Throw(Workload.FullName);
        (StoredGossipKeys keys, string version) = await secret.ReadAsync(cancellationToken);
        PetSetObservation set = await Cluster.Observer.ObserveAgainAsync(Workload, default, cancellationToken);
        set = await neighbors.AddNeighborsAsync(set, cancellationToken);
        var neighborKeys = new Dictionary<string, StoredGossipKeys?>();
        foreach (ObservedWorkload neighbor in GetNeighborsWithOwnSecret(set))
        {
            neighborKeys[neighbor.FullName] = await Cluster.TryAsync(
                neighbor.FullName,
                () => ReadNeighborKeysAsync(new GossipKeySecret(Cluster.Api, neighbor), cancellationToken),
                ErrorId.GossipNotEncrypted,
                ErrorId.SecretIsManaged,
                ErrorId.KubernetesForbidden
            );
        }

        IReadOnlyList<GossipPool> pools = set.Consul is null
            ? []
            : await ReadPoolsWithRetryAsync(Cluster.Agent(set), cancellationToken);
        return (
            new GossipKeyObservation(set, pools, keys) { OtherSets = neighborKeys, AgentEntry = secret.AgentEntry },
            version
        );
    }

    protected override Decision<GossipKeyRotationStep> Decide((GossipKeyObservation Observation, string Version) state)
    {
        IsStarted |= state.Observation.StoredKeys is { Next: not null } or { Previous: not null };
        return GossipKeyPlanner.Decide(state.Observation, IsStarted);
    }

    protected override async Task<StepResult> WriteAsync(
        Decision<GossipKeyRotationStep> decision,
        (GossipKeyObservation Observation, string Version) state,
        CancellationToken cancellationToken
    )
    {
        PetSetObservation set = state.Observation.Set;
        StoredGossipKeys storedKeys = state.Observation.StoredKeys;
        string version = state.Version;
        ConsulClient agent = Cluster.Agent(set);
        switch (decision.Step)
        {
            case GossipKeyRotationStep.Save:
                return StepResult.FromWrite(await secret.AddNextAsync(storedKeys.Current, version, cancellationToken));
            case GossipKeyRotationStep.Install:
                await agent.InstallGossipKeyAsync(storedKeys.Next!, cancellationToken);
                return StepResult.Written;
            case GossipKeyRotationStep.Use:
                await agent.UseGossipKeyAsync(storedKeys.Next ?? storedKeys.Current, cancellationToken);
                return StepResult.Written;
            case GossipKeyRotationStep.Promote:
                return StepResult.FromWrite(
                    await secret.PromoteAsync(storedKeys.Next!, storedKeys.Current, version, cancellationToken)
                );
            case GossipKeyRotationStep.Correct:
                return StepResult.FromWrite(
                    await secret.PromoteAsync(state.Observation.KeyInUse!, previous: null, version, cancellationToken)
                );
            case GossipKeyRotationStep.Share:
                ObservedWorkload targetSet = GetNeighborsWithOwnSecret(set)
                    .First(neighbor => neighbor.FullName == decision.Target);
                var neighborSecret = new GossipKeySecret(Cluster.Api, targetSet);
                (_, string otherVersion) = await neighborSecret.ReadAsync(cancellationToken);
                return StepResult.FromWrite(
                    await neighborSecret.PromoteAsync(
                        storedKeys.Current,
                        previous: null,
                        otherVersion,
                        cancellationToken
                    )
                );
            case GossipKeyRotationStep.Remove:
                await agent.RemoveGossipKeyAsync(storedKeys.Previous!, cancellationToken);
                return StepResult.Written;
            default:
                return StepResult.FromWrite(
                    await secret.DeletePreviousAsync(storedKeys.Current, version, cancellationToken)
                );
        }
    }

    // The agent asks all members over UDP. If one packet is lost, it waits for several seconds and then fails.
    private async Task<IReadOnlyList<GossipPool>> ReadPoolsWithRetryAsync(
        ConsulClient agent,
        CancellationToken cancellationToken
    )
    {
        for (int attempt = 1; attempt < MaxKeyringAttempts; attempt++)
        {
            IReadOnlyList<GossipPool>? pools = await Cluster.TryAsync(
                "asking again for the gossip keys",
                () => agent.ReadGossipPoolsAsync(cancellationToken),
                ErrorId.PodUnreachable,
                ErrorId.ConsulRequestFailed
            );
            if (pools is not null)
            {
                return pools;
            }
        }

        return await agent.ReadGossipPoolsAsync(cancellationToken);
    }

    private static async Task<StoredGossipKeys> ReadNeighborKeysAsync(
        GossipKeySecret neighborSecret,
        CancellationToken cancellationToken
    )
    {
        await neighborSecret.CheckManagerAsync(cancellationToken);
        return (await neighborSecret.ReadAsync(cancellationToken)).Keys;
    }

    // Sets can mount the same Secret.
    private IEnumerable<ObservedWorkload> GetNeighborsWithOwnSecret(PetSetObservation set) =>
        set
            .Neighbors.Select(static neighbor => neighbor.Workload)
            .Where(otherSet =>
                (otherSet.Namespace, otherSet.Credentials.GossipKey)
                != (Workload.Namespace, Workload.Credentials.GossipKey)
            );
}
