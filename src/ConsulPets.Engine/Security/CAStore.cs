using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Security;

/// <summary>A copy of the CA certificates that servers or clients trust.</summary>
/// <param name="Version">The resource version of the Secret or ConfigMap.</param>
internal sealed record TrustedCAs(CredentialReference Reference, string Version, IReadOnlyList<string> Certificates);

/// <summary>
/// The CAs of a set, as PEM. During a rotation, there is a previous one, and until it issues certificates, a next one.
/// </summary>
/// <param name="Key">The key of the current CA. Null if the user keeps it.</param>
/// <param name="Version">The resource version of the Secret with the key.</param>
internal sealed record StoredCAs(
    string Current,
    string? Key,
    string? Next,
    string? NextKey,
    string? Previous,
    string Version,
    IReadOnlyList<TrustedCAs> Copies
)
{
    /// <summary>The certificates that clients must trust now.</summary>
    public string ForClients => string.Concat(Copies[0].Certificates);
}

/// <summary>
/// Reads and changes the CA of a set. New-ConsulPetSet stores its certificate beside the key. HashiCorp's Helm chart
/// issues certificates from the first CA that the servers trust, with the key in another Secret (hashicorp/consul-k8s,
/// control-plane/subcommand/tls-init).
/// </summary>
internal sealed class CAStore(KubernetesApi api, ObservedWorkload workload)
{
    private const string NextEntry = "next.crt";
    private const string NextKeyEntry = "next.key";
    private const string PreviousEntry = "previous.crt";

    private readonly CredentialReferences credentials = workload.Credentials;

    /// <summary>
    /// Whether the chart issues certificates from this CA too, so that its key must be in the cluster.
    /// </summary>
    public bool IsFromChart => credentials.IsCAFromChart;

    /// <summary>The file with the CAs that a server trusts.</summary>
    public string ServerFile =>
        IsFromChart ? "/consul/tls/ca/tls.crt" : $"{PetSetVolumes.SecretsFolder}/{SecretNames.CACertificateEntry}";

    private ServerSecret KeySecret => new(api, workload.Namespace, credentials.CAKey!.Name);

    // Clients learn about a new CA before the servers do.
    private IEnumerable<CredentialReference> Copies =>
        IsFromChart
            ? [credentials.CACertificate!]
            :
            [
                credentials.CACertificate!,
                credentials.ServerCertificate! with
                {
                    Key = SecretNames.CACertificateEntry,
                },
            ];

    /// <summary>Returns the CA that issues the servers' certificate.</summary>
    /// <param name="suppliedCA">The user's CA; null to use the set's own.</param>
    /// <exception cref="ConsulPetsException">
    /// CAKeyRequired, SecretsDiffer, CACertificateInvalid, KubernetesForbidden.
    /// </exception>
    public async Task<CertificateAuthority> LoadAsync(SuppliedCA? suppliedCA, CancellationToken cancellationToken)
    {
        string? key = null;
        string? certificate = null;
        if (credentials.CAKey is not null)
        {
            JsonElement secret = await KeySecret.FindAsync(cancellationToken) ?? default;
            key = SecretData.FindEntry(secret, credentials.CAKey.Key);
            certificate = SecretData.FindEntry(secret, SecretNames.CACertificateEntry);
        }
        if (certificate is null && credentials.CACertificate is { } reference)
        {
            certificate = (await ReadAsync(reference, cancellationToken)).Certificates.FirstOrDefault();
        }

        if (suppliedCA is not null)
        {
            CertificateAuthority loadedCA = CertificateAuthority.Load(suppliedCA.Certificate, suppliedCA.Key);
            if (certificate is not null && PemText.Split(certificate)[0] == loadedCA.Certificate)
            {
                return loadedCA;
            }
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The servers of '{workload.Name}' trust a different CA from the one in -CACertificate.",
                "Specify the CA that issued their current certificate.",
                workload.FullName
            );
        }

