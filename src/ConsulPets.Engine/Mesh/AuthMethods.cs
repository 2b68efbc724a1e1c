using System.Text.Json;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Mesh;

/// <summary>
/// An auth method verifies each login with the token of a ServiceAccount. That token ends with its account, and a
/// restore brings it back.
/// </summary>
internal static class AuthMethods
{
    private const string Claim = "kubernetes.io/serviceaccount/";

    public static string[] UsedIn(MeshView view) =>
        [.. view.Pods.Where(view.LogsInHere).Select(static pod => pod.AuthMethod!).Distinct()];

    /// <summary>Returns the auth methods with which the Pods cannot log in.</summary>
    /// <param name="methods">The auth methods that Consul or a snapshot has.</param>
    public static async Task<IReadOnlyList<string>> BrokenAsync(
        ClusterConnection cluster,
        MeshView view,
        IReadOnlyList<JsonElement> methods,
        CancellationToken cancellationToken
    )
    {
        var broken = new List<string>();
        foreach (string name in UsedIn(view))
        {
            JsonElement method = methods.FirstOrDefault(one => one.Text("Name") == name);
            if (
                method.ValueKind == JsonValueKind.Undefined
                || await cluster.TryAsync(name, () => IsAccountGoneAsync(cluster.Api, method, cancellationToken))
            )
            {
                broken.Add(name);
            }
        }

        return broken;
    }

    private static async Task<bool> IsAccountGoneAsync(
        KubernetesApi api,
        JsonElement method,
        CancellationToken cancellationToken
    )
    {
        JsonElement claims = ClaimsOf(method.Text("Config", "ServiceAccountJWT"));
        if (claims.TextOrNull($"{Claim}service-account.uid") is not { } uid)
        {
            return false;
        }

        (string namespaceName, string name) = (
            claims.Text($"{Claim}namespace"),
            claims.Text($"{Claim}service-account.name")
        );
        return (
                await api.FindInListAsync(KubernetesResource.ServiceAccounts, namespaceName, name, cancellationToken)
            )?.Uid() != uid;
    }

    private static JsonElement ClaimsOf(string token)
    {
        try
        {
            string claims = (token.Split('.').ElementAtOrDefault(1) ?? string.Empty)
                .Replace('-', '+')
                .Replace('_', '/');
            return JsonSerializer.Deserialize<JsonElement>(
                Convert.FromBase64String(claims.PadRight((claims.Length + 3) / 4 * 4, '='))
            );
        }
        catch (Exception exception) when (exception is FormatException or JsonException)
        {
            return default;
        }
    }
}
