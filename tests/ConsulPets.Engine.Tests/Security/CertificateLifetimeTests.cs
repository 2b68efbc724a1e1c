using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ConsulPets.Engine.Security;

namespace ConsulPets.Engine.Tests.Security;

public sealed class CertificateLifetimeTests
{
    [Fact]
    public void New_and_renewed_certificates_last_as_long_as_their_CA()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using var issuer = CertificateAuthority.Create("consul", now);
        string first = issuer.Issue("consul", "default", "dc1", now).Certificate;
        string renewed = issuer.Reissue(first, now.AddYears(1)).Certificate;

        using var ca = X509Certificate2.CreateFromPem(issuer.Certificate);
        foreach (string pem in (string[])[first, renewed])
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            Assert.Equal(ca.NotAfter, certificate.NotAfter);
        }
    }

    [Theory]
    [InlineData("server.dc1.consul", true)]
    [InlineData("127.0.0.1", true)]
    [InlineData("server.dc2.consul", false)]
    [InlineData("", false)]
    public void Mismatch_that_macOS_reports_for_a_long_lifetime_counts_only_if_the_name_differs(
        string host,
        bool hasName
    )
    {
        const SslPolicyErrors ChainErrors = SslPolicyErrors.RemoteCertificateChainErrors;
        const SslPolicyErrors Reported = ChainErrors | SslPolicyErrors.RemoteCertificateNameMismatch;
        using var issuer = CertificateAuthority.Create("consul", DateTimeOffset.UtcNow);
        string pem = issuer.Issue("consul", "default", "dc1", DateTimeOffset.UtcNow).Certificate;
        using var certificate = X509Certificate2.CreateFromPem(pem);

        SslPolicyErrors errors = CertificateValidation.RemoveFalseMismatch(Reported, certificate, host);

        Assert.Equal(hasName ? ChainErrors : Reported, errors);
    }
}
