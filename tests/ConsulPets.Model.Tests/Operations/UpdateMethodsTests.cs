using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;

namespace ConsulPets.Model.Tests.Operations;

public class UpdateMethodsTests
{
    private static readonly OperationRequest Update = new()
    {
        Kind = OperationKind.Update,
        TemplateHash = "template-2",
        InPlace = true,
    };

    [Theory]
    [InlineData("setting", "log_level", "1.8.7", "Reload")]
    [InlineData("setting", "limits.request_limits.mode", "1.22.7", "Reload")]
    [InlineData("setting", "services[web].port", "1.22.7", "Reload")]
    [InlineData("setting", "raft_trailing_logs", "1.10.0", "Reload")]
    [InlineData("setting", "raft_trailing_logs", "1.8.7", "Restart")]
    [InlineData("setting", "raft_trailing_logs", null, "Restart")]
    [InlineData("setting", "limits.kv_max_value_size", "1.22.7", "Restart")]
    [InlineData("setting", "log_level_of_tomorrow", "2.1.0", "Restart")]
    [InlineData("setting", "autopilot.min_quorum", "1.22.7", "Nothing")]
    [InlineData("setting", "leave_on_terminate", "1.22.7", "NewPod")]
    [InlineData("image", "", null, "Restart")]
    [InlineData(SetupKey.InitImage, "locality-init", null, "Nothing")]
    [InlineData("resources", "limits.memory", null, "Resources")]
    [InlineData("resources", "requests.ephemeral-storage", null, "NewPod")]
    [InlineData("annotation", "consul.hashicorp.com/config-checksum", null, "Nothing")]
    [InlineData("annotation", "sidecar.istio.io/inject", null, "NewPod")]
    [InlineData("label", "team", null, "NewPod")]
    public void Each_difference_has_a_way(string group, string name, string? version, string way) =>
        Assert.Equal(
            way,
            $"{UpdateMethods.GetRequirement(new(new(group, name), "a", "b"), version is null ? null : Version.Parse(version)).Method}"
        );

    [Fact]
    public void Removed_limit_needs_a_new_Pod() =>
        Assert.Equal(
            UpdateMethod.NewPod,
            UpdateMethods.GetRequirement(new(new("resources", "limits.cpu"), "1", null), null).Method
        );

