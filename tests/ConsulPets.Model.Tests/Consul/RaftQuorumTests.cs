using System.Numerics;

namespace ConsulPets.Model.Tests.Consul;

public class RaftQuorumTests
{
    public static TheoryData<int, int> AllSizes()
    {
        var sizes = new TheoryData<int, int>();
        foreach (int voters in Enumerable.Range(0, 10))
        {
            foreach (int healthy in Enumerable.Range(0, voters + 1))
            {
                sizes.Add(voters, healthy);
            }
        }

        return sizes;
    }

    // Quorum is the smallest size at which any two groups have a voter in common.
    private static int BruteForceQuorum(int voters)
    {
        for (int size = 1; size <= voters; size++)
        {
            int[] groups =
            [
                .. Enumerable.Range(0, 1 << voters).Where(group => BitOperations.PopCount((uint)group) == size),
            ];
            if (groups.All(group => groups.All(other => (group & other) != 0)))
            {
                return size;
            }
        }

        return 1;
    }

    [Theory]
    [MemberData(nameof(AllSizes))]
    public void Size_and_tolerance_match_a_brute_force_count(int voters, int healthy)
    {
        int quorum =
            voters <= 7 ? BruteForceQuorum(voters) : Enumerable.Range(1, voters).First(size => 2 * size > voters);
        Assert.Equal(quorum, RaftQuorum.Majority(voters));
        var now = new RaftQuorum(voters, healthy);
        Assert.Equal(healthy >= quorum, now.HasQuorum);
        foreach (int stopped in Enumerable.Range(0, healthy + 1))
        {
            bool remains = healthy - stopped >= quorum;
            Assert.Equal(remains, now.AfterStop(stopped).HasQuorum);
            Assert.Equal(remains, stopped <= now.Tolerance);
        }
    }

    [Theory]
    [MemberData(nameof(AllSizes))]
    public void Peers_can_be_removed_if_both_configurations_have_quorum(int voters, int healthy)
    {
        for (int removed = 0; removed <= voters; removed++)
        {
            for (
                int healthyRemoved = Math.Max(0, removed - (voters - healthy));
                healthyRemoved <= Math.Min(removed, healthy);
                healthyRemoved++
            )
            {
                int votersLeft = voters - removed;
                bool expected = 2 * healthy > voters && votersLeft > 0 && 2 * (healthy - healthyRemoved) > votersLeft;
                Assert.Equal(expected, new RaftQuorum(voters, healthy).CanRemove(removed, healthyRemoved));
            }
        }
    }

    [Theory]
    [InlineData(1, 1, 0)]
    [InlineData(2, 2, 0)]
    [InlineData(3, 2, 1)]
    [InlineData(4, 3, 1)]
    [InlineData(5, 3, 2)]
    [InlineData(6, 4, 2)]
    [InlineData(7, 4, 3)]
    public void Size_and_tolerance_match_the_table_in_the_Consul_documentation(int servers, int quorum, int tolerance)
    {
        Assert.Equal(quorum, RaftQuorum.Majority(servers));
        Assert.Equal(tolerance, new RaftQuorum(servers, servers).Tolerance);
    }

    [Theory]
    [InlineData(3, 3, 1, 1, true)] // two of two remain
    [InlineData(3, 2, 1, 1, false)] // one healthy voter of two would remain
    [InlineData(3, 2, 1, 0, true)] // the unhealthy voter leaves
    [InlineData(3, 1, 1, 0, false)] // no quorum before
    [InlineData(1, 1, 1, 1, false)] // the last server
    public void Unhealthy_server_can_leave_if_the_others_have_quorum(
        int voters,
        int healthy,
        int removed,
        int healthyRemoved,
        bool allowed
    ) => Assert.Equal(allowed, new RaftQuorum(voters, healthy).CanRemove(removed, healthyRemoved));

    [Fact]
    public void Negative_number_of_voters_is_rejected() =>
        Assert.Throws<ArgumentOutOfRangeException>(static () => RaftQuorum.Majority(-1));

    [Fact]
    public void Servers_cannot_leave_one_after_another_if_quorum_is_lost_on_the_way()
    {
        foreach (int voters in Enumerable.Range(1, 9))
        {
            foreach (int healthy in Enumerable.Range(0, voters + 1))
            {
                foreach (int leaving in Enumerable.Range(0, healthy + 1))
                {
                    // Each step needs a majority before it and after it.
                    bool expected = Enumerable
                        .Range(0, leaving)
                        .All(gone =>
                            2 * (healthy - gone) > voters - gone
                            && voters - gone > 1
                            && 2 * (healthy - gone - 1) > voters - gone - 1
                        );
                    Assert.Equal(expected, new RaftQuorum(voters, healthy).AfterLeave(leaving) is not null);
                }
            }
        }
    }
}
