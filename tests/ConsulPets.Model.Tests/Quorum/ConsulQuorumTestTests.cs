using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Quorum;

public class ConsulQuorumTestTests
{
    [Theory]
    [InlineData(1, 1, false, QuorumAnswer.No)]
    [InlineData(1, 1, true, QuorumAnswer.No)] // the last server cannot leave
    [InlineData(2, 1, false, QuorumAnswer.No)]
    [InlineData(2, 1, true, QuorumAnswer.Yes)] // 1 of 1
    [InlineData(3, 1, false, QuorumAnswer.Yes)]
    [InlineData(3, 1, true, QuorumAnswer.Yes)]
    [InlineData(3, 2, false, QuorumAnswer.No)]
    [InlineData(3, 2, true, QuorumAnswer.Yes)] // 2 of 2, then 1 of 1
    [InlineData(4, 1, false, QuorumAnswer.Yes)]
    [InlineData(4, 2, false, QuorumAnswer.No)] // tolerates as few failures as 3
    [InlineData(4, 2, true, QuorumAnswer.Yes)]
    [InlineData(5, 2, false, QuorumAnswer.Yes)]
    [InlineData(5, 3, false, QuorumAnswer.No)]
    [InlineData(3, 0, false, QuorumAnswer.Yes)]
    public void Answer_depends_on_whether_servers_leave_Raft(int size, int lost, bool graceful, string answer)
    {
        ConsulQuorumTest test = ConsulQuorumTest.Evaluate(Given.Healthy(size), Names(lost), graceful);
        Assert.Equal(answer, test.Answer);
        Assert.Equal((size, size), (test.Voters, test.HealthyVoters));
        Assert.NotEmpty(test.Reasons);
        if (answer == QuorumAnswer.Yes)
        {
            Assert.Equal((graceful ? size - lost : size, size - lost), (test.VotersAfter, test.HealthyVotersAfter));
        }
    }

    [Fact]
    public void Voter_that_gossip_has_lost_does_not_count_before_Autopilot_notices()
    {
        PetSetObservation set = Given
            .Healthy()
            .Member("consul-2", static member => member with { Status = ConsulMemberStatus.Failed });

        Assert.Equal(QuorumAnswer.No, ConsulQuorumTest.Evaluate(set, ["consul-0"], graceful: false).Answer);
    }

    [Fact]
    public void Reasons_use_the_singular_for_one_server()
    {
        ConsulQuorumTest test = ConsulQuorumTest.Evaluate(Given.Healthy(1), Names(1), graceful: false);

        Assert.Equal(
            [
                "1 of 1 voter is healthy, and 1 is required.",
                "consul-0 is a healthy voter.",
                "After that, 0 of 1 voter is healthy, and 1 is required.",
            ],
            test.Reasons
        );
    }

    [Theory]
    [InlineData("unreachable")]
    [InlineData("filtered")]
    [InlineData("no leader")]
    [InlineData("no health")]
    [InlineData("unknown name")]
    [InlineData("unknown server in the Pod")]
    public void Answer_is_Unknown_if_the_state_is_not_known(string state)
    {
        PetSetObservation healthy = Given.Healthy();
        PetSetObservation observation = state switch
        {
            "unreachable" => healthy.NoConsul(),
            "filtered" => healthy.Consul(static consul => consul with { FilteredByAcls = true }),
            "no leader" => healthy.NoLeader(),
            "no health" => healthy.Consul(static consul => consul with { Health = null }),
            "unknown name" => healthy.WithoutPod("consul-1").Member("consul-1", static _ => null),
            _ => healthy.Member("consul-1", static member =>
                Given.Member("blue", id: member.NodeId, address: "172.18.0.9")
            ),
        };
        ConsulQuorumTest test = ConsulQuorumTest.Evaluate(observation, ["consul-1"], graceful: false);
        Assert.Equal(QuorumAnswer.Unknown, test.Answer);
        Assert.Single(test.Reasons);
    }

    [Fact]
    public void Unhealthy_voter_can_stop()
    {
        PetSetObservation observation = Given.Healthy().Unhealthy("consul-1");
        Assert.Equal(QuorumAnswer.Yes, ConsulQuorumTest.Evaluate(observation, ["consul-1"], graceful: false).Answer);
        Assert.Equal(
            QuorumAnswer.No,
            ConsulQuorumTest.Evaluate(observation, ["consul-1", "consul-2"], graceful: false).Answer
        );
        ConsulQuorumTest test = ConsulQuorumTest.Evaluate(observation, ["consul-1"], graceful: true);
        Assert.Equal((3, 2), (test.VotersAfter, test.HealthyVotersAfter));
    }

    [Fact]
    public void Non_voter_and_Pod_that_never_ran_can_stop()
    {
        PetSetObservation observation = Given
            .Healthy()
            .Unhealthy("consul-2")
            .Plus(Given.Peer("consul-3", voter: false))
            .Plus(Given.Member("consul-3"))
            .Plus(Given.Pod("consul-3"))
            .Plus(Given.Pod("consul-4") with { Running = false, Ready = false });
        Assert.Equal(
            QuorumAnswer.Yes,
            ConsulQuorumTest.Evaluate(observation, ["consul-3", "consul-4"], graceful: false).Answer
        );
    }

    [Fact]
    public void Stopping_Pod_counts_as_an_unhealthy_voter() =>
        Assert.Equal(
            QuorumAnswer.No,
            ConsulQuorumTest
                .Evaluate(
                    Given.Healthy().Pod("consul-2", static pod => pod with { Deleting = true }),
                    ["consul-1"],
                    graceful: false
                )
                .Answer
        );

    [Fact]
    public void Duplicate_names_count_once() =>
        Assert.Equal(
            QuorumAnswer.Yes,
            ConsulQuorumTest.Evaluate(Given.Healthy(), ["consul-1", "CONSUL-1"], graceful: false).Answer
        );

    [Fact]
    public void Answer_is_No_if_quorum_is_lost_already() =>
        Assert.Equal(
            QuorumAnswer.No,
            ConsulQuorumTest
                .Evaluate(Given.Healthy().Unhealthy("consul-1", "consul-2"), ["consul-1"], graceful: false)
                .Answer
        );

    private static string[] Names(int count) => [.. Given.Healthy(5).Pods.Take(count).Select(static pod => pod.Name)];
}
