using ConsulPets.Engine.Storage;
using ConsulPets.Storage;

namespace ConsulPets.Engine.Tests.Storage;

public sealed class StorageUpdaterTests : FakeClusterTest
{
    /// <summary>The template of a StatefulSet cannot change, so users expand the claims alone.</summary>
    [Theory]
    [InlineData(null, 50)]
    [InlineData("20Gi", 20)]
    public async Task Another_StorageClass_does_not_shrink_volumes_that_were_expanded_by_hand(
        string? size,
        int expected
    )
    {
        Lab.Set.Cluster.Change("default", "persistentvolumeclaims", "data-consul-1", static claim =>
            claim["spec"]!["resources"]!["requests"]!["storage"] = "50Gi"
        );
        (StorageSettings wanted, _, _) = await new StorageUpdater(
            Lab.Cluster,
            await Lab.WorkloadAsync(),
            size,
            null
        ).PlanAsync(Token);
        Assert.Equal(expected * 1024m * 1024 * 1024, wanted.Size);
    }

    /// <summary>A full volume can be the reason why the operation does not end.</summary>
    [Theory]
    [InlineData(OperationKind.Restart, StorageStep.ExpandVolume)]
    [InlineData(OperationKind.Reset, StorageStep.SaveStatefulSet)]
    internal async Task Volumes_can_be_expanded_during_an_unfinished_operation(OperationKind kind, StorageStep step)
    {
        Lab.Set.Change(set =>
            set["metadata"]!["annotations"] = GivenOperation.Annotations(GivenOperation.State(kind, "template"))
        );
        (StorageSettings wanted, StorageObservation observation, _) = await new StorageUpdater(
            Lab.Cluster,
            await Lab.WorkloadAsync(),
            "90Gi",
            null
        ).PlanAsync(Token);
        Assert.Equal(step, StoragePlanner.Decide(wanted, observation).Step);
    }

    /// <summary>Its server keeps running on it until the Pod stops.</summary>
    [Theory]
    [InlineData(null, "standard", true)]
    [InlineData("5Gi", null, true)]
    [InlineData("20Gi", null, false)]
    [InlineData("10Gi", null, false)]
    public async Task A_volume_that_is_marked_for_deletion_counts_if_only_a_replacement_helps(
        string? size,
        string? storageClass,
        bool isReplaced
    )
    {
        Lab.Set.Cluster.Change("default", "persistentvolumeclaims", "data-consul-1", static claim =>
            claim["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z"
        );
        var updater = new StorageUpdater(Lab.Cluster, await Lab.WorkloadAsync(), size, storageClass);
        (StorageSettings wanted, StorageObservation observation, _) = await updater.PlanAsync(Token);
        Assert.Equal(isReplaced, StoragePlanner.GetServersToReplace(wanted, observation.Volumes).Contains("consul-1"));
    }
}
