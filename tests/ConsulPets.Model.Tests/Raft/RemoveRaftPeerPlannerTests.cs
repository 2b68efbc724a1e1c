using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Raft;

public class RemoveRaftPeerPlannerTests
{
    private const string Lost = "lost";

    private static ObservedPeer LostPeer(bool voter = true) =>
        new(Lost, "(unknown)", "10.9.9.9:8300", false, voter, "unknown", null);

    private static PetSetObservation WithLost(int replicas = 3, bool voter = true) =>
        Given.Healthy(replicas).Plus(LostPeer(voter));

    [Theory]
    [InlineData(true, 4, 3, 0, 1)]
    [InlineData(false, 3, 3, 1, 1)]
    public void An_unknown_peer_is_removed_in_one_step(
        bool voter,
        int votersBefore,
        int votersAfter,
        int toleranceBefore,
        int toleranceAfter
    )
    {
        ConsulPetPlan plan = RemoveRaftPeerPlanner.Plan(Lost, WithLost(voter: voter));
        Assert.Null(plan.Refusal);
        ConsulPetStep step = Assert.Single(plan.Steps);
        Assert.Equal((Lost, "it is not in gossip and has no Pod"), (step.Target, step.Reason));
        Assert.Equal(
            (votersBefore, votersAfter, toleranceBefore, toleranceAfter),
            (step.VotersBefore, step.VotersAfter, step.ToleranceBefore, step.ToleranceAfter)
        );
    }

    [Fact]
    public void A_missing_peer_needs_no_step()
    {
        ConsulPetPlan plan = RemoveRaftPeerPlanner.Plan("none-such", Given.Healthy());
        Assert.Null(plan.Refusal);
        Assert.Empty(plan.Steps);
    }

    [Theory]
    [InlineData(ConsulMemberStatus.Failed)]
    [InlineData(ConsulMemberStatus.Left)]
    public void A_dead_member_without_a_Pod_can_be_removed(ConsulMemberStatus status)
    {
        PetSetObservation observation = WithLost()
            .Plus(Given.Member("consul-7", status, id: Lost, address: "10.9.9.9"));
        ConsulPetStep step = Assert.Single(RemoveRaftPeerPlanner.Plan(Lost, observation).Steps);
        Assert.Equal($"consul-7 has {status.ToString().ToLowerInvariant()} and has no Pod", step.Reason);
    }

    public static TheoryData<string, ErrorId> Refusals =>
        new()
        {
            { "nobody answers", ErrorId.ConsulUnreachable },
            { "filtered", ErrorId.ConsulResultsFiltered },
            { "denied", ErrorId.ConsulPermissionDenied },
            { "no leader", ErrorId.NoConsulLeader },
            { "no health", ErrorId.ConsulHealthUnknown },
            { "the leader", ErrorId.RaftPeerIsAlive },
            { "healthy to autopilot alone", ErrorId.RaftPeerIsAlive },
            { "alive", ErrorId.RaftPeerIsAlive },
            { "leaving", ErrorId.RaftPeerIsAlive },
            { "alive under another name", ErrorId.RaftPeerIsAlive },
            { "alive without an ID at its address", ErrorId.RaftPeerIsAlive },
            { "alive at its address, with an ID that raft does not have", ErrorId.RaftPeerIsAlive },
            { "failed with a pod", ErrorId.RaftPeerHasPod },
            { "failed, wanted, the pod not yet made again", ErrorId.RaftPeerHasPod },
            { "the pod's own agent has the ID", ErrorId.RaftPeerHasPod },
            { "a pod that nobody can identify", ErrorId.RaftPeerHasPod },
            { "updating", ErrorId.PetSetIsUpdating },
            { "quorum gone", ErrorId.QuorumWouldBeLost },
        };

