using ConsulPets.Model.Tests.Observing;
using ConsulPets.Quorum;
using static ConsulPets.Model.Tests.Observing.GivenServers;

namespace ConsulPets.Model.Tests.Quorum;

/// <summary>When a repair starts, waits, or gives up.</summary>
public sealed class RepairStartTests
{
    private static readonly string[] Voters = ["consul-0", "consul-1", "consul-2"];
    private static readonly PetSetObservation OneOfThree = Leaderless(3, Survivor("consul-0", voters: Voters));

    [Fact]
    public void New_repair_does_not_start_with_a_refusal_or_a_wait()
    {
        var observation = new QuorumRepairObservation { Set = OneOfThree };
        PlanRefusal refusal = Refusal(ErrorId.TwoClusters);

        Assert.Same(refusal, QuorumRepairPlanner.CheckCanStart(observation, refusal));
        Assert.NotNull(QuorumRepairPlanner.CheckCanStart(observation, new(WaitReason: "an election")));
        Assert.Null(
            QuorumRepairPlanner.CheckCanStart(observation with { IsStarted = true }, new(WaitReason: "an election"))
        );
        Assert.Null(QuorumRepairPlanner.CheckCanStart(observation, new(QuorumRepairStep.StartRepair)));
    }

    [Fact]
    public void Refusal_can_end_by_itself_during_an_election_or_if_a_server_has_responded()
    {
        Assert.True(QuorumRepairPlanner.IsTransient(Refusal(ErrorId.NoConsulLeader), OneOfThree));
        Assert.True(QuorumRepairPlanner.IsTransient(Refusal(ErrorId.ConsulUnreachable), OneOfThree));
        Assert.False(QuorumRepairPlanner.IsTransient(Refusal(ErrorId.ConsulUnreachable), Leaderless(3)));
        Assert.False(QuorumRepairPlanner.IsTransient(Refusal(ErrorId.TwoClusters), OneOfThree));
    }

    [Theory]
    [InlineData("consul-2", 59, true)]
    [InlineData("consul-2", 60, false)]
    [InlineData("consul-0", 59, false)]
    public void Silent_server_can_still_respond_in_the_first_minute_of_its_Pod(string server, int age, bool isTransient)
    {
        PetSetObservation set = Leaderless(3, Empty("consul-0"), Empty("consul-1"))
            .Pod(server, pod => pod with { Created = Given.Now.AddSeconds(-age) });

        Assert.Equal(isTransient, QuorumRepairPlanner.IsTransient(Refusal(ErrorId.ServersCanReturn), set));
    }

    [Fact]
    public void Started_repair_waits_for_an_election_only_if_all_servers_run()
    {
        PetSetObservation stopped = OneOfThree.Pod("consul-1", static pod => pod with { Running = false });

        Assert.Matches("not elected a leader yet", Decide(new() { Set = OneOfThree, IsStarted = true }).WaitReason);
        Assert.Equal(ErrorId.ServersCanReturn, Decide(new() { Set = stopped, IsStarted = true }).Refusal?.ErrorId);
    }

    [Fact]
    public void Repair_waits_for_a_server_that_it_has_unblocked()
    {
        Decision<QuorumRepairStep> decision = Decide(new() { Set = OneOfThree, UnblockedServers = ["consul-1"] });

        Assert.Matches("can return with their data", decision.WaitReason);
    }

    [Fact]
    public void Survivors_that_do_not_know_each_other_are_joined_to_the_first()
    {
        PetSetObservation set = Leaderless(
            3,
            [.. Voters.Select(static name => Survivor(name, voters: Voters) with { AliveMemberIds = [Given.Id(name)] })]
        );

        Decision<QuorumRepairStep> decision = Decide(new() { Set = set });

        Assert.Equal((QuorumRepairStep.JoinServers, "consul-0"), (decision.Step, decision.Target));
        Assert.Equal(["consul-1", "consul-2"], decision.OtherServers);
    }

