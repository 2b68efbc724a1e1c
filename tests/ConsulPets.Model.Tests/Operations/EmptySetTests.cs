using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Observing.GivenNewSet;

namespace ConsulPets.Model.Tests.Operations;

public sealed class EmptySetTests : PlannerTest
{
    private static readonly DateTimeOffset Later = Installed.AddMinutes(10);
    private static readonly PetSetObservation OnTwoNodes = Unelected().Pending("consul-1", Installed);

    // The first two servers have new Pods, so they do not show what has happened since the installation.
    private static readonly PetSetObservation Restarted = OnTwoNodes
        .RunsEmpty("consul-0", Later)
        .RunsEmpty("consul-2", Later);

    private static readonly Dictionary<string, PetSetObservation> EmptySets = new()
    {
        ["all servers run"] = Unelected(),
        ["the first Pod of a new volume has no node"] = Restarted,
        ["a later Pod has no volume"] = Restarted
            .Pending("consul-1", Later)
            .ClaimOf("consul-1", static claim => claim with { Phase = "Pending", Volume = null }),
        ["the majority has run since the installation"] = OnTwoNodes.Pending("consul-1", Later),
        ["Kubernetes rejects the Pod of a new volume"] = Unelected().WithoutPod("consul-1").Silent("consul-1"),
        ["the servers have only the list of voters"] = Unelected()
            .Reports(GivenServers.Survivor("consul-0", index: 1, term: 1, "consul-0", "consul-1", "consul-2")),
        ["ACLs hide all but the number of peers"] = Unelected()
            .Reports(new ObservedServer { Pod = "consul-0", Peers = 0 })
            .Consul(static consul => consul with { Members = [], Peers = null, FilteredByAcls = true }),
        ["the data is not on claims"] = Restarted.Workload(static workload =>
            workload with
            {
                ClaimTemplates = [],
            }
        ) with
        {
            Pods =
            [
                .. Restarted.Pods.Select(static pod =>
                    pod with
                    {
                        KeepsData = false,
                        DataClaim = null,
                        Created = Later,
                    }
                ),
            ],
            Claims = [],
        },
    };

    private static readonly Dictionary<string, PetSetObservation> SetsInDoubt = new()
    {
        ["a server has data"] = Unelected().Reports(GivenServers.Survivor("consul-1", voters: ["consul-1", "a", "b"])),
        ["ACLs hide the log of a server with peers"] = Unelected()
            .Reports(new ObservedServer { Pod = "consul-1", Peers = 3 }),
        ["a server runs and does not respond"] = Unelected().Silent("consul-1"),
        ["a server has crashed"] = Restarted.NeverStarts("consul-1"),
        ["the majority was wiped"] = Restarted.Pending("consul-1", Later),
        ["the majority has new claims"] = Restarted
            .Pending("consul-1", Later)
            .ClaimOf("consul-0", static claim => claim with { Created = Later })
            .ClaimOf("consul-2", static claim => claim with { Created = Later }),
        ["a claim has outlived an earlier set"] = OnTwoNodes.ClaimOf("consul-1", static claim =>
            claim with
            {
                Created = Installed.AddDays(-1),
            }
        ),
        ["a new claim has an existing volume"] = OnTwoNodes.ClaimOf("consul-1", static claim =>
            claim with
            {
                Volume = "retained",
            }
        ),
        ["a new claim is a copy"] = OnTwoNodes.ClaimOf("consul-1", static claim => claim with { HasSource = true }),
        ["a claim has no Pod"] = Restarted.WithoutPod("consul-1"),
        ["a claim is beyond the size"] = Unelected().Plus(Given.Claim("data-consul-3", 3) with { Volume = "old" }),
        ["the claims cannot be read"] = OnTwoNodes with
        {
            Claims = [],
            ClaimsRefusal = new(ErrorId.KubernetesForbidden, "forbidden", "ask"),
        },
        ["the data is on the node"] = OnTwoNodes
            .Pod("consul-1", static pod => pod with { DataClaim = null })
            .Workload(static workload => workload with { ClaimTemplates = [] }) with
        {
            Claims = [],
        },
    };

    public static TheoryData<string> Empty => [.. EmptySets.Keys];

