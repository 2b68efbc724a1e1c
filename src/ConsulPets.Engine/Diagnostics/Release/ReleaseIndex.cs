using System.Globalization;
using System.Text.Json;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>Lists the revisions of Helm releases by the labels of their Secrets.</summary>
internal static class ReleaseIndex
{
    /// <summary>Returns the revisions of each release, with the newest one first.</summary>
    /// <param name="release">Null for all releases of the namespace.</param>
    public static async Task<ILookup<string, ReleaseRevision>> ListAsync(
        KubernetesApi api,
        string namespaceName,
        string? release,
        CancellationToken cancellationToken,
        bool includesSuperseded = false
    )
    {
        string selector = includesSuperseded ? "owner=helm" : "owner=helm,status!=superseded";
        IReadOnlyList<JsonElement> secrets = await api.ListAsync(
            KubernetesResource.Secrets,
            namespaceName,
            release is null ? selector : $"{selector},name={release}",
            null,
            cancellationToken,
            onlyMetadata: true
        );
        return secrets
            .OrderByDescending(static secret => Parse(secret).Number)
            .ToLookup(static secret => secret.Text("metadata", "labels", "name"), Parse);
    }

    /// <summary>Returns the content of a revision. Null if there is none.</summary>
    public static async Task<HelmRevision?> FindAsync(
        EvidenceStore store,
        string namespaceName,
        ReleaseRevision? revision,
        CancellationToken token
    )
    {
        return revision is null ? null : await store.ShareAsync(revision, ReadAsync, token);

        Task<HelmRevision?> ReadAsync(CancellationToken stop) =>
            HelmRevision.FindAsync(store.Cluster.Api, namespaceName, revision.Secret, stop);
    }

    private static ReleaseRevision Parse(JsonElement secret)
    {
        string version = secret.Text("metadata", "labels", "version");
        long number = long.TryParse(version, CultureInfo.InvariantCulture, out long parsed) ? parsed : 0;
        return new(number, secret.Text("metadata", "labels", "status"), secret.Created() ?? default, secret.Name());
    }
}
