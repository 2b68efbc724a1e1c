using ConsulPets.Model.Tests.Observing;
using ConsulPets.Raft;

namespace ConsulPets.Model.Tests.Raft;

public class LeaderTransferPlannerTests
{
    private static ObservedMember Runs(ObservedMember member, string build) => member.Tagged("build", build);

    [Fact]
    public void A_transfer_to_the_specified_server_does_not_change_the_quorum()
    {
        LeaderTransfer move = LeaderTransferPlanner.Plan("CONSUL-2", Given.Healthy());
        ConsulPetStep step = Assert.Single(move.Plan.Steps);
        Assert.Equal(
            ("transfer leadership from consul-0 to", "consul-2", "as requested"),
            (step.Action, step.Target, step.Reason)
        );
        Assert.Equal((3, 3, 1, 1), (step.VotersBefore, step.VotersAfter, step.ToleranceBefore, step.ToleranceAfter));
        Assert.Equal((Given.Id("consul-0"), Given.Id("consul-2")), (move.From?.Id, move.To?.Id));
    }

    [Fact]
    public void The_healthy_voter_with_the_latest_log_entry_is_the_default()
    {
        Assert.Equal("consul-1", LeaderTransferPlanner.Plan(null, Given.Healthy(5)).To?.Name);
        Assert.Equal(
            "consul-3",
            LeaderTransferPlanner
                .Plan(null, Given.Healthy(5).Peer("consul-3", static peer => peer with { LastIndex = 101 }))
                .To?.Name
        );
        PetSetObservation unhealthy = Given
            .Healthy(7)
            .Unhealthy("consul-1")
            .Is("consul-2", ConsulMemberStatus.Failed)
            .Peer("consul-3", static peer => peer with { IsVoter = false });
        Assert.Equal("consul-4", LeaderTransferPlanner.Plan(null, unhealthy).To?.Name);
        Assert.Equal(
            "consul-2",
            LeaderTransferPlanner
                .Plan(null, Given.Healthy(5).Pod("consul-1", static pod => pod with { Deleting = true }))
                .To?.Name
        );
    }

    [Fact]
    public void A_transfer_to_the_current_leader_has_no_steps()
    {
        PetSetObservation old = Given.Healthy().Member("consul-1", static member => Runs(member, "1.8.7:abc"));
        foreach (PetSetObservation observation in new[] { Given.Healthy(), old })
        {
            LeaderTransfer move = LeaderTransferPlanner.Plan("consul-0", observation);
            Assert.Empty(move.Plan.Steps);
            Assert.Null(move.Plan.Refusal);
        }
    }

    [Theory]
    [InlineData("nobody answers", ErrorId.ConsulUnreachable)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("no health", ErrorId.ConsulHealthUnknown)]
    [InlineData("quorum gone", ErrorId.QuorumWouldBeLost)]
    [InlineData("not there", ErrorId.PetNotFound)]
    [InlineData("unhealthy", ErrorId.PetCannotBeLeader)]
    [InlineData("failed", ErrorId.PetCannotBeLeader)]
    [InlineData("no voter", ErrorId.PetCannotBeLeader)]
    [InlineData("no peer", ErrorId.PetCannotBeLeader)]
    [InlineData("no member", ErrorId.PetCannotBeLeader)]
    [InlineData("going", ErrorId.PetCannotBeLeader)]
    [InlineData("not running", ErrorId.PetCannotBeLeader)]
    [InlineData("one old", ErrorId.LeaderTransferUnsupported)]
    public void A_transfer_to_an_unsuitable_server_is_refused(string state, ErrorId refusal)
    {
        PetSetObservation healthy = Given.Healthy();
        PetSetObservation observation = state switch
        {
            "nobody answers" => healthy.NoConsul("refused"),
            "filtered" => healthy.Consul(static consul => consul with { FilteredByAcls = true }),
            "no leader" => healthy.NoLeader(),
            "no health" => healthy.Consul(static consul => consul with { Health = null }),
            "quorum gone" => healthy.Unhealthy("consul-1", "consul-0"),
            "not there" => healthy.WithoutPod("consul-2"),
            "unhealthy" => healthy.Unhealthy("consul-2"),
            "failed" => healthy.Is("consul-2", ConsulMemberStatus.Failed),
            "no voter" => healthy.Peer("consul-2", static peer => peer with { IsVoter = false }),
            "no peer" => healthy.Peer("consul-2", static _ => null),
            "no member" => healthy.Member("consul-2", static _ => null),
            "going" => healthy.Pod("consul-2", static pod => pod with { Deleting = true }),
            "not running" => healthy.Pod("consul-2", static pod => pod with { Running = false }),
            "one old" => healthy.Member("consul-1", static member => Runs(member, "1.14.11:abc")),
            _ => throw new ArgumentException(state, nameof(state)),
        };
        ConsulPetPlan plan = LeaderTransferPlanner.Plan("consul-2", observation).Plan;
        Assert.Equal(refusal, plan.Refusal?.ErrorId);
        Assert.Empty(plan.Steps);
    }

