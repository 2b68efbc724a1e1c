namespace ConsulPets.Keys;

/// <summary>A step of a certificate rotation. Each is one request and can be repeated.</summary>
public enum CertificateStep
{
    /// <summary>Writes a new certificate and its key to the Secret, and marks the rotation as started.</summary>
    Issue,

    /// <summary>Makes a server reload its files.</summary>
    Reload,

    /// <summary>Marks the rotation as complete, when every server uses the certificate.</summary>
    Finish,
}

/// <summary>The certificate that a server uses.</summary>
/// <param name="SerialNumber">Null if the server did not respond.</param>
/// <param name="Reloaded">When this run last made the server reload its files.</param>
internal sealed record ServedCertificate(string Pet, string? SerialNumber, DateTimeOffset? Reloaded);

/// <param name="SerialNumber">The serial number of the certificate in the Secret.</param>
/// <param name="IsInProgress">Whether the Secret is marked.</param>
internal sealed record CertificateObservation(
    PetSetObservation Set,
    string SerialNumber,
    bool IsInProgress,
    IReadOnlyList<ServedCertificate> Shown
);

/// <summary>
/// Decides the next step of a certificate rotation. The CA stays the same, so servers with the old and the new
/// certificate trust each other.
/// </summary>
internal static class CertificatePlanner
{
    private const string Previous = "its previous certificate";

    /// <param name="isStarted">Whether this run has started a rotation or found an unfinished one.</param>
    public static Decision<CertificateStep> Decide(CertificateObservation observation, bool isStarted)
    {
        return observation.IsInProgress
            ? ReloadPlanner.Decide(
                observation.Set,
                Files(observation),
                Previous,
                CertificateStep.Reload,
                CertificateStep.Finish
            )
            : new(isStarted ? null : CertificateStep.Issue);
    }

    /// <summary>
    /// Makes the servers load a certificate that another tool has renewed. A server that does not respond reads it when
    /// it starts.
    /// </summary>
    public static Decision<CertificateStep> Reload(CertificateObservation observation) =>
        Files(observation).Where(static server => server.IsCurrent == false).ToArray() is [_, ..] outdated
            ? ReloadPlanner.Decide(observation.Set, outdated, Previous, CertificateStep.Reload, null)
            : new();

    /// <summary>
    /// Decides what a restart needs first. Connections outlive a certificate, but a server that restarts rejects the
    /// others.
    /// </summary>
    public static Decision<CertificateStep> BeforeRestart(
        PetSetObservation set,
        IReadOnlyList<ObservedCertificate> used
    )
    {
        if (used.Any(certificate => certificate.IsRenewed && certificate.NotAfter < set.Taken.AddDays(1)))
        {
            return CertificateStep.Reload;
        }

        return
            used.FirstOrDefault(certificate => certificate.NotAfter <= set.Taken) is { } expired
            && set.Workload.Replicas > 1
            ? new PlanRefusal(
                ErrorId.CertificateExpired,
                $"The certificate of {expired.Owner} has expired, so a server that restarts could not return.",
                WhoRenews(set.Workload, expired)
                    ?? Advice.Run("To replace it", $"Update-ConsulServerCertificate {set.Workload.Name}")
            )
            : new Decision<CertificateStep>();
    }

    /// <summary>
    /// Returns what a person must do about a certificate that this module cannot replace. Null if it can.
    /// </summary>
    public static string? WhoRenews(ObservedWorkload workload, ObservedCertificate used) =>
        workload.Credentials.ServerCertificate is null
            ? "Renew the certificate where it is stored. Then send PUT /v1/agent/reload to each server."
        : used is { IsRenewed: false, Manager: { } tool }
            ? $"Renew the certificate with {tool}, which writes the Secret. Then retry."
        : null;

    private static LoadedFiles[] Files(CertificateObservation observation) =>
        [
            .. observation.Shown.Select(shown => new LoadedFiles(
                shown.Pet,
                shown.SerialNumber is null ? null : shown.SerialNumber == observation.SerialNumber,
                shown.Reloaded
            )),
        ];
}
