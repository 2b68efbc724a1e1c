using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Cluster.Tests;

/// <summary>A server with a low CPU limit gets more CPU while it restarts inside its Pod.</summary>
public sealed class CpuLoanScenario
{
    internal static readonly OperationStepKind[] Writes = [OperationStepKind.LendCpu, OperationStepKind.RestoreCpu];

    private const string Update = "Update-ConsulPetSet consul -Image $other";

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Loan_ends_although_the_command_is_killed(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "loan");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{ShortTimers} {Resources("300m")}");
        string qosClass = $"{ns.Api.Get("pods", "consul-0").At("status.qosClass")}";
        Assert.Matches(@"500m\s+of\s+CPU\s+instead\s+of\s+300m", shell.Show($"{Update} @kube -WhatIf"));

        KillAfterLoan(ns);
        Assert.Equal(["300m", "300m", "500m"], GetLimits(ns).Order());

        Assert.Contains(
            nameof(OperationStepKind.RestoreCpu),
            KilledProcess.RunToEnd(ns, Update, nameof(OperationStepKind.ReleaseOperation))
        );
        Assert.Equal(["300m", "300m", "300m"], GetLimits(ns));
        Assert.All(ns.Api.List("pods"), pod =>
        {
            Assert.Equal(qosClass, $"{pod.At("status.qosClass")}");
            Assert.InRange(pod.At("status.containerStatuses")[0].At("restartCount").GetInt32(), 0, 1);
            Assert.False(pod.At("metadata.annotations").TryGetProperty("consulpets.io/cpu-loan", out _));
        });
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Update_to_the_lent_amount_is_not_taken_back(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "sameloan");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{ShortTimers} {Resources("300m")}");
        KillAfterLoan(ns);

        shell.Ok($"{Update} {Resources("500m")} @kube -Force");

        Assert.Equal(["500m", "500m", "500m"], GetLimits(ns));
    }

    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    public void Server_restarts_inside_its_Pod_although_a_quota_refuses_the_loan(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "noloan");
        using Shell shell = ns.OperatorShell();
        shell.Bootstrap("consul", $"{ShortTimers} {Resources("300m")}");
        shell.MakeFollower("consul-2");
        ns.Api.Create(
            "{ apiVersion: v1, kind: ResourceQuota, metadata: { name: quota }, spec: { hard: { limits.cpu: 1 } } }"
        );
        Wait.Until(
            () => ns.Api.Get("resourcequotas", "quota").At("status").TryGetProperty("used", out _),
            "the quota has no status"
        );

        Assert.DoesNotContain(
            "500m",
            shell.Show("Restart-ConsulPetSet consul @kube -InPlace -WhatIf"),
            StringComparison.Ordinal
        );
        shell.Ok("Restart-ConsulPetSet consul @kube -InPlace");

        JsonElement status = ns.Api.Get("pods", "consul-2").At("status.containerStatuses")[0];
        Assert.Equal(1, status.At("restartCount").GetInt32());
    }

    private static void KillAfterLoan(TestNamespace ns)
    {
        IEnumerable<string> otherKinds = Enum.GetNames<OperationStepKind>().Except([nameof(OperationStepKind.LendCpu)]);
        Assert.StartsWith(
            nameof(OperationStepKind.LendCpu),
            KilledProcess.Run(ns, Update, otherKinds),
            StringComparison.Ordinal
        );
    }

    private static string Resources(string cpu) =>
        $"-Resources @{{ requests = @{{ cpu = '{cpu}'; memory = '256Mi' }}; "
        + $"limits = @{{ cpu = '{cpu}'; memory = '256Mi' }} }}";

    private static string[] GetLimits(TestNamespace ns) =>
        [.. ns.Api.List("pods").Select(static pod => $"{pod.At("spec.containers")[0].At("resources.limits.cpu")}")];
}
