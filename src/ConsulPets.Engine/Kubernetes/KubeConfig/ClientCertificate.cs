using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>A client's certificate with its key, and the intermediate CAs that follow it in the PEM text.</summary>
internal sealed class ClientCertificate
{
    // The upper half of the HRESULT of an error that .NET itself finds.
    private const int RuntimeErrors = 0x8013;

    private readonly X509Certificate2Collection chain = [];

    /// <exception cref="CryptographicException">
    /// The certificate or the key is invalid, or they do not match.
    /// </exception>
    public ClientCertificate(string certificates, string key)
    {
        chain.ImportFromPem(certificates);
        try
        {
            Leaf = X509Certificate2.CreateFromPem(certificates, key);
        }
        catch (Exception exception) when (exception is ArgumentException or CryptographicException)
        {
            if (chain.Count == 0)
            {
                throw new CryptographicException("there is no certificate in PEM or DER format", exception);
            }

            bool isFromSystem = exception is CryptographicException && (exception.HResult >>> 16) != RuntimeErrors;
            string problem = isFromSystem
                ? $"the system cannot load the key: {exception.Message.TrimEnd('.')}"
                : "the key is missing, has a password, or does not belong to the certificate";
            throw new CryptographicException(problem, exception);
        }

        if (OperatingSystem.IsWindows())
        {
            Leaf = StoredKeys.Store(Leaf);
        }
    }

    public X509Certificate2 Leaf { get; }

    public bool IsExpired => Leaf.NotAfter < DateTime.Now;

    public static bool AreSame(ClientCertificate? certificate, ClientCertificate? other) =>
        certificate == other || certificate?.Leaf.Thumbprint == other?.Leaf.Thumbprint;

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
}
