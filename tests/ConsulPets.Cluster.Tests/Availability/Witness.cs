using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A small application behind a real client agent, which shows what the clients of a set experience. It shares no code
/// with the module. The agent has no liveness probe, and its API listens only on localhost. It needs a real cluster,
/// and ends with its namespace.
/// </summary>
public sealed class Witness
{
    public const string DefaultName = "witness";

    private const string Folder = "/consul/data";

    private const string Rules = """
        key_prefix "witness/" { policy = "write" }
        node_prefix "" { policy = "write" }
        service_prefix "" { policy = "write" }
        """;

    // Each check has another address, so that the results of an earlier check cannot satisfy it.
    private const string ApplicationScript = """
        name=$1 address=$2 api=http://127.0.0.1:$3/v1 dns=127.0.0.1:$4
        ask() { path=$1; shift; curl -sS -m 5 "$@" "$api/$path" 2>&1; }
        expect() { [ "$2" = "$3" ] || { echo "cannot $1: $3"; exit; }; }
        expect write true "$(ask "kv/witness/$name" -X PUT -d "$address")"
        expect read "$address" "$(ask "kv/witness/$name?raw&consistent")"
        expect register '' "$(ask agent/service/register -X PUT -d "{\"Name\":\"$name\",\"Address\":\"$address\"}")"
        answer=$(nslookup -type=a "$name.service.consul." "$dns" 2>&1)
        echo "$answer" | grep -qwF "$address" && echo works || echo "cannot resolve: $answer"
        """;

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(30);

    private readonly TestNamespace ns;
    private readonly WitnessOptions options;
    private (bool Gossip, bool Tls, bool Acl) features;
    private string? trustedCAs;
    private int checkCount;

    /// <summary>Starts the agent for a running set, and waits until the application works.</summary>
    public Witness(TestNamespace ns, WitnessOptions? options = null)
    {
        this.ns = ns;
        this.options = options ?? new WitnessOptions();
        Deploy();
    }

    /// <summary>The name of the Pod, of its node in Consul, and of the application's service.</summary>
    public string Name => options.Name;

    private ClusterApi Home => (options.Home ?? ns).Api;

    private string Server => $"{options.Set}-0";

    /// <summary>Asserts that the application writes, reads, registers, and resolves within 30 seconds.</summary>
    /// <param name="after">What has happened, for the message.</param>
    public void AssertWorks(string after = "the command")
    {
        ApplySecurityChanges();
        AssertWorksWithin(CheckTimeout, after);
        Assert.Equal(0, (options.Home ?? ns).Restarts(Name));
    }

    /// <summary>
    /// Does what the documentation asks of an agent's owner: reloads the agent with new certificates after
    /// <c>Update-ConsulCA -TrustOnly</c>, and replaces the agent after <c>Protect-ConsulPetSet</c> has added a feature.
    /// </summary>
    public void ApplySecurityChanges()
    {
        if (ReadFeatures() != features)
        {
            Remove();
            Deploy();
        }
        else if (features.Tls && ReadTrustedCAs() != trustedCAs)
        {
            WriteCertificates();
            Home.Run(Name, "sh", "-c", "kill -HUP $(pidof consul)");
        }
    }

    /// <summary>Sends one request to the agent, and returns the body of the response.</summary>
    public string Get(string path) => Home.Run(Name, "curl", "-sS", $"http://127.0.0.1:{options.HttpPort}/v1/{path}");

    /// <summary>Deletes the Pod, and waits until it is gone.</summary>
    public void Remove()
    {
        Home.Delete("pods", Name);
        Wait.Until(() => !Home.Names("pods").Contains(Name), $"the Pod {Name} does not end");
    }

    private void AssertWorksWithin(TimeSpan timeout, string after)
    {
        checkCount++;
        string address = $"127.1.{checkCount / 256}.{checkCount % 256}";
        string[] command =
        [
            "sh",
            "-c",
            ApplicationScript,
            "sh",
            Name,
            address,
            $"{options.HttpPort}",
            $"{options.DnsPort}",
        ];
        string result = string.Empty;
        if (!Wait.IsTrueWithin(timeout, () => (result = Home.Run(Name, command)) == "works"))
        {
            string log = string.Join('\n', Home.Log(Name).Split('\n').TakeLast(25));
            Assert.Fail($"After {after}, {Name} {result}\n{log}");
        }
    }

    private void Deploy()
    {
        features = ReadFeatures();
        string hostNetwork = options.HostNetwork ? "true" : "false";
        Home.Create(ns.Fixture("witness.yaml", ("WITNESS_NAME", Name), ("HOST_NETWORK", hostNetwork)));
        Wait.Until(() => Home.Get("pods", Name).At("status.phase").GetString() == "Running", $"{Name} does not start");
        if (features.Tls)
        {
            WriteCertificates();
        }

        WriteFile("agent.json", CreateConfiguration().ToJsonString());
        AssertWorksWithin(Wait.Timeout, "its start");
    }

