using ConsulPets.Model.Tests.Observing;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Security;

public class GossipKeyPlannerTests
{
    private static GossipPool Pool(
        bool isWan,
        int nodes,
        (string Key, int Count)[] keys,
        params (string Key, int Count)[] primary
    ) =>
        new(
            isWan,
            "dc1",
            nodes,
            keys.ToDictionary(static key => key.Key, static key => key.Count),
            primary.ToDictionary(static key => key.Key, static key => key.Count),
            null
        );

    private static GossipKeyObservation Observe(
        StoredGossipKeys kept,
        (string Key, int Count)[] keys,
        params (string Key, int Count)[] primary
    ) => new(Given.Healthy(), [Pool(true, 3, keys, primary), Pool(false, 3, keys, primary)], kept);

    private static readonly StoredGossipKeys Rest = new("a", null, null),
        Begun = new("a", "b", null),
        Promoted = new("b", null, "a");

    [Theory]
    [InlineData("at rest", GossipKeyRotationStep.Save)]
    [InlineData("nobody has the new one", GossipKeyRotationStep.Install)]
    [InlineData("one lacks the new one", GossipKeyRotationStep.Install)]
    [InlineData("all have it", GossipKeyRotationStep.Use)]
    [InlineData("one does not use it", GossipKeyRotationStep.Use)]
    [InlineData("all use it", GossipKeyRotationStep.Promote)]
    [InlineData("promoted", GossipKeyRotationStep.Remove)]
    [InlineData("one has the former one", GossipKeyRotationStep.Remove)]
    [InlineData("promoted, and one uses the former one", GossipKeyRotationStep.Use)]
    [InlineData("promoted, and all use the previous one", null)]
    [InlineData("nobody has the former one", GossipKeyRotationStep.Finish)]
    internal void A_key_is_used_after_all_members_have_it_and_removed_after_none_uses_it(
        string state,
        GossipKeyRotationStep? step
    )
    {
        (string, int)[] both = [("a", 3), ("b", 3)];
        GossipKeyObservation observation = state switch
        {
            "at rest" => Observe(Rest, [("a", 3)], ("a", 3)),
            "nobody has the new one" => Observe(Begun, [("a", 3)], ("a", 3)),
            "one lacks the new one" => Observe(Begun, [("a", 3), ("b", 2)], ("a", 3)),
            "all have it" => Observe(Begun, both, ("a", 3)),
            "one does not use it" => Observe(Begun, both, ("a", 1), ("b", 2)),
            "all use it" => Observe(Begun, both, ("b", 3)),
            "promoted" => Observe(Promoted, both, ("b", 3)),
            "one has the former one" => Observe(Promoted, [("a", 1), ("b", 3)], ("b", 3)),
            "promoted, and one uses the former one" => Observe(Promoted, both, ("a", 1), ("b", 2)),
            "promoted, and all use the previous one" => Observe(Promoted, both, ("a", 3)),
            _ => Observe(Promoted, [("b", 3)], ("b", 3)),
        };
        Decision<GossipKeyRotationStep> decision = GossipKeyPlanner.Decide(observation, isStarted: false);
        Assert.Equal(step, decision.Step);
        Assert.Equal(step is null, decision.WaitReason is not null);
        Assert.False(decision.IsDone);
    }

    [Fact]
    public void Both_gossip_pools_must_complete_a_step()
    {
        var observation = new GossipKeyObservation(
            Given.Healthy(),
            [Pool(true, 3, [("a", 3)], ("a", 3)), Pool(false, 3, [("a", 3), ("b", 3)], ("a", 3))],
            Begun
        );
        Assert.Equal(GossipKeyRotationStep.Install, GossipKeyPlanner.Decide(observation, isStarted: false).Step);
    }

    [Fact]
    public void A_started_rotation_ends_without_starting_another() =>
        Assert.True(GossipKeyPlanner.Decide(Observe(Rest, [("a", 3)], ("a", 3)), isStarted: true).IsDone);

    [Theory]
    [InlineData("a pet is not ready")]
    [InlineData("a pet is away")]
    [InlineData("a client has failed")]
    [InlineData("a member does not answer")]
    [InlineData("fewer answer than are alive")]
    [InlineData("no leader")]
    public void A_rotation_waits_while_a_member_is_unavailable(string what)
    {
        GossipKeyObservation observation = Observe(Begun, [("a", 3), ("b", 3)], ("a", 3));
        observation = what switch
        {
            "a pet is not ready" => observation with
            {
                Set = observation.Set.Pod("consul-1", static pod => pod with { Ready = false }),
            },
            "a pet is away" => observation with { Set = observation.Set.WithoutPod("consul-1") },
            "a client has failed" => observation with
            {
                Set = observation.Set.Plus(Given.Member("client", ConsulMemberStatus.Failed, address: "10.9.9.9")),
            },
            "a member does not answer" => observation with
            {
                Pools = [observation.Pools[0], observation.Pools[1] with { Problem = "consul-1 does not answer" }],
            },
            "fewer answer than are alive" => observation with
            {
                Pools = [observation.Pools[0], observation.Pools[1] with { Nodes = 2 }],
            },
            _ => observation with { Set = observation.Set.NoLeader() },
        };
        Decision<GossipKeyRotationStep> decision = GossipKeyPlanner.Decide(observation, isStarted: true);
        Assert.Null(decision.Step);
        Assert.NotNull(decision.WaitReason);
    }

