using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Storage;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// Keeps the identity of the data and its accepted loss on the claims, from the removal of a set until the adoption of
/// its volumes. A failure fails neither command.
/// </summary>
internal sealed class VolumeRecords(ClusterConnection cluster, ObservedWorkload workload)
{
    private readonly PetSetClaims claims = new(cluster, workload.Namespace, workload.Name);

    public async Task SaveAsync(CancellationToken cancellationToken)
    {
        if (workload is { RecordedIdentity: null, AcceptedLoss: null })
        {
            return;
        }

        await cluster.TryAsync("cannot record the data on the volumes", async () =>
        {
            JsonElement statefulSet = await cluster.GetAsync(workload, cancellationToken);
            string? acceptance = statefulSet.Annotations().GetValueOrDefault(DataLoss.AcceptedAnnotation);
            IReadOnlyList<JsonElement> existingClaims = await claims.ListAsync(
                workload.ClaimTemplates,
                cancellationToken
            );
            return await WriteAsync(existingClaims, workload.RecordedIdentity, acceptance, cancellationToken);
        });
    }

    public Task AdoptAsync(CancellationToken cancellationToken) =>
        cluster.TryAsync("cannot read the record on the volumes", async () =>
        {
            IReadOnlyList<JsonElement> existingClaims = await claims.ListAsync(
                workload.ClaimTemplates,
                cancellationToken
            );
            string? identity = FindAnnotation(existingClaims, DataIdentity.AnnotationName);
            string? acceptance = FindAnnotation(existingClaims, DataLoss.AcceptedAnnotation);
            if (identity is null && acceptance is null)
            {
                return [];
            }

            string? record = identity is null ? null : DataIdentity.Format(identity, workload.Uid);
            await cluster.AnnotateAsync(workload, CreateAnnotations(record, acceptance), cancellationToken);

            // From now on, a restore updates only the StatefulSet.
            return await WriteAsync(existingClaims, identity: null, acceptance: null, cancellationToken);
        });

    private static string? FindAnnotation(IEnumerable<JsonElement> claims, string name) =>
        claims.Select(claim => claim.Annotations().GetValueOrDefault(name)).OfType<string>().FirstOrDefault();

    private static JsonObject CreateAnnotations(string? identity, string? acceptance) =>
        new() { [DataIdentity.AnnotationName] = identity, [DataLoss.AcceptedAnnotation] = acceptance };

    private Task<bool[]> WriteAsync(
        IEnumerable<JsonElement> existingClaims,
        string? identity,
        string? acceptance,
        CancellationToken cancellationToken
    )
    {
        return Task.WhenAll(existingClaims.Select(WriteClaimAsync));

        Task<bool> WriteClaimAsync(JsonElement claim)
        {
            var metadata = new JsonObject { ["annotations"] = CreateAnnotations(identity, acceptance) };
            var patch = new JsonObject { ["metadata"] = metadata };
            return cluster.Api.TryMergeAsync(
                KubernetesResource.Claims,
                workload.Namespace,
                claim.Name(),
                patch,
                cancellationToken
            );
        }
    }
}
