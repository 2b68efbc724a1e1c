using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Fakes;

/// <summary>A CA in memory.</summary>
public sealed class FakeCA : IDisposable
{
    private readonly X509Certificate2 ca;

    public FakeCA(string name = "fake-ca", bool isIntermediate = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = CreateCARequest(name, key);
        if (isIntermediate)
        {
            using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using X509Certificate2 root = CreateCARequest("fake-root", rootKey)
                .CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-4), DateTimeOffset.UtcNow.AddYears(4));
            using X509Certificate2 certificate = request.Create(
                root,
                DateTimeOffset.UtcNow.AddYears(-3),
                DateTimeOffset.UtcNow.AddYears(3),
                [1]
            );
            ca = certificate.CopyWithPrivateKey(key);
        }
        else
        {
            ca = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-3), DateTimeOffset.UtcNow.AddYears(3));
        }
    }

    public string Pem => ca.ExportCertificatePem();

    public X509Certificate2 IssueServerCertificate(FakeServerCertificate kind)
    {
        var names = new SubjectAlternativeNameBuilder();
        if (kind == FakeServerCertificate.WrongHost)
        {
            names.AddDnsName("elsewhere.example");
        }
        else
        {
            names.AddDnsName("localhost");
            names.AddIpAddress(IPAddress.Loopback);
        }

        X509Certificate2 certificate = Issue(
            kind == FakeServerCertificate.WrongHost ? "CN=elsewhere.example" : "CN=fake-apiserver",
            "1.3.6.1.5.5.7.3.1",
            names,
            kind == FakeServerCertificate.Expired
        );
        if (OperatingSystem.IsLinux())
        {
            return certificate;
        }

        // TLS on Windows does not accept a key that exists in memory only (dotnet/runtime#23749). The conversion takes
        // longer than most tests.
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(
                certificate.Export(X509ContentType.Pkcs12),
                null,
                X509KeyStorageFlags.Exportable
            );
        }
    }

    public X509Certificate2 IssueClientCertificate(string user, bool isExpired) =>
        Issue($"CN={user}", "1.3.6.1.5.5.7.3.2", null, isExpired);

    /// <summary>Returns whether this CA issued a certificate, even if it has expired.</summary>
    public bool HasIssued(X509Certificate2 certificate) =>
        certificate.IssuerName.RawData.AsSpan().SequenceEqual(ca.SubjectName.RawData);

    public void Dispose() => ca.Dispose();

    private static CertificateRequest CreateCARequest(string name, ECDsa key)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private X509Certificate2 Issue(string subject, string usage, SubjectAlternativeNameBuilder? names, bool isExpired)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                ca,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        if (names is not null)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        DateTimeOffset notAfter = isExpired ? DateTimeOffset.UtcNow.AddDays(-1) : DateTimeOffset.UtcNow.AddYears(1);
        using X509Certificate2 certificate = request.Create(
            ca,
            DateTimeOffset.UtcNow.AddYears(-2),
            notAfter,
            Guid.NewGuid().ToByteArray()
        );
        return certificate.CopyWithPrivateKey(key);
    }
}
