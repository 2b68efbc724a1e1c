using ConsulPets.Keys;

namespace ConsulPets.Diagnostics;

internal static class CertificateChecks
{
    public static CheckVerdict CheckServerCertificates(CheckSubject subject)
    {
        Reading<IReadOnlyList<ObservedCertificate>> certificates = subject.Surroundings.Certificates;
        if (
            CheckReadable(subject, certificates, "no server completed a TLS handshake with this machine") is
            { } unreadVerdict
        )
        {
            return unreadVerdict;
        }

        CheckVerdict verdict = CheckServerCertificates(subject.Observation, certificates.Value!);
        if (verdict.Result == CheckResult.Passed && subject.Surroundings.Rotations.Certificate)
        {
            return ReportUnfinishedRotation("certificate", $"Update-ConsulServerCertificate {subject.Name}");
        }

        return verdict;
    }

    public static CheckVerdict CheckServerCertificates(
        PetSetObservation set,
        IReadOnlyList<ObservedCertificate> certificates
    )
    {
        var fix = new Suggestion.Configure($"Update-ConsulServerCertificate {set.Workload.Name}");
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

        ObservedCertificate nextToExpire = certificates.MinBy(static certificate => certificate.NotAfter)!;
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
        Reading<IReadOnlyList<ObservedCertificate>> certificates = subject.Surroundings.CACertificates;
        if (CheckReadable(subject, certificates, "no CA certificate was found") is { } unreadVerdict)
        {
            return unreadVerdict;
        }

        var fix = new Suggestion.Configure($"Update-ConsulCA {subject.Name}");
        CheckVerdict verdict = CheckExpiry(
            subject.Observation.ObservedAt,
            certificates.Value!,
            static _ => "The CA certificate",
            fix
        );
        if (verdict.Result == CheckResult.Passed && subject.Surroundings.Rotations.CA)
        {
            return ReportUnfinishedRotation("CA", $"Update-ConsulCA {subject.Name}");
        }

        return verdict;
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
        IReadOnlyList<ObservedCertificate> serverCertificates = subject.Surroundings.Certificates.Value ?? [];
        if (serverCertificates.Any(IsExpired))
        {
            return CheckServerCertificates(subject);
        }

        IReadOnlyList<ObservedCertificate> caCertificates = subject.Surroundings.CACertificates.Value ?? [];
        return caCertificates.Count > 0 && caCertificates.All(IsExpired) ? CheckCA(subject) : null;

        bool IsExpired(ObservedCertificate certificate) => certificate.NotAfter <= subject.Observation.ObservedAt;
    }

    private static CheckVerdict? CheckReadable(
        CheckSubject subject,
        Reading<IReadOnlyList<ObservedCertificate>> certificates,
        string reasonIfEmpty
    )
    {
        if (subject.Observation.Pods.All(static pod => pod.TlsPort is null))
        {
            return CheckVerdict.Skipped("The servers do not use TLS.");
        }

        if (certificates.Value is [_, ..])
        {
            return null;
        }

        return certificates.Failure is null
            ? CheckVerdict.Warning($"The expiry date is unknown, because {reasonIfEmpty}.", null)
            : subject.ReportUnreadable("the certificates", certificates.Failure);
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
                .Where(certificate => certificate.NotAfter < now + ObservedCertificate.ExpiryWarningPeriod)
                .Select(static certificate => certificate.Owner),
        ];
        string date = FormattableString.Invariant($"{earliestExpiry.UtcDateTime:yyyy-MM-dd}");
        if (expiringOwners.Length == 0)
        {
            string[] allOwners = [.. certificates.Select(static certificate => certificate.Owner)];
            return CheckVerdict.Passed($"{describe(allOwners)} is valid until {date}.");
        }

        return earliestExpiry <= now
            ? CheckVerdict.Failed($"{describe(expiringOwners)} expired on {date}.", fix, expiringOwners)
            : CheckVerdict.Warning($"{describe(expiringOwners)} expires on {date}.", fix, expiringOwners);
    }
}
