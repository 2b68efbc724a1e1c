using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class ServiceMembershipTests
{
    private static readonly OperationRequest Restart = new() { Kind = OperationKind.Restart, InPlace = true };

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "consul-0")]
    public void Service_leads_only_to_the_leader_until_all_Pods_have_the_label(bool hasLabel, string? only)
    {
        OperationStep? step = OperationPlanner.Decide(Restart, Started(hasLabel)).Step;

        Assert.Equal((OperationStepKind.LeaveService, "consul-2", only), (step?.Kind, step?.Target, step?.OnlyServer));
    }

    [Theory]
    [InlineData(100, null)]
    [InlineData(200, OperationStepKind.RestartInPlace)]
    [InlineData(2000, OperationStepKind.RestartInPlace)]
    internal void Server_stops_only_after_the_nodes_have_had_time_to_notice(int milliseconds, OperationStepKind? next)
    {
        OperationObservation observation = Started();
        DateTimeOffset leftAt = observation.Set.ObservedAt.AddMilliseconds(-milliseconds);
        var left = new StepOutcome(OperationPlanner.Decide(Restart, observation).Step!) { Time = leftAt };

        OperationStep? step = OperationPlanner.Decide(Restart, Outside(observation) with { Outcomes = [left] }).Step;

        Assert.Equal(next, step?.Kind);
        Assert.Equal(next is null ? null : leftAt.AddMilliseconds(1200), step?.EarliestStop);
    }

    [Fact]
    public void Server_restarts_anyway_if_the_account_cannot_change_the_Service()
    {
        OperationObservation observation = Started();
        var denied = new StepOutcome(OperationPlanner.Decide(Restart, observation).Step!, ErrorId.KubernetesForbidden);

        Assert.True(FailedSteps.CanHandle(new(Restart, observation), denied));
        Assert.Equal(
            OperationStepKind.RestartInPlace,
            OperationPlanner.Decide(Restart, observation with { Outcomes = [denied] }).Step?.Kind
        );
    }

    [Fact]
    public void Server_returns_if_another_one_fails_or_the_run_ends()
    {
        OperationObservation observation = Outside(Started());
        PetSetObservation failing = observation.Set with
        {
            Pods = [observation.Set.Pods[0] with { Ready = false }, .. observation.Set.Pods.Skip(1)],
        };

        Assert.Equal(
            OperationStepKind.ReturnToService,
            OperationPlanner.Decide(Restart, observation with { Set = failing }).Step?.Kind
        );
        Assert.Equal(
            OperationStepKind.ReturnToService,
            OperationPlanner.FindCancellationStep(Restart, observation)?.Kind
        );
    }

    [Fact]
    public void Server_returns_if_gossip_misses_another_one_whose_Pod_is_ready()
    {
        OperationObservation observation = Outside(Started());
        ObservedConsul consul = observation.Set.Consul!;
        ObservedMember[] members =
        [
            .. consul.Members.Select(static member =>
                member.Name == "consul-1" ? member with { Status = ConsulMemberStatus.Failed } : member
            ),
        ];
        observation = observation with { Set = observation.Set with { Consul = consul with { Members = members } } };

        Assert.Equal(OperationStepKind.ReturnToService, OperationPlanner.Decide(Restart, observation).Step?.Kind);
    }

    [Fact]
    public void Server_returns_if_another_one_stops_just_after_its_own_restart()
    {
        OperationObservation observation = Outside(Started());
        var signal = new InPlaceRestart("earlier", Given.Now.AddSeconds(-20), "first", null, 0);
        PetSetObservation set = observation.Set.Pod("consul-1", pod =>
            pod with
            {
                Ready = false,
                Running = false,
                LastInPlaceRestart = signal,
            }
        );

        Assert.Equal(
            OperationStepKind.ReturnToService,
            OperationPlanner.Decide(Restart, observation with { Set = set }).Step?.Kind
        );
    }

    [Fact]
    public void Server_leaves_again_after_an_outage_and_no_failed_server_is_selected()
    {
        OperationObservation observation = Started(hasLabel: false);
        OperationStep step = OperationPlanner.Decide(Restart, observation).Step!;
        observation = Outside(observation);

        FailSelectedServer();
        Assert.Equal((OperationStepKind.LeaveService, "consul-1"), (step.Kind, step.OnlyServer));

        FailSelectedServer();
        Assert.Equal(OperationStepKind.RestartInPlace, step.Kind);

        void FailSelectedServer()
        {
            var labels = new Dictionary<string, string> { [TemporarySelector.PodNameLabel] = step.OnlyServer! };
            var outage = new SelectorOutage(new("consul-client", labels), [step.OnlyServer!])
            {
                OutsidePodUid = step.Uid,
            };
            var left = new StepOutcome(step) { Time = Given.Now.AddSeconds(-5) };
            observation = observation with
            {
                Outcomes = [.. observation.Outcomes, left, ServiceMembership.CreateOutcome(outage)],
            };
            step = OperationPlanner.Decide(Restart, observation).Step!;
        }
    }

    [Fact]
    public void Run_that_ends_restores_Autopilot_although_a_server_cannot_return()
    {
        OperationObservation observation = Outside(Started());
        OperationStep returnStep = OperationPlanner.FindCancellationStep(Restart, observation)!;
        observation = observation with
        {
            State = observation.State! with { OriginalSettings = new(CleanupDeadServers: true) },
            Outcomes = [new(returnStep, ErrorId.KubernetesForbidden)],
        };

        Assert.Equal(
            OperationStepKind.ResumeCleanup,
            OperationPlanner.FindCancellationStep(Restart, observation)?.Kind
        );
    }

    [Fact]
    public void Run_that_ends_returns_a_server_although_a_webhook_has_kept_another_one_outside()
    {
        OperationObservation observation = Outside(Started());
        OperationStep returnStep = OperationPlanner.FindCancellationStep(Restart, observation)!;
        observation = observation with
        {
            Set = observation.Set.Pod("consul-1", static pod => pod with { IsOutsideService = true }),
            Outcomes = [new(returnStep, ErrorId.AdmissionWouldRestart)],
        };

        OperationStep? step = OperationPlanner.FindCancellationStep(Restart, observation);

        Assert.Equal((OperationStepKind.ReturnToService, "consul-1"), (step?.Kind, step?.Target));
    }

    [Fact]
    public void Leader_with_a_part_of_a_reload_stays_outside_while_it_hands_over()
    {
        OperationObservation observation = Started();
        observation = observation with
        {
            Set = observation.Set.Pod("consul-0", static pod =>
                pod with
                {
                    LastInPlaceChange = new("earlier", "earlier", [UpdateMethod.Reload]),
                }
            ),
        };

        Assert.Equal(3, OperationPreview.CreatePlan(Restart, observation).RestartsInPlace.Count);
    }

    [Fact]
    public void Server_that_version_0_6_has_restarted_stays_outside_until_it_is_verified()
    {
        OperationObservation observation = Started();
        var signal = new InPlaceRestart(Restart.RunId, Given.Now, "first", null, 0);
        observation = observation with
        {
            Set = observation.Set.Pod("consul-2", pod =>
                pod with
                {
                    IsOutsideService = true,
                    LastInPlaceRestart = signal,
                }
            ),
        };

        Assert.Equal(PreconditionKind.InPlace, OperationPlanner.Decide(Restart, observation).Precondition);
    }

    [Fact]
    public void Command_with_nothing_else_to_do_returns_a_server_that_was_left_outside()
    {
        OperationObservation observation = Outside(Started()) with { State = null };
        OperationRequest update = new() { Kind = OperationKind.Update, TemplateHash = observation.TemplateHash };

        Assert.Equal(
            "allow new connections to",
            Assert.Single(OperationPreview.CreatePlan(update, observation).Steps).Action
        );
    }

    [Fact]
    public void Plan_says_that_a_controller_can_revert_the_selector_of_the_chart()
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(static workload =>
                workload with
                {
                    TemplateLabels = new Dictionary<string, string> { ["chart"] = "consul-helm" },
                    GitOpsController = new(GitOpsController.HelmRelease, "flux", "consul"),
                }
            );

        Assert.Matches("reverts", string.Concat(ServiceMembership.GetNotes(set, new(["consul-dns"], []))));
    }

    [Fact]
    public void Plan_says_if_a_server_cannot_leave_a_Service() =>
        Assert.Contains(
            "connections through the Service 'consul-dns' fail",
            Assert.Single(ServiceMembership.GetNotes(Given.Healthy(), new([], ["consul-dns"]))),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("hashicorp/consul:1.21.4-b", 1)]
    [InlineData("hashicorp/consul:1.21.5", 2)]
    public void Leadership_moves_once_if_the_version_stays_the_same(string image, int transfers)
    {
        OperationObservation observation = Started() with { State = null };
        ObservedConsul consul = observation.Set.Consul! with
        {
            Peers =
            [
                .. observation.Set.Consul.Peers!.Select(static peer =>
                    peer with
                    {
                        IsLeader = peer.Name == "consul-2",
                    }
                ),
            ],
        };
        observation = observation with
        {
            Set = observation.Set with
            {
                Consul = consul,
                Pods = [.. observation.Set.Pods.Select(static pod => pod with { Image = "hashicorp/consul:1.21.4" })],
            },
        };

        Assert.All((bool[])[true, false], inPlace =>
        {
            OperationRequest update = new()
            {
                Kind = OperationKind.Update,
                TemplateHash = "next",
                Image = image,
                InPlace = inPlace,
            };
            Assert.Equal(
                transfers,
                OperationPreview
                    .CreatePlan(update, observation)
                    .Steps.Count(static step => step.Action == "transfer leadership to")
            );
        });
    }

    [Theory]
    [InlineData(
        "InPlace",
        "consul-2 holds the session 'Vault Lock'. "
            + "It is invalidated if the server is down for more than about 10 seconds."
    )]
    [InlineData(
        "NewPod",
        "consul-2 holds the sessions 'Vault Lock', 'pg-p1'. They are invalidated when the server's Pod is deleted."
    )]
    public void Plan_names_the_sessions_that_a_stop_can_invalidate(string stop, string note)
    {
        ObservedSession[] sessions =
        [
            new("1", "Vault\nLock", "consul-2", true),
            new("2", "pg-p1", "consul-2", false),
            new("3", "job", "agent", true),
        ];
        var affected = new AffectedApplications(
            new Dictionary<string, ServerStop> { ["consul-2"] = Enum.Parse<ServerStop>(stop) },
            sessions,
            new Dictionary<string, IReadOnlyList<string>>()
        );

        Assert.Equal([note], affected.GetNotes());
        Assert.Equal("This has invalidated the session 'Vault Lock'.", affected.DescribeResult([sessions[1]]));
        Assert.Empty(affected.DescribeResult(remainingSessions: null));
    }

    private static OperationObservation Outside(OperationObservation observation) =>
        observation with
        {
            State = OperationPlanner.Decide(Restart, observation).Step!.State,
            Set = observation.Set with
            {
                Pods = [.. observation.Set.Pods.Take(2), observation.Set.Pods[2] with { IsOutsideService = true }],
            },
        };

    private static OperationObservation Started(bool hasLabel = true)
    {
        PetSetObservation set = Given
            .Healthy()
            .Workload(static workload =>
                workload with
                {
                    TemplateLabels = new Dictionary<string, string> { [ServiceLabel.Name] = "true" },
                }
            );
        set = set with { Pods = [.. set.Pods.Select(pod => pod with { HasServingLabel = hasLabel ? true : null })] };
        OperationObservation observation = Given.Observation(set);
        observation = observation with
        {
            Updates = set.Pods.ToDictionary(
                static pod => pod.Uid,
                static _ => ServerUpdate.Create(UpdateMethod.Restart, "it must")
            ),
            Services = new(["consul-client"], []),
            Autopilot = observation.Autopilot! with { CleanupDeadServers = false },
            CanTransferLeadership = true,
        };
        return observation with
        {
            State = InitialState.Create(new(Restart, observation), observation.Shape) with
            {
                InitialPods = [.. set.Pods.Select(static pod => pod.Uid)],
            },
        };
    }
}
