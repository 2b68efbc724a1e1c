using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

public sealed class LocalPortScenario
{
    private const string Connect = "Connect-ConsulPetSet consul @kube -LocalPort 0";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Port_adds_no_token_and_carries_streams_until_the_session_closes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "port");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        ns.Api.PutKey("consul-0", "watched");
        using HttpClient client = CreateClient(shell.One(Connect).Text("LocalAddress"));
        int port = client.BaseAddress!.Port;

        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("v1/acl/tokens")).StatusCode);
        Assert.Throws<SocketException>(() => new TcpClient("127.0.0.2", port).Dispose());
        Assert.Equal("LocalPortUnavailable", shell.Run($"Connect-ConsulPetSet consul -LocalPort {port}").ErrorId);

        client.DefaultRequestHeaders.Add("X-Consul-Token", ns.Api.ConsulToken("consul"));
        string index = (await client.GetAsync("v1/kv/watched")).Headers.GetValues("X-Consul-Index").Single();
        Task<string>[] queries =
        [
            .. Enumerable.Range(0, 100).Select(_ => client.GetStringAsync($"v1/kv/watched?raw&index={index}")),
        ];
        Wait.Until(() => CountConnections(ns) >= 100, "the blocking queries do not reach the server");
        using var log = new StreamReader(await client.GetStreamAsync("v1/agent/monitor?loglevel=debug"));
        ns.Api.PutKey("consul-0", "watched", "changed");
        Assert.All(await Task.WhenAll(queries), static value => Assert.Equal("changed", value));
        Assert.Contains("[DEBUG]", await log.ReadLineAsync(), StringComparison.Ordinal);

        shell.Ok("Disconnect-ConsulPetSet -All");
        Assert.False(Background.IsListening(port));
        Wait.Until(() => CountConnections(ns) < 10, "the connections to the server stay open");
    }

    // Consul closes a TLS connection whose first request does not arrive within five seconds.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Burst_of_connections_passes_a_slow_link(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "burst");
        using Shell creator = ns.OperatorShell();
        creator.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        using var link = new SlowLink(ns);
        using Shell shell = ns.NewShell(link.KubeConfig);
        using HttpClient client = CreateClient(shell.One(Connect).Text("LocalAddress"));
        client.DefaultRequestHeaders.ConnectionClose = true;

        string[] leaders = await Task.WhenAll(
            Enumerable.Range(0, 60).Select(_ => client.GetStringAsync("v1/status/leader"))
        );

        Assert.All(leaders, static leader => Assert.Contains(":8300", leader, StringComparison.Ordinal));
        shell.Ok("Disconnect-ConsulPetSet -All");
    }

    // Each connection waits for 30 seconds. If they waited in turns, the last one would need many minutes.
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Connections_wait_together_while_no_server_runs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "outage");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        using HttpClient client = CreateClient(shell.One(Connect).Text("LocalAddress"));
        shell.Ok("Suspend-ConsulPetSet consul @kube");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(90));

        HttpResponseMessage[] responses = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(_ => client.GetAsync("v1/status/leader", limit.Token))
        );

        Assert.All(responses, static response => Assert.Equal(HttpStatusCode.BadGateway, response.StatusCode));
        shell.Ok("Disconnect-ConsulPetSet -All");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Response_that_ends_with_its_connection_arrives_whole(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "closing");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        string value = new('x', 400_000);
        ns.Api.PutKey("consul-0", "large", value);
        var address = new Uri(shell.One(Connect).Text("LocalAddress"));
        using var client = new TcpClient(address.Host, address.Port);
        using var response = new StreamReader(client.GetStream());

        await client.GetStream().WriteAsync("GET /v1/kv/large?raw HTTP/1.0\r\n\r\n"u8.ToArray());

        Assert.EndsWith(value, await response.ReadToEndAsync().WaitAsync(Wait.Timeout), StringComparison.Ordinal);
        shell.Ok("Disconnect-ConsulPetSet -All");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsulCommand = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Exported_token_reaches_no_other_set_and_ends_with_the_module(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "export");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        shell.Bootstrap("other", $"-Replicas 1 -Secure {ShortTimers}");

        // The other set would deny each request with the exported token.
        string output = UserScript.Run(
            ns,
            """
            $env:CONSUL_HTTP_ADDR = 'before:8500'
            $module = Join-Path (Get-Module ConsulPets).ModuleBase ConsulPets.psd1
            1 | ForEach-Object -Parallel {
                Import-Module $using:module
                $null = Connect-ConsulPetSet other -SetEnvironment
            }
            for ($attempt = 0; $env:CONSUL_HTTP_TOKEN -and $attempt -lt 600; $attempt++) {
                Start-Sleep -Milliseconds 100
            }
            $null = Connect-ConsulPetSet consul -SetEnvironment
            "here: $((Get-ConsulRaftPeer other).Name)"
            $job = Start-Job { Import-Module $using:module; Get-ConsulRaftPeer other; Get-ConsulRaftPeer }
            "job: $((Receive-Job $job -Wait).Name)"
            consul kv put a b
            1 | ForEach-Object -Parallel {
                Import-Module $using:module
                try { Connect-ConsulPetSet other -SetEnvironment -ErrorAction Stop } catch { $_.FullyQualifiedErrorId }
            }
            Remove-Module ConsulPets
            "after: $env:CONSUL_HTTP_ADDR $($env:CONSUL_HTTP_TOKEN.Length)"
            """
        );

        Assert.Matches(
            "here: other-0\njob: other-0 consul-0\nSuccess.*\nEnvironmentInUse.*\nafter: before:8500 0",
            output
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsulCommand = true)]
    public async Task Consul_command_works_during_and_after_a_restart(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "outlives");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", ShortTimers);
        var data = new UserData(ns);
        ns.Api.PutKey("consul-0", "color", "blue");
        string[] arguments = ["kv", "get", "-stale", $"-http-addr={shell.One(Connect).Text("LocalAddress")}", "color"];
        Dictionary<string, string> uids = ns.Api.PodUids();

        Task restart = Task.Run(() => shell.Ok("Restart-ConsulPetSet consul @kube"));
        while (!restart.IsCompleted)
        {
            Assert.Equal("blue", AdminProgram.Start(UserScript.Consul!, arguments));
        }

        await restart;
        Assert.Equal(3, ns.ReplacedPods(uids).Count());
        Assert.Equal("blue", AdminProgram.Start(UserScript.Consul!, arguments));
        shell.Ok("Disconnect-ConsulPetSet -All");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public async Task Wrong_CA_other_cluster_and_missing_permission_are_reported(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "refused");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        string otherCA = Path.Combine(ns.Folder, "other.pem");
        await File.WriteAllTextAsync(otherCA, ns.Cluster.CaCertificate);
        Assert.Equal("ConsulCertificateNotTrusted", shell.Run($"{Connect} -CACertificate '{otherCA}'").ErrorId);
        using HttpClient client = CreateClient(shell.One(Connect).Text("LocalAddress"));
        client.DefaultRequestHeaders.ConnectionClose = true;

        string kubeConfig = await File.ReadAllTextAsync(ns.KubeConfig);
        await File.WriteAllTextAsync(ns.KubeConfig, kubeConfig.Replace("127.0.0.1", "localhost"));
        Assert.Matches("^ConsulPets: .*another cluster", ReadLeader(client));
        await File.WriteAllTextAsync(ns.KubeConfig, kubeConfig);

        string rules = $"{ns.Api.Get("roles", TestNamespace.Account).At("rules")}".Replace("pods/portforward", "none");
        ns.Api.Patch("roles", TestNamespace.Account, $$"""{ "rules": {{rules}} }""");
        Wait.Until(() => ReadLeader(client).Contains("pods/portforward", StringComparison.Ordinal), "no error");
        shell.Ok("Disconnect-ConsulPetSet -All");
        Assert.Equal("KubernetesForbidden", shell.Run(Connect).ErrorId);
        shell.None("Get-ConsulSession");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsConsulCommand = true)]
    public void TLS_passes_through_if_the_servers_require_a_client_certificate(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "mutual");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        string map = ns.ConfigMapOf("consul-0");
        JsonNode settings = JsonNode.Parse($"{ns.Api.Get("configmaps", map).At("data").GetProperty("server.json")}")!;
        settings["verify_incoming_https"] = true;
        var patch = new JsonObject { ["data"] = new JsonObject { ["server.json"] = settings.ToJsonString() } };
        ns.Api.Patch("configmaps", map, patch.ToJsonString());
        new Kubectl(ns).Run("delete pod consul-0");
        Wait.Until(
            () =>
                shell.Run("Get-ConsulPetLog consul @kube | Where-Object Message -match 'Synced node info'").Output.Count
                > 0,
            "the server does not start again"
        );

        // The certificate of the servers is valid for clients too.
        string output = UserScript.Run(
            ns,
            """
            $data = (kubectl get secret consul-server-secrets --output json | ConvertFrom-Json).data
            $pem = 'tls.crt', 'tls.key' | ForEach-Object { [Convert]::FromBase64String($data.$_); 10 }
            Set-Content client.pem ([byte[]] $pem) -AsByteStream
            try {
                $session =
                    Connect-ConsulPetSet consul -Via PortForward -ClientCertificate client.pem -SetEnvironment 6>$null
                $session.LocalAddress
                consul members
                $env:CONSUL_CLIENT_CERT = $env:CONSUL_CLIENT_KEY = $null
                try { consul members 2>$null } catch { 'refused'; $global:LASTEXITCODE = 0 }
            }
            finally { Remove-Item client.pem }
            """
        );

        Assert.Matches("^https://127.0.0.1(?s:.*)consul-0 .* alive(?s:.*)refused", output);
    }

    private static HttpClient CreateClient(string address) =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(address), Timeout = Wait.Timeout };

    private static string ReadLeader(HttpClient client)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "v1/status/leader");
        using HttpResponseMessage response = client.Send(request);
        using var body = new StreamReader(response.Content.ReadAsStream());
        return body.ReadToEnd();
    }

    // Counts the established connections to port 8501.
    private static int CountConnections(TestNamespace ns) =>
        ns
            .Api.Run("consul-0", "sh", "-c", "cat /proc/net/tcp*")
            .Split('\n')
            .Count(static line =>
                line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    is [_, [.., ':', '2', '1', '3', '5'], _, "01", ..]
            );
}
