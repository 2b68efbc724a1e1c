using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

internal static class WorkloadAnnotations
{
    /// <summary>Writes annotations of a set, or removes those that are null. The caller holds the Lease.</summary>
    /// <exception cref="ConsulPetsException">PetSetNotFound.</exception>
    public static async Task AnnotateAsync(
        this ClusterConnection cluster,
        ObservedWorkload set,
        JsonObject annotations,
        CancellationToken cancellationToken
    )
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } };
        while (!await new WorkloadWriter(cluster, set).PatchWithoutRolloutAsync(patch, cancellationToken))
        {
            // Throws an exception if the set is gone.
            await cluster.GetAsync(set, cancellationToken);
        }
    }
}
