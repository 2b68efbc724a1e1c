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
    public static ICredentialSource Credentials(KubeConfigSection user, KubeConfigSection cluster)
    {
        TokenFile? tokenFile = user.Text("tokenFile") is { } path ? new TokenFile(user.FullPath(path)) : null;
        var stored = new StoredCredentials(Authorization(user), tokenFile, () => Certificate(user));
        return !stored.IsEmpty ? stored
            : user.Section("exec") is { } exec ? new PluginCredentials(new CredentialPlugin(exec, cluster))
            : user.Section("auth-provider") is { } provider
                ? new StoredCredentials($"Bearer {IdToken(provider)}", null, static () => null)
            : stored;
    }

    /// <summary>Returns the headers of the impersonation. No value contains a line break.</summary>
    public static Dictionary<string, string[]> Impersonation(KubeConfigSection user)
    {
        var headers = new Dictionary<string, string[]>();
        Add("Group", "as-groups", user.Texts("as-groups"));
        Add("Uid", "as-uid", user.Text("as-uid") is { } uid ? [uid] : []);
        KubeConfigSection? extra = user.Section("as-user-extra");
        foreach (string key in extra?.Keys ?? [])
        {
            Add($"Extra-{Uri.EscapeDataString(key)}", "as-user-extra", extra!.Texts(key));
        }

        if (user.Text("as") is { } name)
        {
            Add("User", "as", [name]);
        }
        else if (headers.Count > 0)
        {
            throw user.InvalidKey(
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
                headers[$"Impersonate-{header}"] = [.. values.Select(value => OneLine(user, key, value))];
            }
        }
    }

    private static string? Authorization(KubeConfigSection user) =>
        user.Text("token")?.Trim() switch
        {
            "REDACTED" => throw user.Redacted("token"),
            { Length: > 0 } token => $"Bearer {OneLine(user, "token", token)}",
            _ => user.Text("username") is { } name
                ? $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{user.Text("password")}"))}"
                : null,
        };

    private static ClientCertificate? Certificate(KubeConfigSection user)
    {
        try
        {
            return user.Pem("client-certificate") is { } pem
                ? new ClientCertificate(
                    pem,
                    user.Pem("client-key") ?? throw user.InvalidKey("client-key", "is missing")
                )
                : null;
        }
        catch (CryptographicException exception)
        {
            throw user.InvalidKey(
                $"{user.DataOrFile("client-certificate")} and {user.DataOrFile("client-key")}",
                $"cannot be used: {exception.Message}"
            );
        }
    }

    // A renewal can invalidate the refresh token in the file. So it is left to kubectl, which writes the new one.
    private static string IdToken(KubeConfigSection provider)
    {
        string? name = provider.Text("name");
        if (name != "oidc")
        {
            throw provider.InvalidKey(
                "auth-provider",
                $"is '{name}', which kubectl and this module do not support",
                "Get a kubeconfig with a credential plugin, for example gke-gcloud-auth-plugin for GKE "
                    + "or kubelogin for AKS."
            );
        }

        string renew = new CommandScope(null, provider.Context, provider.File).Locate($"kubectl cluster-info");
        return provider.Section("config")?.Text("id-token")?.Trim() is { } token && !IsExpired(token)
            ? OneLine(provider, "id-token", token)
            : throw provider.InvalidKey("id-token", "is missing or has expired", $"To renew it, run: {renew}");
    }

    private static bool IsExpired(string token)
    {
        string claims = (token.Split('.').ElementAtOrDefault(1) ?? string.Empty).Replace('-', '+').Replace('_', '/');
        try
        {
            using var json = JsonDocument.Parse(
                Convert.FromBase64String(claims.PadRight((claims.Length + 3) / 4 * 4, '='))
            );
            return json.RootElement.Number("exp") < DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        }
        catch (Exception exception) when (exception is FormatException or JsonException)
        {
            return false; // The API server decides.
        }
    }

    private static string OneLine(KubeConfigSection user, string key, string value) =>
        value.Any(char.IsControl)
            ? throw user.InvalidKey(key, "contains a line break or another control character")
            : value;
}
