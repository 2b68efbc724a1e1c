using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Security;

/// <summary>The user's own CA. Its key is not stored in the cluster.</summary>
internal sealed record SuppliedCA(string Certificate, string Key);

/// <summary>
/// Creates the Secrets of a new set. Existing ones stay as they are, so that an interrupted command can continue, and
/// so that a new set can use the volumes of an earlier one. The servers read the token from their configuration, so it
/// is stored before any server uses it.
/// </summary>
internal sealed class PetSetSecrets(KubernetesApi api)
{
    /// <summary>Receives the name of each created Secret, for example <c>Secret consul-token</c>.</summary>
    public Action<string>? OnWritten { get; init; }

    public SharedSecrets SharedSecrets { get; init; } = new();

    /// <summary>
    /// Returns the names of the existing Secrets. They belong to a running set, to an interrupted run, or to the
    /// volumes of an earlier set.
    /// </summary>
    /// <param name="ca">The CA that the user specified. Null for none.</param>
    /// <param name="replacesSecrets">Whether the Secrets are deleted, so that they do not have to fit.</param>
    /// <exception cref="ConsulPetsException">SecretsDiffer, SecretNotManaged, and others.</exception>
    public async Task<IReadOnlyList<string>> FindAsync(
        PetSetSpecification specification,
        SuppliedCA? ca,
        bool replacesSecrets,
        CancellationToken cancellationToken
    )
    {
        if (!specification.Security.HasAnyFeature)
        {
            return [];
        }

        var existingNames = new List<string>();
        foreach (string name in SecretNames.GetAll(specification.Name))
        {
            if (await FindAsync(specification.Namespace, name, cancellationToken) is not null)
            {
                existingNames.Add(name);
            }
        }

        if (replacesSecrets)
        {
            return existingNames;
        }

        if (specification.Security.Tls)
        {
            await CheckTrustAsync(specification, ca, cancellationToken);
        }

        if (ca is not null)
        {
            CertificateAuthority.Load(ca.Certificate, ca.Key).Dispose();
            await CheckSuppliedCAAsync(specification, ca, cancellationToken);
        }

        return existingNames;
    }

