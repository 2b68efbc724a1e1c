using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Stale;

namespace ConsulPets.Model.Tests.Raft;

public class PlannerTests
{
    private static StalePet Stale(string kind, string name, string? id = null) =>
        new()
        {
            Name = name,
            PetSet = "consul",
            Kind = kind,
            NodeId = id,
            Reason = "gone",
            Evidence = "2 looks",
            MemberStatus = nameof(ConsulMemberStatus.Left),
        };

    private static PlanRefusal? Restart(string server, PetSetObservation observation, bool force = false) =>
        OperationPlanner
            .Decide(
                Given.Request(OperationKind.Restart) with
                {
                    NamedServers = [server],
                    Waivers = new() { Limits = force },
                },
                new OperationObservation { Set = observation, TemplateHash = "template" }
            )
            .Refusal;

    private static PetSetObservation WithStale(bool isPeer = false)
    {
        PetSetObservation observation = Given.Healthy().Plus(Given.Member("consul-3", ConsulMemberStatus.Failed));
        return isPeer ? observation.Plus(Given.Peer("consul-3")) : observation;
    }

    [Theory]
    [InlineData("nobody answers", ErrorId.ConsulUnreachable)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("no health", ErrorId.ConsulHealthUnknown)]
    [InlineData("open", null)]
    public void An_unknown_state_is_refused(string state, ErrorId? refusal)
    {
        PetSetObservation observation = state switch
        {
            "nobody answers" => Given.Healthy().NoConsul("refused"),
            "filtered" => Given.Healthy().Consul(static consul => consul with { FilteredByAcls = true }),
            "no leader" => Given.Healthy().NoLeader(),
            "no health" => Given.Healthy().Consul(static consul => consul with { Health = null }),
            _ => Given.Healthy(),
        };
        Assert.Equal(refusal, ConsulPreconditions.Check(observation)?.ErrorId);
    }

    [Theory]
    [InlineData(false, "remove the gossip member")]
    [InlineData(true, "remove the gossip member,remove the Raft peer")]
    public void A_stale_member_is_removed_from_gossip_and_then_from_Raft(bool isPeer, string actions)
    {
        ConsulPetPlan plan = RemoveStalePlanner.Plan(
            Stale(StalePetKind.Member, "consul-3", Given.Id("consul-3")),
            WithStale(isPeer)
        );
        Assert.Null(plan.Refusal);
        Assert.Equal(actions, string.Join(',', plan.Steps.Select(static step => step.Action)));
        Assert.Equal(
            isPeer ? (4, 3, 0, 1) : (3, 3, 1, 1),
            (
                plan.Steps[0].VotersBefore,
                plan.Steps[0].VotersAfter,
                plan.Steps[0].ToleranceBefore,
                plan.Steps[0].ToleranceAfter
            )
        );
    }

    [Theory]
    [InlineData("alive again", ErrorId.MemberNotStale)]
    [InlineData("another ID", ErrorId.MemberNotStale)]
    [InlineData("wanted again", ErrorId.MemberNotStale)]
    [InlineData("no quorum", ErrorId.QuorumWouldBeLost)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("nobody answers", ErrorId.ConsulUnreachable)]
    [InlineData("gone", null)]
    public void A_removal_is_refused_if_a_new_observation_contradicts_it(string state, ErrorId? refusal)
    {
        PetSetObservation stale = WithStale(isPeer: true);
        PetSetObservation observation = state switch
        {
            "alive again" => stale.Is("consul-3", ConsulMemberStatus.Alive),
            "another ID" => stale.Member("consul-3", static _ =>
                Given.Member("consul-3", ConsulMemberStatus.Failed, id: "two")
            ),
            "wanted again" => stale.Workload(static workload => workload with { Replicas = 4 }),
            "no quorum" => stale.Unhealthy("consul-1"),
            "no leader" => stale.NoLeader(),
            "filtered" => stale.Consul(static consul => consul with { FilteredByAcls = true }),
            "nobody answers" => stale.NoConsul(),
            "gone" => Given.Healthy(),
            _ => throw new ArgumentException(state, nameof(state)),
        };
        ConsulPetPlan plan = RemoveStalePlanner.Plan(
            Stale(StalePetKind.Member, "consul-3", Given.Id("consul-3")),
            observation
        );
        Assert.Equal(refusal, plan.Refusal?.ErrorId);
        Assert.Empty(plan.Steps);
    }

