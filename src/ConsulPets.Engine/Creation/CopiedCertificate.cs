using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Creation;

/// <summary>
/// The servers' certificate in an export. It names the Services of the original set, and a rotation would keep these
/// names.
/// </summary>
internal sealed class CopiedCertificate(ClusterConnection cluster, PreparedManifest manifest)
{
    private readonly string set = manifest.Specification.Name;
    private readonly string place = manifest.Specification.Namespace;

    private string Host => $"{set}-client.{place}.svc";

    /// <summary>Replaces the certificate in the manifest if the set gets another name or namespace.</summary>
    /// <param name="ca">The user's own CA. Null for the one in the manifest.</param>
    /// <param name="isRunning">Whether the set exists and has data.</param>
    public async Task AdjustAsync(SuppliedCA? ca, bool isRunning, CancellationToken cancellationToken)
    {
        string name = SecretNames.ServerSecrets(set);
        JsonObject? secret = Find(name);
        using X509Certificate2? copied = secret is null ? null : CertificateOf(PreparedManifest.Element(secret));
        if (copied?.Subject.Split('.') is not ["CN=server", var datacenter, "consul"] || copied.MatchesHostname(Host))
        {
            return;
        }

        // A second run must not differ from the first.
        JsonElement live = await cluster.Api.FindAsync(KubernetesResource.Secrets, place, name, cancellationToken)
            ?? default;
        using X509Certificate2? stored = CertificateOf(live);
        if (stored?.Issuer == copied.Issuer && (isRunning || stored.MatchesHostname(Host)))
        {
            Replace(
                secret!,
                (SecretData.Entry(live, SecretNames.CertificateEntry), SecretData.Entry(live, SecretNames.KeyEntry))
            );
            return;
        }

        if ((ca ?? ExportedCA()) is not { } found)
        {
            cluster.OnWarning?.Invoke(
                $"The certificate in the Secret '{name}' is not valid for '{Host}', so clients that use this "
                    + "name reject it. To get a new certificate, create the set with -CACertificate and -CAKey."
            );
            return;
        }

        using var issuer = CertificateAuthority.Load(found.Certificate, found.Key);
        using var trusted = X509Certificate2.CreateFromPem(issuer.Certificate);
        if (!CertificateAuthority.HasIssued(trusted, copied))
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The certificate in the manifest's Secret '{name}' is from another CA.",
                "Specify the CA that issued it with -CACertificate and -CAKey. "
                    + "If a rotation of the CA is unfinished, finish it and export the set again.",
                name
            );
        }

        cluster.OnDetail?.Invoke($"the servers get a new certificate for {Host}");
        Replace(secret!, issuer.Issue(set, place, datacenter, cluster.Clock.GetUtcNow()));
    }

    private static void Replace(JsonObject secret, (string? Certificate, string? Key) pair)
    {
        foreach (
            (string entry, JsonNode? value) in SecretData.Encode([
                new(SecretNames.CertificateEntry, pair.Certificate),
                new(SecretNames.KeyEntry, pair.Key),
            ])
        )
        {
            secret["data"]![entry] = value?.DeepClone();
        }
    }

    private static X509Certificate2? CertificateOf(JsonElement secret)
    {
        try
        {
            return SecretData.Entry(secret, SecretNames.CertificateEntry) is { } pem
                ? X509Certificate2.CreateFromPem(pem)
                : null;
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            // The API server or Consul reports a damaged entry.
            return null;
        }
    }

    private SuppliedCA? ExportedCA()
    {
        JsonElement secret = PreparedManifest.Element(
            Find(SecretNames.CA(set)) ?? Find(SecretNames.FirstCA(set)) ?? []
        );
        return
            SecretData.Entry(secret, SecretNames.CACertificateEntry) is { } certificate
            && SecretData.Entry(secret, SecretNames.CAKeyEntry) is { } key
            ? new(certificate, key)
            : null;
    }

    private JsonObject? Find(string name) =>
        manifest.Objects.FirstOrDefault(item =>
            PreparedManifest.KindOf(item) == "Secret" && PreparedManifest.NameOf(item) == name
        );
}
