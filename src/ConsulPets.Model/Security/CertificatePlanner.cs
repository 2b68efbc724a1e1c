namespace ConsulPets.Security;

/// <summary>A step of a certificate rotation. Each is one request and can be repeated.</summary>
internal enum CertificateRotationStep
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
/// <param name="LastReload">When this run last made the server reload its files.</param>
internal sealed record ServedCertificate(string Server, string? SerialNumber, DateTimeOffset? LastReload);

/// <param name="SerialNumber">The serial number of the certificate in the Secret.</param>
/// <param name="IsInProgress">Whether the Secret is marked.</param>
internal sealed record CertificateObservation(
    PetSetObservation Set,
    string SerialNumber,
    bool IsInProgress,
    IReadOnlyList<ServedCertificate> ServedCertificates
);

/// <summary>
/// Decides the next step of a certificate rotation. The CA stays the same, so servers with the old and the new
/// certificate trust each other.
/// </summary>
internal static class CertificatePlanner
{
    private const string PreviousCertificate = "its previous certificate";

    /// <param name="isStarted">Whether this run has started a rotation or found an unfinished one.</param>
    public static Decision<CertificateRotationStep> Decide(CertificateObservation observation, bool isStarted)
    {
        if (observation.IsInProgress)
        {
            return ReloadPlanner.Decide(
                observation.Set,
                GetFileStates(observation),
                PreviousCertificate,
                CertificateRotationStep.Reload,
                CertificateRotationStep.Finish
            );
        }

        if (isStarted)
        {
            return new();
        }

        return CertificateRotationStep.Issue;
    }

    /// <summary>
    /// Makes the servers load a certificate that another tool has renewed. A server that does not respond reads it when
    /// it starts.
    /// </summary>
    public static Decision<CertificateRotationStep> Reload(CertificateObservation observation)
    {
        LoadedFiles[] outdatedServers =
        [
            .. GetFileStates(observation).Where(static server => server.IsCurrent is false),
        ];
        if (outdatedServers.Length == 0)
        {
            return new();
        }

        return ReloadPlanner.Decide(
            observation.Set,
            outdatedServers,
            PreviousCertificate,
            CertificateRotationStep.Reload,
            null
        );
    }

    /// <summary>
    /// Decides what a restart needs first. Connections outlive a certificate, but a server that restarts rejects the
    /// others.
    /// </summary>
    public static Decision<CertificateRotationStep> DecideBeforeRestart(
        PetSetObservation set,
        IReadOnlyList<ObservedCertificate> certificatesInUse
    )
    {
        if (
            certificatesInUse.Any(certificate =>
                certificate.IsRenewed && certificate.NotAfter < set.ObservedAt.AddDays(1)
            )
        )
        {
            return CertificateRotationStep.Reload;
        }

        ObservedCertificate? expiredCertificate = certificatesInUse.FirstOrDefault(certificate =>
            certificate.NotAfter <= set.ObservedAt
        );
        if (expiredCertificate is null || set.Workload.Replicas <= 1)
        {
            return new();
        }

        return new PlanRefusal(
            ErrorId.CertificateExpired,
            $"The certificate of {expiredCertificate.Owner} has expired, so a server that restarts could not return.",
            DescribeManualRenewal(set.Workload, expiredCertificate)
                ?? Advice.Run("To replace it", GetRenewalCommand(set.Workload, expiredCertificate))
        );
    }

    /// <summary>Returns the command that gives the servers a certificate that lasts longer.</summary>
    public static ShellCommand GetRenewalCommand(ObservedWorkload workload, ObservedCertificate certificate)
    {
        if (certificate is { EndsWithCA: true, IsRenewed: false })
        {
            return $"Update-ConsulCA {workload.Name}";
        }

        return $"Update-ConsulServerCertificate {workload.Name}";
    }

    /// <summary>
    /// Returns what a person must do about a certificate that this module cannot replace. Null if it can.
    /// </summary>
    public static string? DescribeManualRenewal(ObservedWorkload workload, ObservedCertificate certificate)
    {
        if (workload.Credentials.ServerCertificate is null)
        {
            return "Renew the certificate where it is stored. Then send PUT /v1/agent/reload to each server.";
        }

        if (!certificate.IsRenewed && certificate.Manager is { } tool)
        {
            return $"Renew the certificate with {tool}, which writes the Secret. Then retry.";
        }

        return null;
    }

    private static LoadedFiles[] GetFileStates(CertificateObservation observation) =>
        [
            .. observation.ServedCertificates.Select(certificate => new LoadedFiles(
                certificate.Server,
                certificate.SerialNumber is null ? null : certificate.SerialNumber == observation.SerialNumber,
                certificate.LastReload
            )),
        ];
}
