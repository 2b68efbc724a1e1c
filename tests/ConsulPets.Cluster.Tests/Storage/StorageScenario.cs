using ConsulPets.Operations;
using ConsulPets.Storage;
using Xunit.Abstractions;

namespace ConsulPets.Cluster.Tests;

public sealed class StorageScenario(ITestOutputHelper output)
{
    /// <summary>The process is killed after each kind of write, and the same command continues.</summary>
    [Scenario(ClusterKind.Real, NeedsRealCluster = true)]
    [Trait(Tier.Trait, Tier.CI)]
    public void Volumes_are_replaced_and_expanded_without_losing_writes(ClusterKind cluster)
    {
        using var ns = new TestNamespace(cluster, "storage");
        using Shell shell = ns.Shell();
        shell.Bootstrap("consul", ShortTimers);

        // The StatefulSet is deleted and created again. Meanwhile, Kubernetes must not delete its volumes.
        ns.Api.Patch(
            "statefulsets",
            "consul",
            """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete"}}}"""
        );
        using var writer = new SteadyWriter(ns, "consul-0", "consul-1", "consul-2");
        Dictionary<string, string> previous = NodeIds(shell);
        List<string> writes = KilledProcess.RunToEnd(
            ns,
            "Update-ConsulPetSet consul -StorageSize 2Gi -StorageClass expandable",
            nameof(OperationStepKind.ReleaseOperation)
        );
        output.WriteLine($"killed after {string.Join(", ", writes)}");
        Assert.Equal(
            [
                nameof(StorageStep.SaveStatefulSet),
                nameof(StorageStep.DeleteStatefulSet),
                nameof(StorageStep.CreateStatefulSet),
                nameof(StorageStep.DeleteCopy),
                nameof(OperationStepKind.AnnotateOperation),
                nameof(OperationStepKind.DeleteClaim),
                nameof(OperationStepKind.DeletePod),
                nameof(OperationStepKind.ReleaseOperation),
            ],
            writes.Except([nameof(OperationStepKind.TransferLeadership)])
        );
        shell.WaitUntilStable();
        Assert.Equal(
            "Delete",
            ns.Api.Get("statefulsets", "consul").At("spec.persistentVolumeClaimRetentionPolicy.whenDeleted").GetString()
        );
        Assert.Empty(previous.Values.Intersect(NodeIds(shell).Values));
        Assert.Equal(["2Gi", "2Gi", "2Gi"], Sizes(ns));

        // From here on, all volumes can be expanded.
        Dictionary<string, string> pods = ns.Api.PodUids();
        Task<ShellResult> command = Task.Run(() => shell.Run("Update-ConsulPetSet consul @kube -StorageSize 3Gi"));
        Wait.Until(() => Sizes(ns).All(static size => size == "3Gi"), "no larger volumes are requested");
        Assert.False(command.IsCompleted);
        foreach (string claim in ns.Api.Names("persistentvolumeclaims"))
        {
            ns.Api.Patch("persistentvolumeclaims", $"{claim}/status", """{"status":{"capacity":{"storage":"3Gi"}}}""");
        }

        Assert.Empty(command.GetAwaiter().GetResult().Errors);
        Assert.Equal(pods, ns.Api.PodUids());
        Assert.Equal("Healthy", shell.WaitUntilStable().Text("Status"));
        output.WriteLine($"{writer.AssertNothingLost()} acknowledged writes are there");
    }

    private static Dictionary<string, string> NodeIds(Shell shell) =>
        shell.Servers().ToDictionary(static server => server.Key, static server => server.Value.Text("NodeId"));

    private static string[] Sizes(TestNamespace ns) =>
        [
            .. ns
                .Api.List("persistentvolumeclaims")
                .Select(static claim => claim.At("spec.resources.requests.storage").GetString()!),
        ];
}
