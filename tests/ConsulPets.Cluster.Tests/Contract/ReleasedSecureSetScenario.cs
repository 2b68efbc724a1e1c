namespace ConsulPets.Cluster.Tests;

/// <summary>
/// The commands of today continue with what earlier versions stored: sets with TLS, ACLs, and encrypted gossip.
/// </summary>
public sealed class ReleasedSecureSetScenario
{
    [SandboxTheory]
    [MemberData(nameof(StoredSituation.Versions), MemberType = typeof(StoredSituation))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Secure_set_with_an_interrupted_restart_is_managed_to_its_end(string version)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.OperatorShell();
        var stored = new StoredSituation(version, "restart");
        stored.Load(ns);
        Dictionary<string, string> before = ns.Api.PodUids();

        shell.Ok($"{stored.Command} @kube");
        Assert.Equal(before.Keys.Except(stored.ReplacedServers).Order(), ns.ReplacedPods(before).Order());

        string[] serials = Serials(shell);
        shell.Ok("Update-ConsulServerCertificate consul @kube");
        shell.Ok("Update-ConsulCA consul @kube");
        Assert.Empty(Serials(shell).Intersect(serials));

        shell.Ok("Resize-ConsulPetSet consul 4 -Force @kube");
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        using (var exporting = new Shell(kubeConfig: ns.KubeConfig))
        {
            Assert.Contains(
                "ca.key",
                string.Concat(exporting.Ok("Export-ConsulPetSet consul -IncludeSecret @kube").Output),
                StringComparison.Ordinal
            );
        }

        shell.Ok("Remove-ConsulPetSet consul -PurgeVolumes @kube");
        Wait.Until(() => ns.Api.Names("pods", "persistentvolumeclaims").Length == 0, "the servers or volumes remain");
        Assert.DoesNotContain(ns.Api.Names("secrets", "configmaps", "services"), static name =>
            name.StartsWith("consul", StringComparison.Ordinal)
        );
    }

    [SandboxTheory]
    [MemberData(nameof(StoredSituation.Versions), MemberType = typeof(StoredSituation))]
    [Trait(Tier.Trait, Tier.CI)]
    public void Interrupted_rotation_of_the_gossip_key_removes_the_previous_key(string version)
    {
        using var ns = new TestNamespace(ClusterKind.Sandbox, "released");
        using Shell shell = ns.OperatorShell();
        var stored = new StoredSituation(version, "gossip-key");
        stored.Load(ns);
        ns.Consul("consul-0", "keyring", "-install", ns.GossipKey("consul"));
        ns.Consul("consul-0", "keyring", "-use", ns.GossipKey("consul"));

        shell.Ok($"{stored.Command} @kube");
        string keyring = ns.Api.GetConsul("consul-0", "operator/keyring").GetRawText();
        Assert.Contains(ns.GossipKey("consul"), keyring, StringComparison.Ordinal);
        Assert.All(ns.Api.GetConsul("consul-0", "operator/keyring").EnumerateArray(), static pool =>
            Assert.Single(pool.GetProperty("Keys").EnumerateObject())
        );
        IEnumerable<string> entries = ns
            .Api.Get("secrets", "consul-server-secrets")
            .At("data")
            .EnumerateObject()
            .Select(static entry => entry.Name);
        Assert.Equal(
            ["gossip-keyring"],
            entries.Where(static entry => entry.StartsWith("gossip-", StringComparison.Ordinal))
        );
        Assert.Equal($"[\"{ns.GossipKey("consul")}\"]", ns.Api.Secret("consul-server-secrets", "gossip-keyring"));
    }

    // Version 0.1 stored these labels as 1.1 and 7.
    [Scenario(ClusterKind.Sandbox)]
    public void Oldest_secure_set_matches_its_export_and_the_command_that_created_it(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "released");
        using Shell shell = ns.OperatorShell();
        new StoredSituation("0.1", "secure").Load(ns);
        shell.WaitUntilStable();

        shell.None($"Compare-ConsulPetSet consul @kube -Manifest '{Releases.PathOf("0.1", "secure.yaml")}'");
        shell.Ok("New-ConsulPetSet consul @kube -Secure -Label @{ team = 'shop'; version = 1.10; build = 007 }");
    }

    // Version 0.1 has no recovery token, which the probe needs.
    [Scenario(ClusterKind.Sandbox)]
    public void Oldest_secure_set_keeps_its_probe_until_the_user_asks(ClusterKind cluster)
    {
        const string Budget = "Test-ConsulPetSet consul @kube | Where-Object Name -eq Budget";
        using var ns = new TestNamespace(cluster, "released");
        using Shell shell = ns.OperatorShell();
        new StoredSituation("0.1", "secure").Load(ns);
        shell.Ok("Restart-ConsulPetSet consul @kube");
        shell.Ok("New-ConsulPetSet consul -Secure @kube");
        Assert.Contains("Before each drain", shell.One(Budget).Text("Detail"), StringComparison.Ordinal);

        shell.Ok("Update-ConsulPetSet consul -ReadyWhenVoting @kube");

        Assert.Contains("A drain is safe", shell.One(Budget).Text("Detail"), StringComparison.Ordinal);
        Assert.Contains(ns.Api.List("events"), static item =>
            item.GetRawText().Contains("the server does not vote", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(
            "readinessProbe",
            string.Concat(shell.Ok("(Compare-ConsulPetSet consul @kube).Path").Output),
            StringComparison.Ordinal
        );
    }

    private static string[] Serials(Shell shell) =>
        [
            .. shell
                .Ok("Get-ConsulServerCertificate consul @kube")
                .Output.Select(static certificate => certificate.Text("SerialNumber")),
        ];
}
