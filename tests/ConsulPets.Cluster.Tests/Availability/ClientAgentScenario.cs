using System.Management.Automation;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ConsulPets.Cluster.Tests;

/// <summary>The runbook "Connect applications" with real applications, and rotations with client agents.</summary>
public sealed class ClientAgentScenario
{
    private const string Runbook = "connect-applications.md";

    private static readonly string[] Locks = ["vault/core/lock", "service/postgres/leader"];

    [Scenario(
        ClusterKind.Real,
        NeedsRealCluster = true,
        NeedsKubectl = true,
        NeedsVault = true,
        NeedsPatroni = true,
        NeedsCoreDns = true,
        NeedsConsul = "1.12"
    )]
    public void Vault_and_Patroni_keep_their_locks_behind_the_agents_of_a_secured_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "apps");
        using Shell shell = Open(ns);
        using var vault = new Vault();
        using var patroni = new Patroni();
        shell.Bootstrap("consul", "-Secure");
        var data = new UserData(ns);
        shell.Ok(Step("agent token"));
        StartAgents(ns, shell, Example("secured agents"));
        Assert.Equal("keyring", ns.Api.Run(Agents(ns)[0], "ls", "/consul/gossip"));
        shell.Ok(Step("application tokens"));
        vault.Start(WithAddress(ns, Example("Vault")), ns.Api.Secret("consul-vault", "CONSUL_HTTP_TOKEN"));
        patroni.Start(WithAddress(ns, Example("Patroni")), ns.Api.Secret("consul-patroni", "CONSUL_HTTP_TOKEN"));
        string[] holders = Holders(ns);

        shell.Ok(Step("DNS token"));
        string block = Example("Corefile")
            .Replace("10.96.0.53", $"{shell.One(Step("DNS address"))}", StringComparison.Ordinal);
        Assert.Contains(
            shell.Servers()["consul-0"].Text("PodIP"),
            CoreDns.Resolve(block, "consul.service.consul", ns.Folder),
            StringComparison.Ordinal
        );

        string[] changes =
        [
            "Update-ConsulPetSet consul -Image $other",
            "Update-ConsulPetSet consul -Image $image -ReplacePods",
            "Resize-ConsulPetSet consul 5",
            "Resize-ConsulPetSet consul 3",
            "Update-ConsulGossipKey consul",
            Step("rotate CA"),
            "Restart-ConsulPetSet consul",
        ];
        foreach (string change in changes)
        {
            shell.Ok(change);
            Assert.True(vault.StayedActive, $"{change}\n{vault.Log}");
            Assert.True(patroni.StayedPrimary, $"{change}\n{patroni.Log}");
            Assert.Equal(holders, Holders(ns));
        }

        // An agent that was cut off could not answer, or would have restarted.
        Assert.All(Agents(ns), agent => AssertConnected(ns, agent));
        AssertNewAgentJoins(ns);
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsVault = true, NeedsConsul = "1.12")]
    public void Vault_keeps_its_lock_with_its_token_after_rotations_of_the_CA_and_the_management_token(
        ClusterKind cluster
    )
    {
        using var ns = new TestNamespace(cluster, "vault");
        using Shell shell = Open(ns);
        using var vault = new Vault();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        shell.Ok(Step("agent token"));
        StartAgents(ns, shell, Example("secured agents"));
        shell.Ok(Step("application tokens"));
        vault.Start(WithAddress(ns, Example("Vault")), ns.Api.Secret("consul-vault", "CONSUL_HTTP_TOKEN"));

        shell.Ok(Step("rotate CA"));
        shell.Ok("Update-ConsulManagementToken consul");

        Assert.True(vault.StayedActive, vault.Log);
        Assert.NotEmpty(ns.Api.GetConsul("consul-0", "catalog/service/vault").EnumerateArray());
        Assert.All(Agents(ns), agent => AssertConnected(ns, agent));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsVault = true)]
    public void Vault_stays_active_behind_the_agents_of_an_open_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "agents");
        using Shell shell = Open(ns);
        using var vault = new Vault();
        shell.Bootstrap("consul", $"-Insecure {ShortTimers}");
        var data = new UserData(ns);
        StartAgents(ns, shell, Example("open agents"));
        vault.Start(WithAddress(ns, Example("Vault")));
        shell.Ok("Restart-ConsulPetSet consul");
        Assert.True(vault.StayedActive, vault.Log);

        // The runbook warns about this. It also shows that the test can see a lost lock.
        new Kubectl(ns).Run("delete pods -l app=consul-agent");
        Wait.Until(() => !vault.StayedActive, "Vault keeps its lock without its agent");
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.12")]
    public void New_agent_joins_after_each_step_of_an_interrupted_rotation_of_the_gossip_key(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "keyring");
        using Shell shell = Open(ns);
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        shell.Ok(Step("agent token"));

        // A set of version 0.5 lacks the entry.
        ns.Api.Patch("secrets", "consul-server-secrets", """{"data":{"gossip-keyring":null}}""");
        shell.Ok("Update-ConsulGossipKey consul");
        StartAgents(ns, shell, Example("secured agents"));
        List<string> done = [];
        while (!done.Contains("Finish"))
        {
            done.Add(KilledProcess.Run(ns, "Update-ConsulGossipKey consul", done)!.Split(' ')[0]);
            AssertNewAgentJoins(ns);
        }

        Assert.Equal(
            [ns.GossipKey("consul")],
            ns.Api.GetConsul("consul-0", "operator/keyring")[0]
                .At("Keys")
                .EnumerateObject()
                .Select(static key => key.Name)
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsKubectl = true, NeedsConsul = "1.12")]
    public void CA_is_rotated_only_after_agents_have_certificates_from_the_new_one(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "issued");
        using Shell shell = Open(ns);
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        var data = new UserData(ns);
        shell.Ok(Step("agent token"));
        IssueCertificate(ns, "ca");
        const string Items = "[{ key: agent.crt, path: agent.crt }, { key: agent.key, path: agent.key }]";
        const string Own = "cert_file = \"/consul/config/agent.crt\", key_file = \"/consul/config/agent.key\", ca_file";
        string manifest = Example("secured agents")
            .Replace(
                "sources: [",
                "sources: [{ secret: { name: consul-agent, items: " + Items + " } }, ",
                StringComparison.Ordinal
            )
            .Replace("{ tls = true }", "{ tls = false }", StringComparison.Ordinal)
            .Replace("auto_reload_config = true", string.Empty, StringComparison.Ordinal)
            .Replace("consul agent", "consul agent -https-port=8501", StringComparison.Ordinal);
        StartAgents(ns, shell, manifest.Replace("ca_file", Own, StringComparison.Ordinal));

        Assert.Contains(Agents(ns)[0], shell.Show("Update-ConsulCA consul -TrustOnly"), StringComparison.Ordinal);
        Assert.Equal("AgentsNotPrepared", shell.Run("Update-ConsulCA consul").ErrorId);

        // The Secret has the new certificate, but the agents still present the previous one.
        IssueCertificate(ns, "next");
        Assert.Equal("AgentsNotPrepared", shell.Run("Update-ConsulCA consul").ErrorId);
        new Kubectl(ns).Run("delete pods -l app=consul-agent");
        Wait.Until(() => Agents(ns).Length == ns.Api.Names("nodes").Length, "the agents do not return");
        shell.Ok("Update-ConsulCA consul; Restart-ConsulPetSet consul");
        Assert.All(Agents(ns), agent => AssertConnected(ns, agent));
        data.AssertOnEveryServer();
    }

    private static Shell Open(TestNamespace ns)
    {
        Shell shell = ns.OperatorShell();
        shell.Set(
            "PSDefaultParameterValues",
            new DefaultParameterDictionary { ["*-Consul*:KubeConfig"] = ns.KubeConfig }
        );
        shell.Set("namespace", ns.Name);
        shell.Set("admin", (string[])["--kubeconfig", ns.Cluster.AdminKubeConfig, "-n", ns.Name]);

        // PowerShell pipes text to programs through Out-String, which is in a module that the engine does not have.
        shell.Ok(
            """
            function global:Out-String { process { $_ } }
            function global:kubectl {
                $input | & (Get-Command kubectl -CommandType Application)[0] @admin @args
                if ($LASTEXITCODE) { throw "kubectl $args failed" }
            }
            """
        );
        return shell;
    }

    // All Secrets go to the namespace of the test.
    private static string Step(string name) =>
        Regex.Replace(Example(name), @"-SecretNamespace \S+", "-SecretNamespace $$namespace");

    private static string Example(string name) => RunbookScenario.Block(Runbook, name);

    // The applications run outside the cluster, where its DNS is not available.
    private static string WithAddress(TestNamespace ns, string settings) =>
        settings.Replace(
            "consul-agent.consul.svc",
            ns.Api.Get("services", "consul-agent").At("spec.clusterIP").GetString(),
            StringComparison.Ordinal
        );

    private static void StartAgents(TestNamespace ns, Shell shell, string manifest)
    {
        string file = Path.Combine(ns.Folder, "agents.yaml");
        File.WriteAllText(
            file,
            Example("agent Service") + Regex.Replace(manifest, @"\S*hashicorp/consul:\S+", ns.Cluster.ConsulImage)
        );
        shell.Ok(Step("start agents").Replace("agents.yaml", $"'{file}'", StringComparison.Ordinal));
    }

    private static string[] Agents(TestNamespace ns) =>
        [
            .. ns
                .Api.List("pods")
                .Where(static pod =>
                    ClusterApi.NameOf(pod).StartsWith("consul-agent-", StringComparison.Ordinal) && IsReady(pod)
                )
                .Select(ClusterApi.NameOf),
        ];

    internal static bool IsReady(JsonElement pod) =>
        pod.At("status").TryGetProperty("containerStatuses", out JsonElement containers)
        && containers[0].At("ready").GetBoolean();

    private static string[] Holders(TestNamespace ns) =>
        [.. Locks.Select(key => ns.Api.GetConsul("consul-0", $"kv/{key}")[0].At("Session").GetString()!)];

    private static void AssertConnected(TestNamespace ns, string agent)
    {
        Assert.Contains(
            ":8300",
            ns.Api.Run(agent, "curl", "-sS", "localhost:8500/v1/status/leader"),
            StringComparison.Ordinal
        );
        Assert.Equal(0, ns.Api.Get("pods", agent).At("status.containerStatuses")[0].At("restartCount").GetInt32());
    }

    private static void AssertNewAgentJoins(TestNamespace ns)
    {
        string[] before = Agents(ns);
        ns.Api.Delete("pods", before[0]);
        Wait.Until(() => Agents(ns).Except(before).Any(), "no new agent becomes ready");
        AssertConnected(ns, Agents(ns).Except(before).Single());
    }

    // The command of the help page runs in a server's Pod, because this machine might lack the program.
    private static void IssueCertificate(TestNamespace ns, string entry)
    {
        const string Script = """
            cd "$(mktemp -d)"; echo "$1" > next.crt; echo "$2" > next.key
            consul tls cert create -client -dc dc1 -ca next.crt -key next.key > /dev/null
            cat dc1-client-consul-0.pem; echo '|'; cat dc1-client-consul-0-key.pem
            """;
        string[] files = ns
            .Api.Run(
                "consul-0",
                "sh",
                "-ec",
                Script,
                "sh",
                ns.Api.Secret("consul-ca", $"{entry}.crt"),
                ns.Api.Secret("consul-ca", $"{entry}.key")
            )
            .Split("|\n");
        var entries = new JsonObject { ["agent.crt"] = files[0], ["agent.key"] = files[1] };
        ns.Api.Patch("secrets", "consul-agent", new JsonObject { ["stringData"] = entries }.ToJsonString());
    }
}
