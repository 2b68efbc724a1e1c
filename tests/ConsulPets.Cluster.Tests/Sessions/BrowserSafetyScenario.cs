using System.Net;
using System.Net.Sockets;

namespace ConsulPets.Cluster.Tests;

/// <summary>An open UI changes neither where commands go, nor who can write to Consul.</summary>
public sealed class BrowserSafetyScenario
{
    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Write_follows_a_switch_of_the_context_and_a_port_ends_with_its_loop(ClusterKind cluster)
    {
        using var east = new TestNamespace(cluster, "east");
        using var west = new TestNamespace(cluster, "west");
        foreach (TestNamespace ns in (TestNamespace[])[east, west])
        {
            using Shell shell = ns.OperatorShell();
            SetMode.AllowUnsecuredSets(shell);
            shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        }

        string output = UserScript.Run(
            east,
            $$"""
            Set-Content west ((Get-Content '{{west.KubeConfig}}') -replace '\baccount\b', 'west')
            Set-Content current 'current-context: {{east.Name}}'
            $env:KUBECONFIG = "current:{{east.KubeConfig}}:west"
            $null = Show-ConsulUI consul
            Set-Content current 'current-context: {{west.Name}}'
            $null = Invoke-ConsulApi kv/which -Method Put -Body here
            "east: [$((Get-ConsulKey -Context {{east.Name}}).Value)]"
            "west: [$((Get-ConsulKey -Context {{west.Name}}).Value)]"

            $module = Join-Path (Get-Module ConsulPets).ModuleBase ConsulPets.psd1
            $session = 1 | ForEach-Object -Parallel { Import-Module $using:module; Show-ConsulUI consul }
            $port = ([uri] $session.LocalAddress).Port
            for ($attempt = 0; (Test-Connection 127.0.0.1 -TcpPort $port) -and $attempt -lt 100; $attempt++) {
                Start-Sleep -Milliseconds 100
            }
            "listening: $(Test-Connection 127.0.0.1 -TcpPort $port), server: $((Get-ConsulPet -Session $session).Name)"
            Remove-Item west
            """
        );

        Assert.Contains("east: []\nwest: [here]", output, StringComparison.Ordinal);
        Assert.Contains("listening: False, server: consul-0", output, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Public_name_cannot_write_to_a_set_without_ACLs(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "rebind");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");
        using HttpClient client = Connect(shell);

        Assert.Equal((HttpStatusCode.OK, "true"), await PutAsync(client, "host.docker.internal"));
        (HttpStatusCode status, string reason) = await PutAsync(client, "shop.example.org");

        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.Contains("DNS rebinding", reason, StringComparison.Ordinal);
        Assert.Equal("host.docker.internal", shell.One("Get-ConsulKey").Text("Key"));
        shell.Ok("Disconnect-ConsulPetSet -All");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Port_of_an_open_set_refuses_other_origins_and_other_users(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "origin");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("consul", $"-Replicas 1 {ShortTimers}");

        string output = UserScript.Run(
            ns,
            """
            $address = (Connect-ConsulPetSet consul -LocalPort 0).LocalAddress
            $put = '-s', '--noproxy', '*', '-X', 'PUT'
            curl @put "$address/v1/kv/program"
            curl @put -H "Origin: $address" "$address/v1/kv/ui"
            curl @put -H 'Origin: https://example.org' "$address/v1/kv/page"
            setpriv --reuid 65534 curl @put "$address/v1/kv/stranger"
            $address = (Connect-ConsulPetSet consul -LocalPort 0 -AllowOtherUsers).LocalAddress
            setpriv --reuid 65534 curl @put "$address/v1/kv/guest"
            "keys: $((Get-ConsulKey).Key)."
            """
        );

        Assert.Matches("(?s)another origin.*another user.*keys: guest program ui[.]", output);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void System_that_hides_the_users_of_connections_needs_a_switch_for_an_open_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ownerless");
        using Shell shell = ns.OperatorShell();
        SetMode.AllowUnsecuredSets(shell);
        shell.Bootstrap("open", $"-Replicas 1 {ShortTimers}");
        shell.Bootstrap("secured", $"-Replicas 1 -Secure {ShortTimers}");

        // In its own mount namespace, the child lacks the tables of connections, as macOS does.
        string output = UserScript.Run(
            ns,
            """
            $script = {
                param($Module)
                Import-Module $Module
                $ErrorActionPreference = 'Stop'
                mount -t tmpfs none /proc
                try { Connect-ConsulPetSet open -LocalPort 0 } catch { $_.FullyQualifiedErrorId }
                $open = Connect-ConsulPetSet open -LocalPort 0 -AllowOtherUsers
                $secured = Connect-ConsulPetSet secured -LocalPort 0
                $open, $secured | ForEach-Object { curl -s --noproxy '*' "$($_.LocalAddress)/v1/status/leader" }
            }
            Set-Content child.ps1 $script
            $module = Join-Path (Get-Module ConsulPets).ModuleBase ConsulPets.psd1
            unshare --mount dotnet (Join-Path $PSHOME pwsh.dll) -NoProfile -File child.ps1 $module
            """
        );

        Assert.Matches("(?s)LocalPortUnprotected.*:8300.*:8300", output);
    }

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Secured_set_answers_a_public_name_and_a_client_that_half_closes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "alias");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        using HttpClient client = Connect(shell);
        client.DefaultRequestHeaders.Add("X-Consul-Token", ns.Api.ConsulToken("consul"));
        Assert.Equal((HttpStatusCode.OK, "true"), await PutAsync(client, "consul.example.org"));

        using var netcat = new TcpClient("127.0.0.1", client.BaseAddress!.Port);
        using var response = new StreamReader(netcat.GetStream());
        await netcat.GetStream().WriteAsync("GET /v1/status/leader HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        netcat.Client.Shutdown(SocketShutdown.Send);

        Assert.Contains(":8300", await response.ReadToEndAsync().WaitAsync(Wait.Timeout), StringComparison.Ordinal);
        shell.Ok("Disconnect-ConsulPetSet -All");
    }

    private static HttpClient Connect(Shell shell) =>
        new(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri(shell.One("Connect-ConsulPetSet consul @kube -LocalPort 0").Text("LocalAddress")),
            Timeout = Wait.Timeout,
        };

    // Writes a key with the name of the host.
    private static async Task<(HttpStatusCode, string)> PutAsync(HttpClient client, string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"v1/kv/{host}") { Headers = { Host = host } };
        using HttpResponseMessage response = await client.SendAsync(request);
        return (response.StatusCode, (await response.Content.ReadAsStringAsync()).Trim());
    }
}
