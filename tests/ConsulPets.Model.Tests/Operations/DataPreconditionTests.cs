using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Quorum;

namespace ConsulPets.Model.Tests.Operations;

public class DataPreconditionTests
{
    private static readonly string[] Names = ["consul-0", "consul-1", "consul-2"];
    private static readonly OperationRequest Restart = Given.Request(OperationKind.Restart) with { InPlace = true };
    private static readonly DataComparison Equal = new() { ComparedServers = Names, HasMeshData = true };

    [Theory]
    [InlineData("1.21.5", null, false)]
    [InlineData("1.21.5", "hashicorp/consul:1.22", true)]
    [InlineData("1.22.0", null, true)]
    [InlineData("2.1.0dev", null, true)]
    public void Servers_are_compared_if_a_version_can_drop_writes(string build, string? image, bool isNeeded)
    {
        PetSetObservation set = Given.Healthy().Member("consul-1", member => member.Tagged("build", build));
        Assert.Equal(
            isNeeded,
            DataPrecondition.IsNeeded(new OperationView(Restart with { Image = image }, Given.Observation(set)))
        );
    }

    [Fact]
    public void Server_takes_a_snapshot_before_it_restarts_in_place() =>
        Assert.Equal(["consul-2"], Decide(Started(Equal)).Step!.SnapshotsFirst);

    [Fact]
    public void Servers_without_mesh_data_take_no_snapshot() =>
        Assert.Empty(Decide(Started(Equal with { HasMeshData = false })).Step!.SnapshotsFirst);

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Guarded_server_takes_a_snapshot_only_if_it_loses_its_guard(bool keepsGuard, int snapshots)
    {
        OperationRequest request = Given.Request(OperationKind.Restart) with { HasStartGuard = keepsGuard };
        Assert.Equal(
            snapshots,
            Decide(
                Started(Equal with { ServersWithGuardedStart = Names }, Given.Healthy(1), request),
                request
            ).Step!.SnapshotsFirst.Count
        );
    }

    [Fact]
    public void Guarded_servers_restart_once_and_in_place_without_a_comparison() =>
        Assert.Equal(
            Plan(Started(Equal)),
            Plan(
                Started(
                    new()
                    {
                        SkipReason = "no memory",
                        LacksMemory = true,
                        ServersWithGuardedStart = Names,
                    }
                )
            )
        );

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Unguarded_server_leaves_first_if_its_mesh_is_changing(
        bool isChanging,
        bool leavesOnTerminate,
        bool getsNewPod
    )
    {
        OperationObservation observation = Started(Equal with { MeshIsChanging = isChanging }) with
        {
            LeavesOnTerminate = leavesOnTerminate,
        };
        Assert.Equal(
            getsNewPod ? OperationStepKind.DeletePod : OperationStepKind.RestartInPlace,
            Decide(observation).Step!.Kind
        );
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(5, false)]
    public void Sample_is_not_enough_before_a_set_gets_smaller(int size, bool endsCopy) =>
        Assert.Equal(
            endsCopy,
            StartGuardRules.CanDeleteDataCopy(
                Given.Request(OperationKind.Resize) with
                {
                    Replicas = size,
                },
                Given.StatefulSet()
            )
        );

    [Fact]
    public void Repair_whose_guard_has_failed_is_not_a_success_without_a_comparison_either()
    {
        PetSetObservation set = Given.Healthy() with { Servers = [GivenServers.Survivor("consul-0")] };
        Assert.Equal(
            ErrorId.ServerDataDiffers,
            QuorumRepairPlanner.VerifyRepair(set, new() { SkipReason = "no memory" }, "consul-0").Refusal?.ErrorId
        );
    }

    [Fact]
    public void Server_that_differs_takes_no_snapshot()
    {
        OperationStep step = Decide(Started(Lacking(DataItem.VirtualAddress, "consul-2"))).Step!;
        Assert.Equal((OperationStepKind.RestartInPlace, 0), (step.Kind, step.SnapshotsFirst.Count));
    }

