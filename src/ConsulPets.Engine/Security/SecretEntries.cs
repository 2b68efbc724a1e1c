using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Security;

/// <summary>The content of a new set's Secrets.</summary>
internal static class SecretEntries
{
    public static Dictionary<string, string?> CreateTokenEntries(string? existingToken) =>
        new() { [SecretNames.TokenEntry] = existingToken ?? Guid.NewGuid().ToString() };

    public static Dictionary<string, string?> CreateCAEntries(string setName, DateTimeOffset now)
    {
        using CertificateAuthority ca = CertificateAuthority.Create(setName, now);
        return new() { [SecretNames.CACertificateEntry] = ca.Certificate, [SecretNames.CAKeyEntry] = ca.Key };
    }

    /// <summary>
    /// Returns gossip keys in the form of Consul's file <c>serf/local.keyring</c>. An agent encrypts with the first
    /// key.
    /// </summary>
    public static string FormatKeyring(params string[] keys) => $"[\"{string.Join("\",\"", keys)}\"]";

    /// <summary>Returns the content of the Secret that the servers mount.</summary>
    /// <param name="token">The management token. Null without ACLs.</param>
    /// <param name="issuer">The CA. Null without TLS.</param>
    /// <param name="gossipKey">Null for a new key.</param>
    public static Dictionary<string, string?> CreateServerEntries(
        PetSetSpecification specification,
        string? gossipKey,
        string? token,
        CertificateAuthority? issuer,
        DateTimeOffset now
    )
    {
        var configuration = new JsonObject();
        var entries = new Dictionary<string, string?>();
        if (specification.Security.GossipEncryption)
        {
            gossipKey ??= Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
            configuration["encrypt"] = gossipKey;
            entries[SecretNames.KeyringEntry] = FormatKeyring(gossipKey);
        }

        if (token is not null)
        {
            // The first leader creates the token from this setting, so no response of a bootstrap request can be lost.
            // Consul 1.11 renamed "master" to initial_management, but supports both names. A secondary datacenter
            // copies all tokens from the primary instead. It uses the management token for that, because a token that
            // can replicate others can create any token.
            string tokenSetting = NewServerConfiguration.FindOtherPrimary(specification) is null
                ? "master"
                : "replication";
            configuration["acl"] = new JsonObject
            {
                ["tokens"] = new JsonObject
                {
                    [tokenSetting] = token,
                    ["agent"] = token,
                    [SecretNames.RecoveryToken] = Guid.NewGuid().ToString(),
                },
            };
        }

        if (issuer is not null)
        {
            (string certificate, string key) = issuer.Issue(
                specification.Name,
                specification.Namespace,
                specification.Datacenter,
                now
            );
            entries[SecretNames.CACertificateEntry] = issuer.Certificate;
            entries[SecretNames.CertificateEntry] = certificate;
            entries[SecretNames.KeyEntry] = key;
        }

        entries[SecretNames.ConfigurationEntry] = configuration.ToJsonString();
        return entries;
    }

    /// <summary>
    /// Throws an exception if the servers would not start. An earlier set with fewer security features can have left an
    /// incomplete Secret.
    /// </summary>
    public static void CheckServers(PetSetSpecification specification, JsonElement secret)
    {
        Require(specification, secret, SecretNames.ConfigurationEntry);
        PetSetSecurity security = specification.Security;
        if (security.Tls)
        {
            Require(specification, secret, SecretNames.CACertificateEntry);
            Require(specification, secret, SecretNames.CertificateEntry);
            Require(specification, secret, SecretNames.KeyEntry);
        }

        string host = $"server.{specification.Datacenter}.consul";
        if (security.Tls && !HasCertificateForHost(specification, secret, host))
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The Secret '{specification.Namespace}/{secret.Name()}' has a certificate for a datacenter other than "
                    + $"'{specification.Datacenter}'.",
                Advice.Run(
                    "Specify the earlier datacenter with -Datacenter. To delete the earlier set with its data",
                    $"Remove-ConsulPetSet {specification.Name} -Namespace {specification.Namespace} -PurgeVolumes"
                ),
                host
            );
        }

        JsonObject configuration = SecretData.ParseConfiguration(secret);
        if (security.GossipEncryption && configuration["encrypt"] is null)
        {
            throw CreateIncompleteError(specification, secret, "encrypt");
        }

        if (security.Acl && configuration["acl"]?["tokens"] is null)
        {
            throw CreateIncompleteError(specification, secret, "acl.tokens");
        }
    }

    /// <summary>Returns the value of an entry that the set needs.</summary>
    public static string Require(PetSetSpecification specification, JsonElement secret, string entry) =>
        SecretData.FindEntry(secret, entry) ?? throw CreateIncompleteError(specification, secret, entry);

    private static bool HasCertificateForHost(PetSetSpecification specification, JsonElement secret, string host)
    {
        string pem = Require(specification, secret, SecretNames.CertificateEntry);
        return X509Certificate2.CreateFromPem(pem).MatchesHostname(host);
    }

    private static ConsulPetsException CreateIncompleteError(
        PetSetSpecification specification,
        JsonElement secret,
        string entry
    )
    {
        string name = secret.Name();
        return new ConsulPetsException(
            ErrorId.SecretIncomplete,
            $"The existing Secret '{specification.Namespace}/{name}' does not contain '{entry}', which the set needs.",
            Advice.Run(
                "Specify another name for the set. Deleting the Secret loses its keys, which old volumes and "
                    + "snapshots can need. If you have saved a copy, and no set uses the Secret",
                $"kubectl delete secret {name}"
            ),
            name
        );
    }
}
