using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;

namespace ConsulPets.Engine.Security;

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
        string? gossipKey = await ReadValueAsync(
            names.GossipKey,
            FindGossipKey,
            "a gossip key from 'consul keygen' in the entry 'key'"
        );
        SuppliedCA? ca = await ReadValueAsync(
            names.CA,
            FindCA,
            "the certificate and the key of a CA in the entries 'ca.crt' and 'ca.key'"
        );
        string? token = await ReadValueAsync(names.Token, FindToken, "an ACL token in the entry 'token'");
        return new SharedSecrets(gossipKey, ca, token);

        async Task<T?> ReadValueAsync<T>(string? name, Func<JsonElement, T?> read, string content)
            where T : class
        {
            if (name is null)
            {
                return null;
            }

            ServerSecret secret = name.Split('/', 2) is [var secretNamespace, var secretName]
                ? new(api, secretNamespace, secretName)
                : new(api, namespaceName, name);
            JsonElement? liveSecret = await secret.FindAsync(cancellationToken);
            if (read(liveSecret ?? default) is { } value)
            {
                return value;
            }

            string problem = liveSecret is null ? "does not exist" : "does not contain a valid value";
            throw new ConsulPetsException(
                ErrorId.SecretIncomplete,
                $"The Secret '{secret.Path}' {problem}.",
                $"Specify a Secret with {content}.",
                secret.Path
            );
        }
    }

    /// <summary>
    /// Throws an exception if the Secrets of a new set would keep it from joining the other servers.
    /// </summary>
    /// <param name="existingSecrets">The Secrets that the set has from an earlier run.</param>
    /// <param name="hasCA">Whether the user specified a CA as files.</param>
    /// <param name="joinedSet">The existing set that the servers join. Null if none is known.</param>
    public async Task CheckAsync(
        KubernetesApi api,
        PetSetSpecification set,
        IReadOnlyList<string> existingSecrets,
        bool hasCA,
        string? joinedSet,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<string> differences =
            existingSecrets.Count > 0 ? await FindDifferencesAsync(api, set, cancellationToken) : [];
        if (differences.Count > 0)
        {
            string parameter = differences[0];
            throw new ConsulPetsException(
                ErrorId.SecretsDiffer,
                $"The Secrets of an earlier set '{set.Namespace}/{set.Name}' contain a value that differs from "
                    + $"the value in -{parameter}.",
                $"Specify another name for the set, or omit -{parameter}.",
                parameter
            );
        }

        // A primary datacenter that only federates with others has its own management token.
        string? primary = NewServerConfiguration.FindOtherPrimary(set);
        bool sharesTokens = primary is not null || NewServerConfiguration.HasJoinAddresses(set.ServerConfigJson);
        (bool IsMissing, string Secret, string Argument)[] requirements =
        [
            (
                set.Security.GossipEncryption && GossipKey is null,
                SecretNames.ServerSecrets(set.Name),
                "-GossipKeySecret NAME-server-secrets"
            ),
            (set.Security.Tls && CA is null && !hasCA, SecretNames.CA(set.Name), "-CASecret NAME-ca"),
            (
                set.Security.Acl && sharesTokens && Token is null,
                SecretNames.Token(set.Name),
                "-PrimaryTokenSecret NAME-token"
            ),
        ];
        string[] missingArguments =
        [
            .. requirements
                .Where(requirement => requirement.IsMissing && !existingSecrets.Contains(requirement.Secret))
                .Select(static requirement => requirement.Argument),
        ];
        if ((primary ?? joinedSet) is not null && missingArguments.Length > 0)
        {
            string others = primary is null ? $"'{joinedSet}'" : $"the primary datacenter '{primary}'";
            throw new ConsulPetsException(
                ErrorId.PrimarySecretsRequired,
                $"'{set.Name}' cannot join {others} with newly generated secrets, "
                    + "because it needs the secrets of those servers.",
                "Add these parameters, and replace NAME with the name of their pet set: "
                    + $"{string.Join(' ', missingArguments)}",
                set.Name
            );
        }

        if (Token is not null && !sharesTokens)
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
    public async Task<IReadOnlyList<string>> FindDifferencesAsync(
        KubernetesApi api,
        PetSetSpecification set,
        CancellationToken cancellationToken
    )
    {
        var differences = new List<string>();
        await CompareAsync("GossipKeySecret", GossipKey, SecretNames.ServerSecrets(set.Name), FindGossipKey);
        await CompareAsync("CASecret", CA?.Certificate, SecretNames.CA(set.Name), static secret =>
            SecretData.FindEntry(secret, SecretNames.CACertificateEntry)
        );
        await CompareAsync("PrimaryTokenSecret", Token, SecretNames.Token(set.Name), FindToken);
        return differences;

        async Task CompareAsync(string parameter, string? value, string name, Func<JsonElement, string?> read)
        {
            if (value is null)
            {
                return;
            }

            JsonElement? secret = await new ServerSecret(api, set.Namespace, name).FindAsync(cancellationToken);
            if (secret is not null && read(secret.Value) != value)
            {
                differences.Add(parameter);
            }
        }
    }

    private static string? FindGossipKey(JsonElement secret)
    {
        string? key = (string?)SecretData.ParseConfiguration(secret)["encrypt"] ?? FindValue(secret, "key");
        if (key is null || !Convert.TryFromBase64String(key, new byte[32], out int length))
        {
            return null;
        }

        return length is 16 or 24 or 32 ? key : null;
    }

    private static string? FindToken(JsonElement secret)
    {
        string? token = FindValue(secret, SecretNames.TokenEntry);
        return Guid.TryParse(token, out _) ? token : null;
    }

    private static SuppliedCA? FindCA(JsonElement secret)
    {
        string name = SecretData.FindEntry(secret, SecretNames.CAKeyEntry) is null ? "tls" : "ca";
        if (
            SecretData.FindEntry(secret, $"{name}.crt") is not { } certificate
            || SecretData.FindEntry(secret, $"{name}.key") is not { } key
        )
        {
            return null;
        }

        CertificateAuthority.Load(certificate, key).Dispose();
        return new SuppliedCA(certificate, key);
    }

    // If a Secret has only one entry, its name does not matter.
    private static string? FindValue(JsonElement secret, string entry)
    {
        string[] entryNames = [.. secret.Map("data").Keys];
        string entryName = entryNames.Length == 1 ? entryNames[0] : entry;
        return SecretData.FindEntry(secret, entryName)?.Trim();
    }
}
