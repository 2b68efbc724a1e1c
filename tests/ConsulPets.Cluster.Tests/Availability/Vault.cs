using System.Diagnostics;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>The real Vault as a local process, which keeps its data and its lock in Consul.</summary>
internal sealed class Vault : IDisposable
{
    private static readonly string Program = Environment.GetEnvironmentVariable("CONSULPETS_TEST_VAULT")
        ?? string.Empty;

    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-vault-").FullName;
    private readonly int port = Background.FreePort();
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
    private Process? process;
    private string? activeSince;

    public static string? SkipReason { get; } =
        File.Exists(Program) ? null : "needs Vault: export CONSULPETS_TEST_VAULT=\"$(tests/cluster/vault.sh)\"";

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
            api_addr = "http://127.0.0.1:{{port}}"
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
        JsonElement keys = Send(HttpMethod.Put, "init", new { secret_shares = 1, secret_threshold = 1 });
        Assert.True(keys.TryGetProperty("keys", out JsonElement shares), $"{keys}");
        Send(HttpMethod.Put, "unseal", new { key = shares[0].GetString() });
        Wait.Until(() => (activeSince = ReadActiveTime()) is not null, () => Log);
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
        JsonElement leader = Send(HttpMethod.Get, "leader");
        return leader.TryGetProperty("is_self", out JsonElement isSelf) && isSelf.GetBoolean()
            ? leader.At("active_time").GetString()
            : null;
    }

    private JsonElement Send(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}/v1/sys/{path}");
        request.Content = body is null ? null : new StringContent(JsonSerializer.Serialize(body));
        using HttpResponseMessage response = client.Send(request);
        return JsonSerializer.Deserialize<JsonElement>(response.Content.ReadAsStream());
    }
}
