using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Security;

/// <param name="Pem">The certificate without its key.</param>
/// <param name="IsRotating">Whether a rotation is in progress.</param>
/// <param name="Version">The resource version of the Secret.</param>
/// <param name="Manager">The other tool that writes the Secret. Null if there is none.</param>
internal sealed record StoredCertificate(
    string Pem,
    string SerialNumber,
    bool IsRotating,
    string Version,
    DateTimeOffset NotAfter,
    string? Manager
);

/// <summary>
/// The servers' certificate in the Secret that they mount. During a rotation, the Secret has an annotation.
/// </summary>
internal sealed class CertificateSecret(KubernetesApi api, ObservedWorkload workload)
{
    private const string RotationAnnotation = "consulpets.io/certificate-rotation";

    private const string LegacyRotationAnnotation = "consulpets.io/certificate-turning";

    private readonly CredentialReference? reference = workload.Credentials.ServerCertificate;
    private readonly ServerSecret secret = new(
        api,
        workload.Namespace,
        workload.Credentials.ServerCertificate?.Name ?? string.Empty
    );

    /// <exception cref="ConsulPetsException">CertificateNotManaged, KubernetesForbidden.</exception>
    public async Task<StoredCertificate> ReadAsync(CancellationToken cancellationToken)
    {
        JsonElement liveSecret = reference is null ? default : await secret.FindAsync(cancellationToken) ?? default;
        string? pem = SecretData.FindEntry(liveSecret, SecretNames.CertificateEntry);
        using X509Certificate2? certificate = pem is null ? null : TryParse(pem);
        if (pem is null || certificate is null)
        {
            string reason = reference is null
                ? "its servers do not read a certificate from a Secret."
                : $"the Secret '{secret.Path}' does not contain a valid certificate.";
            throw new ConsulPetsException(
                ErrorId.CertificateNotManaged,
                $"Cannot find the certificate of '{workload.Name}', because {reason}",
                "If the certificate is stored elsewhere, replace it there. "
                    + "To turn on TLS, use Protect-ConsulPetSet with -Tls.",
                workload.FullName
            );
        }

        bool isRotating = liveSecret
            .Annotations()
            .Keys.Any(static name => name is RotationAnnotation or LegacyRotationAnnotation);
        return new StoredCertificate(
            pem,
            certificate.SerialNumber,
            isRotating,
            liveSecret.ResourceVersion(),
            certificate.NotAfter,
            ManagingTool.Identify(liveSecret)?.Name
        );
    }

    /// <exception cref="ConsulPetsException">SecretIsManaged.</exception>
    public Task CheckManagerAsync(CancellationToken cancellationToken) => secret.CheckManagerAsync(cancellationToken);

    /// <summary>Replaces the certificate and starts the rotation.</summary>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public Task<bool> ReplaceAsync(
        string certificate,
        string key,
        string version,
        CancellationToken cancellationToken
    ) =>
        secret.TryChangeAsync(
            version,
            new Dictionary<string, string?>
            {
                [SecretNames.CertificateEntry] = certificate,
                [SecretNames.KeyEntry] = key,
            },
            cancellationToken,
            new JsonObject { [RotationAnnotation] = "true" }
        );

    /// <summary>Ends the rotation.</summary>
    /// <returns>False if another client changed the Secret after it was read.</returns>
    public Task<bool> FinishAsync(string version, CancellationToken cancellationToken) =>
        secret.TryChangeAsync(
            version,
            new Dictionary<string, string?>(),
            cancellationToken,
            new JsonObject { [RotationAnnotation] = null, [LegacyRotationAnnotation] = null }
        );

    private static X509Certificate2? TryParse(string pem)
    {
        try
        {
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
