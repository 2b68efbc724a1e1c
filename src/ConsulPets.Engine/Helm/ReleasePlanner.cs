using System.Text.Json;
using ConsulPets.Engine.Operations;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>Checks what a run of Helm will do, before Helm writes. It writes nothing itself.</summary>
internal sealed class ReleasePlanner(ClusterConnection cluster, InstalledRelease release, ReleaseTarget target)
{
    private readonly ReleaseHistory history = release.History;

    /// <inheritdoc cref="RolloutPreparer"/>
    public bool Force { get; init; }

    /// <summary>Whether Helm may delete the servers, and definitions that have objects.</summary>
    public bool AllowsDataLoss { get; init; }

    /// <inheritdoc cref="RolloutPreparer.Saver"/>
    public UpgradeSaver? Saver { get; init; }

    public ReleaseObstacles Obstacles => new(cluster, release, target, AllowsDataLoss);

    /// <exception cref="ConsulPetsException">The first refusal.</exception>
    public async Task<ReleasePlan> PlanAsync(CancellationToken cancellationToken)
    {
        await EnsureNoOrphansAsync(cancellationToken);
        PlannedObject[] objects = await new ReleaseDryRun(cluster, release, target).RunAsync(cancellationToken);
        IEnumerable<PlannedObject> ownObjects = objects.Where(static item => item.Original is not null);
        foreach (JsonElement live in ownObjects.Select(static item => item.Live).OfType<JsonElement>())
        {
            ReleaseRules.CheckController(history.Name, GitOpsReader.FindInMetadata(live))?.Throw(history.FullName);
        }

        PlannedObject? servers = Array.Find(objects, item => item.Is(release.Servers));
        bool dropsServers = release.Servers is not null && servers?.Target is null;
        if (dropsServers && !AllowsDataLoss)
        {
            throw ReleaseRules
                .RefuseOtherServers(release.Servers!, target.RollbackTo is not null)
                .ToException(history.FullName);
        }

        string[] leftovers =
        [
            .. objects.Where(item => item.KeepsLeftover(target.IsAppliedByServer)).Select(static item => $"{item}"),
        ];
        if (leftovers.Length > 0 && !Force)
        {
            throw ReleaseRules
                .RefuseLeftovers(history.Name, history.Newest.Number, leftovers)
                .ToException(history.FullName);
        }

        (Replacement[] replacements, string[] losses) = await Obstacles.CheckAsync(objects, cancellationToken);
        ServerPlan? serverPlan = servers?.Target is null
            ? null
            : await new ServerPlanner(cluster, release, target, objects) { Force = Force, Saver = Saver }.PlanAsync(
                servers,
                cancellationToken
            );
        return new ReleasePlan(release, target, objects)
        {
            Replacements = replacements,
            Servers = serverPlan,
            Copy = RevisionCopy.Find(target, objects, serverPlan is { NeedsHold: true } ? release.Servers : null),
            Losses = dropsServers
                ? [$"The release loses the servers of '{release.Servers!.Name}'.", .. losses]
                : losses,
        };
    }

    // Kubernetes would give Pods that have lost their StatefulSet the new template, without regard to quorum.
    private async Task EnsureNoOrphansAsync(CancellationToken cancellationToken)
    {
        if (release.MissingServers is not { } servers)
        {
            return;
        }

        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            servers.Namespace,
            servers.Selector,
            null,
            cancellationToken
        );
        if (pods.Any(static pod => !pod.IsDeleting()))
        {
            throw ReleaseRules.RefuseOrphans(history.Name, servers).ToException(history.FullName);
        }
    }
}