    public static TheoryData<string> InDoubt => [.. SetsInDoubt.Keys];

    [Theory]
    [MemberData(nameof(Empty))]
    public void Each_Pod_of_a_set_without_data_gets_the_update(string situation)
    {
        OperationObservation result = Run(Update, EmptySets[situation]).Last;

        Assert.All(result.Set.Pods, static pod => Assert.Equal("newer", pod.Revision));
    }

    [Theory]
    [MemberData(nameof(InDoubt))]
    public void No_running_server_stops_while_a_server_can_have_data(string situation)
    {
        PetSetObservation set = SetsInDoubt[situation];

        foreach (
            OperationRequest request in (OperationRequest[])[Update, Update with { UnhealthyFirst = true }, Restart]
        )
        {
            List<OperationStep> steps = Run(request, set).Steps;

            Assert.DoesNotContain(steps, static step => step.Target is "consul-0" or "consul-2");
        }
    }

    [Fact]
    public void Pod_without_a_node_goes_last_and_no_budget_or_volume_is_involved()
    {
        List<OperationStep> steps = Run(Update, OnTwoNodes).Steps;

        Assert.Equal(["consul-2", "consul-0", "consul-1"], GetDeletedPods(steps));
        Assert.All(steps.Where(IsDeletion), static step => Assert.True(step.IgnoresDisruptionBudget));
        Assert.DoesNotContain(steps, static step => step.Kind == OperationStepKind.DeleteClaim);
    }

    [Fact]
    public void Updated_Pod_that_the_old_Pods_kept_from_its_node_is_replaced_once_more()
    {
        PetSetObservation set = OnTwoNodes
            .Pending("consul-1", Later)
            .Pod("consul-1", static pod => pod with { Revision = "newer" });

        Assert.Equal(["consul-2", "consul-0", "consul-1"], GetDeletedPods(Run(Update, set).Steps));
    }

    [Fact]
    public void Election_during_the_rollout_brings_the_usual_preconditions_back()
    {
        List<OperationStep> steps = Run(Update, Unelected(), static set =>
            set.Reports(GivenServers.Survivor("consul-0", voters: ["consul-0", "consul-1", "consul-2"]))
        ).Steps;

        Assert.Equal(["consul-2"], GetDeletedPods(steps));
    }

    [Fact]
    public void Election_after_the_decision_prevents_the_stop()
    {
        var decided = new OperationView(Update, Observe(Unelected()));
        var current = new OperationView(Update, Observe(Given.Healthy()));

        Assert.False(QuorumPreconditions.StillAllowsStop(decided, current, "consul-2"));
    }

    [Fact]
    public void Earlier_evidence_does_not_cover_a_Pod_that_was_created_much_later()
    {
        List<OperationStep> steps = Run(Update, Restarted, static set =>
            set.Pending("consul-2", Given.Now.AddDays(1)) with
            {
                ObservedAt = Given.Now.AddDays(1),
            }
        ).Steps;

        Assert.DoesNotContain("consul-0", GetDeletedPods(steps));
    }

    [Fact]
    public void Pods_that_have_crashed_since_the_installation_get_the_update()
    {
        PetSetObservation set = Unelected().NeverStarts("consul-0").NeverStarts("consul-1").NeverStarts("consul-2");

        Assert.Equal(3, GetDeletedPods(Run(Update, set.NoConsul()).Steps).Length);
    }

    [Fact]
    public void Pods_that_Kubernetes_has_not_created_get_the_new_template()
    {
        PetSetObservation set = Unelected() with { Pods = [], Claims = [], Servers = [], Consul = null };

        Assert.Equal(0, Run(Update, set).Last.Shape.Partition);
    }