    [Theory]
    [MemberData(nameof(Refusals))]
    public void A_peer_that_can_return_is_never_removed(string state, ErrorId refusal)
    {
        PetSetObservation observation = WithLost();
        (PetSetObservation Observation, string Id) given = state switch
        {
            "nobody answers" => (observation.NoConsul("refused"), Lost),
            "filtered" => (observation.Consul(static consul => consul with { FilteredByAcls = true }), Lost),
            "denied" => (observation.Consul(static consul => consul with { Peers = null, IsDenied = true }), Lost),
            "no leader" => (observation.NoLeader(), Lost),
            "no health" => (observation.Consul(static consul => consul with { Health = null }), Lost),
            "the leader" => (
                observation
                    .Peer("consul-0", static peer => peer with { IsLeader = false })
                    .Peer("(unknown)", static peer => peer with { IsLeader = true }),
                Lost
            ),
            "healthy to autopilot alone" => (
                observation.Consul(static consul =>
                    consul with
                    {
                        Health = [.. consul.Health!, new(Lost, true, true, null)],
                    }
                ),
                Lost
            ),
            "alive" => (observation.Unhealthy("consul-1"), Given.Id("consul-1")),
            "leaving" => (observation.Plus(Given.Member("consul-7", ConsulMemberStatus.Leaving, id: Lost)), Lost),
            "alive under another name" => (
                observation.Plus(Given.Member("somebody", id: Lost, address: "10.1.1.1")),
                Lost
            ),
            "alive without an ID at its address" => (
                observation.Plus(WithoutId(Given.Member("vm-1", address: "10.9.9.9"))),
                Lost
            ),
            "alive at its address, with an ID that raft does not have" => (
                observation.Plus(Given.Member("vm-1", address: "10.9.9.9")),
                Lost
            ),
            "failed with a pod" => (
                observation.Unhealthy("consul-1").Is("consul-1", ConsulMemberStatus.Failed),
                Given.Id("consul-1")
            ),
            "failed, wanted, the pod not yet made again" => (
                observation.Unhealthy("consul-1").Is("consul-1", ConsulMemberStatus.Failed).WithoutPod("consul-1"),
                Given.Id("consul-1")
            ),
            "the pod's own agent has the ID" => (
                observation.Pod("consul-1", static pod => pod with { AgentNodeId = Lost }),
                Lost
            ),
            "a pod that nobody can identify" => (observation.Member("consul-1", static _ => null), Lost),
            "updating" => (observation.Pod("consul-1", static pod => pod with { Revision = "old" }), Lost),
            "quorum gone" => (observation.Unhealthy("consul-1"), Lost),
            _ => throw new ArgumentException(state, nameof(state)),
        };
        ConsulPetPlan plan = RemoveRaftPeerPlanner.Plan(given.Id, given.Observation);
        Assert.Equal(refusal, plan.Refusal?.ErrorId);
        Assert.Empty(plan.Steps);
    }

    [Fact]
    public void A_dead_peer_can_be_removed_if_a_new_server_has_its_address()
    {
        PetSetObservation observation = WithLost()
            .Member("consul-1", static member => member with { Address = "10.9.9.9" });
        Assert.Null(RemoveRaftPeerPlanner.Plan(Lost, observation).Refusal);
    }

    [Fact]
    public void A_dead_peer_of_a_DaemonSet_can_be_removed()
    {
        PetSetObservation observation = Given
            .HealthyDaemonSet("cattle-a", "cattle-b", "cattle-c")
            .Plus(LostPeer())
            .Plus(Given.Member("cattle-x", ConsulMemberStatus.Failed, id: Lost, address: "10.9.9.9"));
        Assert.Single(RemoveRaftPeerPlanner.Plan(Lost, observation).Steps);
    }

    [Fact]
    public void A_live_peer_is_never_removed_in_any_state()
    {
        int removed = 0;
        for (int seed = 0; seed < 2_000; seed++)
        {
            PetSetObservation observation = RandomObservation.Create(new Random(seed));
            foreach (ObservedPeer peer in observation.Consul?.Peers ?? [])
            {
                ConsulPetPlan plan = RemoveRaftPeerPlanner.Plan(peer.Id, observation);
                if (plan.Steps.Count == 0)
                {
                    Assert.True(plan.Refusal is not null, $"seed {seed}");
                    continue;
                }

                removed++;
                Assert.DoesNotContain(observation.Consul!.Members, member =>
                    member.NodeId == peer.Id && member.Status is ConsulMemberStatus.Alive or ConsulMemberStatus.Leaving
                );
                var matcher = new ServerMatcher(observation);
                Assert.DoesNotContain(observation.Pods, pod =>
                    matcher.FindMember(pod)?.NodeId == peer.Id
                    || observation.Consul.Members.Any(member => member.NodeId == peer.Id && member.Name == pod.Name)
                );
                Assert.True(observation.Consul.Quorum!.HasQuorum, $"seed {seed}");
                Assert.True(plan.Steps[0].ToleranceAfter >= 0, $"seed {seed}");
            }
        }

        Assert.True(removed > 20, $"only {removed} of the random peers could be removed");
    }

    private static ObservedMember WithoutId(ObservedMember member) =>
        member with
        {
            Tags = member
                .Tags.Where(static tag => tag.Key != "id")
                .ToDictionary(static tag => tag.Key, static tag => tag.Value),
        };
}
