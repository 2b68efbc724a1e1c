using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Quorum;
using ConsulPets.Security;
using static ConsulPets.Model.Tests.Observing.GivenServers;

namespace ConsulPets.Model.Tests.Quorum;

public class QuorumRepairPlannerTests
{
    private static readonly string[] Five = ["consul-0", "consul-1", "consul-2", "consul-3", "consul-4"];

    private static readonly PetSetObservation TwoOfFive = Leaderless(
        5,
        Survivor("consul-0", index: 50, voters: Five),
        Survivor("consul-1", index: 40, term: 3, voters: Five),
        Empty("consul-2"),
        Empty("consul-3"),
        Empty("consul-4")
    );

    private static Decision<QuorumRepairStep> Decide(
        PetSetObservation set,
        string? repaired = null,
        bool? file = false,
        ObservedBootstrap? bootstrap = null,
        bool isSaved = true
    ) =>
        QuorumRepairPlanner.Decide(
            new QuorumRepairObservation
            {
                Set = set,
                RecoveryServer = repaired,
                HasPeersFile = file,
                IsSaved = isSaved,
                Bootstrap = bootstrap ?? new([5], null),
                IsStarted = repaired is not null,
            }
        );

    [Fact]
    public void Repair_names_a_token_that_cannot_see_the_voters()
    {
        PetSetObservation set = Given.Healthy();
        set = set with
        {
            Consul = set.Consul! with { LeaderAddress = "10.0.0.1:8300", Peers = null, Health = null, IsDenied = true },
        };

        Assert.Matches("operator:read", Decide(set, repaired: "consul-0").WaitReason);
    }

    [Theory]
    [InlineData(49, ErrorId.DataLost)]
    [InlineData(50, null)]
    public void Leader_must_have_the_log_of_the_survivor(long leaderIndex, ErrorId? error)
    {
        PetSetObservation set = Given.Healthy() with
        {
            Servers = [Survivor("consul-0", index: leaderIndex), Survivor("consul-1"), Survivor("consul-2")],
        };
        var observation = new QuorumRepairObservation
        {
            Set = set,
            SurvivorIndex = 50,
            IsStarted = true,
        };

        Assert.Equal(error, QuorumRepairPlanner.Decide(observation).Refusal?.ErrorId);
    }

    /// <summary>The term decides before the index.</summary>
    [Theory]
    [InlineData(null, false, QuorumRepairStep.StartRepair, "consul-1")]
    [InlineData("consul-1", false, QuorumRepairStep.WritePeersFile, "consul-1")]
    [InlineData("consul-1", true, QuorumRepairStep.RestartServer, "consul-1")]
    [InlineData("consul-0", true, QuorumRepairStep.RemovePeersFile, "consul-0")]
    [InlineData("consul-0", false, QuorumRepairStep.StartRepair, "consul-1")]
    internal void Only_the_survivor_with_the_newest_log_becomes_the_only_voter(
        string? repaired,
        bool file,
        QuorumRepairStep step,
        string server
    )
    {
        Decision<QuorumRepairStep> decision = Decide(TwoOfFive, repaired, file);
        Assert.Equal((step, server), (decision.Step, decision.Target));
    }

    /// <summary>
    /// The annotation of an earlier repair remains if a server did not return. The data is another one now.
    /// </summary>
    [Fact]
    public void Data_is_saved_and_confirmed_in_each_repair()
    {
        Assert.Equal(QuorumRepairStep.StartRepair, Decide(TwoOfFive, "consul-1", isSaved: false).Step);
        Assert.Equal(QuorumRepairStep.RestartServer, Decide(TwoOfFive, "consul-1", file: true, isSaved: false).Step);
    }

    /// <summary>The set was suspended, and the server that stopped last has lost its volume.</summary>
    [Fact]
    public void Survivor_that_has_left_Raft_is_not_taken_for_the_only_voter()
    {
        PetSetObservation set = Leaderless(
            3,
            Empty("consul-0"),
            Survivor("consul-1", voters: "consul-0"),
            Empty("consul-2")
        );
        Assert.Equal(QuorumRepairStep.WritePeersFile, Decide(set, "consul-1").Step);
    }

