using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Consul;

/// <summary>How an agent's certificate is verified, and which client certificate is sent.</summary>
internal sealed record ConsulTls
{
    /// <summary>Trusts the system's CAs and sends no client certificate.</summary>
    public static readonly ConsulTls None = new();

    /// <summary>A PEM or DER file of CA certificates to trust instead of the system's.</summary>
    public string? CAFile { get; init; }

    /// <summary>A folder of PEM or DER files of CA certificates.</summary>
    public string? CAFolder { get; init; }

    /// <summary>The set's own CA certificates, in PEM. They count if the user specified no file.</summary>
    public string? CACertificates { get; init; }

    public string? CertificateFile { get; init; }

    /// <summary>The client certificate's key file; null if the certificate's file contains the key.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The name that the server's certificate must contain; null for the host name of the address.</summary>
    public string? ServerName { get; init; }

    public bool SkipVerification { get; init; }

    /// <summary>Whether the user specified CA certificates.</summary>
    public bool HasCA => CAFile is not null || CAFolder is not null;

    public static ConsulTls FromEnvironment() =>
        new()
        {
            CAFile = ConsulEnvironment.GetPath("CONSUL_CACERT"),
            CAFolder = ConsulEnvironment.GetPath("CONSUL_CAPATH"),
            CertificateFile = ConsulEnvironment.GetPath("CONSUL_CLIENT_CERT"),
            KeyFile = ConsulEnvironment.GetPath("CONSUL_CLIENT_KEY"),
            ServerName = ConsulEnvironment.GetString("CONSUL_TLS_SERVER_NAME"),
            SkipVerification = ConsulEnvironment.GetBoolean("CONSUL_HTTP_SSL_VERIFY") is false,
        };

    public SslClientAuthenticationOptions CreateOptions()
    {
        var options = new SslClientAuthenticationOptions();
        string file = CAFile ?? CAFolder ?? CertificateFile ?? string.Empty;
        try
        {
            CertificateValidation.Configure(options, LoadTrustedCertificates(), SkipVerification);
            if (CertificateFile is not null)
            {
                file = CertificateFile;
                var certificate = new ClientCertificate(ReadPem(CertificateFile), ReadPem(KeyFile ?? CertificateFile));
                certificate.AddTo(options);
            }
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw CreateFileError(file, exception);
        }

        return options;
    }

    public static ConsulPetsException CreateNotTrustedError(string name, CertificateNotTrustedException cause) =>
        new(
            ErrorId.ConsulCertificateNotTrusted,
            $"The certificate of Consul on '{name}' is not trusted: {cause.Message}.",
            "Specify the CA certificate with Connect-ConsulPetSet -CACertificate or CONSUL_CACERT. "
                + "If the name differs, set CONSUL_TLS_SERVER_NAME.",
            name,
            cause
        );

    private static string ReadPem(string file)
    {
        try
        {
            return PemText.Read(file);
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw CreateFileError(file, exception);
        }
    }

    private static ConsulPetsException CreateFileError(string file, Exception exception) =>
        new(
            ErrorId.TlsFileUnreadable,
            $"Cannot use the certificates in '{file}': {exception.Message.TrimEnd('.')}.",
            "Specify readable PEM or DER files with -CACertificate and -ClientCertificate. "
                + "The variables CONSUL_CACERT, CONSUL_CAPATH, CONSUL_CLIENT_CERT, "
                + "and CONSUL_CLIENT_KEY work too.",
            file,
            exception
        )
        {
            EndsCommand = true,
        };

    private X509Certificate2Collection LoadTrustedCertificates()
    {
        var certificates = new X509Certificate2Collection();
        if (CAFile is not null)
        {
            certificates.ImportFromPem(ReadPem(CAFile));
        }
        else if (CAFolder is not null)
        {
            foreach (string file in Directory.EnumerateFiles(CAFolder).Order(StringComparer.Ordinal))
            {
                try
                {
                    certificates.ImportFromPem(ReadPem(file));
                }
                catch (ConsulPetsException exception) when (exception.InnerException is InvalidTextException)
                {
                    // Such a folder can also contain other files, for example the key store of Java.
                }
            }
        }
        else if (CACertificates is not null)
        {
            certificates.ImportFromPem(CACertificates);
        }

        // An empty collection would mean the system's CAs, which the user did not choose.
        if (HasCA && certificates.Count == 0)
        {
            throw new CryptographicException("the file contains no certificate in PEM or DER format");
        }

        return certificates;
    }
}