    /// <summary>
    /// A server has lost its volume and returned with a new ID, and an update waits until Raft forgets the old one.
    /// </summary>
    [Theory]
    [InlineData(true, null)]
    [InlineData(false, ErrorId.PetSetIsUpdating)]
    public void A_peer_is_removed_during_an_update_if_all_servers_run(bool allRun, ErrorId? refusal)
    {
        PetSetObservation observation = Given
            .Healthy()
            .Plus(Given.Peer("(unknown)", id: "old"))
            .Pod("consul-0", pod => pod with { Revision = "old", Running = allRun });
        Assert.Equal(
            refusal,
            RemoveStalePlanner.Plan(Stale(StalePetKind.RaftPeer, "old", "old"), observation).Refusal?.ErrorId
        );
    }

    /// <summary>
    /// Somebody can have scaled voters away. Their volumes can be the only ones with the newest data.
    /// </summary>
    [Fact]
    public void Only_a_volume_that_no_voter_can_need_is_deleted()
    {
        PetSetObservation unused = Given.Healthy().Plus(Given.Claim("data-consul-3", 3));
        PetSetObservation scaled = Given
            .Healthy(5)
            .Workload(static workload => workload with { Replicas = 3 })
            .WithoutPod("consul-3")
            .WithoutPod("consul-4");
        Assert.Null(Refusal("data-consul-3", unused));
        Assert.Equal(ErrorId.MemberNotStale, Refusal("data-consul-2", unused));
        Assert.Equal(ErrorId.MemberNotStale, Refusal("data-consul-3", scaled));
        Assert.Equal(
            ErrorId.MemberNotStale,
            Refusal("data-consul-3", unused.Plus(Given.Peer("(unknown)", id: "consul-3 or another one")))
        );
        Assert.Equal(ErrorId.NoConsulLeader, Refusal("data-consul-3", unused.NoLeader()));
        Assert.Equal(ErrorId.ConsulUnreachable, Refusal("data-consul-3", unused.NoConsul("unavailable")));
        Assert.Equal(
            ErrorId.ConsulResultsFiltered,
            Refusal("data-consul-3", unused.Consul(static consul => consul with { FilteredByAcls = true }))
        );

        static ErrorId? Refusal(string volume, PetSetObservation observation) =>
            RemoveStalePlanner.Plan(Stale(StalePetKind.Volume, volume), observation).Refusal?.ErrorId;
    }

    [Fact]
    public void A_removed_member_keeps_its_peer_if_another_member_has_its_ID()
    {
        // A DaemonSet's Pod that keeps its data on the node returns with the same node ID and another name.
        PetSetObservation observation = Given
            .HealthyDaemonSet("cattle-bcdfg", "cattle-hjklm", "cattle-npqrs")
            .Plus(Given.Member("cattle-wkhkr", ConsulMemberStatus.Left, id: Given.Id("cattle-hjklm")));
        StalePet stale = Assert.Single(StaleRules.Find(observation));
        Assert.Equal(
            ["remove the gossip member"],
            RemoveStalePlanner.Plan(stale, observation).Steps.Select(static step => step.Action)
        );
        Assert.True(RemoveStalePlanner.IsGone(stale, observation.Member("cattle-wkhkr", static _ => null)));
    }

