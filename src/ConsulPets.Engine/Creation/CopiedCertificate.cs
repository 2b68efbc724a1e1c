using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// The servers' certificate in an export. It names the Services of the original set, and a rotation would keep these
/// names.
/// </summary>
internal sealed class CopiedCertificate(ClusterConnection cluster, PreparedManifest manifest)
{
    private readonly string setName = manifest.Specification.Name;
    private readonly string namespaceName = manifest.Specification.Namespace;

    private string Host => $"{setName}-client.{namespaceName}.svc";

    /// <summary>Replaces the certificate in the manifest if the set gets another name or namespace.</summary>
    /// <param name="ca">The user's own CA. Null for the one in the manifest.</param>
    /// <param name="isRunning">Whether the set exists and has data.</param>
    public async Task AdjustAsync(SuppliedCA? ca, bool isRunning, CancellationToken cancellationToken)
    {
        string name = SecretNames.ServerSecrets(setName);
        JsonObject? secret = FindSecret(name);
        using X509Certificate2? copiedCertificate = secret is null
            ? null
            : ReadCertificate(PreparedManifest.ToElement(secret));
        if (
            copiedCertificate?.Subject.Split('.') is not ["CN=server", var datacenter, "consul"]
            || copiedCertificate.MatchesHostname(Host)
        )
        {
            return;
        }

        // A second run must not differ from the first.
        JsonElement liveSecret = await cluster.Api.FindAsync(
            KubernetesResource.Secrets,
            namespaceName,
            name,
            cancellationToken
        ) ?? default;
        using X509Certificate2? liveCertificate = ReadCertificate(liveSecret);
        if (
            liveCertificate is not null
            && liveCertificate.Issuer == copiedCertificate.Issuer
            && (isRunning || liveCertificate.MatchesHostname(Host))
        )
        {
            ReplaceCertificate(
                secret!,
                (
                    SecretData.FindEntry(liveSecret, SecretNames.CertificateEntry),
                    SecretData.FindEntry(liveSecret, SecretNames.KeyEntry)
                )
            );
            return;
        }

        ca ??= FindExportedCA();
        if (ca is null)
        {
            cluster.OnWarning?.Invoke(
                $"The certificate in the Secret '{name}' is not valid for '{Host}', so clients that use this "
                    + "name reject it. To get a new certificate, create the set with -CACertificate and -CAKey."
            );
            return;
        }

        using var issuer = CertificateAuthority.Load(ca.Certificate, ca.Key);
        using var caCertificate = X509Certificate2.CreateFromPem(issuer.Certificate);
        if (!CertificateAuthority.HasIssued(caCertificate, copiedCertificate))
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The certificate in the manifest's Secret '{name}' is from another CA.",
                "Specify the CA that issued it with -CACertificate and -CAKey. "
                    + "If a rotation of the CA is unfinished, finish it and export the set again.",
                name
            );
        }

        cluster.OnVerbose?.Invoke($"the servers get a new certificate for {Host}");
        ReplaceCertificate(secret!, issuer.Issue(setName, namespaceName, datacenter, cluster.Clock.GetUtcNow()));
    }

    private static void ReplaceCertificate(JsonObject secret, (string? Certificate, string? Key) pair)
    {
        JsonObject entries = SecretData.Encode([
            new(SecretNames.CertificateEntry, pair.Certificate),
            new(SecretNames.KeyEntry, pair.Key),
        ]);
        foreach ((string entry, JsonNode? value) in entries)
        {
            secret["data"]![entry] = value?.DeepClone();
        }
    }

    private static X509Certificate2? ReadCertificate(JsonElement secret)
    {
        try
        {
            return SecretData.FindEntry(secret, SecretNames.CertificateEntry) is { } pem
                ? X509Certificate2.CreateFromPem(pem)
                : null;
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            // The API server or Consul reports a damaged entry.
            return null;
        }
    }

    private SuppliedCA? FindExportedCA()
    {
        JsonElement secret = PreparedManifest.ToElement(
            FindSecret(SecretNames.CA(setName)) ?? FindSecret(SecretNames.LegacyCA(setName)) ?? []
        );
        string? certificate = SecretData.FindEntry(secret, SecretNames.CACertificateEntry);
        if (certificate is null)
        {
            return null;
        }

        string? key = SecretData.FindEntry(secret, SecretNames.CAKeyEntry);
        return key is null ? null : new SuppliedCA(certificate, key);
    }

    private JsonObject? FindSecret(string name) =>
        manifest.Objects.FirstOrDefault(item =>
            PreparedManifest.GetKind(item) == "Secret" && PreparedManifest.GetName(item) == name
        );
}