    [Theory]
    [InlineData(90, false, true)]
    [InlineData(90, true, false)]
    [InlineData(20, false, false)]
    public void Deleting_the_Pod_of_the_survivor_is_suggested_only_if_it_is_late_and_its_data_stays(
        int seconds,
        bool isMarked,
        bool isSuggested
    )
    {
        PetSetObservation set = Given.Healthy().NoConsul() with
        {
            Claims = [.. Given.Healthy().Claims.Select(claim => claim with { Deleting = isMarked })],
        };
        var end = new ContainerTermination(0, "Completed", Given.Now.AddSeconds(-seconds), TimeSpan.FromHours(1));
        set = set.Pod("consul-1", pod =>
            pod with
            {
                Running = false,
                Containers = [new("consul", false, null, 1, null, end)],
            }
        );
        Assert.Equal(isSuggested, Decide(set, "consul-1").WaitReason!.Contains("delete pod", StringComparison.Ordinal));
    }

    [Fact]
    public void Of_equal_logs_a_repair_keeps_its_first_choice()
    {
        PetSetObservation set = TwoOfFive with
        {
            Servers =
            [
                Survivor("consul-0", voters: Five),
                Survivor("consul-1", voters: Five),
                .. TwoOfFive.Servers.Skip(2),
            ],
        };
        Assert.Equal("consul-0", Decide(set).Target);
        Assert.Equal(
            (QuorumRepairStep.WritePeersFile, "consul-1"),
            (Decide(set, "consul-1").Step, Decide(set, "consul-1").Target)
        );

        // The log can still grow.
        Assert.NotNull(
            Decide(
                set with
                {
                    Servers = [.. set.Servers.Select(static server => server with { Leader = "10.0.0.1:8300" })],
                }
            ).WaitReason
        );
    }

    /// <summary>
    /// A restarted server needs seconds to elect itself. Until then, the others still report that the majority is lost.
    /// </summary>
    [Fact]
    public void Second_survivor_is_not_repaired_before_the_first_one_leads()
    {
        PetSetObservation set = TwoOfFive with
        {
            Servers =
            [
                Survivor("consul-0", voters: Five),
                Survivor("consul-1", index: 0, term: 0, "consul-1"),
                .. TwoOfFive.Servers.Skip(2),
            ],
        };
        Assert.Contains("consul-1 is not the leader yet", Decide(set, "consul-1").WaitReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Empty_servers_cannot_elect_a_leader_while_the_survivor_restarts()
    {
        Assert.Equal(QuorumRepairStep.SetBootstrapExpect, Decide(TwoOfFive, bootstrap: new([5, 3], null)).Step);
        Assert.Equal(ErrorId.BootstrapExpectNotManaged, Decide(TwoOfFive, bootstrap: new([], 3)).Refusal?.ErrorId);

        // Running servers have read the previous value. A server that has met a survivor does not start a cluster.
        Decision<QuorumRepairStep> join = Decide(Expecting(3));
        Assert.Equal((QuorumRepairStep.JoinServers, "consul-1"), (join.Step, join.Target));
        Assert.Equal(["consul-2", "consul-3", "consul-4"], join.OtherServers);
        Assert.Equal(QuorumRepairStep.StartRepair, Decide(Expecting(5)).Step);

        static PetSetObservation Expecting(int servers) =>
            TwoOfFive with
            {
                Servers =
                [
                    .. TwoOfFive.Servers.Select(server =>
                        server with
                        {
                            Member = server.Member! with
                            {
                                Tags = new Dictionary<string, string>(server.Member.Tags) { ["expect"] = $"{servers}" },
                            },
                        }
                    ),
                ],
            };
    }

    [Fact]
    public void Repair_is_refused_while_a_server_can_return_with_its_data()
    {
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]), Empty("consul-1"));
        PlanRefusal refusal = Decide(set).Refusal!;
        Assert.Equal(ErrorId.ServersCanReturn, refusal.ErrorId);
        Assert.StartsWith(
            "To find out why they do not run, run: Get-ConsulPet -PetSet consul. Continue",
            refusal.RecommendedAction,
            StringComparison.Ordinal
        );

