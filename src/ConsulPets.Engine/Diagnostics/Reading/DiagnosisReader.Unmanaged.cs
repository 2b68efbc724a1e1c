using ConsulPets.Diagnostics;

namespace ConsulPets.Engine.Diagnostics;

/// <content>The cause of a workload that is not a pet set.</content>
internal sealed partial class DiagnosisReader
{
    /// <inheritdoc cref="UnmanagedCauses.Find"/>
    public static async Task<Cause?> FindUnmanagedCauseAsync(
        ClusterConnection cluster,
        UnmanagedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        var reader = new DiagnosisReader(cluster, workload.Set);
        return UnmanagedCauses.Find(workload, await reader.AddSymptomsAsync(new Evidence(), cancellationToken));
    }
}