    // The set can have another CA than the user specified.
    private async Task CheckSuppliedCAAsync(
        PetSetSpecification specification,
        SuppliedCA ca,
        CancellationToken cancellationToken
    )
    {
        string name = SecretNames.CA(specification.Name);
        if (await FindCAAsync(specification, cancellationToken) is not { } caSecret)
        {
            return;
        }

        string storedPem = SecretData.FindEntry(caSecret, SecretNames.CACertificateEntry) ?? string.Empty;
        if (!PemText.Split(storedPem).SequenceEqual(PemText.Split(ca.Certificate)))
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The Secret '{specification.Namespace}/{name}' contains a different CA from the "
                    + "one that you specified.",
                Advice.Run(
                    "To use the existing CA, do not specify a CA. To delete the earlier set with its data",
                    $"Remove-ConsulPetSet {specification.Name} -Namespace {specification.Namespace} -PurgeVolumes"
                ),
                name
            );
        }
    }

    // If the CA is lost, the running servers would reject their next certificate from a new one.
    private async Task CheckTrustAsync(
        PetSetSpecification specification,
        SuppliedCA? ca,
        CancellationToken cancellationToken
    )
    {
        string name = SecretNames.ServerSecrets(specification.Name);
        if (await FindCAAsync(specification, cancellationToken) is not null)
        {
            return;
        }

        if (await FindAsync(specification.Namespace, name, cancellationToken) is not { } serverSecret)
        {
            return;
        }

        string? trustedPem = SecretData.FindEntry(serverSecret, SecretNames.CACertificateEntry);
        if (trustedPem is null)
        {
            return;
        }

        bool trustsSuppliedCA = ca is not null && PemText.Split(trustedPem).Contains(PemText.Split(ca.Certificate)[0]);
        if (!trustsSuppliedCA)
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The Secret '{specification.Namespace}/{SecretNames.CA(specification.Name)}' with the CA is "
                    + "missing, and the servers trust no other CA.",
                Advice.Run(
                    "Restore the Secret from a backup, or specify this CA with -CACertificate and -CAKey. "
                        + "To delete the earlier set with its data",
                    $"Remove-ConsulPetSet {specification.Name} -Namespace {specification.Namespace} -PurgeVolumes"
                ),
                name
            );
        }
    }

    /// <summary>Creates missing Secrets.</summary>
    /// <returns>The CA certificate; null without TLS.</returns>
    public async Task<string?> EnsureAsync(
        PetSetSpecification specification,
        SuppliedCA? ca,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        PetSetSecurity security = specification.Security;
        string? token = security.Acl ? await EnsureTokenAsync(specification, cancellationToken) : null;
        using CertificateAuthority? issuer = security.Tls
            ? await EnsureCAAsync(specification, ca, now, cancellationToken)
            : null;
        if (security.HasAnyFeature)
        {
            string name = SecretNames.ServerSecrets(specification.Name);
            JsonElement secret = await EnsureAsync(
                specification,
                name,
                () => SecretEntries.CreateServerEntries(specification, SharedSecrets.GossipKey, token, issuer, now),
                cancellationToken
            );
            SecretEntries.CheckServers(specification, secret);
        }

        return issuer?.Certificate;
    }

    /// <summary>Adds secrets to a running set. Those of its other features stay as they are.</summary>
    /// <param name="specification">The set, with only the features that no server uses yet.</param>
    /// <returns>The CA certificate; null without TLS.</returns>
    public async Task<string?> AddAsync(
        PetSetSpecification specification,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        string? token = specification.Security.Acl ? await EnsureTokenAsync(specification, cancellationToken) : null;
        using CertificateAuthority? issuer = specification.Security.Tls
            ? await EnsureCAAsync(specification, null, now, cancellationToken)
            : null;
        string name = SecretNames.ServerSecrets(specification.Name);
        while (await FindAsync(specification.Namespace, name, cancellationToken) is { } secret)
        {
            // A server that restarted after an interrupted run can have the stored gossip key.
            JsonObject configuration = SecretData.ParseConfiguration(secret);
            Dictionary<string, string?> entries = SecretEntries.CreateServerEntries(
                specification,
                (string?)configuration["encrypt"],
                token,
                issuer,
                now
            );
            ServerConfiguration.Merge(
                configuration,
                JsonNode.Parse(entries[SecretNames.ConfigurationEntry]!)!.AsObject()
            );
            entries[SecretNames.ConfigurationEntry] = configuration.ToJsonString();
            var serverSecret = new ServerSecret(api, specification.Namespace, name);
            await serverSecret.CheckManagerAsync(cancellationToken);
            if (await serverSecret.TryChangeAsync(secret.ResourceVersion(), entries, cancellationToken))
            {
                OnWritten?.Invoke($"{KubernetesResource.Secrets.Kind} {name}");
                return issuer?.Certificate;
            }
        }

        return await EnsureAsync(specification, null, now, cancellationToken);
    }

    public async Task DeleteAsync(string namespaceName, IEnumerable<string> names, CancellationToken cancellationToken)
    {
        foreach (string name in names)
        {
            await api.DeleteAsync(KubernetesResource.Secrets, namespaceName, name, null, cancellationToken);
        }
    }

    private async Task<string> EnsureTokenAsync(PetSetSpecification specification, CancellationToken cancellationToken)
    {
        JsonElement secret = await EnsureAsync(
            specification,
            SecretNames.Token(specification.Name),
            () => SecretEntries.CreateTokenEntries(SharedSecrets.Token),
            cancellationToken
        );
        return SecretEntries.Require(specification, secret, SecretNames.TokenEntry);
    }

    private async Task<CertificateAuthority> EnsureCAAsync(
        PetSetSpecification specification,
        SuppliedCA? ca,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        string name = SecretNames.CA(specification.Name);
        if (ca is not null)
        {
            // The key can issue certificates for other systems, so it stays with the user.
            CertificateAuthority loadedCA = CertificateAuthority.Load(ca.Certificate, ca.Key);
            JsonElement certificate = await EnsureAsync(
                specification,
                name,
                () => new() { [SecretNames.CACertificateEntry] = ca.Certificate },
                cancellationToken
            );
            SecretEntries.Require(specification, certificate, SecretNames.CACertificateEntry);
            return loadedCA;
        }

        // The volumes of a set of version 0.1 can be adopted, with its CA.
        JsonElement legacySecret = await FindAsync(
            specification.Namespace,
            SecretNames.LegacyCA(specification.Name),
            cancellationToken
        ) ?? default;
        JsonElement secret = await EnsureAsync(
            specification,
            name,
            () => BuildCAEntries(specification.Name, legacySecret, now),
            cancellationToken
        );
        return CertificateAuthority.Load(
            SecretEntries.Require(specification, secret, SecretNames.CACertificateEntry),
            SecretEntries.Require(specification, secret, SecretNames.CAKeyEntry)
        );
    }

    private Dictionary<string, string?> BuildCAEntries(string setName, JsonElement legacySecret, DateTimeOffset now)
    {
        if (SecretData.FindEntry(legacySecret, SecretNames.CACertificateEntry) is { } certificate)
        {
            return new Dictionary<string, string?>
            {
                [SecretNames.CACertificateEntry] = certificate,
                [SecretNames.CAKeyEntry] = SecretData.FindEntry(legacySecret, SecretNames.CAKeyEntry),
            };
        }

        if (SharedSecrets.CA is { } sharedCA)
        {
            return new Dictionary<string, string?>
            {
                [SecretNames.CACertificateEntry] = sharedCA.Certificate,
                [SecretNames.CAKeyEntry] = sharedCA.Key,
            };
        }

        return SecretEntries.CreateCAEntries(setName, now);
    }

    private async Task<JsonElement?> FindCAAsync(
        PetSetSpecification specification,
        CancellationToken cancellationToken
    ) =>
        await FindAsync(specification.Namespace, SecretNames.CA(specification.Name), cancellationToken)
        ?? await FindAsync(specification.Namespace, SecretNames.LegacyCA(specification.Name), cancellationToken);

    /// <summary>
    /// Returns a Secret of the set. Another application can use the name, for example <c>consul-token</c> for a
    /// ServiceAccount.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// SecretNotManaged, because such a Secret must not be used or deleted.
    /// </exception>
    public async Task<JsonElement?> FindAsync(string namespaceName, string name, CancellationToken cancellationToken)
    {
        JsonElement? secret = await api.FindAsync(KubernetesResource.Secrets, namespaceName, name, cancellationToken);
        if (secret is null || PetSetLabels.IsManagedByModule(secret.Value))
        {
            return secret;
        }
        throw new ConsulPetsException(
            ErrorId.SecretNotManaged,
            $"The set needs a Secret with the name '{namespaceName}/{name}', "
                + "which exists and belongs to another application.",
            "Specify another name for the set, or rename the Secret.",
            name
        );
    }

    // Returns the existing Secret, or creates it.
    private async Task<JsonElement> EnsureAsync(
        PetSetSpecification specification,
        string name,
        Func<Dictionary<string, string?>> create,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            if (await FindAsync(specification.Namespace, name, cancellationToken) is { } existingSecret)
            {
                return existingSecret;
            }

            JsonObject secret = PetSetManifest.BuildObject(
                KubernetesResource.Secrets,
                specification,
                name,
                new JsonObject { ["type"] = "Opaque", ["data"] = SecretData.Encode(create()) }
            );
            if (await api.TryCreateAsync(KubernetesResource.Secrets, secret, cancellationToken))
            {
                OnWritten?.Invoke($"{KubernetesResource.Secrets.Kind} {name}");
                return JsonSerializer.SerializeToElement(secret);
            }
        }
    }
}