        // Its new claim has no volume yet.
        PetSetObservation lost = set with
        {
            Claims =
            [
                .. set.Claims.Select(static claim => claim.Ordinal == 2 ? claim with { Phase = "Pending" } : claim),
            ],
        };
        Assert.Equal(QuorumRepairStep.StartRepair, Decide(lost).Step);

        // On a lost node, the deletion of the claim does not end.
        PetSetObservation deleting = set with
        {
            Claims = [.. set.Claims.Select(static claim => claim with { Deleting = claim.Ordinal == 2 })],
        };
        Assert.Equal(QuorumRepairStep.StartRepair, Decide(deleting).Step);

        // Somebody has scaled the majority away.
        PetSetObservation scaled = Leaderless(1, Survivor("consul-0", voters: Five[..3]))
            .Plus(Given.Claim("data-consul-2", 2));
        Assert.StartsWith(
            "To start them, run: Resize-ConsulPetSet consul -Replicas 3. Continue",
            Decide(scaled).Refusal!.RecommendedAction,
            StringComparison.Ordinal
        );

        // A repair that has started waits instead.
        Assert.NotNull(Decide(set, "consul-0").WaitReason);
    }

    /// <summary>Only a server that responds shows whether it has its data.</summary>
    [Theory]
    [InlineData(5, null, true)]
    [InlineData(5, "no such image", false)]
    [InlineData(600, null, false)]
    public void Repair_waits_for_a_server_that_is_starting(int age, string? problem, bool waits)
    {
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]), Empty("consul-1"))
            .Pod("consul-2", pod =>
                pod with
                {
                    Running = false,
                    Ready = false,
                    PhaseDetail = problem,
                    Created = Given.Now.AddSeconds(-age),
                }
            );
        Assert.Equal(waits, QuorumRepairPlanner.IsTransient(Decide(set).Refusal!, set));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(600, false)]
    public void Repair_waits_for_a_server_that_has_just_restarted_in_its_old_Pod(int runTime, bool waits)
    {
        var container = new ObservedContainer("consul", false, Given.Now.AddSeconds(-runTime), 2, null, null);
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]), Empty("consul-1"))
            .Pod("consul-2", pod =>
                pod with
                {
                    Ready = false,
                    Created = Given.Now.AddHours(-1),
                    Containers = [container],
                }
            );
        Assert.Equal(waits, QuorumRepairPlanner.IsTransient(Decide(set).Refusal!, set));
    }

    /// <summary>
    /// A killed repair can leave a <c>peers.json</c>, which takes effect at the next start of the server.
    /// </summary>
    [Fact]
    public void Unfinished_repair_is_reported_and_its_server_is_not_restarted()
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(static workload => workload with { RepairSurvivor = "consul-1" });
        ConsulPetSetCheck check = CheckInput.Healthy(3).WithObservation(_ => set)["Operation"];
        Assert.Equal((CheckResult.Failed, "Repair-ConsulQuorum consul"), (check.Result, check.Fix));
        Assert.Equal(ErrorId.OperationInProgress, Restart(null));
        Assert.Equal(ErrorId.OperationInProgress, Restart("Consul-1"));
        Assert.Null(Restart("consul-2"));

        ErrorId? Restart(string? server) =>
            OperationPlanner
                .Decide(
                    Given.Request(OperationKind.Restart) with
                    {
                        NamedServers = server is null ? null : [server],
                    },
                    Given.Observation(set)
                )
                .Refusal?.ErrorId;
    }

    /// <summary>Otherwise, the server would leave the others at its next start.</summary>
    [Fact]
    public void Unread_peers_file_is_removed_when_the_other_servers_have_returned()
    {
        Assert.Equal(QuorumRepairStep.RemovePeersFile, Decide(Given.Healthy(), "consul-0", file: true).Step);
        Assert.Null(Decide(Given.Healthy(), "consul-0", file: null).Step);
        Assert.Equal(QuorumRepairStep.EndRepair, Decide(Given.Healthy(), "consul-0").Step);
        Assert.True(Decide(Given.Healthy()).IsDone);
    }

    [Theory]
    [InlineData("consul-0")]
    [InlineData(null)]
    public void Server_that_gossip_reports_as_leaving_joins_again(string? repaired)
    {
        Decision<QuorumRepairStep> decision = Decide(WithLeaving(), repaired);
        Assert.Equal((QuorumRepairStep.JoinServers, "consul-2"), (decision.Step, decision.Target));
        Assert.Equal(["consul-0"], decision.OtherServers);
    }

    [Fact]
    public void Leaving_server_joins_the_contacted_one_if_the_leader_is_not_in_the_set()
    {
        PetSetObservation set = WithLeaving().Consul(static consul => consul with { AnsweredBy = "consul-1" });
        Assert.Equal(["consul-1"], Decide(set with { Servers = [.. set.Servers.Skip(1)] }).OtherServers);
    }

    [Fact]
    public void Plan_for_a_leaving_server_names_only_that_server() =>
        Assert.Equal(
            ("join", "consul-2"),
            new QuorumRepairOutline(new() { Set = WithLeaving() })
                .Steps.Select(static step => (step.Action, step.Target))
                .First()
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Repair_that_only_corrects_gossip_does_not_wait_for_other_servers(bool onlyRejoins)
    {
        var observation = new QuorumRepairObservation
        {
            Set = Given.Healthy().Unhealthy("consul-1"),
            IsStarted = true,
            OnlyRejoins = onlyRejoins,
        };
        Assert.Equal(onlyRejoins, QuorumRepairPlanner.Decide(observation).IsDone);
    }

    private static PetSetObservation WithLeaving()
    {
        PetSetObservation set = Given.Healthy().Is("consul-2", ConsulMemberStatus.Leaving);
        return set with
        {
            Servers =
            [
                .. set.Consul!.Members.Select(static member =>
                    Survivor(member.Name) with
                    {
                        Member = member,
                        Leader = "10.0.0.1:8300",
                    }
                ),
            ],
        };
    }

    /// <summary>The empty servers could not join the survivor.</summary>
    [Fact]
    public void Repair_is_refused_while_the_Secret_contains_another_gossip_key()
    {
        var other = new Dictionary<string, int> { ["old"] = 1 };
        var observation = new QuorumRepairObservation
        {
            Set = TwoOfFive,
            Bootstrap = new([5], null),
            GossipKeys = new Result<GossipKeyUse>(
                new GossipKeyUse("new", [new GossipPool(false, "dc1", 1, other, other, null)])
            ),
        };
        Assert.Equal(ErrorId.GossipKeyDiffers, QuorumRepairPlanner.Decide(observation).Refusal?.ErrorId);
    }

    /// <summary>With a leader, there is nothing else to repair.</summary>
    [Fact]
    public void Server_that_runs_alone_is_connected_although_there_is_a_leader()
    {
        Decision<QuorumRepairStep> decision = Decide(ConsulChecksTests.Alone(Given.Healthy(), "consul-2"));
        Assert.Equal((QuorumRepairStep.JoinServers, "consul-0"), (decision.Step, decision.Target));
        Assert.Equal(["consul-2"], decision.OtherServers);
        Assert.True(Decide(Given.Healthy()).IsDone);
    }

    [Fact]
    public void Data_of_two_clusters_is_not_mixed()
    {
        PetSetObservation set = Leaderless(
            3,
            Survivor("consul-0", 90, voters: ["consul-0"]),
            Survivor("consul-1", voters: ["consul-1", "consul-2"])
        );
        PlanRefusal refusal = Decide(set).Refusal!;
        Assert.Equal(ErrorId.TwoClusters, refusal.ErrorId);

        // The newest log can belong to the wrong cluster, so the message suggests to save everything and to delete
        // nothing.
        Assert.Contains(
            "kubectl exec consul-0 -- tar -czf - -C /consul/data raft > consul-0.tar.gz; ",
            refusal.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.EndsWith(" > consul-1.tar.gz", refusal.RecommendedAction, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", refusal.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Log_that_the_token_cannot_read_is_a_reason_to_refuse()
    {
        PetSetObservation set = TwoOfFive with
        {
            Servers = [.. TwoOfFive.Servers.Select(static server => server with { Log = null })],
        };
        PlanRefusal refusal = Decide(set).Refusal!;
        Assert.Equal(ErrorId.ConsulPermissionDenied, refusal.ErrorId);
        Assert.Contains("acl.tokens.agent_recovery", refusal.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Server_that_cannot_start_is_checked_before_others_are_given_up()
    {
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]))
            .Pod("consul-1", static pod => pod with { Running = false, Phase = "CrashLoopBackOff" });
        Assert.Equal((QuorumRepairStep.MovePeersFile, "consul-1"), (Decide(set).Step, Decide(set).Target));

        PetSetObservation lost = set with { LostServers = ["consul-1", "consul-2"] };
        Assert.Equal((QuorumRepairStep.StartRepair, "consul-0"), (Decide(lost).Step, Decide(lost).Target));

        // The file of the repaired server is right. Its container also waits before it restarts.
        Assert.NotNull(Decide(set, "consul-1").WaitReason);
    }

    // The kubelet can report a container as terminated while it delays the next start.
    [Theory]
    [InlineData(1, 3, 2, true)]
    [InlineData(0, 3, 2, false)]
    [InlineData(1, 0, 2, false)]
    [InlineData(1, 3, 3600, false)]
    public void Server_that_is_still_terminated_is_checked_if_it_keeps_crashing(
        int exitCode,
        int restarts,
        int runSeconds,
        bool isChecked
    )
    {
        var end = new ContainerTermination(exitCode, "Error", Given.Now, TimeSpan.FromSeconds(runSeconds));
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]))
            .Pod("consul-1", pod =>
                pod with
                {
                    Running = false,
                    Phase = "Running",
                    Restarts = restarts,
                    Containers = [new(pod.Container, false, null, restarts, null, end)],
                }
            );

        Assert.Equal(isChecked, Decide(set) is { Step: QuorumRepairStep.MovePeersFile, Target: "consul-1" });
    }

    [Theory]
    [InlineData("panic: log not found", false)]
    [InlineData("==> Failed to start Raft: recovery failed to parse peers.json: unexpected EOF", true)]
    [InlineData("", true)]
    public void Peers_file_is_not_moved_if_the_log_shows_another_fault(string log, bool isMoved)
    {
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]))
            .Pod("consul-1", static pod => pod with { Running = false, Phase = "CrashLoopBackOff" });
        string[] faultyServers = RepairCauses.FindServersWithOtherFault(new(set, GivenTrouble.Log("consul-1", log)));

        Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(
            new() { Set = set, ServersWithOtherFault = faultyServers }
        );

        Assert.Equal(
            (isMoved, !isMoved),
            (decision.Step == QuorumRepairStep.MovePeersFile, decision.Refusal is not null)
        );
        Assert.Matches(isMoved ? "^$" : "consul-0 has data", decision.Refusal?.Message ?? string.Empty);
    }

    [Fact]
    public void Peers_file_of_one_server_is_moved_although_another_server_has_another_fault()
    {
        PetSetObservation set = Leaderless(3, Survivor("consul-0", voters: Five[..3]))
            .Pod("consul-1", static pod => pod with { Running = false, Phase = "CrashLoopBackOff" })
            .Pod("consul-2", static pod => pod with { Running = false, Phase = "CrashLoopBackOff" });

        Decision<QuorumRepairStep> decision = QuorumRepairPlanner.Decide(
            new() { Set = set, ServersWithOtherFault = ["consul-1"] }
        );

        Assert.Equal((QuorumRepairStep.MovePeersFile, "consul-2"), (decision.Step, decision.Target));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Giving_up_a_crashing_server_is_suggested_only_if_another_server_has_data(bool hasData)
    {
        ObservedServer other = hasData ? Survivor("consul-0", voters: Five[..3]) : Empty("consul-0");
        PetSetObservation set = Leaderless(3, other, Empty("consul-2"));

        PlanRefusal refusal = QuorumRepairPlanner.RefuseCrashingServer(set, "consul-1");

        Assert.Equal(hasData, refusal.RecommendedAction.Contains("Continue without", StringComparison.Ordinal));
    }
}
