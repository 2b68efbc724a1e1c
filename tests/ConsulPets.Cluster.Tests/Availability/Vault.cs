using System.Diagnostics;
using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>The real Vault as a local process, which keeps its data in Consul, or is the CA of its mesh.</summary>
internal sealed class Vault : IDisposable
{
    private static readonly string Program = Environment.GetEnvironmentVariable("CONSULPETS_TEST_VAULT")
        ?? string.Empty;

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-vault-").FullName;
    private readonly int port = Background.FreePort();
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
    private Process? process;
    private string? activeSince;
    private string? unsealKey;

    public static string? SkipReason { get; } =
        File.Exists(Program) ? null : "needs Vault: export CONSULPETS_TEST_VAULT=\"$(tests/cluster/vault.sh)\"";

    public string Address => $"http://127.0.0.1:{port}";

    public string Log => string.Concat(Directory.GetFiles(folder, "*.log").Select(File.ReadAllText));

    /// <summary>Whether Vault is active, and has not stepped down since <see cref="Start"/>.</summary>
    public bool StayedActive => ReadActiveTime() == activeSince;

    /// <summary>Starts Vault, initializes and unseals it, and waits until it is active.</summary>
    /// <param name="storage">
    /// The settings for Consul, for example <c>storage "consul" { address = "10.96.0.7:8500" }</c>.
    /// </param>
    /// <param name="token">The ACL token. Null for an open set.</param>
    public void Start(string storage, string? token = null)
    {
        File.WriteAllText(
            Path.Combine(folder, "vault.hcl"),
            $$"""
            {{storage}}
            disable_mlock = true
            api_addr = "{{Address}}"
            listener "tcp" {
              address = "127.0.0.1:{{port}}"
              cluster_address = "127.0.0.1:{{Background.FreePort()}}"
              tls_disable = true
            }
            """
        );
        ProcessStartInfo start = Background.CreateStartInfo("vault", folder, [Program, "server", "-config=vault.hcl"]);
        start.Environment["CONSUL_HTTP_TOKEN"] = token;
        process = Process.Start(start);
        Wait.Until(() => Background.IsListening(port), () => Log);
        JsonElement keys = Send(HttpMethod.Put, "sys/init", new { secret_shares = 1, secret_threshold = 1 });
        Assert.True(keys.TryGetProperty("keys", out JsonElement shares), $"{keys}");
        unsealKey = shares[0].GetString();
        client.DefaultRequestHeaders.Add("X-Vault-Token", keys.At("root_token").GetString());
        Unseal();
    }

    public void Seal() => Send(HttpMethod.Put, "sys/seal");

    public void Unseal()
    {
        Send(HttpMethod.Put, "sys/unseal", new { key = unsealKey });
        Wait.Until(() => (activeSince = ReadActiveTime()) is not null, () => Log);
    }

    /// <summary>Returns a new token with all permissions.</summary>
    public string CreateToken() =>
        Send(HttpMethod.Put, "auth/token/create", new { period = "1h" }).At("auth.client_token").GetString()!;

    public void Revoke(string token) => Send(HttpMethod.Put, "auth/token/revoke", new { token });

    public void Delete(string path) => Send(HttpMethod.Delete, path);

    /// <summary>Runs an action while Vault accepts connections, but does not respond.</summary>
    public T WhileFrozen<T>(Func<T> action)
    {
        Signal("STOP");
        try
        {
            return action();
        }
        finally
        {
            Signal("CONT");
        }

        void Signal(string name)
        {
            using var kill = Process.Start("sh", ["-c", $"kill -{name} -{process!.Id}"]);
            kill.WaitForExit();
            Assert.Equal(0, kill.ExitCode);
        }
    }

    public void Dispose()
    {
        process?.StandardInput.Close();
        process?.WaitForExit();
        process?.Dispose();
        client.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    // Null if Vault is not active.
    private string? ReadActiveTime()
    {
        JsonElement leader = Send(HttpMethod.Get, "sys/leader");
        return leader.TryGetProperty("is_self", out JsonElement isSelf) && isSelf.GetBoolean()
            ? leader.At("active_time").GetString()
            : null;
    }

    private JsonElement Send(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, $"{Address}/v1/{path}");
        request.Content = body is null ? null : new StringContent(JsonSerializer.Serialize(body));
        using HttpResponseMessage response = client.Send(request);
        return response.StatusCode == HttpStatusCode.NoContent
            ? default
            : JsonSerializer.Deserialize<JsonElement>(response.Content.ReadAsStream());
    }
}
