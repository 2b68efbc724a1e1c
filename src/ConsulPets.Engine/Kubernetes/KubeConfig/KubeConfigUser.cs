using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>Reads the credentials and the impersonation of a user in a kubeconfig.</summary>
internal static class KubeConfigUser
{
    /// <summary>
    /// Returns the source of the credentials. As in kubectl, a plugin runs only if the user has no other credentials.
    /// </summary>
    public static ICredentialSource ReadCredentials(KubeConfigSection user, KubeConfigSection cluster)
    {
        TokenFile? tokenFile = user.Text("tokenFile") is { } path ? new TokenFile(user.FullPath(path)) : null;
        var storedCredentials = new StoredCredentials(ReadAuthorization(user), tokenFile, () => ReadCertificate(user));
        if (!storedCredentials.IsEmpty)
        {
            return storedCredentials;
        }

        if (user.Section("exec") is { } exec)
        {
            return new PluginCredentials(new CredentialPlugin(exec, cluster));
        }

        if (user.Section("auth-provider") is { } provider)
        {
            return new StoredCredentials($"Bearer {ReadIdToken(provider)}", null, static () => null);
        }

        return storedCredentials;
    }

    /// <summary>Returns the headers of the impersonation. No value contains a line break.</summary>
    public static Dictionary<string, string[]> ReadImpersonation(KubeConfigSection user)
    {
        var headers = new Dictionary<string, string[]>();
        Add("Group", "as-groups", user.Texts("as-groups"));
        Add("Uid", "as-uid", user.Text("as-uid") is { } uid ? [uid] : []);
        KubeConfigSection? extraFields = user.Section("as-user-extra");
        foreach (string key in extraFields?.Keys ?? [])
        {
            Add($"Extra-{Uri.EscapeDataString(key)}", "as-user-extra", extraFields!.Texts(key));
        }

        if (user.Text("as") is { } name)
        {
            Add("User", "as", [name]);
        }
        else if (headers.Count > 0)
        {
            throw user.CreateKeyError(
                "as",
                "is missing",
                "Add the key 'as', or remove as-groups, as-uid, and as-user-extra."
            );
        }

        return headers;

        void Add(string header, string key, string[] values)
        {
            if (values.Length > 0)
            {
                headers[$"Impersonate-{header}"] = [.. values.Select(value => RequireSingleLine(user, key, value))];
            }
        }
    }

    private static string? ReadAuthorization(KubeConfigSection user)
    {
        string? token = user.Text("token")?.Trim();
        if (token == "REDACTED")
        {
            throw user.CreateRedactedError("token");
        }

        if (!string.IsNullOrEmpty(token))
        {
            return $"Bearer {RequireSingleLine(user, "token", token)}";
        }

        if (user.Text("username") is not { } name)
        {
            return null;
        }

        byte[] login = Encoding.UTF8.GetBytes($"{name}:{user.Text("password")}");
        return $"Basic {Convert.ToBase64String(login)}";
    }

    private static ClientCertificate? ReadCertificate(KubeConfigSection user)
    {
        try
        {
            if (user.ReadPem("client-certificate") is not { } pem)
            {
                return null;
            }

            string key = user.ReadPem("client-key") ?? throw user.CreateKeyError("client-key", "is missing");
            return new ClientCertificate(pem, key);
        }
        catch (CryptographicException exception)
        {
            throw user.CreateKeyError(
                $"{user.GetEffectiveKey("client-certificate")} and {user.GetEffectiveKey("client-key")}",
                $"cannot be used: {exception.Message}"
            );
        }
    }

    // A renewal can invalidate the refresh token in the file. So it is left to kubectl, which writes the new one.
    private static string ReadIdToken(KubeConfigSection provider)
    {
        string? name = provider.Text("name");
        if (name != "oidc")
        {
            throw provider.CreateKeyError(
                "auth-provider",
                $"is '{name}', which kubectl and this module do not support",
                "Get a kubeconfig with a credential plugin, for example gke-gcloud-auth-plugin for GKE "
                    + "or kubelogin for AKS."
            );
        }

        string renewCommand = new CommandScope(null, provider.Context, provider.File).FormatCommand(
            $"kubectl cluster-info"
        );
        string? token = provider.Section("config")?.Text("id-token")?.Trim();
        if (token is null || IsExpired(token))
        {
            throw provider.CreateKeyError("id-token", "is missing or has expired", $"To renew it, run: {renewCommand}");
        }

        return RequireSingleLine(provider, "id-token", token);
    }

    private static bool IsExpired(string token)
    {
        string claims = (token.Split('.').ElementAtOrDefault(1) ?? string.Empty).Replace('-', '+').Replace('_', '/');
        try
        {
            int paddedLength = (claims.Length + 3) / 4 * 4;
            using var json = JsonDocument.Parse(Convert.FromBase64String(claims.PadRight(paddedLength, '=')));
            long? expiry = json.RootElement.Number("exp");
            return expiry is not null && expiry.Value < DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        }
        catch (Exception exception) when (exception is FormatException or JsonException)
        {
            return false; // The API server decides.
        }
    }

    private static string RequireSingleLine(KubeConfigSection user, string key, string value) =>
        value.Any(char.IsControl)
            ? throw user.CreateKeyError(key, "contains a line break or another control character")
            : value;
}
