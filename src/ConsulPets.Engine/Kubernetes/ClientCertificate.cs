using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>A client's certificate with its key, and the intermediate CAs that follow it in the PEM text.</summary>
internal sealed class ClientCertificate
{
    private readonly X509Certificate2Collection chain = [];

    /// <exception cref="CryptographicException">The certificate or the key is invalid, or they do not match.</exception>
    public ClientCertificate(string certificates, string key)
    {
        chain.ImportFromPem(certificates);
        try
        {
            Leaf = ForTls(X509Certificate2.CreateFromPem(certificates, key));
        }
        catch (Exception exception) when (exception is ArgumentException or CryptographicException)
        {
            throw new CryptographicException(
                chain.Count == 0 ? "there is no certificate in PEM or DER format" : "the key is missing, has a password, or does not belong to the certificate",
                exception
            );
        }
    }

    public X509Certificate2 Leaf { get; }

    public bool IsExpired => Leaf.NotAfter < DateTime.Now;

    public static bool AreSame(ClientCertificate? one, ClientCertificate? other) => one == other || one?.Leaf.Thumbprint == other?.Leaf.Thumbprint;

    public void AddTo(SslClientAuthenticationOptions tls)
    {
        if (chain.Count > 1)
        {
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(Leaf, chain, offline: true);
        }
        else
        {
            tls.ClientCertificates = [Leaf];
        }
    }

    /// <summary>Returns a certificate whose key TLS can use on every system.</summary>
    private static X509Certificate2 ForTls(X509Certificate2 pair)
    {
        if (!OperatingSystem.IsWindows())
        {
            return pair;
        }

        // On Windows, TLS cannot use a key that exists only in memory (dotnet/runtime#23749). A PKCS 12 copy works.
        using (pair)
        {
#pragma warning disable SYSLIB0057 // The replacement needs .NET 9.
            return new X509Certificate2(pair.Export(X509ContentType.Pkcs12));
#pragma warning restore SYSLIB0057
        }
    }
}