    private JsonObject CreateConfiguration()
    {
        JsonElement server = ns.Api.GetConsul(Server, "agent/self");
        var configuration = new JsonObject
        {
            ["node_name"] = options.UsesNodeName ? Home.Get("pods", Name).At("spec.nodeName").GetString() : Name,
            ["datacenter"] = server.At("Config.Datacenter").GetString(),
            ["data_dir"] = $"{Folder}/agent",
            ["retry_join"] = new JsonArray($"{options.Set}.{ns.Name}.svc:8301"),
            ["retry_interval"] = "2s",
            ["disable_update_check"] = true,
            ["ports"] = new JsonObject
            {
                ["serf_lan"] = options.GossipPort,
                ["http"] = options.HttpPort,
                ["dns"] = options.DnsPort,
            },
        };
        if (features.Gossip)
        {
            // After the first stage of Protect-ConsulPetSet, the servers still send unencrypted gossip.
            bool isOptional = server.GetRawText().Contains("\"EncryptVerifyOutgoing\":false", StringComparison.Ordinal);
            configuration["encrypt"] = ns.GossipKey(options.Set);
            configuration["encrypt_verify_incoming"] = !isOptional;
        }

        if (features.Tls)
        {
            configuration["ca_file"] = $"{Folder}/ca.crt";
            configuration["cert_file"] = $"{Folder}/agent.crt";
            configuration["key_file"] = $"{Folder}/agent.key";
            configuration["verify_outgoing"] = true;
            configuration["verify_server_hostname"] = true;
        }

        if (features.Acl)
        {
            configuration["primary_datacenter"] = server.At("Config.Datacenter").GetString();
            configuration["acl"] = new JsonObject
            {
                ["enabled"] = true,
                ["default_policy"] = "deny",
                ["tokens"] = new JsonObject { ["default"] = CreateToken() },
            };
        }

        return configuration;
    }

    private string CreateToken()
    {
        string policy = $"witness-{Guid.NewGuid():n}";
        ns.Api.PutConsul(Server, "acl/policy", JsonSerializer.Serialize(new { Name = policy, Rules }));
        string token = ns.Api.PutConsul(Server, "acl/token", $$"""{"Policies":[{"Name":"{{policy}}"}]}""");
        return JsonElement.Parse(token).At("SecretID").GetString()!;
    }

    private (bool Gossip, bool Tls, bool Acl) ReadFeatures()
    {
        string[] secrets = ns.Api.Names("secrets");
        string serverSecret = $"{options.Set}-server-secrets";
        bool hasGossipKey = secrets.Contains(serverSecret) && HasEntry(serverSecret, "gossip-keyring");
        return (hasGossipKey, secrets.Contains($"{options.Set}-ca"), secrets.Contains($"{options.Set}-token"));
    }

    private bool HasEntry(string secret, string entry) =>
        ns.Api.Get("secrets", secret).At("data").TryGetProperty(entry, out _);

    private string ReadTrustedCAs() =>
        ns.Api.Get("configmaps", $"{options.Set}-ca").At("data").GetProperty("ca.crt").GetString()!;

    private void WriteCertificates()
    {
        string secret = $"{options.Set}-ca";
        string entry = HasEntry(secret, "next.key") ? "next" : "ca";
        string issuerKey = ns.Api.Secret(secret, $"{entry}.key");
        using var issuer = X509Certificate2.CreateFromPem(ns.Api.Secret(secret, $"{entry}.crt"), issuerKey);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        trustedCAs = ReadTrustedCAs();
        WriteFile("ca.crt", trustedCAs);
        WriteFile("agent.crt", certificate.ExportCertificatePem());
        WriteFile("agent.key", key.ExportPkcs8PrivateKeyPem());
    }

    private void WriteFile(string file, string text) =>
        Home.Run(Name, "sh", "-c", """printf %s "$1" > "$0.new" && mv "$0.new" "$0" """, $"{Folder}/{file}", text);
}

/// <summary>Where and how the agent of a <see cref="Witness"/> runs.</summary>
public sealed record WitnessOptions
{
    public string Name { get; init; } = Witness.DefaultName;

    /// <summary>The StatefulSet that the agent joins.</summary>
    public string Set { get; init; } = "consul";

    /// <summary>The namespace of the agent. Null for the namespace of the set.</summary>
    public TestNamespace? Home { get; init; }

    /// <summary>Whether the agent has the name of its Kubernetes node, as in HashiCorp's chart.</summary>
    public bool UsesNodeName { get; init; }

    public bool HostNetwork { get; init; }

    public int GossipPort { get; init; } = 8301;

    public int HttpPort { get; init; } = 8500;

    public int DnsPort { get; init; } = 8600;
}