    [Fact]
    public void A_removal_never_costs_quorum() => RandomObservation.ForEach(6000, static observation =>
        {
            IReadOnlyList<StalePet> found = StaleRules.Find(observation);
            foreach (StalePet stale in found.Where(static stale => stale.Kind != StalePetKind.Volume))
            {
                ConsulPetPlan plan = RemoveStalePlanner.Plan(stale, observation);
                Assert.True(plan.Refusal is null || plan.Steps.Count == 0);
                if (plan.Steps.Count > 0)
                {
                    var quorum = observation.Consul?.Quorum;
                    Assert.NotNull(observation.Consul!.Leader);
                    Assert.True(quorum is { HasQuorum: true });
                    Assert.False(
                        PetSetHealth.IsUpdating(observation)
                            && (stale.Kind != StalePetKind.Member || observation.Workload.Kind == PetSetKind.DaemonSet)
                    );
                    Assert.All(plan.Steps, static step =>
                        Assert.True(step.ToleranceAfter >= 0 && step.VotersAfter > 0)
                    );
                }
            }
        });

    [Theory]
    [InlineData("first pods that never ran", true)]
    [InlineData("no pods yet", true)]
    [InlineData("no pods, long ago", false)]
    [InlineData("it ran", false)]
    [InlineData("it restarted", false)]
    [InlineData("a later pod on an old volume", false)]
    [InlineData("an empty raft configuration", true)]
    [InlineData("an empty raft configuration, and a leader all the same", false)]
    [InlineData("raft may not be read", false)]
    [InlineData("no leader", false)]
    [InlineData("healthy", false)]
    [InlineData("scaled to zero", false)]
    public void Only_a_set_that_never_held_data_has_nothing_to_lose(string state, bool expected)
    {
        PetSetObservation fresh = Given
            .Healthy()
            .NoConsul()
            .Workload(static workload => workload with { Created = Given.Now.AddHours(-1) });
        fresh = fresh with { Pods = [.. fresh.Pods.Select(static pod => pod with { Running = false, Ready = false })] };
        PetSetObservation observation = state switch
        {
            "first pods that never ran" => fresh,
            "no pods yet" => (fresh with { Pods = [] }).Workload(static workload =>
                workload with
                {
                    Created = Given.Now.AddSeconds(-5),
                }
            ),
            "no pods, long ago" => fresh with { Pods = [] },
            "it ran" => fresh.Pod("consul-1", static pod => pod with { Running = true }),
            "it restarted" => fresh.Pod("consul-1", static pod => pod with { Restarts = 1 }),
            "a later pod on an old volume" => fresh.Pod("consul-1", static pod =>
                pod with
                {
                    Created = Given.Now.AddMinutes(-5),
                }
            ),
            "an empty raft configuration" => Given
                .Healthy()
                .NoLeader()
                .Consul(static consul => consul with { Peers = [] }),
            "an empty raft configuration, and a leader all the same" => Given
                .Healthy()
                .Consul(static consul => consul with { Peers = [], LeaderAddress = "10.0.0.1:8300" }),
            "raft may not be read" => Given
                .Healthy()
                .Consul(static consul => consul with { Peers = null, IsDenied = true }),
            "no leader" => Given.Healthy().NoLeader(),
            "healthy" => Given.Healthy(),
            _ => (fresh with { Pods = [] }).Workload(static workload => workload with { Replicas = 0 }),
        };
        Assert.Equal(expected, BootstrapRules.HasNothingToLose(observation));
    }

