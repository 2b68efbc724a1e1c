namespace ConsulPets.Model.Tests.Observing;

public class DataGapTests
{
    private static readonly DataItem Item = new("service-intentions", "db");
    private static readonly DataVersion Current = new(20, ContentHash: 1, ComputedHash: 1);

    [Fact]
    public void Server_without_an_item_has_a_gap() => Assert.Equal(["consul-2"], Behind(Current, Current, null));

    [Fact]
    public void Server_with_an_earlier_version_has_a_gap() =>
        Assert.Equal(["consul-1"], Behind(Current, new(10, 2, 2), Current));

    [Fact]
    public void Majority_that_lacks_a_write_is_not_taken_to_be_right() =>
        Assert.Equal(["consul-0", "consul-1"], Behind(null, new(10, 2, 2), Current));

    [Fact]
    public void Majority_decides_if_a_later_write_hides_the_dropped_one() =>
        Assert.Equal(["consul-0"], Behind(Current with { ComputedHash = 2 }, Current, Current));

    [Fact]
    public void Leader_decides_between_two_servers_with_the_same_index() =>
        Assert.Equal(["consul-1"], Behind(Current, Current with { ComputedHash = 2 }));

    [Fact]
    public void Indexes_alone_may_differ() => Assert.Empty(Behind(Current, Current with { Index = 30 }, Current));

    [Fact]
    public void Another_version_of_Consul_may_return_other_fields() =>
        Assert.Empty(Behind(Current, Current with { ContentHash = 2 }, Current));

    [Fact]
    public void One_reading_does_not_prove_a_gap() => Assert.Empty(DataGap.Confirm(null, Gaps(Current, null)).Certain);

    [Fact]
    public void Gap_that_outlasts_a_second_reading_is_certain() =>
        Assert.Single(DataGap.Confirm(Gaps(Current, null), Gaps(Current, null)).Certain);

    [Fact]
    public void Item_that_was_written_again_between_two_readings_stays_undecided()
    {
        (IReadOnlyList<DataGap> remaining, IReadOnlyList<DataGap> certain) = DataGap.Confirm(
            Gaps(Current, null),
            Gaps(new(21, 3, 3), Current)
        );
        Assert.Equal((1, 0), (remaining.Count, certain.Count));
    }

    [Fact]
    public void Write_during_the_second_reading_needs_no_third_one() =>
        Assert.Empty(DataGap.Confirm([], Gaps(Current, null)).Remaining);

    [Theory]
    [InlineData(10, 1)]
    [InlineData(20, 1)]
    [InlineData(21, 0)]
    public void Item_that_the_only_server_had_before_is_lost_unless_a_later_write_can_have_deleted_it(
        int index,
        int gaps
    )
    {
        var earlier = new ServerData("consul-0", Items(Current)) { ConfigIndex = 20 };
        Assert.Equal(gaps, DataGap.FindLostSince(earlier, new("consul-0", Items(null)) { ConfigIndex = index }).Count);
    }

    private static IEnumerable<string> Behind(params DataVersion?[] versions) =>
        Gaps(versions).Select(static gap => gap.Server);

    private static IReadOnlyList<DataGap> Gaps(params DataVersion?[] versions) =>
        DataGap.FindAll(
            [.. versions.Select(static (version, index) => new ServerData($"consul-{index}", Items(version)))],
            leader: "consul-0"
        );

    private static Dictionary<DataItem, DataVersion> Items(DataVersion? version) =>
        version is { } present ? new() { [Item] = present } : [];
}
