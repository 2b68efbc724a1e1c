using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Keys;

/// <summary>The secrets that a new set copies from another datacenter. Null for those that it creates.</summary>
/// <remarks>With copies, later commands need only the namespace of the set.</remarks>
internal sealed record SharedSecrets(string? GossipKey = null, SuppliedCA? CA = null, string? Token = null)
{
    /// <summary>
    /// Reads Secrets of this module, of HashiCorp's Helm chart, or of the user. Each name can start with a namespace.
    /// </summary>
    public static async Task<SharedSecrets> ReadAsync(
        KubernetesApi api,
        string namespaceName,
        (string? GossipKey, string? CA, string? Token) names,
        CancellationToken cancellationToken
    )
    {
        return new(
            await OneAsync(names.GossipKey, GossipKeyOf, "a gossip key from 'consul keygen' in the entry 'key'"),
            await OneAsync(names.CA, CAOf, "the certificate and the key of a CA in the entries 'ca.crt' and 'ca.key'"),
            await OneAsync(names.Token, TokenOf, "an ACL token in the entry 'token'")
        );

        async Task<T?> OneAsync<T>(string? name, Func<JsonElement, T?> read, string content)
            where T : class
        {
            if (name is null)
            {
                return null;
            }

            ServerSecret secret = name.Split('/', 2) is [var other, var rest]
                ? new(api, other, rest)
                : new(api, namespaceName, name);
            JsonElement? found = await secret.FindAsync(cancellationToken);
            return read(found ?? default)
                ?? throw new ConsulPetsException(
                    ErrorId.SecretIncomplete,
                    $"The Secret '{secret.Path}' "
                        + $"{(found is null ? "does not exist" : "does not contain a valid value")}.",
                    $"Specify a Secret with {content}.",
                    secret.Path
                );
        }
    }

    /// <summary>
    /// Throws an exception if the Secrets of a new set would keep it from joining the other datacenter.
    /// </summary>
    /// <param name="kept">The Secrets that the set has from an earlier run.</param>
    /// <param name="hasCA">Whether the user specified a CA as files.</param>
    public async Task CheckAsync(
        KubernetesApi api,
        PetSetSpecification set,
        IReadOnlyList<string> kept,
        bool hasCA,
        CancellationToken cancellationToken
    )
    {
        if (kept.Count > 0 && await DifferencesAsync(api, set, cancellationToken) is [var parameter, ..])
        {
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The Secrets of an earlier set '{set.Namespace}/{set.Name}' contain a value that differs from "
                    + $"the value in -{parameter}.",
                $"Specify another name for the set, or omit -{parameter}.",
                parameter
            );
        }

        (bool IsMissing, string Secret, string Argument)[] needs =
        [
            (
                set.Security.GossipEncryption && GossipKey is null,
                SecretNames.ServerSecrets(set.Name),
                "-GossipKeySecret NAME-server-secrets"
            ),
            (set.Security.Tls && CA is null && !hasCA, SecretNames.CA(set.Name), "-CASecret NAME-ca"),
            (set.Security.Acl && Token is null, SecretNames.Token(set.Name), "-PrimaryTokenSecret NAME-token"),
        ];
        string[] missing =
        [
            .. needs.Where(need => need.IsMissing && !kept.Contains(need.Secret)).Select(static need => need.Argument),
        ];
        string? primary = NewServerConfiguration.OtherPrimary(set);
        if (primary is not null && missing.Length > 0)
        {
            throw new ConsulPetsException(
                ErrorId.PrimarySecretsRequired,
                $"'{set.Name}' cannot join the primary datacenter '{primary}' with newly generated secrets, "
                    + "because it needs the secrets of the primary.",
                "Add these parameters, and replace NAME with the name of the primary's pet set: "
                    + $"{string.Join(' ', missing)}",
                set.Name
            );
        }

        if (primary is null && Token is not null && !NewServerConfiguration.HasJoinAddresses(set.ServerConfigJson))
        {
            throw new ConsulPetsException(
                ErrorId.InvalidArgument,
                "-PrimaryTokenSecret is for servers that join existing ones, "
                    + $"but '{set.Name}' would form its own primary datacenter.",
                "To create a secondary datacenter, specify -Datacenter, and set 'primary_datacenter' in -ServerConfig. "
                    + "To join servers in the same datacenter, set 'retry_join' in -ServerConfig.",
                "PrimaryTokenSecret"
            );
        }
    }

    /// <summary>Returns the parameters whose values differ from those in the existing Secrets of a set.</summary>
    public async Task<IReadOnlyList<string>> DifferencesAsync(
        KubernetesApi api,
        PetSetSpecification set,
        CancellationToken cancellationToken
    )
    {
        var differences = new List<string>();
        await CompareAsync("GossipKeySecret", GossipKey, SecretNames.ServerSecrets(set.Name), GossipKeyOf);
        await CompareAsync("CASecret", CA?.Certificate, SecretNames.CA(set.Name), static secret =>
            SecretData.Entry(secret, SecretNames.CACertificateEntry)
        );
        await CompareAsync("PrimaryTokenSecret", Token, SecretNames.Token(set.Name), TokenOf);
        return differences;

        async Task CompareAsync(string parameter, string? value, string name, Func<JsonElement, string?> read)
        {
            if (
                value is not null
                && await new ServerSecret(api, set.Namespace, name).FindAsync(cancellationToken) is { } own
                && read(own) != value
            )
            {
                differences.Add(parameter);
            }
        }
    }

    private static string? GossipKeyOf(JsonElement secret) =>
        ((string?)SecretData.Configuration(secret)["encrypt"] ?? Value(secret, "key")) is { } key
        && Convert.TryFromBase64String(key, new byte[32], out int length)
        && length is 16 or 24 or 32
            ? key
            : null;

    private static string? TokenOf(JsonElement secret) =>
        Value(secret, SecretNames.TokenEntry) is { } token && Guid.TryParse(token, out _) ? token : null;

    private static SuppliedCA? CAOf(JsonElement secret)
    {
        string name = SecretData.Entry(secret, SecretNames.CAKeyEntry) is null ? "tls" : "ca";
        if (
            SecretData.Entry(secret, $"{name}.crt") is not { } certificate
            || SecretData.Entry(secret, $"{name}.key") is not { } key
        )
        {
            return null;
        }

        CertificateAuthority.Load(certificate, key).Dispose();
        return new SuppliedCA(certificate, key);
    }

    private static string? Value(JsonElement secret, string entry) =>
        SecretData.Entry(secret, secret.Map("data").Keys.ToArray() is [var only] ? only : entry)?.Trim();
}
