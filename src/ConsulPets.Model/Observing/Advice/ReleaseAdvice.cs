namespace ConsulPets.Observing;

/// <summary>Advice for a set that a Helm release has installed.</summary>
internal static class ReleaseAdvice
{
    /// <summary>
    /// Returns the release for Update-ConsulRelease and Undo-ConsulRelease. Null if there is none, or if Argo CD or
    /// Flux manages it, because these commands then refuse it.
    /// </summary>
    public static string? FindRelease(ObservedWorkload workload) =>
        workload.GitOpsController is null ? workload.Release : null;
}
