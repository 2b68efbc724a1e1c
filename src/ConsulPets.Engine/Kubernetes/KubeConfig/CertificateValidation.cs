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
    public static CertificateNotTrustedException? In(Exception? exception) =>
        exception is null ? null : exception as CertificateNotTrustedException ?? In(exception.InnerException);
}

internal static class CertificateValidation
{
    /// <summary>
    /// Sets which CAs to trust. As in kubectl and consul, an intermediate CA is sufficient, while .NET alone requires
    /// the root.
    /// </summary>
    /// <param name="authorities">The CAs; null or empty for those of the system.</param>
    /// <param name="skip">Whether to accept any certificate.</param>
    public static void Set(SslClientAuthenticationOptions tls, X509Certificate2Collection? authorities, bool skip)
    {
        if (authorities is { Count: > 0 })
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }

        tls.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            if (
                errors == SslPolicyErrors.None
                || skip
                || (errors == SslPolicyErrors.RemoteCertificateChainErrors && EndsIn(authorities, chain))
            )
            {
                return true;
            }

            string chainProblems = string.Join(
                ", ",
                chain?.ChainStatus.Select(static status => status.Status.ToString()).Distinct() ?? []
            );
            throw new CertificateNotTrustedException(
                $"{errors}{(chainProblems.Length > 0 ? $" ({chainProblems})" : string.Empty)}, "
                    + $"subject {certificate?.Subject}, valid until {certificate?.GetExpirationDateString()}"
            );
        };
    }

    // The missing root must be the only problem.
    private static bool EndsIn(X509Certificate2Collection? authorities, X509Chain? chain) =>
        authorities is not null
        && chain is { ChainElements: [.., { Certificate: { } last }] }
        && chain.ChainStatus.All(static status => status.Status == X509ChainStatusFlags.PartialChain)
        && authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(last.RawDataMemory.Span));
}
