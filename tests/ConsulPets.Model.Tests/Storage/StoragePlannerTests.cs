using ConsulPets.Storage;

namespace ConsulPets.Model.Tests.Storage;

public class StoragePlannerTests
{
    private const string Class = "expandable";

    private static DataVolume Volume(
        int ordinal,
        decimal size,
        decimal? capacity = null,
        string storageClass = Class
    ) =>
        new(
            $"data-consul-{ordinal}",
            $"consul-{ordinal}",
            new(size, storageClass),
            capacity ?? size,
            storageClass == Class
        );

    [Theory]
    [InlineData(1, StatefulSetCopyState.Missing, StorageStep.SaveStatefulSet)]
    [InlineData(1, StatefulSetCopyState.Outdated, StorageStep.SaveStatefulSet)]
    [InlineData(1, StatefulSetCopyState.Current, StorageStep.DeleteStatefulSet)]
    [InlineData(null, StatefulSetCopyState.Current, StorageStep.CreateStatefulSet)]
    [InlineData(null, StatefulSetCopyState.Outdated, StorageStep.CreateStatefulSet)]
    [InlineData(2, StatefulSetCopyState.Current, StorageStep.DeleteCopy)]
    [InlineData(2, StatefulSetCopyState.Missing, StorageStep.ExpandVolume)]
    internal void The_StatefulSet_is_deleted_only_while_there_is_a_copy(
        int? size,
        StatefulSetCopyState copy,
        StorageStep step
    )
    {
        StorageSettings? template = size is { } found ? new(found, Class) : null;
        Assert.Equal(step, StoragePlanner.Decide(new(2, null), new(template, false, copy, [Volume(0, 1)])).Step);
    }

    [Fact]
    public void The_change_waits_until_each_volume_has_its_new_size()
    {
        StorageSettings wanted = new(2, null);
        StorageObservation observation = new(
            new(2, Class),
            false,
            StatefulSetCopyState.Missing,
            [Volume(0, 2), Volume(1, 2, capacity: 1)]
        );
        Assert.Contains(
            "data-consul-1",
            StoragePlanner.Decide(wanted, observation).WaitReason,
            StringComparison.Ordinal
        );
        Assert.True(StoragePlanner.Decide(wanted, observation with { Volumes = [Volume(0, 2), Volume(1, 2)] }).IsDone);
    }

    [Theory]
    [InlineData(2, null, "consul-1, consul-2")]
    [InlineData(2, Class, "consul-1, consul-2")]
    [InlineData(2, "other", "consul-0, consul-1, consul-2")]
    [InlineData(1, null, "consul-2")]
    public void Volumes_are_replaced_if_they_cannot_be_expanded(int size, string? storageClass, string replaced)
    {
        DataVolume[] volumes = [Volume(0, 1), Volume(1, 1, storageClass: "other"), Volume(2, 3)];
        IEnumerable<string> servers = StoragePlanner.GetServersToReplace(new(size, storageClass), volumes);
        Assert.Equal(replaced, string.Join(", ", servers));
    }
}
