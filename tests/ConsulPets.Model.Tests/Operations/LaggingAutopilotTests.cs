using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

/// <summary>Checks restarts while gossip has lost a voter that Autopilot still reports as healthy.</summary>
public sealed class LaggingAutopilotTests : RestartTest
{
    private static readonly (OperationStepKind, string) Stop = (OperationStepKind.DeletePod, "consul-2");

    [Theory]
    [InlineData(ConsulMemberStatus.Failed)]
    [InlineData(ConsulMemberStatus.Leaving)]
    [InlineData(ConsulMemberStatus.Left)]
    public void Restart_waits_if_quorum_needs_the_voter(ConsulMemberStatus status)
    {
        OperationDecision decision = DecideRestart(Lose(Given.Healthy(), "consul-1", status));

        Assert.Equal(PreconditionKind.Quorum, decision.Precondition);
        Assert.Contains("consul-1 is not alive in gossip", decision.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(60, false)]
    public void Restart_waits_for_Autopilot_after_a_probe_of_a_needed_voter_has_failed(int secondsAgo, bool waits)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Ready = false, ReadyChanged = Given.Now.AddSeconds(-secondsAgo) });

        Assert.Equal(waits, DecideRestart(set).Precondition == PreconditionKind.Quorum);
    }

    [Fact]
    public void Voter_counts_if_the_kubelet_reports_it_as_unready_just_after_its_restart()
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", static pod =>
                pod with
                {
                    Ready = false,
                    ReadyChanged = Given.Now.AddSeconds(-4),
                    Containers = [new(pod.Container, false, Given.Now.AddSeconds(-5), 1, null, null)],
                }
            );

        Assert.Equal(3, Voters.FindCounting(set).Length);
    }

    [Fact]
    public void Restart_continues_if_there_is_a_spare_voter() => AssertStops(Lose(Given.Healthy(5), "consul-1"));

    [Fact]
    public void Lost_voter_itself_can_restart() => AssertStops(Lose(Given.Healthy(), "consul-2"));

    [Fact]
    public void Lost_voter_whose_container_has_ended_counts_once() =>
        AssertStops(Lose(Given.Healthy(5), "consul-1").Pod("consul-1", static pod => pod with { Running = false }));

    [Fact]
    public void Voter_with_a_failed_and_an_alive_member_is_not_lost()
    {
        PetSetObservation set = Given.Healthy().PlusServer("old");

        AssertStops(Lose(set, "old").Plus(Given.Member("old") with { Name = "new" }).Unhealthy("consul-2"));
    }

    [Fact]
    public void Voter_that_gossip_does_not_list_is_not_lost() =>
        Assert.False(Voters.IsLostInGossip(Given.Healthy().Consul!, "unlisted"));

    [Fact]
    public void Server_without_a_vote_can_restart()
    {
        PetSetObservation set = Lose(Given.Healthy(), "consul-1");
        OperationView view = set.Peer("consul-2", static peer => peer with { IsVoter = false }).View();

        Assert.Null(QuorumPreconditions.CheckQuorumDuringRestart(new(view, ServerChange.Replace, set.Pods[2])));
    }

    [Fact]
    public void Plan_lists_all_restarts_while_a_server_of_another_set_is_down()
    {
        PetSetObservation set = Lose(Given.Healthy().PlusServer("green-0", isHealthy: false), "green-0");

        ConsulPetPlan plan = OperationPreview.CreatePlan(Given.Request(OperationKind.Restart), Observe(set));

        string[] restartedServers =
        [
            .. plan.Steps.Where(static step => step.Action == "restart").Select(static step => step.Target),
        ];
        Assert.Equal(["consul-0", "consul-1", "consul-2"], restartedServers.Order(StringComparer.Ordinal));
    }

    private static PetSetObservation Lose(
        PetSetObservation set,
        string server,
        ConsulMemberStatus status = ConsulMemberStatus.Failed
    ) => set.Member(server, member => member with { Status = status });

    private static OperationDecision DecideRestart(PetSetObservation set)
    {
        OperationRequest restart = Restart("consul-2");
        return OperationPlanner.Decide(restart, Start(restart, set));
    }

    private static void AssertStops(PetSetObservation set)
    {
        OperationRequest restart = Restart("consul-2");
        Assert.Equal(Stop, Step(restart, Start(restart, set)));
    }
}
