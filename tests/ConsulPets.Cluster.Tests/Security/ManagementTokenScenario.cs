using System.Management.Automation;
using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>A replaced management token never works again.</summary>
public sealed class ManagementTokenScenario
{
    private const string Rotate = "Update-ConsulManagementToken consul";
    private static readonly string[] Servers = ["consul-0", "consul-1", "consul-2"];

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Token_that_was_replaced_only_in_its_Secret_is_reported_and_revoked(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "byhand");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        string initial = ns.Api.ConsulToken("consul")!;
        string second = Guid.NewGuid().ToString();
        ns.Api.PutConsul(
            "consul-0",
            "acl/token",
            $$"""{"SecretID":"{{second}}","Policies":[{"Name":"global-management"}]}"""
        );
        Store(ns, "consul-token", second);
        Assert.Contains("creates that token again", CheckProtection(shell).Text("Detail"), StringComparison.Ordinal);

        shell.Ok($"{Rotate} @kube");
        shell.Ok("Restart-ConsulPetSet consul @kube");

        AssertRefused(ns, ["consul-0"], initial);
        AssertRefused(ns, ["consul-0"], second);
        Assert.NotEqual("Warning", CheckProtection(shell).Text("Result"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Previous_token_stays_refused_and_backups_and_agents_keep_working(ClusterKind cluster)
    {
        const string Backup = "Enable-ConsulBackup consul @kube -StorageSize 1Gi -RunNow";
        using var ns = new TestNamespace(cluster, "rotatetoken");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        shell.Ok($"{Backup}; Invoke-ConsulApi acl/policies consul @kube");
        string previous = ns.Api.ConsulToken("consul")!;
        shell.Set("previous", previous);

        shell.Ok($"{Rotate} @kube -Token $previous");

        AssertRefused(ns, Servers, previous);
        shell.Ok("Invoke-ConsulApi acl/policies consul @kube");
        shell.Ok("Restart-ConsulPetSet consul @kube");
        AssertRefused(ns, Servers, previous);
        Assert.Equal("True", shell.One(Backup).Text("IsTested"));
        Assert.True(shell.PassesQuietly());
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Command_that_is_killed_after_each_step_continues(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "killedrotation");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Secure {ShortTimers}");
        string previous = ns.Api.ConsulToken("consul")!;

        List<string> writes = KilledProcess.RunToEnd(ns, Rotate, "Finish");

        Assert.Empty(
            ((string[])["Save", "Create", "Store", "Settings", "Disable", "RestartInPlace", "Revoke", "Finish"]).Except(
                writes
            )
        );
        shell.WaitUntilStable();
        shell.Ok("Restart-ConsulPetSet consul @kube");
        AssertRefused(ns, Servers, previous);
        Assert.Single(shell.Ok("Get-ConsulToken @kube | Where-Object Allows -Contains everything").Output);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Disabled_token_cannot_be_removed_before_the_rotation_is_finished(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "disabled");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        string previous = ns.Api.ConsulToken("consul")!;
        string accessor = KilledProcess.Run(ns, Rotate, ["Save", "Create", "Store", "Settings", "Reload"])!.Split(' ')[
            1
        ];

        Assert.Equal(403, ns.Api.ConsulStatus("consul-0", "acl/tokens", previous));
        Assert.Equal("TokenInUse", shell.Run($"Remove-ConsulToken {accessor} @kube").ErrorId);
        Assert.Equal("Warning", CheckProtection(shell).Text("Result"));
        Assert.Contains("has not changed", shell.Show($"{Rotate} @kube"), StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Run_after_a_kill_waits_for_the_restart_of_the_only_server(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "restarting");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        string previous = ns.Api.ConsulToken("consul")!;
        List<string> writes = KilledProcess.RunToEnd(ns, Rotate, "RestartInPlace");
        Assert.Equal("RestartInPlace", writes[^1]);

        shell.Ok($"{Rotate} @kube");

        AssertRefused(ns, ["consul-0"], previous);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Servers_of_the_chart_get_the_new_token_on_their_volumes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "charttoken");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        string previous = ns.Api.ConsulToken(HelmRelease.Set)!;

        shell.Ok($"Update-ConsulManagementToken {HelmRelease.Set} @kube");

        AssertRefused(ns, HelmRelease.Servers, previous);
        string current = ns.Api.ConsulToken(HelmRelease.Set)!;
        Assert.All(HelmRelease.Servers, pod =>
            Assert.Contains(current, ns.Api.Run(pod, "cat", "/consul/data/acl-tokens.json"), StringComparison.Ordinal)
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Shared_or_managed_token_is_refused_before_any_change(ClusterKind cluster)
    {
        const string Secrets =
            "-GossipKeySecret consul-server-secrets -CASecret consul-ca -PrimaryTokenSecret consul-token";
        const string Settings = "@{ primary_datacenter = 'dc1'; retry_join_wan = @('consul') }";
        using var ns = new TestNamespace(cluster, "sharedtoken");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", "-Replicas 1 -Secure");
        string version = ReadVersion();
        ns.Api.Patch("secrets", "consul-server-secrets", """{"metadata":{"labels":{"heritage":"Helm"}}}""");
        Assert.Equal("SecretIsManaged", shell.Run($"{Rotate} @kube").ErrorId);

        ns.Api.Patch("secrets", "consul-server-secrets", """{"metadata":{"labels":{"heritage":null}}}""");
        shell.Bootstrap("west", $"-Replicas 1 -Secure -Datacenter west {Secrets} -ServerConfig {Settings}");

        Assert.Equal("TokenIsShared", shell.Run($"{Rotate} @kube").ErrorId);
        Assert.Equal("TokenIsShared", shell.Run("Update-ConsulManagementToken west @kube").ErrorId);
        Assert.Equal(version, ReadVersion());

        string ReadVersion() => $"{ns.Api.Get("secrets", "consul-token").At("metadata.resourceVersion")}";
    }

    private static PSObject CheckProtection(Shell shell) =>
        shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Protection");

    private static void Store(TestNamespace ns, string secret, string token) =>
        ns.Api.Patch(
            "secrets",
            secret,
            new JsonObject { ["stringData"] = new JsonObject { ["token"] = token } }.ToJsonString()
        );

    private static void AssertRefused(TestNamespace ns, string[] servers, string token) =>
        Assert.All(servers, server => Assert.Equal(403, ns.Api.ConsulStatus(server, "acl/token/self", token)));
}
