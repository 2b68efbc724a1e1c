using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Access;

/// <summary>The account that sent a request.</summary>
internal sealed record User(string Name, bool IsAdministrator = false)
{
    public static User ServiceAccount(string namespaceName, string name) =>
        new($"system:serviceaccount:{namespaceName}:{name}");
}

/// <summary>Finds the account of a bearer token.</summary>
internal sealed class Authenticator(string administratorToken, ServiceAccountTokens tokens)
{
    private const string Scheme = "Bearer ";
    private static readonly User Administrator = new("kubernetes-admin", IsAdministrator: true);

    public User? Identify(string authorization)
    {
        if (!authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        string token = authorization[Scheme.Length..].Trim();
        if (token.Length == 0)
        {
            return null;
        }

        return Tokens.AreEqual(token, administratorToken) ? Administrator : tokens.Find(token);
    }
}

/// <summary>
/// Issues tokens to Pods and accepts those in Secrets. They are random, not signed: only this API server reads them.
/// </summary>
internal sealed class ServiceAccountTokens(ObjectRegistry registry)
{
    private readonly ConcurrentDictionary<string, string> tokensByAccountUid = new();

    public string Issue(StoredObject account) =>
        tokensByAccountUid.GetOrAdd(account.Uid, static _ =>
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))
        );

    public User? Find(string token)
    {
        StoredObject? account = registry
            .List(ResourceKinds.ServiceAccounts)
            .FirstOrDefault(account =>
                tokensByAccountUid.TryGetValue(account.Uid, out string? issuedToken)
                && Tokens.AreEqual(token, issuedToken)
            );
        account ??= registry
            .List(ResourceKinds.Secrets)
            .Where(secret => HoldsToken(secret, token))
            .Select(FindAccount)
            .FirstOrDefault();
        return account is null ? null : User.ServiceAccount(account.Namespace, account.Name);
    }

    private static bool HoldsToken(StoredObject secret, string token)
    {
        if (secret.Json.GetString("type") != "kubernetes.io/service-account-token")
        {
            return false;
        }

        string? storedToken = secret.Json.GetString("data", "token");
        string encodedToken = Convert.ToBase64String(Encoding.UTF8.GetBytes(token));
        return !string.IsNullOrEmpty(storedToken) && Tokens.AreEqual(encodedToken, storedToken);
    }

    private StoredObject? FindAccount(StoredObject secret) =>
        registry.Find(
            ResourceKinds.ServiceAccounts,
            secret.Namespace,
            secret.Json.GetString("metadata", "annotations", "kubernetes.io/service-account.name") ?? string.Empty
        );
}

internal static class Tokens
{
    public static bool AreEqual(string left, string right) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(left), Encoding.UTF8.GetBytes(right));
}
