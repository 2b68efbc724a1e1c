using System.Management.Automation;
using System.Text;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>A restore revives no token that a command has revoked.</summary>
public sealed class RevokedTokenScenario
{
    private const string OneServer = $"-Replicas 1 -Acl {ShortTimers}";

    [Scenario(ClusterKind.Sandbox)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Removed_token_stays_refused_and_the_plan_names_the_others_that_return(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "revoked");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        (string removedId, string removed) = CreateToken(ns);
        (string deletedId, string deleted) = CreateToken(ns);
        (string keptId, string kept) = CreateToken(ns);
        string restore = Save(ns, shell, "consul");
        shell.Ok($"Remove-ConsulToken {removedId} @kube");
        ns.Consul("consul-0", "acl", "token", "delete", "-id", deletedId);

        string plan = shell.Show($"{restore} @kube -WhatIf");
        Assert.Empty(shell.Ok($"{restore} @kube").Warnings);

        Assert.Equal([403, 200, 200], GetStatuses(ns, "consul-0", removed, deleted, kept));
        Assert.Matches($"brings back 1 ACL token.*{deletedId}", plan);
        Assert.DoesNotMatch($"{removedId}|{keptId}|{deleted}", plan);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Check_warns_if_a_revoked_token_works(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "revived");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        (string accessor, _) = CreateToken(ns);
        const string SnapshotPath = "/consul/data/old.snap";
        ns.Consul("consul-0", "snapshot", "save", SnapshotPath);
        shell.Ok($"Remove-ConsulToken {accessor} @kube");
        Assert.NotEqual("Warning", CheckProtection().Text("Result"));

        ns.Consul("consul-0", "snapshot", "restore", SnapshotPath);

        shell.WaitUntilStable();
        PSObject check = CheckProtection();
        Assert.Equal("Warning", check.Text("Result"));
        Assert.Contains($"Remove-ConsulToken {accessor}", check.Text("Fix"), StringComparison.Ordinal);
        shell.Ok($"Remove-ConsulToken {accessor} @kube");
        Assert.NotEqual("Warning", CheckProtection().Text("Result"));

        PSObject CheckProtection() => shell.One("Test-ConsulPetSet consul @kube | Where-Object Name -eq Protection");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Replaced_management_token_stays_refused_during_and_after_its_rotation(ClusterKind cluster)
    {
        const string Rotate = "Update-ConsulManagementToken consul";
        using var ns = new TestNamespace(cluster, "replaced");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        string previous = ns.Api.ConsulToken("consul")!;
        string restore = Save(ns, shell, "consul");
        KilledProcess.Run(ns, Rotate, ["Save", "Create", "Store", "Settings", "Reload"]);
        string current = ns.Api.ConsulToken("consul")!;

        shell.Ok($"{restore} @kube");

        Assert.Equal(403, ns.Api.ConsulStatus("consul-0", "acl/tokens", previous));
        Assert.Equal(200, ns.Api.ConsulStatus("consul-0", "acl/tokens", current));
        shell.Ok($"{Rotate} @kube");
        Assert.Equal("Restore consul", KilledProcess.Run(ns, restore, ["Save", "Record"]));
        Assert.Empty(shell.Ok($"{restore} @kube").Warnings);
        Assert.Equal([403, 200], GetStatuses(ns, "consul-0", previous, current));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true, NeedsHelm = true)]
    public void Chart_keeps_its_new_management_token_also_if_the_restore_is_killed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "chartrevoked");
        using Shell shell = ns.OperatorShell();
        new HelmRelease(ns, isSecured: true).Install(shell);
        string previous = ns.Api.ConsulToken(HelmRelease.Set)!;
        string restore = Save(ns, shell, HelmRelease.Set);
        shell.Ok($"Update-ConsulManagementToken {HelmRelease.Set} @kube");
        string current = ns.Api.ConsulToken(HelmRelease.Set)!;

        string output = shell.Show($"{restore} @kube -Verbose -WarningAction Stop");

        AssertOnlyCurrentTokenWorks();
        Assert.DoesNotMatch($"{previous}|{current}|invalidate|lacks the token", output);
        Assert.StartsWith("Restore", KilledProcess.Run(ns, restore, ["Save", "Record"]), StringComparison.Ordinal);
        Assert.StartsWith("RecreateToken", KilledProcess.Run(ns, restore, []), StringComparison.Ordinal);
        Assert.Empty(shell.Ok($"{restore} @kube").Warnings);
        AssertOnlyCurrentTokenWorks();

        void AssertOnlyCurrentTokenWorks() =>
            Assert.All(HelmRelease.Servers, server =>
                Assert.Equal([403, 200], GetStatuses(ns, server, previous, current))
            );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restore_through_another_set_of_the_Consul_cluster_revives_no_token(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "neighbor");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Insecure {OneServer}");
        const string Join = "-PrimaryTokenSecret consul-token -ServerConfig @{ retry_join = @('consul') }";
        shell.Ok($"New-ConsulPetSet green @kube -Image {ns.Cluster.ConsulImage} -Insecure {Join} -Wait");
        (string removedId, string removed) = CreateToken(ns);
        (_, string kept) = CreateToken(ns);
        string restore = Save(ns, shell, "green");
        shell.Ok($"Remove-ConsulToken {removedId} consul @kube");

        shell.Ok($"{restore} @kube");

        Assert.Equal([403, 200], GetStatuses(ns, "consul-0", removed, kept));

        shell.Ok("Suspend-ConsulPetSet consul @kube");

        string record = ns.Api.Get("secrets", "green-revoked-tokens").At("data").GetRawText();
        Assert.Contains(Convert.ToBase64String(Encoding.UTF8.GetBytes(removedId)), record, StringComparison.Ordinal);
    }

    [Scenario(ClusterKind.Sandbox)]
    public void Limited_token_in_the_Secret_gets_no_permissions(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "limited");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", OneServer);
        shell.Set("token", ns.Api.ConsulToken("consul"));
        string restore = Save(ns, shell, "consul");
        (_, string limited) = CreateToken(ns);
        ns.Api.Patch("secrets", "consul-token", $$$"""{"stringData":{"token":"{{{limited}}}"}}""");

        shell.Ok($"{restore} @kube -Token $token");

        Assert.Equal([403], GetStatuses(ns, "consul-0", limited));
    }

    // Returns the command that restores the snapshot.
    private static string Save(TestNamespace ns, Shell shell, string set)
    {
        string file = shell.One($"Save-ConsulSnapshot {set} '{ns.Folder}' @kube").Text("Path");
        return $"Restore-ConsulSnapshot '{file}' {set} -SkipTest -PreviousPath '{ns.Folder}'";
    }

    private static (string Accessor, string Secret) CreateToken(TestNamespace ns)
    {
        var token = JsonElement.Parse(ns.Api.PutConsul("consul-0", "acl/token", "{}"));
        return ($"{token.At("AccessorID")}", $"{token.At("SecretID")}");
    }

    private static List<int> GetStatuses(TestNamespace ns, string server, params string[] tokens) =>
        [.. tokens.Select(token => ns.Api.ConsulStatus(server, "acl/token/self", token))];
}
