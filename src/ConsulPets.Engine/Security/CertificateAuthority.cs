using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Security;

/// <summary>A CA with its key.</summary>
internal sealed class CertificateAuthority : IDisposable
{
    private const string ServerCertificate = "the certificate of the servers";
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);

    // The clocks of the issuer and of clients can differ.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);
    private readonly X509Certificate2 certificate;

    private CertificateAuthority(X509Certificate2 certificate) => this.certificate = certificate;

    public string Certificate => certificate.ExportCertificatePem() + "\n";

    public string Key
    {
        get
        {
            AsymmetricAlgorithm? key = certificate.GetECDsaPrivateKey();
            key ??= certificate.GetRSAPrivateKey();
            if (key is null)
            {
                throw new CryptographicException("The key of the CA is neither an elliptic curve key nor an RSA key.");
            }

            return ExportPem(key);
        }
    }

    /// <exception cref="ConsulPetsException">CertificateNotCreated.</exception>
    public static CertificateAuthority Create(string setName, DateTimeOffset now) =>
        WrapCryptographyErrors("the CA", () => CreateSelfSigned(setName, now));

    private static CertificateAuthority CreateSelfSigned(string setName, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // A rotation recognizes the CAs that a server trusts by their subjects.
        var request = new CertificateRequest(
            FormattableString.Invariant($"CN=Consul CA of {setName} {now.UtcDateTime:yyyy-MM-dd HH:mm:ss}"),
            key,
            HashAlgorithmName.SHA256
        );
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: true,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(
                X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign | X509KeyUsageFlags.DigitalSignature,
                critical: true
            )
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return new CertificateAuthority(request.CreateSelfSigned(now - ClockSkew, now + Lifetime));
    }

    public static CertificateAuthority Load(string certificate, string key)
    {
        try
        {
            var pair = X509Certificate2.CreateFromPem(certificate, key);
            return FindProblem(pair) is { } problem
                ? throw CreateInvalidCAError(problem, null, hasExpired: pair.NotAfter < DateTime.Now)
                : new CertificateAuthority(pair);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw CreateInvalidCAError(exception.Message.TrimEnd('.'), exception, hasExpired: false);
        }
    }

    /// <summary>
    /// Issues the certificate that all servers of a set share. Servers verify the name
    /// <c>server.&lt;datacenter&gt;.consul</c> (verify_server_hostname). Clients verify the name of a Service, or
    /// localhost in the Pod and over port-forwards.
    /// </summary>
    /// <returns>The certificate and the key as PEM.</returns>
    public (string Certificate, string Key) Issue(
        string setName,
        string namespaceName,
        string datacenter,
        DateTimeOffset now
    ) =>
        WrapCryptographyErrors(ServerCertificate, () =>
            Issue(
                new X500DistinguishedName($"CN=server.{datacenter}.consul"),
                [BuildAlternativeNames(setName, namespaceName, datacenter)],
                now
            )
        );

    /// <summary>
    /// Issues a certificate with a new key for the same names as an existing one. Its names can come from Helm values.
    /// </summary>
    /// <returns>The certificate and the key as PEM.</returns>
    public (string Certificate, string Key) Reissue(string pem, DateTimeOffset now) =>
        WrapCryptographyErrors(ServerCertificate, () =>
        {
            using var previousCertificate = X509Certificate2.CreateFromPem(pem);
            return Issue(
                previousCertificate.SubjectName,
                previousCertificate.Extensions.OfType<X509SubjectAlternativeNameExtension>(),
                now
            );
        });

    /// <summary>
    /// Returns whether a CA issued a certificate. A renewed CA can have the subject of the previous one, but has
    /// another key.
    /// </summary>
    public static bool HasIssued(X509Certificate2 ca, X509Certificate2 issuedCertificate)
    {
        ReadOnlyMemory<byte>? caKeyId = ca
            .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
            .FirstOrDefault()
            ?.SubjectKeyIdentifierBytes;
        ReadOnlyMemory<byte>? issuerKeyId = issuedCertificate
            .Extensions.OfType<X509AuthorityKeyIdentifierExtension>()
            .FirstOrDefault()
            ?.KeyIdentifier;
        if (!ca.SubjectName.RawData.AsSpan().SequenceEqual(issuedCertificate.IssuerName.RawData))
        {
            return false;
        }

        return caKeyId is null || issuerKeyId is null || caKeyId.Value.Span.SequenceEqual(issuerKeyId.Value.Span);
    }

    private (string Certificate, string Key) Issue(
        X500DistinguishedName subject,
        IEnumerable<X509Extension> names,
        DateTimeOffset now
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: false,
                hasPathLengthConstraint: false,
                0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")],
                critical: false
            )
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                certificate,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        foreach (X509Extension name in names)
        {
            request.CertificateExtensions.Add(name);
        }

        byte[] serial = RandomNumberGenerator.GetBytes(16);
        serial[0] &= 0x7f; // A serial number is positive.

        // Nothing renews the certificate, so it lasts as long as the CA.
        using X509Certificate2 issuedCertificate = Sign(request, now - ClockSkew, certificate.NotAfter, serial);
        return (issuedCertificate.ExportCertificatePem() + "\n", ExportPem(key));
    }

    public void Dispose() => certificate.Dispose();

    // .NET can only derive the signature algorithm if the CA and the server have the same type of key.
    private X509Certificate2 Sign(
        CertificateRequest request,
        DateTimeOffset notBefore,
        DateTimeOffset notAfter,
        byte[] serial
    )
    {
        DateTimeOffset validFrom = notBefore > certificate.NotBefore ? notBefore : certificate.NotBefore;
        if (certificate.GetRSAPrivateKey() is not { } rsa)
        {
            return request.Create(certificate, validFrom, notAfter, serial);
        }

        using (rsa)
        {
            return request.Create(
                certificate.SubjectName,
                X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
                validFrom,
                notAfter,
                serial
            );
        }
    }

    private static string? FindProblem(X509Certificate2 ca)
    {
        DateTime notBefore = ca.NotBefore.ToUniversalTime();
        DateTime notAfter = ca.NotAfter.ToUniversalTime();
        DateTime now = DateTime.UtcNow;
        bool isCA = ca
            .Extensions.OfType<X509BasicConstraintsExtension>()
            .Any(static constraints => constraints.CertificateAuthority);
        if (!isCA)
        {
            return "the certificate is not a CA certificate (CA:TRUE is missing)";
        }

        if (!ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any())
        {
            return "the certificate has no Subject Key Identifier";
        }

        if (now < notBefore)
        {
            return FormattableString.Invariant($"the certificate is not valid before {notBefore:u}");
        }

        return now > notAfter ? FormattableString.Invariant($"the certificate expired at {notAfter:u}") : null;
    }

    private static X509Extension BuildAlternativeNames(string setName, string namespaceName, string datacenter)
    {
        var names = new SubjectAlternativeNameBuilder();
        string[] dnsNames =
        [
            $"server.{datacenter}.consul",
            "localhost",
            .. GetServiceNames(setName, namespaceName),
            .. GetServiceNames($"{setName}-client", namespaceName),
            $"*.{setName}.{namespaceName}.svc",
        ];
        foreach (string name in dnsNames)
        {
            names.AddDnsName(name);
        }

        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.IPv6Loopback);
        return names.Build();
    }

    private static string[] GetServiceNames(string service, string namespaceName) =>
        [
            service,
            $"{service}.{namespaceName}",
            $"{service}.{namespaceName}.svc",
            $"{service}.{namespaceName}.svc.cluster.local",
        ];

    private static string ExportPem(AsymmetricAlgorithm key) => key.ExportPkcs8PrivateKeyPem() + "\n";

    private static ConsulPetsException CreateInvalidCAError(string problem, Exception? cause, bool hasExpired) =>
        new(
            ErrorId.CACertificateInvalid,
            $"Cannot use the CA: {problem}.",
            hasExpired
                ? Advice.Run("Specify a valid CA. To replace the CA of a pet set", $"Update-ConsulCA")
                : "Specify matching PEM files with -CACertificate and -CAKey. The key must not have a password.",
            "CACertificate",
            cause
        );

    // The system's own message can be as short as "Unknown error (0x80090029)".
    private static T WrapCryptographyErrors<T>(string subject, Func<T> create)
    {
        try
        {
            return create();
        }
        catch (Exception exception) when (exception is CryptographicException or PlatformNotSupportedException)
        {
            throw new ConsulPetsException(
                ErrorId.CertificateNotCreated,
                $"Cannot create {subject}, because the cryptography of this system failed: "
                    + $"{exception.Message.TrimEnd('.')}.",
                "Run the same command on a system that can create and export ECDSA P-256 keys.",
                subject,
                exception
            );
        }
    }
}
