using System.Globalization;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Helm;

namespace ConsulPets.Engine.Helm;

/// <summary>Chooses the revision to which <c>helm rollback</c> returns.</summary>
internal sealed class HelmRollback(ClusterConnection cluster, InstalledRelease release)
{
    private readonly ReleaseHistory history = release.History;

    /// <param name="number">Null for the newest earlier revision that worked.</param>
    /// <exception cref="ConsulPetsException">RevisionNotFound, HelmNotUsable, and others.</exception>
    public async Task<ReleaseTarget> PrepareAsync(HelmProgram helm, long? number, CancellationToken cancellationToken)
    {
        Version version = await helm.ReadVersionAsync(cancellationToken);
        number ??= release.UnfinishedChange?.RollbackTo ?? await ChooseAsync(cancellationToken);
        ReleaseRevision entry = history.Revisions.FirstOrDefault(revision => revision.Number == number)
            ?? throw ReleaseRules.RefuseRevision(history.Name, number).ToException(history.FullName);
        HelmRevision revision = await history.ReadAsync(entry, cancellationToken);
        HelmRevision newest = await history.ReadAsync(history.Newest, cancellationToken);
        string[] arguments = ["rollback", "--", history.Name, entry.Number.ToString(CultureInfo.InvariantCulture)];
        return new ReleaseTarget(revision, newest, arguments)
        {
            RollbackTo = entry.Number,
            IsAppliedByServer = revision.IsAppliedByServer && version.Major >= 4,
            Hooks = ReleaseTarget.SelectHooks(revision, "rollback"),
        };
    }

    private async Task<long?> ChooseAsync(CancellationToken cancellationToken)
    {
        // Without servers, no record shows whether this run repeats a rollback, or takes it back.
        HelmRevision newest = await history.ReadAsync(history.Newest, cancellationToken);
        if (release.Servers is null && ReleaseRules.IsRollback(newest.Description))
        {
            throw ReleaseRules.RefuseSecondRollback(history.Name).ToException(history.FullName);
        }

        // A run can fail before Helm has created its revision. The newest one is then the one to return to.
        long failedNumber = release.UnfinishedChange?.Revision ?? history.Newest.Number;
        IEnumerable<ReleaseRevision> candidates = history.Revisions.Where(revision =>
            revision.Number < failedNumber && release.Servers?.IncompleteReleases.Contains(revision.Number) is not true
        );
        string[] outdatedMarks = await ReadOutdatedMarksAsync(cancellationToken);
        long? newestCompleted = null;
        foreach (ReleaseRevision candidate in candidates)
        {
            HelmRevision content = await history.ReadAsync(candidate, cancellationToken);
            if (!ReleaseRules.IsCompleted(candidate.Status, content.Description))
            {
                continue;
            }

            newestCompleted ??= candidate.Number;
            if (outdatedMarks.All(mark => content.Manifest.Contains(mark, StringComparison.Ordinal)))
            {
                return candidate.Number;
            }
        }

        return newestCompleted;
    }

    // A plain Helm records nothing about a rollout. But if a working server is outdated, no revision after its own has
    // reached all servers. Returns the image and the checksum of the settings of such a server.
    private async Task<string[]> ReadOutdatedMarksAsync(CancellationToken cancellationToken)
    {
        if (release.Servers is not { } servers)
        {
            return [];
        }

        IReadOnlyList<JsonElement> pods = await cluster.Api.ListAsync(
            KubernetesResource.Pods,
            servers.Namespace,
            servers.Selector,
            null,
            cancellationToken
        );
        foreach (JsonElement json in pods)
        {
            ObservedPod pod = WorkloadReader.ParsePod(json);
            if (pod.Ready && PetSetHealth.IsUpToDate(servers, pod) is false)
            {
                return [pod.Image, json.Text("metadata", "annotations", SetupKey.Checksum.Name)];
            }
        }

        return [];
    }
}
