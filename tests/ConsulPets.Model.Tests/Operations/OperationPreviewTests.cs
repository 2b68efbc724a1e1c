using ConsulPets.Model.Tests.Observing;
using ConsulPets.Model.Tests.Simulation;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class OperationPreviewTests
{
    private static readonly OperationRequest Restart = Given.Request(OperationKind.Restart);
    private static readonly OperationRequest Update = Given.Request(OperationKind.Update) with
    {
        TemplateHash = "template-2",
    };
    private static readonly OperationRequest Resize = Given.Request(OperationKind.Resize);

    private static OperationObservation Observe(PetSetObservation? set = null, int minQuorum = 2) =>
        new()
        {
            Set = set ?? Given.Healthy(),
            TemplateHash = "template-1",
            Autopilot = new AutopilotSettings(minQuorum, TimeSpan.FromSeconds(10)),
        };

    private static string[] Plan(
        OperationRequest operation,
        OperationObservation observation,
        string? updatedRevision = null
    ) =>
        [
            .. OperationPreview
                .CreatePlan(operation, observation, "", updatedRevision)
                .Steps.Select(static step => $"{step.Action} {step.Target}"),
        ];

    private static OperationState Unfinished(OperationKind kind, OperationObservation observation) =>
        Given.State(kind, observation.Shape, run: "earlier");

    [Fact]
    public void A_restart_plan_has_the_leader_last_with_one_transfer()
    {
        ConsulPetPlan plan = OperationPreview.CreatePlan(Restart, Observe());
        Assert.Equal(
            [
                "restart consul-2 (after all servers are healthy)",
                "restart consul-1 (after consul-2 is healthy)",
                "transfer leadership to consul-1 (so that consul-0 can stop)",
                "restart consul-0 (after consul-1 is healthy)",
            ],
            plan.Steps.Select(static step => $"{step.Action} {step.Target} ({step.Reason})")
        );
        Assert.Equal([0, 0, 1, 0], plan.Steps.Select(static step => step.ToleranceAfter));
        Assert.All(plan.Steps, static step =>
            Assert.Equal((3, 3, 1), (step.VotersBefore, step.VotersAfter, step.ToleranceBefore))
        );
    }

    /// <summary>
    /// The plan once promised to restart the leader last, but the run restarted it first and transferred leadership
    /// twice.
    /// </summary>
    [Theory]
    [InlineData(OperationKind.Restart)]
    [InlineData(OperationKind.Update)]
    [InlineData(OperationKind.Suspend)]
    public void A_plan_is_what_happens(OperationKind kind)
    {
        for (int variant = 0; variant < 48; variant++)
        {
            int size = variant % 2 == 0 ? 3 : 5;
            var scenario = new SimScenario
            {
                Seed = 1,
                Size = size,
                LeaderIndex = variant / 2 % 3,
                CanTransfer = variant / 6 % 2 == 0,
                LeavesOnTerminate = variant / 12 % 2 == 0,
                StartsOnDelete = variant / 24 % 2 == 0,
                MinQuorum = (size / 2) + 1,
                CleansUpDeadServers = true,
                Failures = [],
                Operations =
                [
                    Restart with
                    {
                        Kind = kind,
                        TemplateHash = kind == OperationKind.Update ? "rev-2" : null,
                    },
                ],
            };
            OperationObservation observation = new SimCluster(scenario, null).Observe(null, null);
            SimOutcome outcome = SimHistory.Run(scenario);
            Assert.Null(outcome.Breach);
            string[] steps =
            [
                .. outcome
                    .Steps.Where(static step =>
                        step.Kind
                            is OperationStepKind.DeletePod
                                or OperationStepKind.SetPartition
                                or OperationStepKind.TransferLeadership
                                or OperationStepKind.SetReplicas
                                or OperationStepKind.SetMinQuorum
                    )
                    .Select(static step => step.Description)
                    .Where(static text => !text.StartsWith("pause", StringComparison.Ordinal)),
            ];
            Assert.Equal(
                steps,
                Plan(scenario.Operations[0], observation)
                    .Where(static text =>
                        !text.StartsWith("pause", StringComparison.Ordinal)
                        && !text.StartsWith("write", StringComparison.Ordinal)
                    )
                    .Where(static text => !text.StartsWith("restore", StringComparison.Ordinal))
            );
        }
    }

    [Fact]
    public void A_restart_plan_ends_at_the_canary_and_continues_after_it()
    {
        OperationRequest canary = Restart with { StopAfter = "consul-2" };
        OperationObservation observation = Observe();
        Assert.Equal(["restart consul-2"], Plan(canary, observation));

        OperationState stopped = Unfinished(OperationKind.Restart, observation) with
        {
            InitialPods = ["pod-consul-1", "pod-consul-0"],
            StoppedAfter = "consul-2",
            StoppedBy = "earlier",
        };
        Assert.Equal(
            ["restart consul-1", "transfer leadership to consul-1", "restart consul-0"],
            Plan(canary, observation with { State = stopped })
        );
    }

    [Fact]
    public void The_plan_of_a_running_restart_is_complete_before_gossip_notices_the_new_Pod()
    {
        OperationObservation observation = Observe(
            Given
                .Healthy()
                .Pod("consul-2", static pod =>
                    pod with
                    {
                        Uid = "new",
                        PodIP = "10.9.9.9",
                        AgentNodeId = string.Empty,
                        Ready = false,
                    }
                )
        );
        observation = observation with
        {
            State = Unfinished(OperationKind.Restart, observation) with
            {
                InitialPods = ["pod-consul-1", "pod-consul-0"],
            },
        };
        Assert.Equal(
            ["restart consul-1", "transfer leadership to consul-1", "restart consul-0"],
            Plan(Restart, observation)
        );
    }

    [Fact]
    public void The_leader_can_be_the_canary_of_a_restart() =>
        Assert.Equal(
            ["transfer leadership to consul-0", "restart consul-2"],
            Plan(Restart with { StopAfter = "consul-2" }, Observe(Given.Healthy().LedBy("consul-2")))
        );

    [Fact]
    public void An_unhealthy_server_restarts_first_only_with_UnhealthyFirst()
    {
        OperationObservation observation = Observe(Given.Healthy().Unhealthy("consul-1"));
        Assert.Equal(["restart consul-2", "restart consul-1"], Plan(Restart, observation)[..2]);
        Assert.Equal(
            ["restart consul-1", "restart consul-2"],
            Plan(Restart with { UnhealthyFirst = true }, observation)[..2]
        );
    }

    [Fact]
    public void The_plan_of_the_only_server_warns_that_Consul_is_unavailable() =>
        Assert.Equal(
            "the only server, so Consul is unavailable until it restarts",
            Assert.Single(OperationPreview.CreatePlan(Restart, Observe(Given.Healthy(1))).Steps).Reason
        );

    [Fact]
    public void A_plan_is_refused_if_the_operation_would_stop_halfway() =>
        Assert.Equal(
            ErrorId.QuorumWouldBeLost,
            OperationPreview.CreatePlan(Restart, Observe(Given.Healthy(2))).Refusal?.ErrorId
        );

    [Fact]
    public void A_set_of_two_can_be_updated_while_one_server_is_down()
    {
        PetSetObservation set = Given
            .Healthy(2)
            .Unhealthy("consul-1")
            .Pod("consul-1", static pod => pod with { Ready = false, Running = false, PhaseDetail = "no such image" });
        Assert.Null(OperationPreview.CreatePlan(Update, Observe(set)).Refusal);
    }

    [Fact]
    public void Servers_of_another_set_are_expected_to_recover()
    {
        PetSetObservation set = Given.Healthy(2).Plus(Given.Member("other-0")).Plus(Given.Peer("other-0"));
        set = set.Consul(static consul =>
            consul with
            {
                Health = [.. consul.Health!, Given.Health("other-0", healthy: false)],
            }
        );
        Assert.Null(OperationPreview.CreatePlan(Restart, Observe(set) with { LeavesOnTerminate = false }).Refusal);
    }

    [Fact]
    public void The_only_server_of_a_set_needs_quorum_if_the_cluster_has_others()
    {
        PetSetObservation set = Given
            .Healthy(1)
            .Plus(Given.Member("other-0"))
            .Plus(Given.Peer("other-0"))
            .Plus(Given.Member("another-0"))
            .Plus(Given.Peer("another-0"));
        set = set.Consul(static consul =>
            consul with
            {
                Health = [.. consul.Health!, Given.Health("other-0"), Given.Health("another-0", healthy: false)],
            }
        );
        OperationRequest operation = Restart with { NamedServers = ["consul-0"] };
        Assert.Equal(ErrorId.QuorumWouldBeLost, OperationPlanner.Decide(operation, Observe(set)).Refusal?.ErrorId);
    }

    [Fact]
    public void The_plan_of_a_running_resize_is_complete_while_a_server_stops()
    {
        OperationObservation observation = Observe(
            Given
                .Healthy(5)
                .Workload(static workload => workload with { Replicas = 4 })
                .Pod("consul-4", static pod => pod with { Deleting = true })
        );
        observation = observation with
        {
            LeavesOnTerminate = true,
            State = Unfinished(OperationKind.Resize, observation) with
            {
                FromReplicas = 5,
                TargetReplicas = 3,
                LeavesOnTerminate = true,
            },
        };
        Assert.Contains("stop consul-3", Plan(Resize with { Replicas = 3 }, observation));
    }

    [Fact]
    public void An_unhealthy_leader_restarts_first_with_UnhealthyFirst() =>
        Assert.Equal(
            "consul-0",
            OperationPreview
                .CreatePlan(Restart with { UnhealthyFirst = true }, Observe(Given.Healthy().Unhealthy("consul-0")))
                .Steps[1]
                .Target
        );

    [Fact]
    public void An_update_plan_pauses_writes_and_replaces_in_the_order_of_Kubernetes()
    {
        ConsulPetPlan plan = OperationPreview.CreatePlan(Update, Observe(), "image a -> b, resources");
        Assert.Equal(
            [
                "pause the rollout of consul",
                "write the Pod template of consul",
                "replace consul-2",
                "replace consul-1",
                "transfer leadership to consul-1",
                "replace consul-0",
            ],
            plan.Steps.Select(static step => $"{step.Action} {step.Target}")
        );
        Assert.Equal("image a -> b, resources", plan.Steps[1].Reason);
        Assert.Equal([1, 1, 0, 0, 1, 0], plan.Steps.Select(static step => step.ToleranceAfter));
    }

    [Fact]
    public void An_update_plan_omits_completed_steps()
    {
        OperationObservation observation = Observe(
            Given
                .Healthy()
                .Workload(static workload => workload with { Partition = 2 })
                .Outdated("consul-0", "consul-1")
        ) with
        {
            TemplateHash = "template-2",
        };
        observation = observation with
        {
            State = Unfinished(OperationKind.Update, observation) with { TemplateHash = "template-2" },
        };
        Assert.Equal(
            ["replace consul-1", "transfer leadership to consul-1", "replace consul-0"],
            Plan(Update, observation)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_plan_of_a_running_update_includes_the_server_in_progress(bool isStopping)
    {
        OperationObservation observation = Observe(
            Given
                .Healthy()
                .Workload(static workload => workload with { Partition = 1, UpdateRevision = "newer" })
                .Pod("consul-2", static pod => pod with { Revision = "newer" })
                .Pod("consul-1", pod => pod with { Deleting = isStopping })
        );
        observation = observation with
        {
            State = Unfinished(OperationKind.Update, observation) with { TemplateHash = "template-1" },
        };
        OperationRequest operation = Update with { TemplateHash = "template-1" };
        Assert.Equal(
            ["consul-1", "consul-0"],
            OperationPreview
                .CreatePlan(operation, observation)
                .Steps.Select(static step => step.Server)
                .OfType<string>()
        );
    }

    // A server with a bad image is a voter again after it is replaced.
    [Fact]
    public void A_stuck_server_is_replaced_first_and_then_counts_as_a_voter()
    {
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-1")
            .Pod("consul-1", static pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Phase = "ErrImagePull",
                    PhaseDetail = "no such image",
                }
            );
        ConsulPetStep[] steps =
        [
            .. OperationPreview.CreatePlan(Update, Observe(set)).Steps.Where(static step => step.Action == "replace"),
        ];
        Assert.Equal(["consul-1", "consul-2", "consul-0"], steps.Select(static step => step.Target));
        Assert.Equal("it is not healthy", steps[0].Reason);
        Assert.Equal(
            [(0, 0), (1, 0), (1, 0)],
            steps.Select(static step => (step.ToleranceBefore!.Value, step.ToleranceAfter!.Value))
        );
    }

    [Fact]
    public void An_undo_plan_replaces_only_servers_with_another_revision()
    {
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-2")
            .Pod("consul-2", static pod => pod with { Ready = false, Running = false, PhaseDetail = "no such image" })
            .Outdated("consul-0", "consul-1");
        Assert.Equal(
            [
                "pause the rollout of consul",
                "write the Pod template of consul",
                "replace consul-2",
                "complete the rollout of consul",
            ],
            Plan(Update with { Kind = OperationKind.Undo, UnhealthyFirst = true }, Observe(set), "old")
        );
    }

    [Theory]
    [InlineData(false, "complete the rollout of cattle")]
    [InlineData(true, null)]
    public void An_update_plan_of_a_DaemonSet_restores_its_strategy(bool onDelete, string? last)
    {
        string[] plan = Plan(
            Update,
            Observe(Given.HealthyDaemonSet("cattle-a", "cattle-b", "cattle-c")) with
            {
                OnDelete = onDelete,
            }
        );
        Assert.Equal(
            ["pause the rollout of cattle", "write the Pod template of cattle", "replace cattle-b", "replace cattle-c"],
            plan[..4]
        );
        Assert.Equal("replace cattle-a", plan[5]);
        Assert.Equal(last, plan.ElementAtOrDefault(6));
    }

    [Theory]
    [InlineData(3, 5, false, "start consul-3|start consul-4|set MinQuorum to 3 for consul", "3>4 4>5 5>5")]
    [InlineData(5, 3, false, "stop consul-4|set MinQuorum to 2 for consul|stop consul-3", "5>4 4>4 4>3")]
    [InlineData(
        5,
        3,
        true,
        "stop consul-4|delete the data volume data-consul-4|set MinQuorum to 2 for consul|stop consul-3|delete "
            + "the data volume data-consul-3",
        "5>4 4>4 4>4 4>3 3>3"
    )]
    [InlineData(3, 1, false, "stop consul-2|set MinQuorum to 1 for consul|stop consul-1", "3>2 2>2 2>1")]
    [InlineData(3, 3, true, "", "")]
    public void A_resize_plan_shows_each_server_and_the_number_of_voters(
        int from,
        int to,
        bool deletes,
        string actions,
        string voters
    )
    {
        OperationRequest operation = Resize with
        {
            Replicas = to,
            Volumes = deletes ? VolumePolicy.Delete : VolumePolicy.Retain,
        };
        ConsulPetPlan plan = OperationPreview.CreatePlan(
            operation,
            Observe(Given.Healthy(from), (from / 2) + 1) with
            {
                LeavesOnTerminate = true,
            }
        );
        Assert.Equal(actions, string.Join('|', plan.Steps.Select(static step => $"{step.Action} {step.Target}")));
        Assert.Equal(
            voters,
            string.Join(
                ' ',
                plan.Steps.Select(static step => FormattableString.Invariant($"{step.VotersBefore}>{step.VotersAfter}"))
            )
        );
    }

    [Theory]
    [InlineData(true, "stop consul-2|set MinQuorum to 1 for consul|stop consul-1|stop consul-0")]
    [InlineData(false, "stop all servers of consul")]
    public void A_set_is_suspended_one_by_one_only_if_its_servers_leave_Raft(bool leaves, string actions) =>
        Assert.Equal(
            actions,
            string.Join(
                '|',
                Plan(Resize with { Kind = OperationKind.Suspend }, Observe() with { LeavesOnTerminate = leaves })
            )
        );

    [Theory]
    [InlineData(true, "start consul-0|start consul-1|start consul-2|set MinQuorum to 2 for consul")]
    [InlineData(false, "start all servers of consul")]
    public void A_set_is_resumed_one_by_one_only_if_its_servers_leave_Raft(bool leaves, string actions)
    {
        OperationObservation observation = Observe(
            Given.Healthy(0) with
            {
                Consul = null,
                Claims = Given.Healthy().Claims,
            }
        ) with
        {
            Autopilot = null,
        };
        OperationState suspended = Unfinished(OperationKind.Suspend, observation) with
        {
            FromReplicas = 3,
            StoppedAt = Given.Now,
        };
        observation = observation with { State = suspended with { LeavesOnTerminate = leaves } };
        Assert.Equal(actions, string.Join('|', Plan(Resize with { Kind = OperationKind.Resume }, observation)));
    }

    [Fact]
    public void Only_volumes_of_removed_servers_are_deleted()
    {
        PetSetObservation set = Given.Healthy() with
        {
            Claims =
            [
                .. Enumerable
                    .Range(0, 8)
                    .Select(static n => Given.Claim(FormattableString.Invariant($"data-consul-{n}"), n)),
            ],
        };
        OperationObservation observation = Observe(set);
        OperationRequest three = Resize with { Replicas = 3, Volumes = VolumePolicy.Delete };
        Assert.Empty(ResizeGoal.GetClaimsToDelete(three, observation));
        observation = observation with
        {
            State = Unfinished(OperationKind.Resize, observation) with
            {
                FromReplicas = 5,
                TargetReplicas = 3,
                Volumes = VolumePolicy.Delete,
            },
        };
        Assert.Equal(["data-consul-3", "data-consul-4"], ResizeGoal.GetClaimsToDelete(three, observation));
        Assert.Empty(ResizeGoal.GetClaimsToDelete(three with { Volumes = VolumePolicy.Retain }, observation));
    }

    [Fact]
    public void Every_observation_has_a_finite_plan() => RandomObservation.ForEach(500, static set =>
        {
            foreach (OperationKind kind in Enum.GetValues<OperationKind>())
            {
                OperationRequest operation = Update with { Kind = kind, Replicas = 3 };
                Assert.InRange(OperationPreview.CreatePlan(operation, Observe(set)).Steps.Count, 0, 40);
            }
        });
}
