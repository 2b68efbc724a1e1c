using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public partial class HarmfulChangeTests
{
    private const long Mi = 1 << 20;

    private static readonly OperationRequest Update = new()
    {
        Kind = OperationKind.Update,
        TemplateHash = "template-2",
        ReplacedTemplate = "template-1",
        InPlace = true,
    };

    private static readonly ObservedReads Throttled = new(ReadResult.Throttled, "status 429")
    {
        Duration = TimeSpan.FromSeconds(3),
    };

    [Theory]
    [InlineData(ErrorId.ConsulRequestFailed, false, null)]
    [InlineData(ErrorId.ChangeRejected, true, null)]
    [InlineData(ErrorId.MemoryLimitTooLow, false, null)]
    [InlineData(ErrorId.MemoryLimitTooLow, true, "NewPod")]
    [InlineData(ErrorId.PodCommandFailed, false, "NewPod")]
    [InlineData(ErrorId.ConsulPermissionDenied, false, "Restart")]
    public void Unavailable_way_leads_to_the_next_one_and_a_rejected_change_is_taken_back(
        ErrorId error,
        bool hasAmpleMemory,
        string? way
    )
    {
        OperationRequest request = Update with { HasAmpleMemory = hasAmpleMemory };
        OperationObservation observation = Started(Given.Healthy().Outdated("consul-0", "consul-1", "consul-2"));
        observation = observation with
        {
            Outcomes = [new(OperationPlanner.Decide(request, observation).Step!, error, "It says no.")],
        };

        OperationDecision decision = OperationPlanner.Decide(request, observation);

        Assert.Equal(way is null ? "consul-2" : null, decision.Rollback?.Server);
        Assert.Equal(way is null, decision.Refusal?.Message.Contains("It says no.", StringComparison.Ordinal) == true);
        Assert.Equal(
            way ?? "Reload",
            $"{new OperationView(request, observation).FindUpdate(observation.Set.Pods[2])!.Method}"
        );
    }

    [Theory]
    [InlineData("Answered", 0, "Step")]
    [InlineData("Throttled", 2, "Wait")]
    [InlineData("Throttled", 3, "Refused")]
    [InlineData("Failed", 10, "Wait")]
    [InlineData("Failed", 30, "Refused")]
    [InlineData("NoResponse", 300, "Wait")]
    public void Next_server_waits_until_the_previous_one_serves(string result, int seconds, string expected)
    {
        OperationDecision decision = OperationPlanner.Decide(
            Update,
            Reloaded(new(Enum.Parse<ReadResult>(result)) { Duration = TimeSpan.FromSeconds(seconds) })
        );

        Assert.Equal(expected, $"{decision.Kind}");
        Assert.Equal(expected != "Step", decision.Rollback is not null);
    }

    [Fact]
    public void Rollout_continues_with_Force_or_if_the_server_did_not_serve_before()
    {
        OperationObservation observation = Reloaded(Throttled);

        Assert.NotNull(
            OperationPlanner.Decide(Update with { Waivers = new() { HarmfulChanges = true } }, observation).Step
        );
        Assert.NotNull(
            OperationPlanner
                .Decide(
                    Update,
                    observation with
                    {
                        State = observation.State! with { MustServe = ["consul-0", "consul-1"] },
                    }
                )
                .Step
        );
    }

    [Fact]
    public void Server_is_not_blamed_for_a_leader_that_still_throttles()
    {
        OperationObservation observation = Reloaded(Throttled);

        Assert.NotNull(
            OperationPlanner
                .Decide(
                    Update,
                    observation with
                    {
                        Reads = observation.Set.Pods.ToDictionary(static pod => pod.Uid, static _ => Throttled),
                    }
                )
                .Step
        );
    }

    [Theory]
    [InlineData(false, "Undo-ConsulPetSet consul")]
    [InlineData(true, "Undo-ConsulRelease consul")]
    public void Change_that_the_command_cannot_take_back_names_its_cure(bool isByHelm, string cure)
    {
        OperationObservation observation = Reloaded(Throttled, isByHelm ? UpdateMethod.Reload : UpdateMethod.Restart);
        observation = observation with
        {
            Set = observation.Set.Workload(workload =>
                isByHelm ? workload with { DeploymentTool = "Helm", Release = "consul" } : workload
            ),
        };

        OperationDecision decision = OperationPlanner.Decide(
            Update with
            {
                ReplacedTemplate = Update.TemplateHash,
            },
            observation
        );

        Assert.Null(decision.Rollback);
        Assert.Contains(cure, decision.Refusal!.RecommendedAction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Server_that_is_killed_at_its_new_memory_limit_stops_the_rollout_although_it_has_recovered(
        bool isSameOperation
    )
    {
        OperationObservation observation = Reloaded(new(ReadResult.Answered), UpdateMethod.Resources);
        DateTimeOffset now = observation.Set.ObservedAt;
        ObservedPod pod = observation.Set.Pods[2];
        observation = isSameOperation
            ? observation
            : observation with
            {
                State = InitialState.Create(new(Update, observation), observation.Shape),
            };
        pod = pod with
        {
            LastInPlaceChange = pod.LastInPlaceChange! with
            {
                LimitsMemory = true,
                Run = isSameOperation ? Update.RunId : "earlier",
            },
            ResourcesChanged = now.AddSeconds(-20),
            Containers =
            [
                new(
                    pod.Container,
                    true,
                    now,
                    1,
                    40 * Mi,
                    new(137, "OOMKilled", now.AddSeconds(-15), TimeSpan.FromHours(1))
                ),
            ],
        };

        OperationDecision decision = OperationPlanner.Decide(
            Update,
            observation with
            {
                Set = observation.Set with { Pods = [.. observation.Set.Pods.Take(2), pod] },
            }
        );

        Assert.Equal(
            (ErrorId.MemoryLimitTooLow, isSameOperation ? "consul-2" : null),
            (decision.Refusal?.ErrorId, decision.Rollback?.Server)
        );
    }

    [Theory]
    [InlineData(0, OperationDecisionKind.Wait)]
    [InlineData(5, OperationDecisionKind.Step)]
    internal void Slow_server_is_asked_a_second_time_before_its_change(int seconds, OperationDecisionKind expected)
    {
        OperationObservation observation = Started(Given.Healthy(1).Outdated("consul-0"));
        var slow = new ObservedReads(ReadResult.NoResponse) { Duration = TimeSpan.FromSeconds(seconds) };

        observation = observation with
        {
            State = observation.State! with { MustServe = [] },
            Reads = observation.Set.Pods.ToDictionary(static pod => pod.Uid, _ => slow),
        };

        Assert.Equal(expected, OperationPlanner.Decide(Update, observation).Kind);
    }

    [Fact]
    public void Timeout_does_not_take_more_memory_back() =>
        Assert.Null(
            OperationPlanner
                .Decide(
                    Update with
                    {
                        RaisesMemory = true,
                    },
                    Reloaded(new(ReadResult.NoResponse), UpdateMethod.Resources)
                )
                .Rollback
        );

    [Fact]
    public void Repeated_step_waits_for_its_effect_as_the_first_attempt_would_have()
    {
        var begun = new InPlaceChange(Update.RunId, Update.RunId, [UpdateMethod.Resources]) { LimitsMemory = true };
        PetSetObservation set = Given.Healthy(1).Outdated("consul-0");

        OperationStep? step = OperationPlanner
            .Decide(
                Update,
                Started(set with { Pods = [set.Pods[0] with { LastInPlaceChange = begun }] }, UpdateMethod.Resources)
            )
            .Step;

        Assert.Equal((true, TimeSpan.FromSeconds(10)), (step?.Change?.LimitsMemory, step?.Delay));
        Assert.Equal(
            UpdateMethods.ReloadDelay,
            new ServerUpdate([])
                .WithInterruptedChange(begun with { Methods = [UpdateMethod.Reload] })
                .Requirements[0]
                .Delay
        );
    }

    [Fact]
    public void Server_that_an_earlier_attempt_has_harmed_gets_the_next_attempt_first()
    {
        OperationObservation observation = Started(Given.Healthy().Outdated("consul-0", "consul-1", "consul-2"));
        observation = observation with
        {
            Reads = new Dictionary<string, ObservedReads>(observation.Reads!)
            {
                [observation.Set.Pods[1].Uid] = Throttled,
            },
        };

        Assert.Equal("consul-1", OperationPlanner.Decide(Update, observation).Step?.Target);
    }

    [Fact]
    public void Rollback_reaches_a_leader_whose_followers_cannot_forward_their_reads()
    {
        OperationRequest undo = Update with { Kind = OperationKind.Undo };
        OperationObservation observation = Reloaded(new(ReadResult.Failed) { Duration = TimeSpan.FromMinutes(1) });

        Assert.NotNull(
            OperationPlanner
                .Decide(undo, observation with { State = observation.State! with { Kind = OperationKind.Undo } })
                .Step
        );
    }

    [Fact]
    public void Restart_by_name_does_not_succeed_if_its_last_server_no_longer_serves()
    {
        OperationRequest restart = new() { Kind = OperationKind.Restart, NamedServers = ["consul-2"] };
        OperationObservation observation = Started(Given.Healthy(), request: restart);
        observation = observation with
        {
            State = observation.State! with { NamedServers = restart.NamedServers },
            Reads = new Dictionary<string, ObservedReads>(observation.Reads!)
            {
                [observation.Set.Pods[2].Uid] = Throttled,
            },
        };

        Assert.Equal(ErrorId.ServerNotServing, OperationPlanner.Decide(restart, observation).Refusal?.ErrorId);
    }

    [Fact]
    public void One_of_two_servers_returns_to_its_lower_memory_limit_without_a_restart()
    {
        OperationRequest undo = new AutomaticRollback("consul-1", "old", string.Empty).CreateRequest() with
        {
            TemplateHash = "template-2",
        };
        OperationObservation observation = Started(
            Given.Healthy(2).Outdated("consul-0", "consul-1"),
            UpdateMethod.Resources,
            undo
        );

        observation = observation with
        {
            Updates = observation.Updates!.ToDictionary(
                static entry => entry.Key,
                static entry => entry.Value with { LimitsMemory = true }
            ),
        };

        Assert.Equal(OperationStepKind.UpdateRunning, OperationPlanner.Decide(undo, observation).Step?.Kind);
    }

    [Fact]
    public void Only_server_does_not_stop_to_take_a_change_back()
    {
        OperationRequest undo = new AutomaticRollback("consul-0", "old", string.Empty).CreateRequest() with
        {
            TemplateHash = "template-2",
        };

        OperationDecision decision = OperationPlanner.Decide(
            undo,
            Started(Given.Healthy(1).Outdated("consul-0"), UpdateMethod.NewPod, undo)
        );

        Assert.Contains("Undo-ConsulPetSet consul", decision.Refusal!.RecommendedAction, StringComparison.Ordinal);
    }

    [Fact]
    public void Container_that_the_kubelet_does_not_start_again_gets_a_new_Pod()
    {
        PetSetObservation set = Given
            .Healthy()
            .Unhealthy("consul-2")
            .Workload(static workload => workload with { Partition = 2 });
        var signal = new InPlaceRestart(Update.RunId, set.ObservedAt.AddMinutes(-2), "first", null, 0);
        set = set with
        {
            Pods =
            [
                .. set.Pods.Take(2),
                set.Pods[2] with
                {
                    Running = false,
                    Ready = false,
                    ContainerId = "first",
                    LastInPlaceRestart = signal,
                },
            ],
        };

        OperationStep? step = OperationPlanner.Decide(Update, Started(set, UpdateMethod.Restart)).Step;

        Assert.Equal((OperationStepKind.DeletePod, "consul-2"), (step?.Kind, step?.Target));
    }

    [Theory]
    [InlineData(12, null, true, false)]
    [InlineData(200, 200, true, false)]
    [InlineData(300, 200, false, false)]
    [InlineData(512, 200, false, true)]
    [InlineData(512, null, false, false)]
    public void Memory_limit_is_judged_by_the_measured_use(int limit, int? heap, bool isRefused, bool isAmple)
    {
        var lower = new LowerMemoryLimit(
            limit * Mi,
            heap is { } used ? [new("consul-0", used * Mi, 10 * used * Mi)] : []
        );

        Assert.Equal((isRefused, isAmple), (lower.Check(Given.Healthy().Workload) is not null, lower.IsAmple));
    }

    [Theory]
    [InlineData("limits.rpc_rate", null, "0", true, false)]
    [InlineData("limits.rpc_rate", "0", "-1", false, false)]
    [InlineData("limits.rpc_max_conns_per_client", null, "50", false, true)]
    [InlineData("limits.rpc_max_conns_per_client", "0", null, false, true)]
    [InlineData("limits.rpc_max_conns_per_client", "50", "0", false, false)]
    public void Setting_whose_harm_no_read_shows_is_refused_or_needs_a_new_connection(
        string name,
        string? before,
        string? after,
        bool isRefused,
        bool connects
    )
    {
        var change = new RolloutChange(
            new Dictionary<string, ServerSetup> { ["consul-0"] = Setup(before) },
            Setup(before),
            Setup(after)
        );

        Assert.Equal(
            (isRefused, connects),
            (
                RolloutRules.CheckZeroRpcRate(Given.Healthy().Workload, change) is not null,
                ServingPrecondition.LimitsConnections(change)
            )
        );
        Assert.Null(RolloutRules.CheckZeroRpcRate(Given.Healthy().Workload with { Image = "consul:1.8.7" }, change));

        ServerSetup Setup(string? value) =>
            new(
                new Dictionary<SetupKey, string>
                {
                    [new(SetupKey.Configuration, value is null ? "server" : name)] = value ?? "true",
                }
            );
    }

    [Theory]
    [InlineData(-1, null, "license", ErrorId.LicenseExpired, 0)]
    [InlineData(-1, null, null, null, 1)]
    [InlineData(null, null, "license", null, 0)]
    [InlineData(null, -11, "license", null, 0)]
    [InlineData(null, -9, "license", ErrorId.LicenseExpired, 0)]
    public void License_that_expired_ten_days_ago_prevents_only_a_start_that_would_fail(
        int? terminates,
        int? built,
        string? secret,
        ErrorId? error,
        int warnings
    )
    {
        var license = new ObservedLicense(Given.Now.AddDays(-10), Day(terminates)) { Secret = secret };

        RolloutFinding finding = license.Check(Given.Healthy().Workload, Given.Now, Day(built));

        Assert.Equal((error, warnings), (finding.Refusal?.ErrorId, finding.Warnings.Count));

        static DateTimeOffset? Day(int? days) => days is { } number ? Given.Now.AddDays(number) : null;
    }

    [Theory]
    [InlineData("template-1", null)]
    [InlineData("template-2", null)]
    [InlineData("template-3", ErrorId.PetSetChanged)]
    public void Update_does_not_replace_a_template_that_its_plan_has_not_seen(string found, ErrorId? error) =>
        Assert.Equal(
            error,
            OperationPlanner
                .Decide(Update, Given.Observation(Given.Healthy()) with { TemplateHash = found })
                .Refusal?.ErrorId
        );

    // The server consul-2 has the change.
    private static OperationObservation Reloaded(ObservedReads reads, UpdateMethod way = UpdateMethod.Reload)
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Workload(static workload => workload with { Partition = 2 });
        var change = new InPlaceChange(Update.RunId, Update.RunId, [way])
        {
            IsComplete = true,
            WasHealthy = true,
            PreviousRevision = set.Pods[0].Revision,
        };
        OperationObservation observation = Started(
            set with
            {
                Pods = [.. set.Pods.Take(2), set.Pods[2] with { LastInPlaceChange = change }],
            },
            way
        );
        return observation with
        {
            Reads = new Dictionary<string, ObservedReads>(observation.Reads!) { [set.Pods[2].Uid] = reads },
        };
    }

    private static OperationObservation Started(
        PetSetObservation set,
        UpdateMethod way = UpdateMethod.Reload,
        OperationRequest? request = null
    )
    {
        bool isNew = set.Pods.All(pod => pod.Revision != set.Workload.UpdateRevision);
        OperationObservation observation = Given.Observation(
            isNew ? set.Workload(static workload => workload with { Partition = workload.Replicas }) : set
        ) with
        {
            TemplateHash = "template-2",
            Updates = set.Pods.ToDictionary(static pod => pod.Uid, _ => ServerUpdate.Create(way, "it can")),
            Reads = set.Pods.ToDictionary(
                static pod => pod.Uid,
                static pod => new ObservedReads(pod.Running ? ReadResult.Answered : ReadResult.NoResponse)
            ),
        };
        return observation with
        {
            State = InitialState.Create(new OperationView(request ?? Update, observation), observation.Shape),
        };
    }
}
