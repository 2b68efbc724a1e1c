using ConsulPets.Model.Tests.Observing;
using ConsulPets.Model.Tests.Simulation;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class OperationPreviewTests : PreviewTest
{
    private static readonly OperationRequest Restart = Given.Request(OperationKind.Restart);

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
    internal void A_plan_is_what_happens(OperationKind kind)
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
    public void An_unhealthy_leader_restarts_first_with_UnhealthyFirst() =>
        Assert.Equal(
            "consul-0",
            OperationPreview
                .CreatePlan(Restart with { UnhealthyFirst = true }, Observe(Given.Healthy().Unhealthy("consul-0")))
                .Steps[1]
                .Target
        );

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
