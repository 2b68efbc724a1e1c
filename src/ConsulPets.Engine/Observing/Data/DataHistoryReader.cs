using System.Text.Json;

namespace ConsulPets.Engine.Observing;

/// <summary>Reads the evidence for a <see cref="DataLoss"/>. It writes nothing, and no failure ends it.</summary>
internal sealed class DataHistoryReader(ClusterConnection cluster, PetSetObservation set)
{
    // A follower that applies a write or a restore a little later differs from the others for a moment.
    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(2);

    private readonly ObservedWorkload workload = set.Workload;

    /// <summary>Whether servers that are not healthy are asked too, which can take until a timeout.</summary>
    public bool AsksAllServers { get; init; }

    /// <summary>Returns the backups, newest first. A search for survivors does not need them.</summary>
    public Func<ObservedWorkload, CancellationToken, Task<DatedBackup[]>>? ReadBackups { get; init; }

    public async Task<DataLoss?> FindLossAsync(CancellationToken cancellationToken) =>
        DataLoss.Find(set, await ReadAsync(cancellationToken));

    public async Task<DataHistory> ReadAsync(CancellationToken cancellationToken)
    {
        if (set.Consul is not { HasLeader: true })
        {
            return new();
        }

        Task<IReadOnlyList<DataOrigin>> origins = ReadConfirmedOriginsAsync(cancellationToken);
        Task<DatedBackup[]?> backups = cluster.ReadOptionalAsync(
            async token => DataLoss.KeepsData(set) && ReadBackups is not null ? await ReadBackups(workload, token) : [],
            cancellationToken
        );
        Task<ObservedClaim[]?> formerClaims = cluster.ReadOptionalAsync(ReadFormerClaimsAsync, cancellationToken);
        await Task.WhenAll(origins, backups, formerClaims);
        var history = new DataHistory
        {
            Origins = await origins,
            Backups = await backups ?? [],
            FormerClaims = await formerClaims ?? [],
            LacksEvidence = await backups is null || await formerClaims is null,
        };
        if (history.Start is null && DataLoss.HasOnlyLaterClaims(set, history))
        {
            history = history with
            {
                IsFirstTerm = await cluster.ReadOptionalAsync(IsFirstTermAsync, cancellationToken),
            };
        }

        return history;
    }

    /// <summary>Returns the loss only if a server still has the earlier data. That needs fewer requests.</summary>
    public async Task<DataLoss?> FindLossWithSurvivorsAsync(CancellationToken cancellationToken)
    {
        if (set.Consul is not { HasLeader: true } || set.Pods.Count < 2)
        {
            return null;
        }

        var history = new DataHistory { Origins = await ReadConfirmedOriginsAsync(cancellationToken) };
        return DataLoss.Find(set, history) is { Survivors.Count: > 0 } loss ? loss : null;
    }

    private async Task<IReadOnlyList<DataOrigin>> ReadConfirmedOriginsAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<DataOrigin> origins = await ReadOriginsAsync(cancellationToken);
        if (DataLoss.FindSurvivors(set, origins).Length == 0)
        {
            return origins;
        }

        ReadAhead.DiscardPrefetchedResponses();
        await Task.Delay(ConfirmationInterval, cluster.Clock, cancellationToken);
        return await ReadOriginsAsync(cancellationToken);
    }

    private async Task<IReadOnlyList<DataOrigin>> ReadOriginsAsync(CancellationToken cancellationToken)
    {
        // The new cluster of a Helm release does not know the token, so the health of its servers is unknown.
        IEnumerable<ObservedPod> pods =
            AsksAllServers || set.Consul!.Health is null
                ? set.Pods.Where(pod => pod.Running && (AsksAllServers || pod.Ready))
                : ReadOrder.GetHealthyPods(set);
        ServerResults<DataOrigin> origins = await cluster.ReadFromPodsAsync<DataOrigin>(
            pods,
            async (pod, timeoutToken) => await cluster.Agent(set, pod).ReadOriginAsync(timeoutToken),
            cancellationToken
        );
        return origins.Items;
    }

    // A release of HashiCorp's chart has one set of servers. These two labels do not depend on its name.
    private async Task<ObservedClaim[]> ReadFormerClaimsAsync(CancellationToken cancellationToken)
    {
        if (workload is not { IsFromChart: true, ChartRelease: { } release })
        {
            return [];
        }

        IReadOnlyList<JsonElement> claims = await cluster.Api.ListAsync(
            KubernetesResource.Claims,
            workload.Namespace,
            $"component=server,release={release}",
            null,
            cancellationToken
        );
        return
        [
            .. claims
                .Select(claim => WorkloadReader.ParseClaim(claim, workload))
                .Where(static claim => claim is { Ordinal: null, Phase: "Bound", Deleting: false })
                .Where(claim => set.Claims.All(ownClaim => ownClaim.Created > claim.Created))
                .OrderBy(static claim => claim.Name, PodNameComparer.Instance),
        ];
    }

    private async Task<bool> IsFirstTermAsync(CancellationToken cancellationToken)
    {
        ObservedServer server = await cluster.Agent(set).ReadServerAsync(cancellationToken);
        return server.Log?.Term == RaftLog.FirstTerm;
    }
}
