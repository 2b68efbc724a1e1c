using System.Net;
using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class InvalidatedTokenScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restore_names_the_tokens_that_it_invalidates_and_the_delay_of_agents(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "ended");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        var data = new UserData(ns);
        var witness = new Witness(ns);
        shell.Set("folder", ns.Folder);
        shell.Set("saved", shell.One("Save-ConsulSnapshot consul $folder @kube"));
        const string Restore = "$saved | Restore-ConsulSnapshot -PreviousPath $folder -SkipTest -WarningAction Stop";
        Assert.DoesNotContain("ACL token", shell.Show($"{Restore} -WhatIf"), StringComparison.Ordinal);
        var token = JsonElement.Parse(ns.Api.PutConsul("consul-0", "acl/token", """{"Description":"newer"}"""));
        string name = $"{token.At("AccessorID")} \\(newer\\)";

        string plan = shell.Show($"{Restore} -WhatIf");
        string result = shell.Show(Restore);

        Assert.Matches($"invalidates 1 ACL token.*{name}", plan);
        Assert.Matches($"has invalidated 1 ACL token.*{name}", result);
        Assert.Contains("client agents", result, StringComparison.Ordinal);
        Assert.DoesNotContain(token.At("SecretID").GetString()!, plan + result, StringComparison.Ordinal);
        witness.AssertWorks();
        data.AssertOnEveryServer();
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Token_of_the_Secret_stays_valid_although_the_servers_do_not_create_it(ClusterKind cluster)
    {
        const string Policies = """{"Policies":[{"Name":"global-management"}]}""";
        using var ns = new TestNamespace(cluster, "stored");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        shell.Set("saved", shell.One($"Save-ConsulSnapshot consul '{ns.Folder}' @kube"));
        var token = JsonElement.Parse(ns.Api.PutConsul("consul-0", "acl/token", Policies));
        ns.Api.Patch("secrets", "consul-token", $$$"""{"stringData":{"token":"{{{token.At("SecretID")}}}"}}""");

        string plan = shell.Show("$saved | Restore-ConsulSnapshot -SkipTest -WhatIf");
        shell.Ok($"$saved | Restore-ConsulSnapshot -SkipTest -PreviousPath '{ns.Folder}'");

        Assert.DoesNotContain("invalidates", plan, StringComparison.Ordinal);
        Assert.Equal(200, ns.Api.ConsulStatus("consul-0", "acl/tokens", $"{token.At("SecretID")}"));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restore_of_another_set_mentions_older_tokens_but_not_the_one_that_returns(ClusterKind cluster)
    {
        const string Policies = """{"Policies":[{"Name":"global-management"}]}""";
        const string Restore = "Restore-ConsulSnapshot -PetSet consul -PreviousPath $folder -SkipTest @kube";
        using var ns = new TestNamespace(cluster, "standby");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 -Secure {ShortTimers}");
        shell.Bootstrap("other", $"-Replicas 1 -Secure {ShortTimers}");
        var token = JsonElement.Parse(ns.Api.PutConsul("consul-0", "acl/token", Policies));
        shell.Set("token", new NetworkCredential(string.Empty, $"{token.At("SecretID")}").SecurePassword);
        shell.Set("folder", ns.Folder);
        shell.Set("backup", shell.One("Enable-ConsulBackup other @kube -StorageSize 1Gi -RunNow"));
        shell.Set("saved", shell.One("Save-ConsulSnapshot other $folder @kube"));

        string backupPlan = shell.Show($"$backup | {Restore} -WhatIf");
        string filePlan = shell.Show($"$saved | {Restore} -Token $token -WhatIf");
        string result = shell.Show($"$saved | {Restore} -Token $token");

        Assert.Multiple(
            () => Assert.Matches("invalidates each ACL token", backupPlan),
            () => Assert.Matches($"invalidates 1 ACL token.*{token.At("AccessorID")}", filePlan),
            () => Assert.Matches($"has invalidated 1 ACL token.*{token.At("AccessorID")}", result)
        );
    }
}
