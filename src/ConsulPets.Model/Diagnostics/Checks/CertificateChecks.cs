using ConsulPets.Security;

namespace ConsulPets.Diagnostics;

internal static class CertificateChecks
{
    public const string RotationPart = "whether a rotation is unfinished";

    // A gate must fail while there is still time to renew a certificate.
    private static readonly TimeSpan FailurePeriod = TimeSpan.FromDays(7);

    public static CheckVerdict CheckServerCertificates(CheckSubject subject) =>
        CheckIfReadable(
            subject,
            subject.Read(SetEvidence.Certificates),
            "no server completed a TLS handshake with this machine",
            certificates => CheckServedCertificates(subject, certificates)
        );

    private static CheckVerdict CheckServedCertificates(
        CheckSubject subject,
        IReadOnlyList<ObservedCertificate> certificates
    )
    {
        IEnumerable<string> unreadServers = subject
            .Observation.Pods.Select(static pod => pod.Name)
            .Except(certificates.Select(static certificate => certificate.Owner));
        CheckVerdict verdict = CheckServerCertificates(subject.Observation, certificates)
            .NameUnread("the certificate", unreadServers);
        return WithRotation(
            verdict,
            subject.Get(SetEvidence.Rotations).Certificate,
            "certificate",
            $"Update-ConsulServerCertificate {subject.Name}"
        );
    }

    public static CheckVerdict CheckServerCertificates(
        PetSetObservation set,
        IReadOnlyList<ObservedCertificate> certificates
    )
    {
        ObservedCertificate nextToExpire = certificates.MinBy(static certificate => certificate.NotAfter)!;
        var fix = new Suggestion.Configure(CertificatePlanner.GetRenewalCommand(set.Workload, nextToExpire));
        CheckVerdict verdict = CheckExpiry(
            set.ObservedAt,
            certificates,
            static owners => $"The certificate of {Phrases.List(owners)}",
            fix
        );
        if (verdict.Result == CheckResult.Passed)
        {
            return verdict;
        }

        if (CertificatePlanner.DescribeManualRenewal(set.Workload, nextToExpire) is { } renewalAdvice)
        {
            return verdict with { Detail = $"{verdict.Detail} {renewalAdvice}", Fix = null };
        }

        if (nextToExpire.IsRenewed)
        {
            return verdict with
            {
                Detail = $"{verdict.Detail} The Secret has a newer certificate, which Consul uses only after a reload.",
            };
        }

        return verdict;
    }

    public static CheckVerdict CheckCA(CheckSubject subject)
    {
        ShellCommand command = $"Update-ConsulCA {subject.Name}";
        CheckVerdict verdict = CheckIfReadable(
            subject,
            subject.Read(SetEvidence.CACertificates),
            "no CA certificate was found",
            certificates =>
                CheckExpiry(
                    subject.Observation.ObservedAt,
                    certificates,
                    static _ => "The CA certificate",
                    new Suggestion.Configure(command)
                )
        );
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

    private static CheckVerdict CheckIfReadable(
        CheckSubject subject,
        Result<IReadOnlyList<ObservedCertificate>> result,
        string reasonIfEmpty,
        Func<IReadOnlyList<ObservedCertificate>, CheckVerdict> check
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

        if (!result.TryGet(out IReadOnlyList<ObservedCertificate>? certificates, out ObservedFailure? failure))
        {
            return subject.ReportUnreadable("the certificates", failure);
        }

        return certificates.Count > 0
            ? check(certificates)
            : CheckVerdict.Warning($"The expiry date is unknown, because {reasonIfEmpty}.", null);
    }

    private static CheckVerdict CheckExpiry(
        DateTimeOffset now,
        IReadOnlyList<ObservedCertificate> certificates,
        Func<IReadOnlyList<string>, string> describe,
        Suggestion fix
    )
    {
        DateTimeOffset earliestExpiry = certificates.Min(static certificate => certificate.NotAfter);
        string[] expiringOwners =
        [
            .. certificates
                .Where(certificate => certificate.IsNearEnd(now, ObservedCertificate.ExpiryWarningPeriod))
                .Select(static certificate => certificate.Owner),
        ];
        string date = FormattableString.Invariant($"{earliestExpiry.UtcDateTime:yyyy-MM-dd}");
        if (expiringOwners.Length == 0)
        {
            string[] allOwners = [.. certificates.Select(static certificate => certificate.Owner)];
            return CheckVerdict.Passed($"{describe(allOwners)} is valid until {date}.");
        }

        if (earliestExpiry > now)
        {
            string notice = $"{describe(expiringOwners)} expires on {date}.";
            return certificates.Any(certificate => certificate.IsNearEnd(now, FailurePeriod))
                ? CheckVerdict.Failed(notice, fix, expiringOwners)
                : CheckVerdict.Warning(notice, fix, expiringOwners);
        }

        ObservedCertificate[] validCertificates = [.. certificates.Where(certificate => certificate.NotAfter > now)];
        string[] expiredOwners =
        [
            .. certificates
                .Where(certificate => certificate.NotAfter <= now)
                .Select(static certificate => certificate.Owner),
        ];
        string detail = $"{describe(expiredOwners)} expired on {date}.";
        if (expiringOwners.Length > expiredOwners.Length)
        {
            detail += $" {CheckExpiry(now, validCertificates, describe, fix).Detail}";
        }

        return CheckVerdict.Failed(detail, fix, expiringOwners);
    }
}