    [Fact]
    public void Only_server_takes_a_snapshot_before_it_gets_a_new_Pod()
    {
        OperationRequest request = Given.Request(OperationKind.Restart);
        OperationStep step = Decide(Started(Equal, Given.Healthy(1), request), request).Step!;
        Assert.Equal((OperationStepKind.DeletePod, "consul-0"), (step.Kind, step.SnapshotsFirst.Single()));
    }

    [Fact]
    public void Only_server_takes_no_snapshot_before_it_gets_its_first_guard()
    {
        OperationRequest request = Given.Request(OperationKind.Restart) with { HasStartGuard = true };
        OperationStep step = Decide(Started(Equal, Given.Healthy(1), request), request).Step!;
        Assert.Equal((OperationStepKind.DeletePod, 0), (step.Kind, step.SnapshotsFirst.Count));
    }

    [Fact]
    public void Only_server_takes_no_snapshot_if_its_template_has_got_the_guard_earlier()
    {
        OperationRequest request = Given.Request(OperationKind.Restart);
        PetSetObservation set = Given.Healthy(1).Workload(static workload => workload with { HasStartGuard = true });
        OperationStep step = Decide(Started(Equal, set, request), request).Step!;
        Assert.Equal((OperationStepKind.DeletePod, 0), (step.Kind, step.SnapshotsFirst.Count));
    }