    [Fact]
    public void An_old_version_is_refused_with_the_restart_command()
    {
        PetSetObservation old = Given
            .Healthy()
            .Consul(static consul =>
                consul with
                {
                    Members = [.. consul.Members.Select(static member => Runs(member, "1.8.7:abc"))],
                }
            );
        PlanRefusal refusal = LeaderTransferPlanner.Plan(null, old).Plan.Refusal!;
        Assert.Contains("Consul 1.8.7", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(
            "Restart-ConsulPet consul-0 -PetSet consul",
            refusal.RecommendedAction,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("1.15.0-beta1:abc", true)]
    [InlineData("1.15.0+ent:abc", true)]
    [InlineData("2.0.1:abc", true)]
    [InlineData("", true)] // Consul decides if the version is unknown.
    [InlineData("1.9.0:abc", false)]
    public void Only_the_numbers_of_a_version_are_compared(string build, bool isOpen) =>
        Assert.Equal(
            isOpen,
            LeaderTransferPlanner
                .Plan("consul-2", Given.Healthy().Member("consul-1", member => Runs(member, build)))
                .Plan.Refusal
                is null
        );

    [Theory]
    [InlineData(ConsulMemberStatus.Left)]
    [InlineData(ConsulMemberStatus.Failed)]
    public void Old_clients_and_dead_servers_do_not_prevent_a_transfer(ConsulMemberStatus status)
    {
        ObservedMember client = Runs(Given.Member("web-1"), "1.8.7:abc");
        client = client.Tagged("role", "node");
        Assert.Null(
            LeaderTransferPlanner
                .Plan(
                    "consul-2",
                    Given.Healthy().Plus(Runs(Given.Member("consul-9", status), "1.8.7:abc")).Plus(client)
                )
                .Plan.Refusal
        );
    }

    [Fact]
    public void A_transfer_is_refused_without_another_healthy_voter()
    {
        Assert.Equal(ErrorId.NoOtherVoter, LeaderTransferPlanner.Plan(null, Given.Healthy(1)).Plan.Refusal?.ErrorId);
        Assert.Equal(
            ErrorId.NoOtherVoter,
            LeaderTransferPlanner
                .Plan(
                    null,
                    Given
                        .Healthy(3)
                        .Pod("consul-1", static pod => pod with { Deleting = true })
                        .Pod("consul-2", static pod => pod with { Running = false })
                )
                .Plan.Refusal?.ErrorId
        );
    }

    [Fact]
    public void Only_a_live_healthy_voter_is_chosen_in_any_state()
    {
        int moved = 0;
        for (int seed = 0; seed < 6_000; seed++)
        {
            PetSetObservation observation = RandomObservation.Create(new Random(seed));
            LeaderTransfer move = LeaderTransferPlanner.Plan(null, observation);
            Assert.True(move.Plan.Refusal is not null ^ move.Plan.Steps.Count == 1, $"seed {seed}");
            if (move.To is { } to)
            {
                moved++;
                Assert.True(
                    to.IsVoter
                        && !to.IsLeader
                        && observation.Consul!.IsHealthy(to.Id)
                        && observation.Consul.Quorum!.HasQuorum,
                    $"seed {seed}"
                );
                Assert.Contains(observation.Consul!.Members, member =>
                    member.NodeId == to.Id && member.Status == ConsulMemberStatus.Alive
                );
            }
        }

        Assert.True(moved > 100, $"only {moved} of the random states had somebody to move to");
    }
}
