using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using ConsulPets.Security;

namespace ConsulPets.Model.Tests.Operations;

public class ServerRestartTests : RestartTest
{
    [Fact]
    public void A_restart_stops_only_the_named_servers()
    {
        OperationObservation started = Start(Restart("consul-1"));
        Assert.Equal(["consul-1"], started.State!.NamedServers);
        Assert.Equal(["pod-consul-1"], started.State.InitialPods);
        OperationStep step = OperationPlanner.Decide(Restart("consul-1"), started).Step!;
        Assert.Equal(
            (OperationStepKind.DeletePod, "consul-1", "pod-consul-1", false),
            (step.Kind, step.Target, step.Uid, step.IgnoresDisruptionBudget)
        );
        Assert.True(
            OperationPlanner
                .Decide(Restart("consul-1") with { Waivers = new() { Limits = true } }, started)
                .Step!.IgnoresDisruptionBudget
        );
    }

    [Theory]
    [InlineData("another is unhealthy", ErrorId.QuorumWouldBeLost)]
    [InlineData("no leader", ErrorId.NoConsulLeader)]
    [InlineData("filtered", ErrorId.ConsulResultsFiltered)]
    [InlineData("no such pet", ErrorId.PetNotFound)]
    [InlineData("replaced since it was asked for", ErrorId.PetWasReplaced)]
    public void An_impossible_restart_is_refused_before_the_first_write(string state, ErrorId refusal)
    {
        PetSetObservation set = state switch
        {
            "another is unhealthy" => Given.Healthy().Unhealthy("consul-2"),
            "no leader" => Given.Healthy().NoLeader(),
            "filtered" => Given.Healthy().Consul(static consul => consul with { FilteredByAcls = true }),
            "no such pet" => Given.Healthy().WithoutPod("consul-1"),
            _ => Replaced(Given.Healthy(), "consul-1"),
        };
        OperationRequest operation = Restart("consul-1") with
        {
            ConfirmedPods = ["pod-consul-0", "pod-consul-1", "pod-consul-2"],
            Waivers = new() { Limits = true },
        };
        Assert.Equal(refusal, OperationPlanner.Decide(operation, Observe(set)).Refusal?.ErrorId);
    }

