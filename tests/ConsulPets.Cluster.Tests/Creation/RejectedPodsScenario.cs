using System.Text.Json;

namespace ConsulPets.Cluster.Tests;

/// <summary>The quick start in a namespace that rejects the Pods of the servers.</summary>
public sealed class RejectedPodsScenario
{
    private const string New = "New-ConsulPetSet consul @kube -Image $image -StorageSize 1Gi";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Quota_that_requires_limits_is_named_and_a_later_run_corrects_the_set(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "limits");
        using Shell shell = ns.OperatorShell();
        AddQuota(ns, "limits.memory: 2Gi");
        Assert.Matches(@"must\s+specify\s+limits.memory(?s:.*)-Resources", shell.Show($"{New} -WhatIf"));
        Assert.Empty(ns.Api.Names("statefulsets"));

        ShellResult waited = shell.Run($"{New} -Wait -TimeoutSeconds 10");
        Assert.Equal("WaitTimedOut", waited.ErrorId);
        Assert.Empty(waited.Warnings);
        Assert.Contains(shell.Host.Progress, static progress =>
            progress.StatusDescription.Contains("Kubernetes rejects", StringComparison.Ordinal)
        );
        Assert.Contains("-Resources", waited.Errors[0].ErrorDetails.RecommendedAction, StringComparison.Ordinal);

        // After a minute, the module no longer assumes that a set without Pods has no data.
        Wait.Until(IsOld, "the set is still new");
        ShellResult update = shell.Run($"Update-ConsulPetSet consul @kube {Memory("256Mi")} -Confirm:$false");
        Assert.Contains(
            "run New-ConsulPetSet again",
            update.Errors[0].ErrorDetails.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Equal("Healthy", shell.Bootstrap("consul", Memory("256Mi")).Text("Status"));

        bool IsOld() =>
            DateTimeOffset.UtcNow
                - ns.Api.Get("statefulsets", "consul").At("metadata.creationTimestamp").GetDateTimeOffset()
            > TimeSpan.FromMinutes(1);
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Quota_for_two_of_three_servers_is_named_and_a_later_run_replaces_both(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "small");
        using Shell shell = ns.OperatorShell();
        AddQuota(ns, "limits.memory: 1Gi");
        Assert.Matches(
            @"all\s+3\s+servers(?s:.*)limits.memory=1536Mi(?s:.*)-Resources",
            shell.Show($"{New} {Memory("512Mi")} -WhatIf")
        );
        shell.Ok($"{New} -Secure {Memory("512Mi")}");
        Wait.Until(
            () => ns.Api.List("pods").Count(static pod => $"{pod.At("status.phase")}" == "Running") == 2,
            "two Pods do not run"
        );
        Wait.Until(
            () => shell.Run("Invoke-ConsulApi status/peers consul @kube").Errors.Count == 0,
            "no server responds"
        );

        Assert.DoesNotContain("reject", shell.Show($"{New} {Memory("256Mi")} -WhatIf"), StringComparison.Ordinal);
        Assert.Equal("Healthy", shell.Bootstrap("consul", Memory("256Mi")).Text("Status"));
        Assert.All(ns.Api.List("pods"), static pod =>
            Assert.Equal("256Mi", $"{pod.At("spec.containers")[0].At("resources.limits.memory")}")
        );
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void LimitRange_is_named_and_the_set_starts_when_it_is_gone(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "range");
        using Shell shell = ns.OperatorShell();
        ns.Api.Create(
            "{ apiVersion: v1, kind: LimitRange, metadata: { name: range }, spec: { limits: [{ type: "
                + "Container, min: { memory: 256Mi } }] } }"
        );
        shell.Ok($"{New} -Replicas 1 -WarningAction Stop");
        Assert.Matches("minimum memory usage.*-Resources", shell.Host.Screen);
        ns.Api.Delete("limitranges", "range");
        Assert.Equal("Healthy", shell.One("Wait-ConsulPetSet consul @kube").Text("Status"));
    }

    private static string Memory(string limit) =>
        $"-Resources @{{ requests = @{{ cpu = '50m'; memory = '128Mi' }}; limits = @{{ memory = '{limit}' }} }}";

    private static void AddQuota(TestNamespace ns, string hard)
    {
        ns.Api.Create(
            $"{{ apiVersion: v1, kind: ResourceQuota, metadata: {{ name: quota }}, spec: {{ hard: {{ {hard} }} }} }}"
        );
        Wait.Until(
            () => ns.Api.Get("resourcequotas", "quota").At("status").TryGetProperty("used", out JsonElement _),
            "the quota has no status"
        );
    }
}