        return certificate is not null && key is not null
            ? CertificateAuthority.Load(certificate, key)
            : throw CreateKeyRequiredError("Specify the PEM files of the CA with -CACertificate and -CAKey.");
    }

    public ConsulPetsException CreateKeyRequiredError(string action) =>
        new(
            ErrorId.CAKeyRequired,
            IsFromChart
                ? $"The key of the CA of '{workload.Name}' is missing in the Secret '{KeySecret.Path}'."
                : $"'{workload.Name}' uses your own CA, and the cluster does not store its key.",
            action,
            workload.FullName
        );

    /// <summary>Throws an exception if the CA cannot be rotated.</summary>
    /// <param name="usesTls">
    /// Whether the servers use TLS. Their CA can be stored where this class cannot find it.
    /// </param>
    /// <exception cref="ConsulPetsException">TlsNotEnabled, CANotManaged, SecretIsManaged.</exception>
    public async Task CheckAsync(bool usesTls, CancellationToken cancellationToken)
    {
        string setName = workload.FullName;
        if (credentials.CACertificate is null && !usesTls)
        {
            throw new ConsulPetsException(
                ErrorId.TlsNotEnabled,
                $"'{workload.Name}' has no CA, because its servers do not use TLS.",
                "To turn on TLS, use Protect-ConsulPetSet with -Tls.",
                setName
            );
        }

        if (credentials.CAKey is null)
        {
            throw new ConsulPetsException(
                ErrorId.CANotManaged,
                $"Cannot rotate the CA of '{workload.Name}', because neither ConsulPets nor HashiCorp's "
                    + "Helm chart created it.",
                "Add the new CA to the CA certificates of the servers, issue a new server certificate, "
                    + "and then remove the previous CA.",
                setName
            );
        }

        foreach (CredentialReference copy in Copies.Append(credentials.CAKey))
        {
            JsonElement liveObject = await FindAsync(copy, cancellationToken);
            await ServerSecret.CheckManagerAsync(api, liveObject, copy.Kind, cancellationToken);
        }
    }

    public async Task<StoredCAs> ReadAsync(CancellationToken cancellationToken)
    {
        JsonElement secret = await KeySecret.FindAsync(cancellationToken) ?? default;
        var copies = new List<TrustedCAs>();
        foreach (CredentialReference copy in Copies)
        {
            copies.Add(await ReadAsync(copy, cancellationToken));
        }

        string? currentPem = IsFromChart
            ? copies[0].Certificates.FirstOrDefault()
            : PemText
                .Split(SecretData.FindEntry(secret, SecretNames.CACertificateEntry) ?? string.Empty)
                .FirstOrDefault();
        string? nextPem = SecretData.FindEntry(secret, NextEntry);
        string? previousPem = SecretData.FindEntry(secret, PreviousEntry);

        // If another client has restored the previous CA, removing it would leave none.
        if (currentPem is null || (nextPem is null && currentPem == previousPem))
        {
            CredentialReference source = IsFromChart ? credentials.CACertificate! : credentials.CAKey!;
            string path = $"{workload.Namespace}/{source.Name}";
            throw new ConsulPetsException(
                ErrorId.SecretIncomplete,
                $"The CA certificate of '{workload.Name}' is missing in the Secret '{path}'.",
                "Restore the Secret from a backup.",
                path
            );
        }

        return new StoredCAs(
            currentPem,
            SecretData.FindEntry(secret, credentials.CAKey!.Key),
            nextPem,
            SecretData.FindEntry(secret, NextKeyEntry),
            previousPem,
            secret.ResourceVersion(),
            copies
        );
    }

    /// <summary>Saves the next CA, and the current one as the previous one.</summary>
    /// <param name="key">Null if the user keeps it.</param>
    /// <returns>False if another client changed the Secret after it was read, as for all writes.</returns>
    public Task<bool> SaveAsync(
        StoredCAs storedCAs,
        string certificate,
        string? key,
        CancellationToken cancellationToken
    ) =>
        ChangeAsync(
            storedCAs,
            new()
            {
                [NextEntry] = certificate,
                [NextKeyEntry] = key,
                [PreviousEntry] = storedCAs.Current,
            },
            cancellationToken
        );

    /// <summary>Adds the next CA to one copy that lacks it.</summary>
    public Task<bool> TrustNextAsync(StoredCAs storedCAs, CancellationToken cancellationToken)
    {
        string nextPem = storedCAs.Next ?? storedCAs.Current;
        TrustedCAs copy = storedCAs.Copies.First(copy => !copy.Certificates.Contains(nextPem));
        return WriteAsync(copy, [.. copy.Certificates, nextPem], cancellationToken);
    }

    /// <summary>Makes the next CA the one that issues certificates. For the chart, this takes two writes.</summary>
    public Task<bool> PromoteAsync(StoredCAs storedCAs, CancellationToken cancellationToken)
    {
        if (IsFromChart && storedCAs.Current != storedCAs.Next)
        {
            return WriteAsync(
                storedCAs.Copies[0],
                [storedCAs.Next!, .. storedCAs.Copies[0].Certificates.Where(pem => pem != storedCAs.Next)],
                cancellationToken
            );
        }

        var data = new Dictionary<string, string?>
        {
            [credentials.CAKey!.Key] = storedCAs.NextKey,
            [NextEntry] = null,
            [NextKeyEntry] = null,
        };
        if (!IsFromChart)
        {
            data[SecretNames.CACertificateEntry] = storedCAs.Next;
        }

        return ChangeAsync(storedCAs, data, cancellationToken);
    }

    /// <summary>Removes the previous CA from one copy that contains it.</summary>
    public Task<bool> DropPreviousAsync(StoredCAs storedCAs, CancellationToken cancellationToken)
    {
        TrustedCAs copy = storedCAs.Copies.First(copy => copy.Certificates.Contains(storedCAs.Previous));
        return WriteAsync(copy, [.. copy.Certificates.Where(pem => pem != storedCAs.Previous)], cancellationToken);
    }

    /// <summary>Ends the rotation.</summary>
    public Task<bool> CompleteAsync(StoredCAs storedCAs, CancellationToken cancellationToken) =>
        ChangeAsync(storedCAs, new() { [PreviousEntry] = null }, cancellationToken);

    private Task<bool> ChangeAsync(
        StoredCAs storedCAs,
        Dictionary<string, string?> data,
        CancellationToken cancellationToken
    ) => KeySecret.TryChangeAsync(storedCAs.Version, data, cancellationToken);

    private async Task<JsonElement> FindAsync(CredentialReference reference, CancellationToken cancellationToken)
    {
        KubernetesResource resource = IsSecret(reference) ? KubernetesResource.Secrets : KubernetesResource.ConfigMaps;
        return await api.FindAsync(resource, workload.Namespace, reference.Name, cancellationToken) ?? default;
    }

    private async Task<TrustedCAs> ReadAsync(CredentialReference copy, CancellationToken cancellationToken)
    {
        JsonElement liveObject = await FindAsync(copy, cancellationToken);
        string? text = IsSecret(copy)
            ? SecretData.FindEntry(liveObject, copy.Key)
            : liveObject.TextOrNull("data", copy.Key);
        return new TrustedCAs(
            copy,
            liveObject.TextOrNull("metadata", "resourceVersion") ?? string.Empty,
            PemText.Split(text ?? string.Empty)
        );
    }

    private Task<bool> WriteAsync(
        TrustedCAs copy,
        IEnumerable<string> certificates,
        CancellationToken cancellationToken
    )
    {
        string text = string.Concat(certificates);
        if (IsSecret(copy.Reference))
        {
            var secret = new ServerSecret(api, workload.Namespace, copy.Reference.Name);
            var data = new Dictionary<string, string?> { [copy.Reference.Key] = text };
            return secret.TryChangeAsync(copy.Version, data, cancellationToken);
        }

        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = copy.Version },
            ["data"] = new JsonObject { [copy.Reference.Key] = text },
        };
        return api.TryMergeAsync(
            KubernetesResource.ConfigMaps,
            workload.Namespace,
            copy.Reference.Name,
            patch,
            cancellationToken
        );
    }

    private static bool IsSecret(CredentialReference reference) => reference.Kind == KubernetesResource.Secrets.Kind;
}
