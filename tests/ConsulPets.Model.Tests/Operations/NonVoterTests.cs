using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.LeadershipTests;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Read replicas and standby servers of Consul Enterprise.</summary>
public class NonVoterTests
{
    public static TheoryData<string> Kinds => new() { "read_replica", "nonvoter", "standby" };

    // consul-0 does not vote, and consul-1 leads.
    private static PetSetObservation Set(string kind, string build = "1.21.4+ent:abc", int size = 4) =>
        CheckInput
            .Healthy(size)
            .Observation.LedBy("consul-1")
            .Member("consul-0", member => member.Tagged(kind, "1").Tagged("build", build))
            .Peer("consul-0", static peer => peer with { IsVoter = false })
            .Consul(consul =>
                consul with
                {
                    Health = [Given.Health("consul-0", voter: false), .. consul.Health!.Skip(1)],
                    Zones =
                        kind == "standby"
                            ?
                            [
                                [Given.Id("consul-0"), Given.Id("consul-1")],
                            ]
                            : [],
                }
            );

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Set_is_healthy_without_their_votes(string kind)
    {
        PetSetObservation set = Set(kind);
        Assert.Equal(PetSetStatus.Healthy, set.ToPetSet().Status);
        Assert.True(WaitRules.Evaluate(WaitCondition.Stable, set).IsMet);
        Assert.True(WaitRules.Evaluate(WaitCondition.Quorum, set.Unhealthy("consul-3")).IsMet);
        Assert.Empty(StaleRules.Find(set));
        CheckInput checks = CheckInput.Of(set).MinQuorum(2).Bootstrap([kind == "standby" ? 4 : 3], null);
        Assert.All(["Voters", "Quorum", "Size", "MinQuorum", "BootstrapExpect"], name =>
            Assert.Equal(CheckResult.Passed, checks[name].Result)
        );
        Assert.Equal("replace consul-3", Text(Next(set, 4, kind: OperationKind.Undo)));
        Assert.Equal(
            3,
            new OperationView(Given.Request(OperationKind.Resize), Given.Observation(set)).CountVotersAtSize(4)
        );
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void They_must_be_healthy_and_in_Raft(string kind) =>
        Assert.All([Set(kind).Unhealthy("consul-0"), Set(kind).Peer("consul-0", static _ => null)], AssertIncomplete);

    [Fact]
    public void Community_server_is_expected_to_vote_despite_the_tag() =>
        AssertIncomplete(Set("read_replica", "1.21.4:abc"));

    [Fact]
    public void Server_is_expected_to_vote_if_its_zone_has_no_voter() =>
        AssertIncomplete(
            Set("standby")
                .Consul(static consul =>
                    consul with
                    {
                        Zones =
                        [
                            [Given.Id("consul-0")],
                        ],
                    }
                )
        );

    [Fact]
    public void Last_old_voter_leads_until_the_standby_server_is_updated() =>
        Assert.Equal("prepare to replace consul-0", Text(Next(Set("standby"), 2)));

    [Fact]
    public void Read_replicas_can_be_a_set_of_their_own()
    {
        PetSetObservation all = Set("read_replica");
        var replicas = new ObservedNeighbor(Given.StatefulSet(1), [all.Pods[0]]);
        var voters = new ObservedNeighbor(Given.StatefulSet(3) with { FirstOrdinal = 1 }, [.. all.Pods.Skip(1)]);
        Assert.Null(OperationPreconditions.Check(View(voters, replicas), ServerChange.Continue));
        Assert.Null(OperationPreconditions.Check(View(replicas, voters), ServerChange.Continue));
        Assert.Equal(
            (5, 3),
            (View(voters, replicas).CountVotersAtSize(5), View(replicas, voters).CountVotersAtSize(5))
        );

        OperationView View(ObservedNeighbor own, ObservedNeighbor other) =>
            new(
                Given.Request(OperationKind.Resize),
                Given.Observation(all with { Workload = own.Workload, Pods = own.Pods, Neighbors = [other] })
            );
    }

    [Fact]
    public void Repair_prefers_a_voter_to_a_read_replica_with_the_same_log()
    {
        ObservedServer voter = GivenServers.Survivor("consul-1", 50, 2, "consul-1", "consul-2", "consul-3");
        ObservedServer replica = voter with { Pod = "consul-0", Member = Set("read_replica").Consul!.Members[0] };
        Assert.Same(voter, new Survivors(GivenServers.Leaderless(4, replica, voter)).NewestServer);
    }

    [Fact]
    public void Budget_is_compared_with_the_voters() =>
        Assert.Equal(
            CheckResult.Warning,
            CheckInput
                .Of(Set("standby", size: 5))
                .Budgets(CheckInput.Budget("consul", maxUnavailable: "2"))["Budget"]
                .Result
        );

    private static void AssertIncomplete(PetSetObservation set)
    {
        Assert.Equal(PetSetStatus.Degraded, set.ToPetSet().Status);
        Assert.False(WaitRules.Evaluate(WaitCondition.Stable, set).IsMet);
        Assert.Equal(CheckResult.Failed, CheckInput.Of(set)["Voters"].Result);
        Assert.Equal(PreconditionKind.Voters, Next(set, 4).Precondition);
    }
}