    [Theory]
    [InlineData("autopilot.max_trailing_logs", "Set-ConsulAutopilot consul")]
    [InlineData("connect.ca_config.leaf_cert_ttl", "Invoke-ConsulApi connect/ca/configuration consul")]
    [InlineData("config_entries.bootstrap[global].config.protocol", "Invoke-ConsulApi config consul")]
    [InlineData("raft_logstore.backend", "Reset-ConsulPet")]
    public void Setting_without_an_effect_names_what_works(string setting, string command) =>
        Assert.Contains(
            command,
            Assert.Single(
                UpdateMethods.DescribeIneffectiveSettings(
                    Given.Healthy().Workload,
                    [new(new(SetupKey.Configuration, setting), "a", "b")]
                )
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void Reload_needs_no_leader()
    {
        PetSetObservation set = Given.Healthy();
        set = set with
        {
            Consul = null,
            ConsulProblem = "no leader",
            Pods = [.. set.Pods.Select(static pod => pod with { Ready = false })],
        };

        ConsulPetPlan plan = OperationPreview.CreatePlan(
            Update,
            Seen(set, ServerUpdate.Create(UpdateMethod.Reload, "it can"))
        );

        Assert.Null(plan.Refusal);
        Assert.Equal(
            ["consul-2", "consul-1", "consul-0"],
            plan.Steps.Where(static step => step.Action == "reload the settings of").Select(static step => step.Server)
        );
        Assert.StartsWith(
            "consul-2, consul-1, consul-0: without a restart, because it can",
            Assert.Single(plan.UpdateMethods),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(plan.Steps, static step =>
            $"{step}".Contains("because it can", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, ErrorId.QuorumWouldBeLost)]
    public void Only_a_lower_memory_limit_needs_a_spare_voter(bool limitsMemory, ErrorId? refusal)
    {
        ServerUpdate resize = ServerUpdate.Create(UpdateMethod.Resources, "it can") with
        {
            LimitsMemory = limitsMemory,
        };

        Assert.Equal(
            refusal,
            OperationPreview.CreatePlan(Update, Seen(Given.Healthy().Unhealthy("consul-0"), resize)).Refusal?.ErrorId
        );
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "consul-1")]
    public void Change_does_not_spread_if_it_has_harmed_a_server(bool wasHealthy, string? next)
    {
        var change = new InPlaceChange(Update.RunId, Update.RunId, [UpdateMethod.Reload])
        {
            IsComplete = true,
            WasHealthy = wasHealthy,
        };
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Unhealthy("consul-2")
            .Workload(static workload => workload with { Partition = 2 });
        set = set with
        {
            Pods = [.. set.Pods.Select(pod => pod.Name == "consul-2" ? pod with { LastInPlaceChange = change } : pod)],
        };

        Assert.Equal(next, OperationPlanner.Decide(Update, Started(set)).Step?.Target);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Ready_server_is_recorded_as_healthy_only_if_there_is_a_leader(bool hasLeader)
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Workload(static workload => workload with { Partition = 2 });

        OperationStep? step = OperationPlanner.Decide(Update, Started(hasLeader ? set : set.NoLeader())).Step;

        Assert.Equal(hasLeader, step?.Change?.WasHealthy);
    }

    /// <summary>Only the Pod shows the harm if version 0.6 has replaced the operation.</summary>
    [Theory]
    [InlineData("same change", null)]
    [InlineData("-UnhealthyFirst", "consul-1")]
    [InlineData("other change", "consul-1")]
    [InlineData("the others ran it before", "consul-1")]
    public void Change_does_not_spread_if_it_has_harmed_a_server_in_an_earlier_operation(string situation, string? next)
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Unhealthy("consul-2")
            .Workload(static workload => workload with { Partition = 2 });
        var change = new InPlaceChange("earlier", "earlier", [UpdateMethod.Reload])
        {
            IsComplete = true,
            WasHealthy = true,
            PreviousRevision = situation == "other change" ? "another" : set.Pods[0].Revision,
        };
        InPlaceChange? reverted =
            situation == "the others ran it before"
                ? change with
                {
                    PreviousRevision = set.Workload.UpdateRevision,
                }
                : null;
        set = set with
        {
            Pods =
            [
                .. set.Pods.Select(pod => pod with { LastInPlaceChange = pod.Name == "consul-2" ? change : reverted }),
            ],
        };

        Assert.Equal(
            next,
            OperationPlanner
                .Decide(Update with { UnhealthyFirst = situation == "-UnhealthyFirst" }, Started(set))
                .Step?.Target
        );
    }

    [Fact]
    public void Silent_server_is_not_harmed_by_a_reload_that_was_only_recorded()
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Workload(static workload => workload with { Partition = 2 });
        OperationObservation observation = Started(set);
        observation = observation with
        {
            State = OperationPlanner.Decide(Update, observation).Step!.State,
            Set = set.Pod("consul-1", static pod => pod with { Running = false }),
        };

        Assert.Equal("consul-0", OperationPlanner.Decide(Update, observation).Step?.Target);
    }

    [Fact]
    public void Change_does_not_spread_if_the_leader_is_lost_after_it()
    {
        var change = new InPlaceChange(Update.RunId, Update.RunId, [UpdateMethod.Reload])
        {
            IsComplete = true,
            WasHealthy = true,
        };
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .NoLeader()
            .Workload(static workload => workload with { Partition = 2 });
        set = set with
        {
            Pods = [.. set.Pods.Select(pod => pod.Name == "consul-2" ? pod with { LastInPlaceChange = change } : pod)],
        };

        Assert.Null(OperationPlanner.Decide(Update, Started(set)).Step);
    }

    [Theory]
    [InlineData(true, OperationStepKind.DeletePod)]
    [InlineData(false, null)]
    internal void Rollout_does_not_wait_for_minReadySeconds_after_it_has_seen_the_vote(
        bool waitsOnlyForVote,
        OperationStepKind? step
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-0", "consul-1")
            .Workload(workload => workload with { Partition = 1, WaitsOnlyForVote = waitsOnlyForVote });

        Assert.Equal(step, OperationPlanner.Decide(Update with { InPlace = false }, Started(set)).Step?.Kind);
    }

    [Theory]
    [InlineData(OperationKind.Update, "template-2")]
    [InlineData(OperationKind.Restart, null)]
    internal void Server_that_hangs_in_its_shutdown_gets_a_new_Pod(OperationKind kind, string? template)
    {
        OperationRequest request = Update with { Kind = kind, TemplateHash = template };
        PetSetObservation set = Hanging(request.RunId);
        OperationObservation observation = Seen(set, ServerUpdate.Create(UpdateMethod.Restart, "it must")) with
        {
            TemplateHash = "template-2",
        };
        OperationState state = InitialState.Create(new OperationView(request, observation), observation.Shape) with
        {
            InitialPods = [set.Pods[1].Uid],
        };

        OperationStep? step = OperationPlanner.Decide(request, observation with { State = state }).Step;

        Assert.Equal((OperationStepKind.DeletePod, "consul-1"), (step?.Kind, step?.Target));
    }

    [Fact]
    public void Server_that_hangs_in_its_shutdown_is_the_cause()
    {
        Cause? cause = Hanging("earlier").CauseOf();

        Assert.Equal(CauseKind.ShutdownHangs, cause?.Kind);
        Assert.IsType<Suggestion.Restart>(cause!.Fix);
    }

    [Fact]
    public void Reload_does_not_wait_for_an_unready_server_to_restore_the_partition_of_Helm()
    {
        PetSetObservation set = Given.Healthy().Workload(static workload => workload with { IsRolledOut = false });
        set = set with
        {
            Pods =
            [
                .. set.Pods.Select(pod => pod with { Ready = false, ReadyChanged = set.ObservedAt.AddMinutes(-2) }),
            ],
        };
        OperationObservation observation = Started(set);

        Assert.True(
            OperationPlanner
                .Decide(
                    Update,
                    observation with
                    {
                        State = observation.State! with { OriginalSettings = new(Partition: 99) },
                    }
                )
                .HasWorkLeft
        );
    }

    [Fact]
    public void One_of_two_voters_gets_a_lower_memory_limit_in_a_new_Pod()
    {
        OperationObservation observation = Seen(
            Given.Healthy(2),
            ServerUpdate.Create(UpdateMethod.Resources, "it can") with
            {
                LimitsMemory = true,
            }
        );

        ConsulPetPlan plan = OperationPreview.CreatePlan(Update, observation with { LeavesOnTerminate = true });

        Assert.NotEmpty(plan.UpdateMethods);
        Assert.All(plan.UpdateMethods, static way => Assert.Contains("with a new Pod", way, StringComparison.Ordinal));
    }

    private static PetSetObservation Hanging(string run)
    {
        PetSetObservation set = Given.Healthy().Unhealthy("consul-1");
        var signal = new InPlaceRestart(run, set.ObservedAt.AddMinutes(-2), "first", null, 0);
        return set with
        {
            Pods =
            [
                .. set.Pods.Select(pod =>
                    pod.Name == "consul-1"
                        ? pod with
                        {
                            Ready = false,
                            ContainerId = "first",
                            LastInPlaceRestart = signal,
                        }
                        : pod
                ),
            ],
        };
    }

    private static OperationObservation Seen(PetSetObservation set, ServerUpdate update) =>
        Given.Observation(set) with
        {
            Updates = set.Pods.ToDictionary(static pod => pod.Uid, _ => update),
        };

    private static OperationObservation Started(PetSetObservation set)
    {
        OperationObservation observation = Seen(set, ServerUpdate.Create(UpdateMethod.Reload, "it can")) with
        {
            TemplateHash = "template-2",
        };
        return observation with
        {
            State = InitialState.Create(new OperationView(Update, observation), observation.Shape),
        };
    }
}
