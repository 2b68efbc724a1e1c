using System.Text.RegularExpressions;
using ConsulPets.Model.Tests.Diagnostics;

namespace ConsulPets.Model.Tests.Observing;

public class StaleRulesTests
{
    private static readonly ConsulMemberStatus[] Gone = [ConsulMemberStatus.Failed, ConsulMemberStatus.Left];

    [Theory]
    [InlineData("consul-3", ConsulMemberStatus.Left, true)]
    [InlineData("consul-3", ConsulMemberStatus.Failed, true)]
    [InlineData("consul-3", ConsulMemberStatus.Alive, false)]
    [InlineData("consul-3", ConsulMemberStatus.Leaving, false)]
    [InlineData("consul-3", ConsulMemberStatus.None, false)]
    [InlineData("consul-2", ConsulMemberStatus.Failed, false)]
    [InlineData("consul-03", ConsulMemberStatus.Failed, false)]
    [InlineData("consul-east-3", ConsulMemberStatus.Failed, false)]
    [InlineData("vm-3", ConsulMemberStatus.Failed, false)]
    public void A_dead_member_is_stale_if_the_set_does_not_use_its_ordinal(
        string name,
        ConsulMemberStatus status,
        bool isStale
    )
    {
        PetSetObservation observation = Given
            .Healthy()
            .WithoutPod("consul-2")
            .Member("consul-2", static _ => null)
            .Plus(Given.Member(name, status));
        Assert.Equal(
            isStale ? [(StalePetKind.Member, name)] : [],
            StaleRules.Find(observation).Select(static stale => (stale.Kind, stale.Name))
        );
    }

    [Theory]
    [InlineData("cattle-wkhkr", false, true)]
    [InlineData("cattle-wkhkr", true, false)]
    [InlineData("cattle-aeiou", false, false)]
    [InlineData("worker-1", true, false)]
    public void A_dead_member_of_a_DaemonSet_is_stale_unless_it_uses_the_host_network(
        string name,
        bool hostNetwork,
        bool isStale
    )
    {
        PetSetObservation observation = Given
            .HealthyDaemonSet("cattle-bcdfg")
            .Workload(workload => workload with { HostNetwork = hostNetwork })
            .Plus(Given.Member(name, ConsulMemberStatus.Failed));
        Assert.Equal(isStale, StaleRules.Find(observation).Any(stale => stale.Name == name));
    }

    [Fact]
    public void A_client_is_never_stale() =>
        Assert.Empty(
            StaleRules.Find(
                Given
                    .Healthy()
                    .Plus(
                        Given.Member("consul-7", ConsulMemberStatus.Failed) with
                        {
                            Tags = new Dictionary<string, string> { ["role"] = "node" },
                        }
                    )
            )
        );

