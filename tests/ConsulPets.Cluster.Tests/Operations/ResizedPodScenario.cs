namespace ConsulPets.Cluster.Tests.Operations;

/// <summary>A running server has more memory than its template, as from a VerticalPodAutoscaler.</summary>
public sealed class ResizedPodScenario
{
    private const string Update = "Update-ConsulPetSet consul @kube";
    private const string Reduction = "limits.memory 1Gi -> 128Mi";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Plan_names_the_lost_memory_and_a_server_that_needs_it_keeps_its_Pod(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "resized");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"-Replicas 1 {MemoryLimitParameter("128Mi")}");
        ns.Api.Patch(
            "pods",
            "consul-0/resize",
            """{"spec":{"containers":[{"name":"consul","resources":{"limits":{"memory":"1Gi"}}}]}}"""
        );
        Wait.Until(() => ReadLimit(ns) == "1Gi", "the Pod is not resized");
        string[] commands =
        [
            $"{Update} -Label @{{ team = 'a' }}",
            $"{Update} {MemoryLimitParameter("128Mi").Replace("100m", "110m", StringComparison.Ordinal)}",
            "Restart-ConsulPet consul-0 @kube",
            "Restart-ConsulPetSet consul @kube",
        ];

        Assert.All(commands.Append("Suspend-ConsulPetSet consul @kube"), command =>
            Assert.Contains(Reduction, shell.Show($"{command} -WhatIf"), StringComparison.Ordinal)
        );

        string value = new('x', 500_000);
        for (int index = 0; index < 260; index++)
        {
            ns.Api.PutKey("consul-0", $"large/{index}", value);
        }

        Wait.Until(() => ReadHeap(ns) > 125 << 20, "the server does not report its memory");
        Assert.All(commands, command => Assert.Equal("MemoryLimitTooLow", shell.Run(command).ErrorId));
        shell.Ok($"{Update} -ServerConfig @{{ log_level = 'debug' }} -WarningAction Stop");
        Assert.Equal("1Gi", ReadLimit(ns));

        string advice = shell.Run(commands[0]).Errors[0].ErrorDetails.RecommendedAction;
        shell.Ok(advice[advice.IndexOf("Update-ConsulPetSet", StringComparison.Ordinal)..]);
        shell.Ok($"{commands[0]} -WhatIf");
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Defaults_of_Kubernetes_are_not_taken_for_a_resize(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "defaulted");
        using Shell shell = ns.OperatorShell();
        new Kubectl(ns).Run(
            "create -f -",
            """
            apiVersion: v1
            kind: LimitRange
            metadata: { name: defaults }
            spec: { limits: [{ type: Container, default: { cpu: "1" }, defaultRequest: { cpu: 50m } }] }
            """
        );
        shell.Bootstrap("consul", "-Replicas 1 -Resources @{ limits = @{ memory = '256Mi' } }");
        string[] limits = ["memory = '200Mi'", "memory = '256Mi'; cpu = '500m'"];

        Assert.All(limits, limit =>
            Assert.DoesNotMatch("loses", shell.Show($"{Update} -Resources @{{ limits = @{{ {limit} }} }} -WhatIf"))
        );
    }

    private static string? ReadLimit(TestNamespace ns) =>
        ns.Api.Get("pods", "consul-0").At("status.containerStatuses")[0].At("resources.limits.memory").GetString();

    private static double ReadHeap(TestNamespace ns) =>
        ns.Api.FindConsul("consul-0", "agent/metrics")
            ?.At("Gauges")
            .EnumerateArray()
            .Where(static gauge => $"{gauge.At("Name")}".EndsWith(".alloc_bytes", StringComparison.Ordinal))
            .Sum(static gauge => gauge.At("Value").GetDouble())
        ?? 0;
}
