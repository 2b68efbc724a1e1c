using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>
/// A server's certificate is not trusted. The validation throws it, so that every call that waits for the connection
/// gets the reason.
/// </summary>
internal sealed class CertificateNotTrustedException(string message) : AuthenticationException(message)
{
    /// <summary>Finds this exception among the causes of another one.</summary>
    public static CertificateNotTrustedException? FindIn(Exception? exception) =>
        exception switch
        {
            null => null,
            CertificateNotTrustedException error => error,
            _ => FindIn(exception.InnerException),
        };
}

internal static class CertificateValidation
{
    /// <summary>
    /// Sets which CAs to trust. As in kubectl and consul, an intermediate CA is sufficient, while .NET alone requires
    /// the root.
    /// </summary>
    /// <param name="caCertificates">The CAs; null or empty for those of the system.</param>
    /// <param name="skipVerification">Whether to accept any certificate.</param>
    public static void Configure(
        SslClientAuthenticationOptions tls,
        X509Certificate2Collection? caCertificates,
        bool skipVerification
    )
    {
        if (caCertificates is { Count: > 0 })
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(caCertificates);
        }

        tls.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            if (caCertificates is { Count: > 0 } && sender is SslStream stream && certificate is X509Certificate2 leaf)
            {
                errors = RemoveFalseMismatch(errors, leaf, stream.TargetHostName);
            }

            if (
                errors == SslPolicyErrors.None
                || skipVerification
                || (errors == SslPolicyErrors.RemoteCertificateChainErrors && EndsInTrustedCA(caCertificates, chain))
            )
            {
                return true;
            }

            string chainProblems = string.Join(
                ", ",
                chain?.ChainStatus.Select(static status => status.Status.ToString()).Distinct() ?? []
            );
            string details = chainProblems.Length > 0 ? $" ({chainProblems})" : string.Empty;
            throw new CertificateNotTrustedException(
                $"{errors}{details}, "
                    + $"subject {certificate?.Subject}, valid until {certificate?.GetExpirationDateString()}"
            );
        };
    }

    /// <summary>
    /// Returns the errors without a name mismatch if the certificate has the name. On macOS, .NET reports each
    /// violation of Apple's rules as a mismatch (dotnet/runtime#666), such as a lifetime of more than 825 days.
    /// </summary>
    public static SslPolicyErrors RemoveFalseMismatch(SslPolicyErrors errors, X509Certificate2 certificate, string host)
    {
        bool isFalseMismatch =
            errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && certificate.MatchesHostname(host, allowCommonName: false);
        return isFalseMismatch ? errors & ~SslPolicyErrors.RemoteCertificateNameMismatch : errors;
    }

    // The missing root must be the only problem.
    private static bool EndsInTrustedCA(X509Certificate2Collection? caCertificates, X509Chain? chain)
    {
        if (caCertificates is null || chain is null || chain.ChainElements.Count == 0)
        {
            return false;
        }

        X509Certificate2 topCertificate = chain.ChainElements[^1].Certificate;
        bool lacksOnlyRoot = chain.ChainStatus.All(static status => status.Status == X509ChainStatusFlags.PartialChain);
        return lacksOnlyRoot
            && caCertificates.Any(ca => ca.RawDataMemory.Span.SequenceEqual(topCertificate.RawDataMemory.Span));
    }
}