    [Fact]
    public void Servers_of_another_set_with_the_same_name_are_not_stale()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Plus(Given.Member("consul-3"))
            .Plus(Given.Member("consul-4", ConsulMemberStatus.Failed));
        Assert.Empty(StaleRules.Find(observation));
        Assert.NotEmpty(StaleRules.Find(observation, knownNodeIds: [Given.Id("consul-4")]));
        Assert.NotEmpty(StaleRules.Find(observation.Is("consul-3", ConsulMemberStatus.Failed)));
    }

    [Fact]
    public void Ordinals_before_the_first_one_are_stale()
    {
        PetSetObservation observation = Given
            .Healthy()
            .WithoutPod("consul-0")
            .Workload(static workload => workload with { FirstOrdinal = 1 })
            .Is("consul-0", ConsulMemberStatus.Left)
            .Peer("consul-0", static _ => null)
            .Peer("consul-1", static peer => peer with { IsLeader = true });
        Assert.Equal(
            ["consul-0", "data-consul-0"],
            StaleRules
                .Find(observation with { Pods = [.. observation.Pods, Given.Pod("consul-3")] })
                .Select(static stale => stale.Name)
        );
    }

    [Theory]
    [InlineData("as it is", true)]
    [InlineData("the leader", false)]
    [InlineData("healthy", false)]
    [InlineData("known to gossip", false)]
    [InlineData("read without a leader", false)]
    [InlineData("no leader", false)]
    [InlineData("its agent runs in a pod", false)]
    [InlineData("a pod runs whose member is unknown", false)]
    [InlineData("filtered", false)]
    public void A_peer_is_stale_only_if_no_server_can_have_its_ID(string state, bool isStale)
    {
        PetSetObservation stale = Given.Healthy().Plus(Given.Peer("(unknown)", id: "gone"));
        PetSetObservation observation = state switch
        {
            "as it is" => stale,
            "the leader" => Given
                .Healthy()
                .NoLeader()
                .Consul(static consul => consul with { PeersAreStale = false })
                .Plus(Given.Peer("(unknown)", leader: true, id: "gone")),
            "healthy" => stale.Consul(static consul =>
                consul with
                {
                    Health = [.. consul.Health!, new ObservedServerHealth("gone", true, true, null)],
                }
            ),
            "known to gossip" => stale.Plus(Given.Member("vm-1", ConsulMemberStatus.Failed, id: "gone")),
            "read without a leader" => stale.Consul(static consul => consul with { PeersAreStale = true }),
            "no leader" => stale.NoLeader().Consul(static consul => consul with { PeersAreStale = false }),
            "its agent runs in a pod" => stale.Pod("consul-1", static pod => pod with { AgentNodeId = "gone" }),
            "a pod runs whose member is unknown" => stale.Plus(Given.Pod("consul-3", "10.1.1.1")),
            "filtered" => stale.Consul(static consul => consul with { FilteredByAcls = true }),
            _ => throw new ArgumentException(state, nameof(state)),
        };
        Assert.Equal(
            isStale,
            StaleRules
                .Find(observation)
                .Any(static found => found.Kind == StalePetKind.RaftPeer && found.NodeId == "gone")
        );
    }

    [Theory]
    [InlineData("consul-4.dc1", ConsulMemberStatus.Failed, true)]
    [InlineData("consul-4.dc1", ConsulMemberStatus.Alive, false)]
    [InlineData("consul-4.dc2", ConsulMemberStatus.Failed, false)]
    [InlineData("consul-1.dc1", ConsulMemberStatus.Failed, false)]
    [InlineData("consul-3.dc1", ConsulMemberStatus.Failed, false)] // its LAN member is listed instead
    public void A_WAN_member_is_stale_if_the_LAN_pool_does_not_contain_it(
        string name,
        ConsulMemberStatus status,
        bool isStale
    )
    {
        PetSetObservation observation = Given
            .Healthy()
            .Plus(Given.Member("consul-3", ConsulMemberStatus.Left))
            .PlusWan(Given.Member(name, status));
        Assert.Equal(
            isStale,
            StaleRules.Find(observation).Any(stale => stale.Kind == StalePetKind.WanMember && stale.Name == name)
        );
    }

    [Fact]
    public void A_volume_is_stale_if_the_set_does_not_use_it()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Plus(Given.Claim("data-consul-3", 3))
            .Plus(Given.Claim("data-consul-4", 4) with { Deleting = true })
            .Plus(Given.Claim("data-consul-5", 5))
            .Pod("consul-0", static pod => pod with { Claims = ["data-consul-5"] })
            .Plus(Given.Claim("backup", null));
        Assert.Equal(["data-consul-3"], StaleRules.Find(observation).Select(static stale => stale.Name));
        Assert.Empty(StaleRules.Find(observation.NoConsul()));
        Assert.Empty(StaleRules.Find(observation.NoLeader()));

        // A voter that somebody has scaled away, a voter that gossip does not know, and a resize that needs the volume.
        Assert.DoesNotContain(
            StaleRules.Find(
                observation.Plus(Given.Peer("consul-3")).Plus(Given.Member("consul-3", ConsulMemberStatus.Failed))
            ),
            static stale => stale.Kind == StalePetKind.Volume
        );
        Assert.DoesNotContain(StaleRules.Find(observation.Plus(Given.Peer("(unknown)"))), static stale =>
            stale.Kind == StalePetKind.Volume
        );
        Assert.Empty(
            CheckInput.Of(observation).Unfinished(OperationKind.Resize, 3, 5).Observation is var resized
                ? StaleRules.Find(resized)
                : []
        );
    }

    [Fact]
    public void The_volumes_of_a_suspended_set_are_not_stale() =>
        Assert.Empty(
            StaleRules.Find(
                (Given.Healthy() with { Pods = [] })
                    .Workload(static workload => workload with { Replicas = 0 })
                    .NoConsul()
            )
        );

    [Fact]
    public void Nothing_that_can_return_is_stale() => RandomObservation.ForEach(20000, static observation =>
        {
            foreach (StalePet stale in StaleRules.Find(observation))
            {
                AssertIsStale(stale, observation);
            }
        });

    private static void AssertIsStale(StalePet stale, PetSetObservation observation)
    {
        ObservedWorkload workload = observation.Workload;
        if (stale.Kind == StalePetKind.Volume)
        {
            Assert.False(IsWanted(stale.Name["data-".Length..], workload), $"{stale.Name} is a wanted ordinal's");
            Assert.DoesNotContain(observation.Pods, pod => pod.Claims.Contains(stale.Name));
            return;
        }

        ObservedConsul consul = observation.Consul!;
        Assert.False(consul.FilteredByAcls);
        if (stale.Kind == StalePetKind.RaftPeer)
        {
            ObservedPeer peer = consul.Peers!.Single(candidate => candidate.Id == stale.NodeId);
            Assert.False(peer.IsLeader, "the leader");
            Assert.False(consul.PeersAreStale, "an old configuration");
            Assert.Contains(consul.Peers!, static candidate => candidate.IsLeader);
            Assert.DoesNotContain(consul.Health ?? [], health => health.Id == peer.Id && health.Healthy);
            Assert.DoesNotContain(consul.Members, member => member.NodeId == peer.Id);
            Assert.DoesNotContain(observation.Pods, pod => pod.AgentNodeId == peer.Id);
            return;
        }

        ObservedMember found = (stale.Kind == StalePetKind.Member ? consul.Members : consul.WanMembers!).Single(
            candidate => candidate.Name == stale.Name
        );
        string name = stale.Kind == StalePetKind.Member ? stale.Name : stale.Name[..^".dc1".Length];
        Assert.Contains(found.Status, Gone);
        Assert.False(IsWanted(name, workload), $"{name} is wanted");
        Assert.True(IsOwnNaming(name, workload), $"{name} is not this set's naming");
        Assert.DoesNotContain(observation.Pods, pod =>
            pod.Name == name || (stale.Kind == StalePetKind.Member && pod.AgentNodeId == found.NodeId)
        );
    }

    private static bool IsOwnNaming(string name, ObservedWorkload workload) =>
        workload.Kind == PetSetKind.StatefulSet
            ? Regex.IsMatch(name, "^consul-(0|[1-9][0-9]*)$")
            : !workload.HostNetwork && Regex.IsMatch(name, "^cattle-[bcdfghjklmnpqrstvwxz2456789]{5}$");

    private static bool IsWanted(string name, ObservedWorkload workload) =>
        workload.Kind == PetSetKind.StatefulSet
        && Enumerable
            .Range(workload.FirstOrdinal, workload.Replicas)
            .Any(ordinal => name == FormattableString.Invariant($"consul-{ordinal}"));

    [Fact]
    public void A_stale_peer_with_the_name_of_a_server_is_listed_by_its_ID()
    {
        // A server that lost its volume returns with a new ID. Consul finds the old peer's name by its address.
        PetSetObservation observation = Given.Healthy().Plus(Given.Peer("consul-1", id: "old-id"));
        Assert.Equal(["old-id"], StaleRules.Find(observation).Select(static stale => stale.Name));
    }

    [Fact]
    public void Confirmed_findings_are_in_both_observations() => RandomObservation.ForEach(3000, static second =>
        {
            PetSetObservation first = RandomObservation.Create(new Random(second.Pods.Count + second.Claims.Count));
            first = first with { ObservedAt = Given.Now.AddSeconds(-7), Workload = second.Workload };
            string[] both =
            [
                .. Keys(StaleRules.Find(first)).Intersect(Keys(StaleRules.Find(second))).Order(StringComparer.Ordinal),
            ];
            IReadOnlyList<StalePet> confirmed = StaleRules.Confirm(first, second);
            Assert.Equal(both, Keys(confirmed).Order(StringComparer.Ordinal));
            Assert.All(confirmed, static stale => Assert.Equal("2 observations, 7 s apart", stale.Evidence));
            Assert.Empty(
                StaleRules.Confirm(first.Workload(static workload => workload with { Uid = "another" }), second)
            );
        });

    private static IEnumerable<string> Keys(IEnumerable<StalePet> found) =>
        found.Select(static stale => $"{stale.Kind} {stale.Name} {stale.NodeId}");

    [Fact]
    public void A_member_with_another_ID_in_the_second_observation_is_not_confirmed()
    {
        PetSetObservation first = Given.Healthy().Plus(Given.Member("consul-3", ConsulMemberStatus.Failed, id: "one"));
        Assert.Single(StaleRules.Confirm(first, first));
        Assert.Empty(
            StaleRules.Confirm(
                first,
                Given.Healthy().Plus(Given.Member("consul-3", ConsulMemberStatus.Failed, id: "two"))
            )
        );
    }

    [Fact]
    public void A_finding_contains_its_location_and_reason()
    {
        StalePet stale = Assert.Single(
            StaleRules.Find(
                Given.Healthy().Plus(Given.Member("consul-3", ConsulMemberStatus.Left, address: "10.0.0.3"))
            )
        );
        Assert.Equal(
            ("consul", "default", "kind", "10.0.0.3:8301", Given.Id("consul-3")),
            (stale.PetSet, stale.Namespace, stale.Context, stale.Address, stale.NodeId)
        );
        Assert.Equal(
            ("left, and no Pod has its name", "1 observation", "Left"),
            (stale.Reason, stale.Evidence, stale.MemberStatus)
        );
    }
}
