using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

public sealed class QuorumPreconditionsTests
{
    private static readonly OperationRequest Shrink = Given.Request(OperationKind.Resize);

    [Fact]
    public void Server_without_a_vote_can_stop_although_a_voter_is_down()
    {
        PetSetObservation set = Given.Healthy().Unhealthy("consul-1");
        PetSetObservation withNonVoter = set.Peer("consul-2", static peer => peer with { IsVoter = false });

        Assert.NotNull(QuorumPreconditions.FindQuorumLoss(set.View(), set.Pods[2]));
        Assert.Null(QuorumPreconditions.FindQuorumLoss(withNonVoter.View(), set.Pods[2]));
    }

    [Fact]
    public void Refusal_of_a_lower_memory_limit_says_why_it_needs_a_spare_voter()
    {
        OperationView view = Given.Healthy().Unhealthy("consul-1").View();

        Assert.Matches("^A lower memory limit can kill", GetMessage(ServerChange.LimitMemory));
        Assert.Matches("^Restarting", GetMessage(ServerChange.Replace));

        string GetMessage(ServerChange kind) =>
            AssertRefuses(
                ErrorId.QuorumWouldBeLost,
                QuorumPreconditions.CheckQuorumDuringRestart(new(view, kind, view.Pods[0]))
            ).Message;
    }

    [Theory]
    [InlineData(2, null, true, true)]
    [InlineData(2, null, false, false)]
    [InlineData(3, "consul-2", false, true)]
    [InlineData(3, "consul-1", false, false)]
    public void Last_server_is_removed_only_if_the_others_keep_quorum(
        int size,
        string? unhealthy,
        bool leaves,
        bool isAllowed
    )
    {
        PetSetObservation set = unhealthy is null ? Given.Healthy(size) : Given.Healthy(size).Unhealthy(unhealthy);
        OperationView view = set.View(Shrink).Stored(state => state with { LeavesOnTerminate = leaves });

        Blocker? blocker = QuorumPreconditions.CheckQuorumAfterRemoval(new(view, ServerChange.Remove, view.LastPod));

        Assert.Equal(isAllowed, blocker is null);
    }

    [Fact]
    public void Leader_that_cannot_hand_over_restarts_last_unless_the_user_names_it()
    {
        AssertWaits("restarts last", CheckLeader(FirstUpdated.View()));
        Assert.Null(CheckLeader(Given.Healthy().Outdated("consul-0").View()));
        Assert.Null(CheckLeader(FirstUpdated.View(Update with { NamedServers = ["consul-0", "consul-1"] })));

        static Blocker? CheckLeader(OperationView view)
        {
            view = view.Observed(static observation => observation with { CanTransferLeadership = false });
            return QuorumPreconditions.CheckServerIsNotLeader(new(view, ServerChange.Replace, view.Pod("consul-0")));
        }
    }

    [Theory]
    [InlineData("green-7", true, false)]
    [InlineData("green-7", false, true)]
    [InlineData("consul-2", true, true)]
    public void Delayed_stop_is_canceled_if_another_voter_of_the_cluster_has_failed(
        string failed,
        bool isVoter,
        bool continues
    )
    {
        PetSetObservation set = Given.Healthy().PlusServer("green-7", isVoter: isVoter);

        Assert.Equal(
            continues,
            QuorumPreconditions.StillAllowsStop(set.View(), set.Unhealthy(failed).View(), "consul-2")
        );
    }

    [Fact]
    public void Delayed_stop_is_canceled_before_Autopilot_notices_a_stopped_voter() =>
        Assert.False(
            QuorumPreconditions.StillAllowsStop(
                FirstUpdated.View(),
                FirstUpdated.Stopped("consul-1").View(),
                "consul-2"
            )
        );

    [Fact]
    public void Delayed_stop_continues_if_Consul_was_never_known() =>
        Assert.True(
            QuorumPreconditions.StillAllowsStop(
                FirstUpdated.NoConsul().View(),
                FirstUpdated.NoConsul().View(),
                "consul-2"
            )
        );

    [Fact]
    public void Dead_server_stays_in_Raft_if_its_removal_would_lose_quorum()
    {
        PetSetObservation set = Given
            .Healthy()
            .PlusServer("consul-3", isHealthy: false)
            .Is("consul-3", ConsulMemberStatus.Failed);

        Assert.IsType<Blocker.DeadServer>(CheckDeadServers(set, "consul-3"));
        AssertWaits("would lose quorum", CheckDeadServers(set.Unhealthy("consul-1"), "consul-3"));
    }

    [Fact]
    public void Only_a_server_that_the_operation_has_stopped_is_removed()
    {
        PetSetObservation set = Given
            .Healthy()
            .PlusServer("consul-3", isHealthy: false)
            .Is("consul-3", ConsulMemberStatus.Failed);

        Assert.Null(CheckDeadServers(set, "consul-4"));
    }

    [Fact]
    public void Stopped_server_that_is_only_left_in_Raft_is_awaited()
    {
        PetSetObservation set = Given.Healthy().PlusServer("consul-3").Member("consul-3", static _ => null);

        AssertWaits("consul-3 to leave Raft", CheckDeadServers(set, "consul-3"));
    }

    private static Blocker? CheckDeadServers(PetSetObservation set, string stoppedServer)
    {
        OperationView view = set.View(Shrink)
            .Stored(state => state with { InitialServers = [Given.Id(stoppedServer)] })
            .Observed(observation =>
                observation with
                {
                    EarlierSet = set with { ObservedAt = Given.Now.AddSeconds(-5) },
                }
            );
        return DeadServerPrecondition.Check(view);
    }
}