    [Fact]
    public void Repair_waits_until_the_previous_leader_has_stepped_down()
    {
        PetSetObservation set = Leaderless(
            3,
            Survivor("consul-0", voters: Voters) with
            {
                Leader = "10.244.0.9:8300",
            },
            Empty("consul-1"),
            Empty("consul-2")
        );

        Assert.Matches("still reports the previous leader", Decide(new() { Set = set }).WaitReason);
    }

    [Fact]
    public void Repair_with_a_leader_removes_only_an_annotation_that_exists()
    {
        PetSetObservation set = Given.Healthy(1) with
        {
            Servers = [Survivor("consul-0", voters: "consul-0") with { Leader = "10.244.0.9:8300" }],
        };

        Assert.True(Decide(new() { Set = set, IsStarted = true }).IsDone);
        Assert.Equal(
            QuorumRepairStep.EndRepair,
            Decide(
                new()
                {
                    Set = set,
                    IsStarted = true,
                    RecoveryServer = "consul-0",
                }
            ).Step
        );
    }

    [Fact]
    public void Repair_only_corrects_gossip_if_there_is_a_leader_and_no_earlier_repair()
    {
        Assert.True(QuorumRepairPlanner.OnlyRejoins(new() { Set = Given.Healthy() }));
        Assert.False(QuorumRepairPlanner.OnlyRejoins(new() { Set = Given.Healthy(), RecoveryServer = "consul-0" }));
        Assert.False(QuorumRepairPlanner.OnlyRejoins(new() { Set = OneOfThree }));
    }

    [Fact]
    public void Repair_starts_although_the_gossip_key_cannot_be_read()
    {
        PetSetObservation set = OneOfThree with
        {
            Servers = [.. OneOfThree.Servers, Empty("consul-1"), Empty("consul-2")],
        };
        var failure = new ObservedFailure(ErrorId.KubernetesForbidden, "Denied.", "Ask.");

        Assert.Equal(QuorumRepairStep.StartRepair, Decide(new() { Set = set, GossipKeys = new(failure) }).Step);
    }

    [Theory]
    [InlineData(true, 60, "kubectl delete pod consul-0")]
    [InlineData(true, 59, "is restarting$")]
    [InlineData(false, 60, "by up to 5 minutes$")]
    public void Pod_of_a_delayed_survivor_is_deleted_only_if_it_keeps_its_data(
        bool keepsData,
        int seconds,
        string expected
    )
    {
        var end = new ContainerTermination(0, "Completed", Given.Now.AddSeconds(-seconds), TimeSpan.Zero);
        PetSetObservation set = Given
            .Healthy()
            .NoConsul()
            .Pod("consul-0", pod =>
                pod with
                {
                    Running = false,
                    KeepsData = keepsData,
                    Containers = [new("consul", false, null, 1, null, end)],
                }
            );

        Assert.Matches(expected, Decide(new() { Set = set, RecoveryServer = "consul-0" }).WaitReason);
    }

    [Theory]
    [InlineData(false, QuorumRepairStep.JoinServers)]
    [InlineData(true, QuorumRepairStep.StartRepair)]
    internal void Empty_servers_that_could_bootstrap_must_meet_the_survivor_first(bool haveMet, QuorumRepairStep step)
    {
        IEnumerable<ObservedServer> emptyServers = Voters[1..]
            .Select(Empty)
            .Select(server =>
                server with
                {
                    Member = server.Member!.Tagged("expect", "2"),
                    AliveMemberIds = haveMet ? [Given.Id("consul-0")] : [],
                }
            );

        Assert.Equal(
            step,
            Decide(new() { Set = OneOfThree with { Servers = [.. OneOfThree.Servers, .. emptyServers] } }).Step
        );
    }

    private static Decision<QuorumRepairStep> Decide(QuorumRepairObservation observation) =>
        QuorumRepairPlanner.Decide(observation);

    private static PlanRefusal Refusal(ErrorId id) => new(id, "It is refused.", "Retry.");
}
