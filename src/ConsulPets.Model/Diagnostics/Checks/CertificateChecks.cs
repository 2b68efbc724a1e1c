using ConsulPets.Keys;

namespace ConsulPets.Diagnostics;

internal static class CertificateChecks
{
    public static CheckVerdict Servers(CheckSubject subject) =>
        Unread(subject, subject.Surroundings.Certificates, "no server completed a TLS handshake with this machine")
        ?? Servers(subject.Observation, subject.Surroundings.Certificates.Value!) switch
        {
            { Result: CheckResult.Passed } when subject.Surroundings.Rotations.Certificate => Unfinished(
                "certificate",
                $"Update-ConsulServerCertificate {subject.Name}"
            ),
            var verdict => verdict,
        };

    public static CheckVerdict Servers(PetSetObservation set, IReadOnlyList<ObservedCertificate> certificates)
    {
        var fix = new Suggestion.Configure($"Update-ConsulServerCertificate {set.Workload.Name}");
        CheckVerdict verdict = Expiry(
            set.Taken,
            certificates,
            static owners => $"The certificate of {Phrases.List(owners)}",
            fix
        );
        ObservedCertificate first = certificates.MinBy(static certificate => certificate.NotAfter)!;
        return verdict.Result == CheckResult.Passed ? verdict
            : CertificatePlanner.WhoRenews(set.Workload, first) is { } manual
                ? verdict with
                {
                    Detail = $"{verdict.Detail} {manual}",
                    Fix = null,
                }
            : first.IsRenewed
                ? verdict with
                {
                    Detail =
                        $"{verdict.Detail} The Secret has a newer certificate, which Consul uses only after a reload.",
                }
            : verdict;
    }

    public static CheckVerdict CA(CheckSubject subject) =>
        Unread(subject, subject.Surroundings.CACertificates, "no CA certificate was found")
        ?? Expiry(
            subject.Observation.Taken,
            subject.Surroundings.CACertificates.Value!,
            static _ => "The CA certificate",
            new Suggestion.Configure($"Update-ConsulCA {subject.Name}")
        ) switch
        {
            { Result: CheckResult.Passed } when subject.Surroundings.Rotations.CA => Unfinished(
                "CA",
                $"Update-ConsulCA {subject.Name}"
            ),
            var verdict => verdict,
        };

    /// <summary>Returns the result for a rotation that has started.</summary>
    public static CheckVerdict Unfinished(string what, ShellCommand command) =>
        CheckVerdict.Warning(
            $"A rotation is in progress, or was interrupted. The previous {what} can still be in use.",
            new Suggestion.Configure(command)
        );

    /// <summary>
    /// Returns the result for an expired certificate. Servers then refuse new connections to each other, and cannot
    /// elect a leader.
    /// </summary>
    public static CheckVerdict? Expired(CheckSubject subject)
    {
        DateTimeOffset now = subject.Observation.Taken;
        return subject.Surroundings.Certificates.Value?.Any(certificate => certificate.NotAfter <= now) == true
                ? Servers(subject)
            : subject.Surroundings.CACertificates.Value is [_, ..] authorities
            && authorities.All(certificate => certificate.NotAfter <= now)
                ? CA(subject)
            : null;
    }

    private static CheckVerdict? Unread(
        CheckSubject subject,
        Fact<IReadOnlyList<ObservedCertificate>> found,
        string whyNone
    ) =>
        subject.Observation.Pods.All(static pod => pod.TlsPort is null)
            ? CheckVerdict.Skipped("The servers do not use TLS.")
        : found.Value is [_, ..] ? null
        : found.Failure is null ? CheckVerdict.Warning($"The expiry date is unknown, because {whyNone}.", null)
        : subject.Unreadable("the certificates", found.Failure);

    private static CheckVerdict Expiry(
        DateTimeOffset now,
        IReadOnlyList<ObservedCertificate> certificates,
        Func<IReadOnlyList<string>, string> describe,
        Suggestion fix
    )
    {
        DateTimeOffset first = certificates.Min(static certificate => certificate.NotAfter);
        string[] owners =
        [
            .. certificates
                .Where(certificate => certificate.NotAfter < now + ObservedCertificate.Notice)
                .Select(static certificate => certificate.Owner),
        ];
        string date = FormattableString.Invariant($"{first.UtcDateTime:yyyy-MM-dd}");
        return owners switch
        {
            [] => CheckVerdict.Passed(
                $"{describe([.. certificates.Select(static certificate => certificate.Owner)])} is valid until {date}."
            ),
            _ when first <= now => CheckVerdict.Failed($"{describe(owners)} expired on {date}.", fix, owners),
            _ => CheckVerdict.Warning($"{describe(owners)} expires on {date}.", fix, owners),
        };
    }
}