    [Theory]
    [InlineData("healthy", null)]
    [InlineData("another is unhealthy", ErrorId.QuorumWouldBeLost)]
    [InlineData("it is the unhealthy one", null)]
    [InlineData("it is unhealthy and another is away", ErrorId.QuorumWouldBeLost)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("nobody answers", ErrorId.ConsulUnreachable)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("it joins", ErrorId.PetIsJoining)]
    [InlineData("it has been joining for long", null)]
    [InlineData("it never ran", null)]
    [InlineData("it is the only one", null)]
    [InlineData("no such pet", ErrorId.PetNotFound)]
    public void A_server_restarts_only_if_the_others_have_quorum(string state, ErrorId? refusal)
    {
        PetSetObservation observation = state switch
        {
            "healthy" => Given.Healthy(),
            "another is unhealthy" => Given.Healthy().Unhealthy("consul-2"),
            "it is the unhealthy one" => Given.Healthy().Unhealthy("consul-1"),
            "it is unhealthy and another is away" => Given
                .Healthy()
                .Unhealthy("consul-1")
                .Pod("consul-2", static pod => pod with { Running = false, Ready = false }),
            "no leader" => Given.Healthy().NoLeader(),
            "nobody answers" => Given.Healthy().NoConsul(),
            "filtered" => Given.Healthy().Consul(static consul => consul with { FilteredByAcls = true }),
            "it joins" => Given
                .Healthy()
                .Peer("consul-1", static peer => peer with { IsVoter = false })
                .Pod("consul-1", static pod => pod with { Created = Given.Now.AddSeconds(-20) }),
            "it has been joining for long" => Given
                .Healthy()
                .Peer("consul-1", static peer => peer with { IsVoter = false }),
            "it never ran" => Given
                .Healthy()
                .NoConsul()
                .Pod("consul-1", static pod => pod with { Running = false, Ready = false }),
            "it is the only one" => Given
                .Healthy(1)
                .Pod("consul-0", static pod => pod with { Name = "consul-1" })
                .NoConsul(),
            "no such pet" => Given.Healthy().WithoutPod("consul-1"),
            _ => throw new ArgumentException(state, nameof(state)),
        };
        Assert.Equal(refusal, Restart("consul-1", observation)?.ErrorId);
    }

    [Fact]
    public void A_restart_never_costs_quorum() => RandomObservation.ForEach(8000, static observation =>
        {
            foreach (ObservedPod pod in observation.Pods)
            {
                if (
                    observation.Workload.Replicas > 1
                    && Restart(pod.Name, observation) is null
                    && observation.Consul is { } consul
                    && new ServerMatcher(observation).FindMember(pod) is { NodeId: { } id }
                )
                {
                    string[] healthy =
                    [
                        .. (consul.Peers ?? [])
                            .Where(peer => peer.IsVoter && consul.IsHealthy(peer.Id))
                            .Select(static peer => peer.Id),
                    ];
                    int quorum = RaftQuorum.Majority((consul.Peers ?? []).Count(static peer => peer.IsVoter));
                    Assert.True(
                        !healthy.Contains(id) || healthy.Length - 1 >= quorum,
                        $"{pod.Name}, running {pod.Running}: {healthy.Length - 1} healthy voters would remain, "
                            + $"{quorum} must"
                    );
                }
            }
        });

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void A_stopping_server_does_not_count_for_the_quorum(bool deleting, bool running)
    {
        PetSetObservation observation = Given
            .Healthy()
            .Pod("consul-2", pod => pod with { Deleting = deleting, Running = running, Ready = false });
        Assert.Equal(ErrorId.QuorumWouldBeLost, Restart("consul-1", observation, force: true)?.ErrorId);
    }

    [Fact]
    public void A_Pod_without_a_known_member_counts_as_a_healthy_voter()
    {
        // The server has a custom node name, and its agent cannot be asked. It is one of the two healthy voters.
        PetSetObservation observation = Given
            .Healthy()
            .Unhealthy("consul-2")
            .Member("consul-1", static member => Given.Member("blue", id: member.NodeId, address: "172.18.0.9"));
        Assert.NotNull(Restart("consul-1", observation));
    }

    [Fact]
    public void A_restart_is_refused_if_the_Raft_configuration_can_be_outdated() =>
        Assert.NotNull(
            Restart(
                "consul-1",
                Given
                    .Healthy()
                    .Consul(static consul =>
                        consul with
                        {
                            PeersAreStale = true,
                            Health = null,
                            Problem = "limits the rate of requests",
                        }
                    )
            )
        );
}