    [Theory]
    [InlineData(1, true, true)]
    [InlineData(1, false, false)]
    [InlineData(3, true, false)]
    public void Restart_adds_the_guard_only_to_an_only_server_with_mesh_data(int size, bool hasMeshData, bool adds)
    {
        OperationObservation observation = Observe(Given.Healthy(size), Equal with { HasMeshData = hasMeshData });
        Assert.Equal(adds, StartGuardRules.NeedsGuard(new(Restart, observation), isRollback: false));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public void Restart_waits_unless_a_guard_that_works_protects_the_server(bool hasGuard, bool hasWorked, bool waits)
    {
        PetSetObservation set = Given.Healthy().Workload(workload => workload with { HasStartGuard = hasGuard });
        DataComparison data = Equal with { ServersWithGuardedStart = hasWorked ? Names : [] };
        OperationRequest request = Restart with { NamedServers = ["consul-2"], NoWait = true };

        Assert.Equal(waits, StartGuardRules.MustWaitForComparison(new(request, Observe(set, data))));
        Assert.False(StartGuardRules.MustWaitForComparison(new(request, Observe(set.NoLeader(), data))));
    }

    [Fact]
    public void Servers_that_are_suspended_together_take_snapshots()
    {
        OperationRequest suspend = Given.Request(OperationKind.Suspend);
        Assert.Equal(Names, Decide(Started(Equal, request: suspend), suspend).Step!.SnapshotsFirst.Order());
    }

    [Fact]
    public void Next_server_waits_for_the_comparison() =>
        Assert.Equal(PreconditionKind.Data, Decide(AfterFirst(Equal with { WaitReason = "not yet" })).Precondition);

    [Fact]
    public void Server_that_lacks_data_rejoins_before_the_next_one_stops() =>
        Assert.Equal(
            ["reload the Raft log of consul-2", "restart Consul inside consul-1"],
            Plan(AfterFirst(Lacking("consul-2")))[..2]
        );

    [Fact]
    public void Leader_that_lacks_data_hands_over_to_a_server_that_has_it() =>
        Assert.Equal(
            ["reload the Raft log of consul-1", "transfer leadership to consul-1", "reload the Raft log of consul-0"],
            Plan(Started(Lacking("consul-0", "consul-1")))[1..4]
        );

    [Fact]
    public void Server_that_still_lacks_data_stops_the_rollout_and_is_reset()
    {
        PlanRefusal refusal = Decide(Rejoined(Lacking("consul-2"), "consul-2")).Refusal!;
        Assert.Equal(ErrorId.ServerDataDiffers, refusal.ErrorId);
        Assert.StartsWith(
            "consul-2 lacks the current version of service-intentions 'db'.",
            refusal.Message,
            StringComparison.Ordinal
        );

        OperationRequest reset = Given.Request(OperationKind.Reset) with
        {
            NamedServers = Assert.IsType<Suggestion.Reset>(refusal.Suggestions.Single()).Servers,
        };
        Assert.Equal(OperationKind.Reset, Decide(Rejoined(Lacking("consul-2"), "consul-2"), reset).Step!.State!.Kind);
    }

    [Theory]
    [InlineData(20, null)]
    [InlineData(70, "consul-2")]
    public void Server_that_has_left_but_does_not_stop_gets_a_new_Pod(int seconds, string? deleted)
    {
        OperationObservation observation = Rejoined(Equal, "consul-2");
        PetSetObservation set = observation
            .Set.Peer("consul-2", static _ => null)
            .Pod("consul-2", pod =>
                pod with
                {
                    Restarts = 0,
                    Ready = false,
                    ReadyChanged = Given.Now.AddSeconds(-seconds),
                }
            );
        Assert.Equal(
            deleted,
            Decide(observation with { Set = set }).Step is { Kind: OperationStepKind.DeletePod } step
                ? step.Target
                : null
        );
    }

    [Fact]
    public void Server_whose_ID_is_unknown_has_not_left_while_a_peer_can_be_its_own()
    {
        OperationObservation observation = Rejoined(Equal, "consul-2");
        PetSetObservation set = observation
            .Set.Member("consul-2", static _ => null)
            .Pod("consul-2", static pod =>
                pod with
                {
                    Restarts = 0,
                    Ready = false,
                    ReadyChanged = Given.Now.AddMinutes(-2),
                    AgentNodeId = string.Empty,
                }
            );
        Assert.Null(Decide(observation with { Set = set }).Step);
    }

    [Fact]
    public void Rollback_remembers_that_the_only_server_has_lost_entries()
    {
        OperationObservation started = Started(Equal with { EntriesIndex = 9 }, Given.Healthy(1));
        OperationState state = started.State! with { Rejoins = new Dictionary<string, int>() };
        OperationRequest undo = Given.Request(OperationKind.Undo) with { TemplateHash = "previous" };
        Assert.Equal(
            ErrorId.ServerDataDiffers,
            OperationPreview
                .CreatePlan(undo, started with { State = state, DataComparison = Equal with { EntriesIndex = 5 } })
                .Refusal?.ErrorId
        );
    }

    [Fact]
    public void Nothing_that_deletes_is_suggested_without_a_majority() =>
        Assert.Empty(Decide(Rejoined(Lacking("consul-1", "consul-2"), "consul-1", "consul-2")).Refusal!.Suggestions);

    [Fact]
    public void Other_virtual_addresses_alone_stop_no_rollout() =>
        Assert.Equal(
            "consul-1",
            Decide(Rejoined(Lacking(DataItem.VirtualAddress, "consul-2"), "consul-2")).Step!.Target
        );

    [Fact]
    public void Forced_rollout_continues_with_a_warning_and_never_gives_leadership_to_the_server()
    {
        OperationObservation observation = Rejoined(Lacking("consul-2"), "consul-2");
        string[] plan = Plan(observation, Restart with { Waivers = new() { DifferentData = true } });
        Assert.Equal(
            ["restart Consul inside consul-1", "transfer leadership to consul-1", "restart Consul inside consul-0"],
            plan
        );
        Assert.StartsWith("consul-2 lacks", DataPrecondition.FindWarning(observation), StringComparison.Ordinal);
    }

    [Fact]
    public void Servers_get_new_Pods_if_their_data_cannot_be_verified()
    {
        OperationDecision decision = Decide(Started(new() { SkipReason = "no permission" }));
        Assert.Equal((OperationStepKind.DeletePod, "consul-2"), (decision.Step!.Kind, decision.Step.Target));
    }

    [Fact]
    public void Server_that_has_restarted_in_place_rejoins_if_its_data_cannot_be_verified() =>
        Assert.Equal("reload the Raft log of consul-2", Plan(AfterFirst(new() { SkipReason = "no permission" }))[0]);

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 3)]
    public void Without_room_for_the_comparison_each_server_leaves_before_its_last_start(
        bool leavesOnTerminate,
        int rejoins
    )
    {
        OperationObservation observation = Started(new() { SkipReason = "no memory", LacksMemory = true }) with
        {
            LeavesOnTerminate = leavesOnTerminate,
        };
        Assert.Equal(
            rejoins,
            Plan(observation).Count(static step => step.StartsWith("reload the Raft log", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Rollback_does_not_suspect_servers_that_kept_running()
    {
        PetSetObservation set = Given.Healthy().Pod("consul-2", pod => pod with { Revision = "canary" });
        OperationObservation observation = Observe(set, new() { SkipReason = "no memory", LacksMemory = true });
        OperationRequest undo = Given.Request(OperationKind.Undo) with
        {
            TemplateHash = observation.Shape.TemplateHash,
        };

        string[] rejoins =
        [
            .. Plan(observation, undo).Where(step => step.StartsWith("reload", StringComparison.Ordinal)),
        ];

        Assert.Equal(["reload the Raft log of consul-2"], rejoins);
    }

    [Fact]
    public void Server_that_was_verified_before_an_obstacle_does_not_restart_again() =>
        Assert.DoesNotContain(
            "reload the Raft log of consul-2",
            Plan(AfterFirst(Equal with { SkipReason = "no memory" }))
        );

    [Fact]
    public void Restarted_server_that_can_have_missed_a_deletion_rejoins_before_the_majority() =>
        Assert.Equal("reload the Raft log of consul-2", Plan(AfterFirst(Lacking("consul-0", "consul-1")))[0]);

    [Fact]
    public void Server_that_can_have_missed_a_deletion_rejoins_first_although_it_has_not_restarted() =>
        Assert.Equal("reload the Raft log of consul-2", Plan(Started(Lacking("consul-0", "consul-1")))[0]);

    [Fact]
    public void Server_that_can_have_missed_a_deletion_gets_no_leadership()
    {
        OperationObservation observation = Rejoined(Lacking("consul-0", "consul-1"), "consul-1", "consul-2");
        Assert.Equal("transfer leadership to consul-1", Plan(observation)[0]);
    }

    [Fact]
    public void Server_that_can_have_missed_a_deletion_is_not_suggested_as_the_leader()
    {
        RolloutFinding finding = DataPrecondition.GetFinding(
            new(Restart, Started(Lacking("consul-0", "consul-1"))),
            savesSnapshot: true
        );
        Assert.DoesNotContain("Move-ConsulLeader", finding.Refusal!.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Suspension_that_cannot_compare_the_servers_still_takes_snapshots()
    {
        OperationRequest suspend = Given.Request(OperationKind.Suspend);
        Assert.Equal(
            Names,
            Decide(Started(new() { SkipReason = "no response" }, request: suspend), suspend)
                .Step!.SnapshotsFirst.Order()
        );
    }

    [Fact]
    public void Server_that_has_differed_takes_no_snapshot_without_a_comparison()
    {
        OperationRequest suspend = Given.Request(OperationKind.Suspend);
        OperationObservation started = Started(new() { SkipReason = "no response" }, request: suspend);
        OperationState state = started.State! with { Rejoins = Rejoined(Equal, "consul-2").State!.Rejoins };
        Assert.Equal(Names[..2], Decide(started with { State = state }, suspend).Step!.SnapshotsFirst.Order());
    }

    [Fact]
    public void Gap_of_a_server_that_is_not_compared_outvotes_nobody() =>
        Assert.False((Lacking("consul-2") with { ComparedServers = ["consul-0"] }).Differs("consul-0"));

    [Fact]
    public void Refused_suspension_suggests_a_resume_before_the_reset()
    {
        OperationRequest suspend = Given.Request(OperationKind.Suspend);
        OperationObservation observation = Rejoined(Lacking("consul-2"), "consul-2");
        observation = observation with
        {
            State = Started(Equal, request: suspend).State! with { Rejoins = observation.State!.Rejoins },
        };
        Assert.IsType<Suggestion.Resume>(Decide(observation, suspend).Refusal!.Suggestions[0]);
        Assert.Null(OperationPreview.CreatePlan(Given.Request(OperationKind.Resume), observation).Refusal);
    }

    [Theory]
    [InlineData("consul-0", ErrorId.ServerDataDiffers)]
    [InlineData("consul-1", null)]
    public void Snapshot_before_an_update_is_refused_if_the_leader_lacks_data(string server, ErrorId? refusal) =>
        Assert.Equal(
            refusal,
            DataPrecondition
                .GetFinding(new(Restart, Observe(Given.Healthy(), Lacking(server))), savesSnapshot: true)
                .Refusal?.ErrorId
        );

    [Fact]
    public void Plan_says_if_the_servers_were_not_compared() =>
        Assert.Single(
            DataPrecondition
                .GetFinding(
                    new(Restart, Observe(Given.Healthy(), new() { WaitReason = "no response" })),
                    savesSnapshot: false
                )
                .Notes
        );

    [Fact]
    public void Restart_by_name_leaves_other_servers_alone()
    {
        OperationRequest named = Given.Request(OperationKind.Restart) with { NamedServers = ["consul-1"] };
        Assert.Equal(["restart consul-1"], Plan(Observe(Given.Healthy(), Lacking("consul-2")), named));
    }

    [Fact]
    public void Reset_of_a_server_that_has_more_than_the_leader_is_refused()
    {
        OperationRequest reset = Given.Request(OperationKind.Reset) with { NamedServers = ["consul-2"] };
        Assert.Equal(
            ErrorId.ServerDataDiffers,
            OperationPreview
                .CreatePlan(reset, Observe(Given.Healthy(), Lacking("consul-0", "consul-1")))
                .Refusal?.ErrorId
        );
    }

    [Fact]
    public void Repair_that_leaves_a_gap_is_not_a_success()
    {
        Assert.True(QuorumRepairPlanner.VerifyRepair(Given.Healthy(), Equal).IsDone);
        Assert.Equal(
            ErrorId.ServerDataDiffers,
            QuorumRepairPlanner.VerifyRepair(Given.Healthy(), Lacking("consul-0")).Refusal?.ErrorId
        );
    }

    // The first word can be a kind of item.
    private static DataComparison Lacking(params string[] words)
    {
        var item = new DataItem(Names.Contains(words[0]) ? "service-intentions" : words[0], "db");
        return Equal with
        {
            Gaps = [.. words.Intersect(Names).Select(server => new DataGap(server, item, null, default))],
        };
    }

    private static OperationDecision Decide(OperationObservation observation, OperationRequest? request = null) =>
        OperationPlanner.Decide(request ?? Restart, observation);

    private static string[] Plan(OperationObservation observation, OperationRequest? request = null) =>
        [
            .. OperationPreview
                .CreatePlan(request ?? Restart, observation)
                .Steps.Select(static step => $"{step.Action} {step.Target}"),
        ];

    private static OperationObservation Observe(PetSetObservation set, DataComparison data) =>
        Given.Observation(set) with
        {
            DataComparison = data,
            CaughtUpServers = Names,
            LeavesOnTerminate = false,
            Autopilot = new AutopilotSettings(2, TimeSpan.FromSeconds(10)) { CleanupDeadServers = false },
            Updates = set.Pods.ToDictionary(
                static pod => pod.Uid,
                static _ => ServerUpdate.Create(UpdateMethod.Restart, "the command restarts it")
            ),
        };

    private static OperationObservation Started(
        DataComparison data,
        PetSetObservation? set = null,
        OperationRequest? request = null
    )
    {
        OperationObservation observation = Observe(set ?? Given.Healthy(), data);
        return observation with { State = Decide(observation, request).Step!.State };
    }

    private static OperationObservation AfterFirst(DataComparison data)
    {
        OperationObservation started = Started(data);
        return started with
        {
            Set = started.Set.Pod("consul-2", static pod =>
                pod with
                {
                    ContainerId = "second",
                    LastInPlaceRestart = new("run", Given.Now.AddMinutes(-2), "first", null, 0),
                }
            ),
        };
    }

    private static OperationObservation Rejoined(DataComparison data, params string[] servers)
    {
        OperationObservation observation = AfterFirst(data);
        Dictionary<string, int> rejoins = observation
            .Set.Pods.Where(pod => servers.Contains(pod.Name))
            .ToDictionary(static pod => pod.Uid, static _ => 0);
        PetSetObservation set = servers.Aggregate(observation.Set, static (set, server) =>
            set.Pod(server, static pod => pod with { Restarts = 1 })
        );
        return observation with { Set = set, State = observation.State! with { Rejoins = rejoins } };
    }
}