    /// <summary>
    /// A server that has lost its volume reads its key from the Secret. With the previous key, it could not join.
    /// </summary>
    [Fact]
    public void A_key_that_the_members_use_is_stored_even_if_a_server_is_unavailable()
    {
        GossipKeyObservation observation = Observe(Begun, [("a", 3), ("b", 3)], ("b", 3));
        GossipKeyObservation without = observation with { Set = observation.Set.WithoutPod("consul-1") };
        Assert.Equal(GossipKeyRotationStep.Promote, GossipKeyPlanner.Decide(without, isStarted: true).Step);
    }

    /// <summary>
    /// Servers prefer the keyring on their volume to the Secret, for example if a release is installed again on its old
    /// volumes.
    /// </summary>
    [Fact]
    public void The_key_in_use_is_stored_if_the_Secret_contains_another_one()
    {
        GossipKeyObservation observation = Observe(Rest, [("x", 3)], ("x", 3));
        observation = observation with { Set = observation.Set.WithoutPod("consul-1") };
        Assert.Equal(
            (GossipKeyRotationStep.Correct, "x"),
            (GossipKeyPlanner.Decide(observation, isStarted: false).Step, observation.KeyInUse)
        );
        Assert.Single(GossipKeyOutline.GetSteps(observation));
        Assert.True(
            GossipKeyPlanner.Decide(observation with { StoredKeys = new("x", null, null) }, isStarted: true).IsDone
        );
    }

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("b", "a", false)]
    [InlineData("a", "a b", false)]
    [InlineData(null, "a", false)]
    [InlineData("a", "", false)]
    [InlineData(null, "", true)]
    public void An_empty_server_can_join_only_if_it_starts_with_the_key_of_all_others(
        string? stored,
        string used,
        bool fits
    )
    {
        (string, int)[] keys =
        [
            .. used.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static key => (key, 3)),
        ];
        GossipPool[] pools = keys.Length == 0 ? [] : [Pool(true, 3, keys, keys), Pool(false, 3, keys, keys)];
        var found = new GossipKeyUse(stored, pools);
        Assert.Equal(fits, found.CanNewServerJoin);
        Assert.Equal(
            fits ? null : ErrorId.GossipKeyDiffers,
            NewServerKey
                .CheckCanJoin(Given.Healthy().Workload, new Result<GossipKeyUse>(found), isRequired: false)
                ?.ErrorId
        );
    }

    [Fact]
    public void Partitions_and_segments_are_compared_with_their_own_members()
    {
        GossipKeyObservation observation = Observe(Rest, [("a", 3)], ("a", 3));
        GossipPool small = Pool(false, 1, [("a", 1)], ("a", 1)) with { Members = [Given.Member("web-1")] };
        Assert.Equal(GossipKeyRotationStep.Save, With(small with { Partition = "web" }).Step);
        Assert.Equal(
            "0 of 1 members in the segment 'alpha' reported their keys",
            With(small with { Segment = "alpha", Nodes = 0 }).WaitReason
        );
        GossipPool failed = small with
        {
            Partition = "web",
            Members = [Given.Member("web-2", ConsulMemberStatus.Failed)],
        };
        Assert.Contains("-partition web web-2", With(failed).WaitReason, StringComparison.Ordinal);

        Decision<GossipKeyRotationStep> With(GossipPool pool) =>
            GossipKeyPlanner.Decide(observation with { Pools = [.. observation.Pools, pool] }, false);
    }

    [Fact]
    public void Outdated_keyring_is_only_corrected_if_the_key_cannot_be_rotated()
    {
        GossipKeyObservation alone = Observe(Rest with { IsKeyringOutdated = true }, [("a", 3)], ("a", 3));
        GossipKeyObservation federated = alone with
        {
            Pools = [.. alone.Pools, alone.Pools[0] with { Datacenter = "dc2" }],
        };
        Assert.Equal(GossipKeyRotationStep.Save, GossipKeyPlanner.Decide(alone, isStarted: false).Step);
        Assert.Equal(GossipKeyRotationStep.Correct, GossipKeyPlanner.Decide(federated, isStarted: false).Step);
    }

    [Fact]
    public void A_gossip_key_that_others_manage_is_not_rotated()
    {
        GossipKeyObservation observation = Observe(Rest, [("a", 3)], ("a", 3));
        Assert.Equal(
            ErrorId.GossipKeyIsShared,
            GossipKeyPlanner
                .Decide(
                    observation with
                    {
                        Pools = [.. observation.Pools, observation.Pools[0] with { Datacenter = "dc2" }],
                    },
                    false
                )
                .Refusal?.ErrorId
        );
        PlanRefusal old = GossipKeyPlanner
            .Decide(observation with { Pools = [observation.Pools[0] with { PrimaryKeys = null }] }, false)
            .Refusal!;
        Assert.Equal(ErrorId.KeyringUnavailable, old.ErrorId);
        Assert.EndsWith("-Image consul:1.8", old.RecommendedAction, StringComparison.Ordinal);
        Assert.Equal(
            ErrorId.GossipKeyDiffers,
            GossipKeyPlanner.Decide(Observe(Rest, [("a", 3), ("x", 3)], ("a", 1), ("x", 2)), false).Refusal?.ErrorId
        );
        Assert.Equal(
            ErrorId.ConsulResultsFiltered,
            GossipKeyPlanner
                .Decide(
                    observation with
                    {
                        Set = observation.Set.Consul(static consul => consul with { FilteredByAcls = true }),
                    },
                    false
                )
                .Refusal?.ErrorId
        );
    }
}