    [Theory]
    [InlineData(OperationKind.Restart, true)]
    [InlineData(OperationKind.Reset, true)]
    [InlineData(OperationKind.Restart, false)]
    internal void A_server_is_not_stopped_if_Kubernetes_would_reject_its_new_Pod(OperationKind kind, bool runs)
    {
        OperationRequest operation = Restart("consul-1") with
        {
            Kind = kind,
            Waivers = new() { Limits = true },
        };
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Running = runs, Ready = runs, PhaseDetail = runs ? null : "crashes" });
        var rejected = new PlanRefusal(ErrorId.PodRejected, "a policy", "change it");
        Assert.Equal(
            ErrorId.PodRejected,
            OperationPlanner.Decide(operation, Observe(set) with { PodRefusal = rejected }).Refusal?.ErrorId
        );

        // The policy can change after the start.
        OperationObservation started = Start(operation, Given.Healthy()) with { PodRefusal = rejected };
        Assert.Equal(ErrorId.PodRejected, OperationPlanner.Decide(operation, started).Refusal?.ErrorId);
    }

    [Theory]
    [InlineData(OperationKind.Reset, true, true, ErrorId.ConsulPermissionDenied)]
    [InlineData(OperationKind.Reset, true, false, null)]
    [InlineData(OperationKind.Restart, true, true, null)]
    [InlineData(OperationKind.Restart, false, true, ErrorId.ConsulPermissionDenied)]
    internal void A_healthy_server_keeps_its_data_while_its_gossip_key_is_unknown(
        OperationKind kind,
        bool keepsData,
        bool isHealthy,
        ErrorId? refusal
    )
    {
        PetSetObservation set = Given.Healthy().Pod("consul-1", pod => pod with { KeepsData = keepsData });
        OperationObservation observation = Observe(isHealthy ? set : set.Unhealthy("consul-1")) with
        {
            GossipKeys = new Result<GossipKeyUse>(
                new ObservedFailure(ErrorId.ConsulPermissionDenied, "no keyring:read", "use a token")
            ),
        };
        Assert.Equal(
            refusal,
            OperationPlanner.Decide(Restart("consul-1") with { Kind = kind }, observation).Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData("the only server", ErrorId.QuorumWouldBeLost)]
    [InlineData("one of two", ErrorId.QuorumWouldBeLost)]
    [InlineData("crash loop without a leader", ErrorId.NoConsulLeader)]
    [InlineData("data on an emptyDir volume", ErrorId.PetSetHasNoVolumes)]
    [InlineData("data on a volume that the set did not create", ErrorId.PetSetHasNoVolumes)]
    public void A_reset_is_refused_if_the_data_could_be_lost(string state, ErrorId refusal)
    {
        PetSetObservation set = state switch
        {
            "the only server" => Given.Healthy(1),
            "one of two" => Given.Healthy(2),
            "crash loop without a leader" => Given
                .Healthy()
                .NoLeader()
                .Pod("consul-0", static pod =>
                    pod with
                    {
                        Ready = false,
                        Running = false,
                        PhaseDetail = "CrashLoopBackOff",
                    }
                ),
            "data on an emptyDir volume" => Given
                .Healthy()
                .Pod("consul-0", static pod => pod with { DataClaim = null }),
            _ => Given
                .Healthy()
                .Pod("consul-0", static pod => pod with { DataClaim = "shared" })
                .Plus(Given.Claim("shared", null)),
        };
        OperationRequest reset = Restart("consul-0") with
        {
            Kind = OperationKind.Reset,
            Waivers = new() { Limits = true },
        };
        Assert.Equal(refusal, OperationPlanner.Decide(reset, Observe(set)).Refusal?.ErrorId);
    }

    [Theory]
    [InlineData("consul-2", null)]
    [InlineData("consul-1", ErrorId.OperationInProgress)]
    public void A_reset_replaces_an_update_that_waits_for_the_same_server(string server, ErrorId? refusal)
    {
        OperationObservation observation = Observe(
            Given.Healthy().Unhealthy("consul-2").Plus(Given.Claim("data-consul-2", 2))
        );
        OperationState update = InitialState.Create(
            new OperationView(
                Given.Request(OperationKind.Update) with
                {
                    RunId = "earlier",
                    TemplateHash = "template-2",
                },
                observation
            ),
            observation.Shape
        );
        OperationRequest reset = Restart(server) with { Kind = OperationKind.Reset };
        OperationDecision decision = OperationPlanner.Decide(reset, observation with { State = update });
        Assert.Equal(refusal, decision.Refusal?.ErrorId);

        // The update can continue later.
        if (decision.Step?.State is { } state)
        {
            OperationStep canceled = OperationPlanner.FindCancellationStep(reset, observation with { State = state })!;
            Assert.Equal((OperationStepKind.ReleaseOperation, update), (canceled.Kind, canceled.State));
        }
    }

    [Fact]
    public void The_only_server_restarts_although_a_budget_never_allows_it()
    {
        OperationRequest all = Given.Request(OperationKind.Restart);
        Assert.True(OperationPlanner.Decide(all, Start(all, Given.Healthy(1))).Step!.IgnoresDisruptionBudget);
    }

    [Fact]
    public void An_unhealthy_server_can_restart_if_the_others_have_quorum()
    {
        PetSetObservation set = Given.Healthy(5).Unhealthy("consul-3", "consul-4");
        Assert.Equal(
            (OperationStepKind.DeletePod, "consul-3"),
            Step(Restart("consul-3"), Start(Restart("consul-3"), set))
        );
        Assert.Equal(
            ErrorId.QuorumWouldBeLost,
            OperationPlanner.Decide(Restart("consul-2"), Observe(set)).Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leadership_is_transferred_before_a_restart_if_Consul_supports_it(bool can)
    {
        OperationObservation started = Start(Restart("consul-0")) with { CanTransferLeadership = can };
        Assert.Equal(
            can ? (OperationStepKind.TransferLeadership, "consul-1") : (OperationStepKind.DeletePod, "consul-0"),
            Step(Restart("consul-0"), started)
        );
    }

    [Fact]
    public void An_unhealthy_server_restarts_first_and_the_leader_last()
    {
        OperationRequest operation = Restart("consul-0", "consul-2", "consul-1");
        OperationObservation started = Start(operation, Given.Healthy(5));
        Assert.Equal("consul-2", Step(operation, started).Target);
        Assert.Equal("consul-1", Step(operation, Change(started, static set => set.Unhealthy("consul-1"))).Target);
        Assert.Equal(
            "consul-0",
            Step(
                operation with
                {
                    NamedServers = ["consul-0"],
                },
                started with
                {
                    CanTransferLeadership = false,
                    State = started.State! with { NamedServers = ["consul-0"] },
                    Set = Replaced(Replaced(started.Set, "consul-1"), "consul-2"),
                }
            ).Target
        );
    }

    [Theory]
    [InlineData("stopping", PreconditionKind.Pods)]
    [InlineData("not made again", PreconditionKind.Pods)]
    [InlineData("not ready", PreconditionKind.Pods)]
    [InlineData("not healthy", PreconditionKind.Pods)]
    [InlineData("no voter yet", PreconditionKind.Pods)]
    [InlineData("healthy for a moment only", PreconditionKind.Stable)]
    internal void A_server_restarts_only_after_the_previous_one_is_healthy(string state, PreconditionKind precondition)
    {
        OperationRequest operation = Restart(Two);
        OperationObservation started = Start(operation, Given.Healthy(5));
        PetSetObservation set = Replaced(started.Set, "consul-1");
        OperationObservation observation = started with
        {
            Set = state switch
            {
                "stopping" => Stopping(started.Set, "consul-1"),
                "not made again" => started.Set.WithoutPod("consul-1"),
                "not ready" => set.Pod("consul-1", static pod => pod with { Ready = false }),
                "not healthy" => set.Unhealthy("consul-1"),
                "no voter yet" => set.Peer("consul-1", static peer => peer with { IsVoter = false }),
                _ => set.Consul(static consul =>
                    consul with
                    {
                        Health =
                        [
                            .. consul.Health!.Select(static health =>
                                health.Id == Given.Id("consul-1")
                                    ? health with
                                    {
                                        StableSince = Given.Now.AddSeconds(-9),
                                    }
                                    : health
                            ),
                        ],
                    }
                ),
            },
        };
        OperationDecision decision = OperationPlanner.Decide(operation, observation);
        Assert.Equal((OperationDecisionKind.Wait, precondition), (decision.Kind, decision.Precondition));
        Assert.Equal(
            decision.Precondition,
            OperationPlanner.Decide(operation with { NoWait = true }, observation).Precondition
        );
        Assert.Equal("consul-2", Step(operation, started with { Set = set }).Target);
    }

    [Theory]
    [InlineData("stopping", true)]
    [InlineData("not made again", true)]
    [InlineData("not healthy", true)]
    [InlineData("back", false)]
    public void A_restart_waits_for_the_last_server_unless_NoWait_is_set(string state, bool waits)
    {
        OperationRequest operation = Restart("consul-1");
        OperationObservation started = Start(operation);
        OperationObservation observation = Change(started, set => state switch
            {
                "stopping" => Stopping(set, "consul-1"),
                "not made again" => set.WithoutPod("consul-1"),
                "not healthy" => Replaced(set, "consul-1").Unhealthy("consul-1"),
                _ => Replaced(set, "consul-1").Unhealthy("consul-2"),
            });
        Assert.Equal(
            waits ? OperationDecisionKind.Wait : OperationDecisionKind.Step,
            OperationPlanner.Decide(operation, observation).Kind
        );
        Assert.Equal(
            OperationStepKind.ReleaseOperation,
            OperationPlanner.Decide(operation with { NoWait = true }, observation).Step?.Kind
        );
    }

    [Fact]
    public void A_restart_stops_if_another_client_changes_the_set()
    {
        OperationObservation edited = Start(Restart("consul-1")) with { TemplateHash = "somebody's" };
        Assert.Equal(ErrorId.PetSetChanged, OperationPlanner.Decide(Restart("consul-1"), edited).Refusal?.ErrorId);
    }
}
