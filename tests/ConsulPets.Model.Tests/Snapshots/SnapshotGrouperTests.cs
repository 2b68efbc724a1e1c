using ConsulPets.Snapshots;

namespace ConsulPets.Model.Tests.Snapshots;

// A key is "name=size".
public class SnapshotGrouperTests
{
    [Theory]
    [InlineData("a/1=5 a/2=5 b=3", "a/=10 b=3")]
    [InlineData("v/core=2 v/sys/id/1=4 v/sys/id/2=4 v/sys/id/3=4 v/sys/x=1", "v/sys/id/=12 v/core=2 v/sys/x=1")]
    [InlineData("a/big=90 a/small=1", "a/big=90 a/small=1")]
    [InlineData("a=1 a/=2 a/1=2 a/2=2 a0=3", "a/=6 a0=3 a=1")]
    public void Prefix_is_split_while_one_child_holds_most_of_it(string keys, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                Groups(string.Empty, keys, byGrowth: false).Select(static group => $"{group.Name}={group.Size}")
            )
        );

    [Fact]
    public void Growth_is_found_beside_a_larger_prefix_that_stays()
    {
        const string Large = "v/data/1=500 v/data/2=500";
        IReadOnlyList<ConsulSnapshotGroup> groups = Groups(
            $"old=9 {Large} v/leases/1=1",
            $"{Large} v/leases/1=1 v/leases/2=4 v/leases/3=4",
            byGrowth: true
        );
        Assert.Equal(
            [("v/leases/", 8L, 2L), ("v/data/", 0, 0), ("old", -9, -1)],
            groups.Select(static group => (group.Name, group.Growth!.Value, group.CountGrowth!.Value))
        );
    }

    [Fact]
    public void Many_prefixes_give_few_groups_with_exact_totals()
    {
        string keys = string.Join(
            ' ',
            Enumerable.Range(1000, 5000).Select(static number => $"{number}/a/{number % 7}={number}")
        );
        IReadOnlyList<ConsulSnapshotGroup> groups = Groups(string.Empty, keys, byGrowth: false);
        Assert.Equal(
            (51, 5000, Enumerable.Range(1000, 5000).Sum()),
            (groups.Count, groups.Sum(static group => group.Count), groups.Sum(static group => group.Size))
        );
        Assert.Equal(["(other)", "5999/a/0"], groups.Take(2).Select(static group => group.Name));
        Assert.Equal(1, groups.Sum(static group => group.Share), 6);
    }

    [Fact]
    public void Name_of_only_slashes_is_one_group() =>
        Assert.Single(Groups(string.Empty, $"{new string('/', 1_000_000)}=1", byGrowth: false));

    private static IReadOnlyList<ConsulSnapshotGroup> Groups(string older, string newer, bool byGrowth) =>
        SnapshotGrouper.CreateGroups(SnapshotItem.Pair(Items(older), Items(newer)), byGrowth);

    private static IEnumerable<SnapshotItem> Items(string keys) =>
        from key in keys.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        let parts = key.Split('=')
        select new SnapshotItem(
            SnapshotItem.Key,
            parts[0],
            long.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture)
        );
}
