using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

public sealed class EndedTokenScenario
{
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Restore_names_the_tokens_that_it_ends_and_the_delay_of_agents(ClusterKind cluster)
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

        Assert.Matches($"ends 1 ACL token.*{name}", plan);
        Assert.Matches($"has ended 1 ACL token.*{name}", result);
        Assert.Contains("client agents", result, StringComparison.Ordinal);
        Assert.DoesNotContain(token.At("SecretID").GetString()!, plan + result, StringComparison.Ordinal);
        witness.AssertWorks();
        data.AssertOnEveryServer();
    }
}
