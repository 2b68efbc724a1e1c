using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace ConsulPets.Sandbox.Api.Access;

/// <summary>
/// Issues short-lived client certificates, and accepts them until they expire. They need no CA: only this API server
/// reads them.
/// </summary>
internal sealed class ClientCertificates
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<string, User> usersByCertificateHash = new();

    /// <summary>Returns a new certificate as a credential plugin prints it.</summary>
    public JsonObject Issue(string user)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=sandbox-client",
            key,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(now, now + Lifetime);
        usersByCertificateHash[certificate.GetCertHashString(HashAlgorithmName.SHA256)] = new User(user);
        return new JsonObject
        {
            ["apiVersion"] = "client.authentication.k8s.io/v1",
            ["kind"] = "ExecCredential",
            ["status"] = new JsonObject
            {
                ["clientCertificateData"] = certificate.ExportCertificatePem(),
                ["clientKeyData"] = key.ExportPkcs8PrivateKeyPem(),
                ["expirationTimestamp"] = certificate.NotAfter.ToUniversalTime(),
            },
        };
    }

    public User? Identify(X509Certificate2? certificate)
    {
        if (certificate is null || certificate.NotAfter.ToUniversalTime() <= DateTime.UtcNow)
        {
            return null;
        }

        return usersByCertificateHash.GetValueOrDefault(certificate.GetCertHashString(HashAlgorithmName.SHA256));
    }
}