    [Fact]
    public void Restart_and_rollback_replace_each_Pod_too()
    {
        OperationRequest[] requests =
        [
            Restart,
            Restart with
            {
                NamedServers = ["consul-0", "consul-1", "consul-2"],
            },
            Update with
            {
                Kind = OperationKind.Undo,
            },
        ];

        Assert.All(requests, static request =>
            Assert.Equal(3, GetDeletedPods(Run(request, Unelected()).Steps).Distinct().Count())
        );
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Without_a_token_the_update_ends_when_all_Pods_are_ready(bool areReady, bool waits)
    {
        OperationObservation replaced = Run(Update, Unelected()).Last;
        PetSetObservation elected = replaced.Set with
        {
            Pods =
            [
                .. replaced.Set.Pods.Select(pod => pod with { Running = true, Ready = areReady, PhaseDetail = null }),
            ],
            Consul = Given.Healthy().Denied().Consul,
            Servers = [],
        };

        OperationDecision decision = OperationPlanner.Decide(Update, replaced with { Set = elected });

        Assert.Equal(waits ? OperationDecisionKind.Wait : OperationDecisionKind.Step, decision.Kind);
    }

    [Theory]
    [InlineData(3, true, "10.244.0.9:8300", false)]
    [InlineData(2, true, "10.244.0.9:8300", true)]
    [InlineData(3, false, "10.244.0.9:8300", true)]
    [InlineData(3, true, null, true)]
    public void Without_a_token_ready_Pods_are_enough_only_if_each_server_has_a_leader(
        int pods,
        bool isElected,
        string? leaderOfServer,
        bool waits
    )
    {
        PetSetObservation set = isElected ? Given.Healthy() : Given.Healthy().NoLeader();
        set = set with
        {
            Pods = [.. set.Pods.Take(pods)],
            Servers =
            [
                new ObservedServer
                {
                    Pod = "consul-0",
                    Peers = 3,
                    Leader = leaderOfServer,
                },
            ],
        };

        Blocker? blocker = EmptySetRules.CheckServersHaveLeader(new OperationView(Update, Observe(set)));

        Assert.Equal(waits, blocker is not null);
    }

    [Fact]
    public void Prompt_says_that_no_leader_is_needed_only_for_an_empty_set()
    {
        Assert.Single(EmptySetRules.GetFinding(new OperationView(Restart, Observe(Unelected()))).Notes);
        Assert.Empty(EmptySetRules.GetFinding(new OperationView(Restart, Observe(Given.Healthy()))).Notes);
    }

    [Fact]
    public void Running_server_is_not_replaced_as_empty_while_another_server_does_not_respond()
    {
        var view = new OperationView(Update, Observe(Unelected().Silent("consul-1")));

        Assert.NotNull(HealthPreconditions.CheckAllServersAreEmpty(view));
    }

    [Fact]
    public void Plan_names_each_Pod_and_the_reason()
    {
        ConsulPetPlan plan = OperationPreview.CreatePlan(Update, Observe(OnTwoNodes));

        Assert.Null(plan.Refusal);
        Assert.Equal(["consul-2", "consul-0", "consul-1"], plan.NewPods);
        Assert.All(plan.Steps.Where(static step => step.Server is not null), static step =>
            Assert.Contains("no server has data", $"{step}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Template_that_never_had_a_leader_is_no_target_for_a_rollback()
    {
        PetSetObservation set = Unelected().Workload(static workload => workload with { IsRolledOut = true });

        Assert.Equal(["new"], RevisionHistory.GetIncompleteAfterChange(set));
    }

    [Fact]
    public void Last_copy_is_not_deleted_with_its_Pod_because_the_other_servers_are_empty()
    {
        PetSetObservation set = Restarted
            .NeverStarts("consul-1")
            .ClaimOf("consul-1", static claim => claim with { Deleting = true });

        Assert.Empty(GetDeletedPods(Run(Update, set).Steps));
    }

    [Fact]
    public void Last_copy_is_not_deleted_with_a_Pod_that_waits_to_start()
    {
        PetSetObservation set = Restarted
            .Pending("consul-1", Later)
            .ClaimOf("consul-1", static claim => claim with { Deleting = true });

        Assert.Empty(GetDeletedPods(Run(Update with { UnhealthyFirst = true }, set).Steps));
    }

    [Fact]
    public void Crashing_Pod_is_replaced_with_its_volume_if_no_Pod_of_the_set_was_ever_ready()
    {
        PetSetObservation set = Unelected()
            .NeverStarts("consul-1")
            .ClaimOf("consul-1", static claim => claim with { Deleting = true });

        Assert.Contains("consul-1", GetDeletedPods(Run(Update, set).Steps));
    }

    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(false, 5, false)]
    [InlineData(true, 0, true)]
    [InlineData(true, 5, false)]
    public void Crashing_Pod_with_data_outside_its_claim_is_replaced_if_it_was_never_ready(
        bool hasTemporaryFolder,
        int readyUntilMinute,
        bool isReplaced
    )
    {
        PetSetObservation set = Restarted
            .RunsEmpty("consul-1", Later)
            .NeverStarts("consul-1")
            .Pod("consul-1", pod =>
                pod with
                {
                    KeepsData = hasTemporaryFolder,
                    HasTemporaryFolder = hasTemporaryFolder,
                    DataClaim = null,
                    ReadyChanged = Later.AddMinutes(readyUntilMinute),
                }
            );

        List<OperationStep> steps = Run(Update with { UnhealthyFirst = true }, set).Steps;

        Assert.Equal(isReplaced, GetDeletedPods(steps).Contains("consul-1"));
    }

    [Fact]
    public void Crashing_Pod_is_replaced_with_its_volume_if_the_operation_has_seen_the_set_empty()
    {
        List<OperationStep> steps = Run(Update, Restarted.RunsEmpty("consul-1", Later), static set =>
            set.NeverStarts("consul-1").ClaimOf("consul-1", static claim => claim with { Deleting = true })
        ).Steps;

        Assert.Contains("consul-1", GetDeletedPods(steps));
    }

    [Fact]
    public void Evidence_of_an_abandoned_operation_does_not_cover_a_crash_on_a_later_day()
    {
        List<OperationStep> steps = Run(Update, Unelected(), static set =>
            set.NeverStarts("consul-0")
                .NeverStarts("consul-1")
                .Pod("consul-0", static pod => pod with { ReadyChanged = Given.Now.AddDays(1) })
                .Pod("consul-1", static pod => pod with { ReadyChanged = Given.Now.AddDays(1) })
                .NoConsul() with
            {
                ObservedAt = Given.Now.AddDays(1),
            }
        ).Steps;

        Assert.Equal(["consul-2"], GetDeletedPods(steps));
    }

    [Theory]
    [InlineData(0, false, true)]
    [InlineData(5, false, false)]
    [InlineData(5, true, true)]
    public void Crashing_Pod_without_a_volume_is_replaced_only_on_request_if_it_was_ready(
        int readyUntilMinute,
        bool unhealthyFirst,
        bool isReplaced
    )
    {
        PetSetObservation set = EmptySets["the data is not on claims"]
            .NeverStarts("consul-1")
            .Pod("consul-1", pod => pod with { Claims = [], ReadyChanged = Later.AddMinutes(readyUntilMinute) });

        List<OperationStep> steps = Run(Update with { UnhealthyFirst = unhealthyFirst }, set).Steps;

        Assert.Equal(isReplaced, GetDeletedPods(steps).Contains("consul-1"));
    }

    [Theory]
    [InlineData("no volume", "an update can", "Update-ConsulPetSet consul")]
    [InlineData("volume", "previous template.*Rolling out a change yourself", "kubectl describe")]
    [InlineData("leader", "previous template.*Change the quota or the policy.$", "kubectl describe")]
    [InlineData("no pause", "or the Pod template.$", "kubectl describe")]
    public void Rejected_Pod_of_a_paused_rollout_does_not_get_the_corrected_template(
        string state,
        string text,
        string fix
    )
    {
        PetSetObservation set = state switch
        {
            "leader" => Given.Healthy().WithoutPod("consul-2"),
            "no volume" => Unelected() with { Pods = [], Servers = [], Consul = null, Claims = [] },
            _ => Unelected() with { Pods = [], Servers = [], Consul = null },
        };
        set = set.Workload(workload => workload with { Partition = state == "no pause" ? 0 : 99, IsRolledOut = false });

        Cause cause = set.CauseOf(
            new Evidence { Warnings = [new("consul", "FailedCreate", "error: exceeded quota")] }
        )!;

        Assert.Matches(text, cause.Text);
        Assert.StartsWith(fix, cause.Fix!.ToCommandText(set.Workload), StringComparison.Ordinal);
    }

    [Fact]
    public void Paused_workload_that_is_not_a_pet_set_is_not_told_to_run_an_update()
    {
        PetSetObservation set = Unelected() with { Pods = [], Servers = [], Consul = null, Claims = [] };
        set = set.Workload(static workload => workload with { Partition = 99, IsRolledOut = false });
        var evidence = new Evidence { Warnings = [new("consul", "FailedCreate", "error: exceeded quota")] };

        Cause cause = UnmanagedCauses.Find(new UnmanagedWorkload("StatefulSet", set), evidence)!;

        Assert.IsType<Suggestion.Show>(cause.Fix);
    }

    [Theory]
    [InlineData(false, 0, 0)]
    [InlineData(true, 0, 0)]
    [InlineData(false, 2, 99)]
    public void Pause_that_the_user_has_ended_is_not_restored(bool wasOnDelete, int partition, int restoredPartition)
    {
        PetSetObservation paused = Given
            .Healthy()
            .Workload(static workload => workload with { DeploymentTool = "Helm", Partition = 99 });
        OperationObservation edited = Change(Start(Update, Observe(paused)), set =>
            set.Workload(workload => workload with { Partition = partition })
        );
        edited = edited with { State = wasOnDelete ? edited.State!.WithOnDelete() : edited.State };
        OperationRequest forced = Update with
        {
            RunId = "later",
            Waivers = new() { ForeignChanges = true },
        };

        OperationState? state = OperationPlanner.Decide(forced, edited).Step?.State;

        Assert.Equal(restoredPartition, state?.OriginalSettings.Partition);
    }

    [Fact]
    public void Timeout_suggests_a_rollback_only_if_the_set_worked_before()
    {
        string ForSet(PetSetObservation set) =>
            $"{HarmfulChange.GetTimeoutAdvice(new OperationView(Update, Observe(set)))}";

        Assert.Matches("Undo-ConsulPetSet consul.*Get-ConsulDiagnostic consul$", ForSet(Given.Healthy()));
        Assert.DoesNotContain("Undo", ForSet(OnTwoNodes), StringComparison.Ordinal);
        Assert.DoesNotContain("Undo", ForSet(Given.Healthy().NoLeader()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul-0", false)]
    [InlineData("consul-1", true)]
    public void Server_that_crashes_can_have_data_although_another_one_is_empty(string server, bool canHaveData)
    {
        PetSetObservation set = Unelected().NeverStarts("consul-1");
        set = set with
        {
            Pods = [.. set.Pods.Select(static pod => pod with { KeepsData = false, DataClaim = null, Claims = [] })],
            Claims = [],
        };

        Assert.Equal(canHaveData, !DataEvidence.HasNoData(set, set.Pods.Single(pod => pod.Name == server)));
    }

    private static bool IsDeletion(OperationStep step) => step.Kind == OperationStepKind.DeletePod;

    private static string[] GetDeletedPods(List<OperationStep> steps) =>
        [.. steps.Where(IsDeletion).Select(static step => step.Target)];

    // Follows the planner until it writes no step. A new Pod has not started yet, and no server is elected.
    private static (List<OperationStep> Steps, OperationObservation Last) Run(
        OperationRequest request,
        PetSetObservation set,
        Func<PetSetObservation, PetSetObservation>? afterDeletion = null
    )
    {
        List<OperationStep> steps = [];
        OperationObservation observation = Observe(set) with { Autopilot = null };
        while (OperationPlanner.Decide(request, observation).Step is { } step)
        {
            steps.Add(step);
            Assert.True(steps.Count < 40, string.Join('\n', steps));
            if (step.State is { } state)
            {
                observation = After(observation, state);
            }

            if (IsDeletion(step))
            {
                observation = Change(observation, current => ReplacePod(current, step.Target));
                observation = Change(observation, afterDeletion ?? (static current => current));
            }
        }

        return (steps, observation);
    }

    private static PetSetObservation ReplacePod(PetSetObservation set, string name)
    {
        PetSetObservation later = set with { ObservedAt = set.ObservedAt.AddSeconds(10) };
        return later
            .Pending(name, later.ObservedAt)
            .Pod(name, pod =>
                pod with
                {
                    Uid = $"new {pod.Uid}",
                    Node = "worker-1",
                    PhaseDetail = null,
                    Restarts = 0,
                    Revision = set.Workload.UpdateRevision,
                }
            );
    }
}
