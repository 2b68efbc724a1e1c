using ConsulPets.Security;
using static System.FormattableString;

namespace ConsulPets.Diagnostics;

internal static class CertificateChecks
{
    public const string RotationPart = "whether a rotation is unfinished";

    // A gate must fail while there is still time to renew a certificate.
    private static readonly TimeSpan FailurePeriod = TimeSpan.FromDays(7);

    public static CheckVerdict CheckServerCertificates(CheckSubject subject)
    {
        const string NoHandshake = "no server completed a TLS handshake with this machine";
        if (CheckIsReadable(subject, SetEvidence.Certificates, NoHandshake) is { } unreadVerdict)
        {
            return unreadVerdict;
        }

        IReadOnlyList<ObservedCertificate> certificates = subject.Get(SetEvidence.Certificates);
        CheckVerdict verdict = CheckServerCertificates(subject.Observation, certificates)
            .NameUnread("the certificate", subject.Observation.Pods.GetNames().Except(GetOwners(certificates)));
        ShellCommand command = $"Update-ConsulServerCertificate {subject.Name}";
        return WithRotation(verdict, subject.Get(SetEvidence.Rotations).Certificate, "certificate", command);
    }

    public static CheckVerdict CheckServerCertificates(
        PetSetObservation set,
        IReadOnlyList<ObservedCertificate> certificates
    )
    {
        ObservedCertificate nextToExpire = certificates.MinBy(static certificate => certificate.NotAfter)!;
        var fix = new Suggestion.Configure(CertificatePlanner.GetRenewalCommand(set.Workload, nextToExpire));
        CheckVerdict verdict = CheckExpiry(set.ObservedAt, certificates, isCA: false, fix);
        if (verdict.Result == CheckResult.Passed)
        {
            return verdict;
        }

        if (CertificatePlanner.DescribeManualRenewal(set.Workload, nextToExpire) is { } renewalAdvice)
        {
            return verdict.Append(renewalAdvice) with { Fix = null };
        }

        return nextToExpire.IsRenewed
            ? verdict.Append("The Secret has a newer certificate, which Consul uses only after a reload.")
            : verdict;
    }

    public static CheckVerdict CheckCA(CheckSubject subject)
    {
        ShellCommand command = $"Update-ConsulCA {subject.Name}";
        var fix = new Suggestion.Configure(command);
        CheckVerdict verdict = CheckIsReadable(subject, SetEvidence.CACertificates, "no CA certificate was found")
            ?? CheckExpiry(subject.Observation.ObservedAt, subject.Get(SetEvidence.CACertificates), isCA: true, fix);
        return WithRotation(verdict, subject.Get(SetEvidence.Rotations).CA, "CA", command);
    }

    private static CheckVerdict WithRotation(
        CheckVerdict verdict,
        Result<ObservedRotation> rotation,
        string credentialName,
        ShellCommand command
    )
    {
        if (verdict.Result != CheckResult.Passed)
        {
            return verdict;
        }

        return rotation.Shows(static state => state.IsUnfinished)
            ? ReportUnfinishedRotation(credentialName, command)
            : verdict.NameUnread(RotationPart, rotation);
    }

    /// <summary>Returns the result for a rotation that has started.</summary>
    public static CheckVerdict ReportUnfinishedRotation(string credentialName, ShellCommand command) =>
        CheckVerdict.Warning(
            $"A rotation is in progress, or was interrupted. The previous {credentialName} can still be in use.",
            new Suggestion.Configure(command)
        );

    /// <summary>
    /// Returns the result for an expired certificate. Servers then refuse new connections to each other, and cannot
    /// elect a leader.
    /// </summary>
    public static CheckVerdict? FindExpired(CheckSubject subject)
    {
        if (subject.Find(SetEvidence.Certificates) is { } certificates && certificates.Any(IsExpired))
        {
            return CheckServerCertificates(subject);
        }

        bool isCAExpired = subject.Find(SetEvidence.CACertificates) is [_, ..] cas && cas.All(IsExpired);
        return isCAExpired ? CheckCA(subject) : null;

        bool IsExpired(ObservedCertificate certificate) => certificate.NotAfter <= subject.Observation.ObservedAt;
    }

    private static CheckVerdict? CheckIsReadable(
        CheckSubject subject,
        EvidenceKey<IReadOnlyList<ObservedCertificate>> key,
        string reasonIfEmpty
    )
    {
        if (subject.Observation.Pods.All(static pod => pod.TlsPort is null))
        {
            // A server that does not respond on its HTTP port can have turned that port off for another one.
            return CheckVerdict.Skipped(
                subject.Observation.Consul is null
                    ? "The Pods declare no port for HTTPS."
                    : "The servers do not use TLS."
            );
        }

        Result<IReadOnlyList<ObservedCertificate>> result = subject.Read(key);
        if (!result.TryGet(out IReadOnlyList<ObservedCertificate>? certificates, out ObservedFailure? failure))
        {
            return subject.ReportUnreadable("the certificates", failure);
        }

        return certificates.Count > 0
            ? null
            : CheckVerdict.Warning($"The expiry date is unknown, because {reasonIfEmpty}.");
    }

    private static CheckVerdict CheckExpiry(
        DateTimeOffset now,
        IReadOnlyList<ObservedCertificate> certificates,
        bool isCA,
        Suggestion fix
    )
    {
        DateTimeOffset earliestExpiry = certificates.Min(static certificate => certificate.NotAfter);
        string date = Invariant($"{earliestExpiry.UtcDateTime:yyyy-MM-dd}");
        ObservedCertificate[] expiring = FindNearEnd(ObservedCertificate.ExpiryWarningPeriod);
        if (expiring.Length == 0)
        {
            return CheckVerdict.Passed($"{Describe(certificates)} is valid until {date}.");
        }

        if (earliestExpiry > now)
        {
            bool isUrgent = FindNearEnd(FailurePeriod).Length > 0;
            return CheckVerdict.Fault(isUrgent, $"{Describe(expiring)} expires on {date}.", fix, GetOwners(expiring));
        }

        ObservedCertificate[] expired = [.. certificates.Where(certificate => certificate.NotAfter <= now)];
        ObservedCertificate[] valid = [.. certificates.Where(certificate => certificate.NotAfter > now)];
        var verdict = CheckVerdict.Failed($"{Describe(expired)} expired on {date}.", fix, GetOwners(expiring));
        return expiring.Length > expired.Length ? verdict.Append(CheckExpiry(now, valid, isCA, fix).Detail) : verdict;

        ObservedCertificate[] FindNearEnd(TimeSpan period) =>
            [.. certificates.Where(certificate => certificate.IsNearEnd(now, period))];

        string Describe(IEnumerable<ObservedCertificate> part) =>
            isCA ? "The CA certificate" : $"The certificate of {Phrases.List(GetOwners(part))}";
    }

    private static string[] GetOwners(IEnumerable<ObservedCertificate> certificates) =>
        [.. certificates.Select(static certificate => certificate.Owner)];
}
