using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenTrouble;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class CauseTests
{
    private const string Damaged = "==> Failed to start Raft: invalid database";

    private static readonly PetSetObservation Crashed = Given.Healthy().Crashing("consul-1");

    [Fact]
    public void Page_lists_each_cause_and_each_check() =>
        Assert.Equal(
            Enum.GetNames<CauseKind>().Concat(PetSetChecks.Names).Order(),
            File.ReadLines(Path.Combine(AppContext.BaseDirectory, "checks.md"))
                .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
                .Select(static row => row.Split('`')[1])
                .Order()
        );

    [Fact]
    public void Healthy_set_needs_no_evidence_and_has_no_cause()
    {
        Assert.False(Causes.HasSymptoms(Given.Healthy()));
        Assert.Null(Given.Healthy().CauseOf());
    }

    [Fact]
    public void Damaged_server_is_not_reset_without_a_quorum_of_the_others()
    {
        Assert.IsType<Suggestion.Reset>(Crashed.CauseOf(Log("consul-1", Damaged))!.Fix);
        Assert.IsType<Suggestion.Show>(Crashed.Unhealthy("consul-2").CauseOf(Log("consul-1", Damaged))!.Fix);
        Assert.IsType<Suggestion.Show>(Crashed.NoLeader().CauseOf(Log("consul-1", Damaged))!.Fix);
    }

    [Fact]
    public void Running_server_that_stays_leaving_is_named_with_its_repair()
    {
        PetSetObservation set = Given
            .Healthy()
            .Is("consul-2", ConsulMemberStatus.Leaving)
            .Unhealthy("consul-2")
            .NotReadyFor(80, "consul-2");

        ConsulPetSetCheck first = CheckInput.Of(set).Diagnosed().Run()[0];

        Assert.Equal(
            ("Members", "ReportedAsLeaving", "Repair-ConsulQuorum consul"),
            (first.Name, first.Cause, first.Fix)
        );
    }

    [Fact]
    public void Trouble_that_began_with_a_rollout_is_rolled_back_and_deletes_no_data() =>
        Assert.IsType<Suggestion.Undo>(Crashed.Outdated("consul-0", "consul-2").CauseOf(Log("consul-1", Damaged))!.Fix);

    [Fact]
    public void Init_container_that_fails_is_named_and_ends_no_wait()
    {
        Cause cause = Given
            .Healthy()
            .Crashing("consul-1", Container(name: "setup"))
            .CauseOf(Log("consul-1", "starting\ncannot reach Vault", "setup"))!;

        Assert.Equal(
            "The container 'setup' of consul-1 exits with code 1. Its last error is: \"cannot reach Vault\".",
            cause.Explanation
        );
        Assert.Null(cause.Occurrence);
    }

    [Theory]
    [InlineData("Liveness", 5, "[ERROR] agent: No cluster leader")]
    [InlineData("Startup", 5, "[ERROR] agent: No cluster leader")]
    [InlineData("Startup", 600, "[INFO]  agent: Gracefully shutting down agent...")]
    [InlineData("Liveness", null, "[INFO]  agent: Gracefully shutting down agent...")]
    public void Probe_that_stops_a_server_is_quoted(string probe, int? killedSecondsAgo, string line) =>
        Assert.Contains(
            $"Kubernetes stops the container because a probe fails: \"{probe} probe failed",
            Crashed.CauseOf(FailedProbe(probe, killedSecondsAgo, line))!.Detail,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("Startup", null)]
    [InlineData("Liveness", null)]
    [InlineData("Liveness", 600)]
    public void Server_that_exits_by_itself_is_explained_by_its_last_error(string probe, int? killedSecondsAgo)
    {
        const string Error = "==> failed to parse server.json: invalid config key feature_gates";

        Cause cause = Crashed.CauseOf(FailedProbe(probe, killedSecondsAgo, Error))!;

        Assert.Equal($"consul-1 exits with code 1. Its last error is: \"{Error}\".", cause.Detail);
    }

    private static Evidence FailedProbe(string probe, int? killedSecondsAgo, string lastLine)
    {
        List<ObservedWarning> events = [new("consul-1", "Unhealthy", $"{probe} probe failed: refused")];
        if (killedSecondsAgo is { } seconds)
        {
            string message = $"Container consul failed {probe.ToLowerInvariant()} probe, will be restarted";
            events.Add(new("consul-1", "Killing", message, true) { LastTime = Given.Now.AddSeconds(-seconds) });
        }

        return Log("consul-1", lastLine) with
        {
            Warnings = events,
        };
    }

    [Fact]
    public void Stop_by_the_start_guard_quotes_the_error_also_from_a_busy_log()
    {
        const string Start = "2027-01-09T18:14:43.044Z [ERROR] agent.server";
        const string Query =
            $"{Start}: Failed to confirm peer status for server (will retry).: server=consul-2 retry_interval=32s "
            + "error=\"x509: certificate is valid for server.dc1.consul, not server.dc1.corp\"";
        IEnumerable<string> laterLines = Enumerable.Repeat($"{Start}.rpc: failed to read byte", 20);
        ObservedContainer ended = Container() with { End = Container().End! with { Code = 137 } };

        Cause? cause = Given
            .Healthy()
            .Crashing("consul-1", ended)
            .Pod("consul-1", static pod => pod with { HasStartGuard = true })
            .CauseOf(Log("consul-1", string.Join('\n', laterLines.Prepend(Query))));

        Assert.Matches("start guard.*not server.dc1.corp", cause!.Detail);
    }

    [Theory]
    [InlineData(137, "Synced node info", "consul-1 was killed from outside (SIGKILL, exit code 137).")]
    [InlineData(1, "Graceful shutdown disabled. Exiting", "consul-1 was stopped from outside by a signal.")]
    [InlineData(0, "Gracefully shutting down agent...", "consul-1 was stopped from outside by a signal.")]
    public void Server_that_a_signal_ended_is_not_blamed_on_its_log(int code, string line, string detail)
    {
        ObservedContainer ended = Container() with { End = Container().End! with { Code = code } };

        Cause cause = Given
            .Healthy()
            .Crashing("consul-1", ended)
            .CauseOf(Log("consul-1", $"[ERROR] agent: Coordinate update error\n[INFO]  agent: {line}"))!;

        Assert.Equal(detail, cause.Detail);
        Assert.StartsWith("Kubernetes starts the container again", cause.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Restart_in_place_is_no_crash() =>
        Assert.Null(
            Crashed
                .Pod("consul-1", static pod =>
                    pod with
                    {
                        PhaseDetail = null,
                        LastInPlaceRestart = new("run", Given.Now, "old", null, 2),
                    }
                )
                .CauseOf()
        );

    [Theory]
    [InlineData(600, CheckResult.Warning)]
    [InlineData(7200, CheckResult.Passed)]
    public void Server_that_was_killed_and_runs_again_warns_for_an_hour(int secondsAgo, CheckResult first)
    {
        ObservedContainer container = Container(reason: "OOMKilled", secondsAgo: secondsAgo) with
        {
            Ready = true,
            RunningSince = Given.Now.AddSeconds(-secondsAgo),
        };

        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(set => set.Pod("consul-1", pod => pod with { Containers = [container] }))
            .Diagnosed();

        Assert.Equal(first, input.Run()[0].Result);
    }

    [Fact]
    public void Kill_before_a_resize_does_not_ask_for_more_memory_again()
    {
        ObservedContainer container = Container(reason: "OOMKilled", secondsAgo: 600) with
        {
            Ready = true,
            RunningSince = Given.Now.AddSeconds(-600),
        };

        Assert.Null(
            Given
                .Healthy()
                .Pod("consul-1", pod =>
                    pod with
                    {
                        Containers = [container],
                        ResourcesChanged = Given.Now.AddSeconds(-30),
                    }
                )
                .CauseOf()
        );
    }

    [Theory]
    [InlineData("3 node(s) had volume node affinity conflict.", "VolumeOnOtherNode")]
    [InlineData("1 node(s) were unschedulable, 2 node(s) had volume node affinity conflict.", "Unschedulable")]
    [InlineData(
        "1 node(s) didn't match Pod's node affinity/selector, 2 node(s) had volume node affinity conflict.",
        "Unschedulable"
    )]
    [InlineData(
        "1 node(s) had untolerated taint {maintenance: }, 2 node(s) had volume node affinity conflict.",
        "Unschedulable"
    )]
    [InlineData(
        "1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }, "
            + "2 node(s) had volume node affinity conflict.",
        "VolumeOnOtherNode"
    )]
    [InlineData("1 Insufficient memory, 2 node(s) didn't match PersistentVolume's node affinity.", "Unschedulable")]
    public void Volume_is_given_up_only_if_its_node_is_gone(string reason, string cause)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Ready = false, Running = false, Node = null, PhaseDetail = reason });

        Assert.Equal(cause, $"{set.Unhealthy("consul-1").CauseOf()?.Kind}");
    }

    [Theory]
    [InlineData("0/3 nodes are available: 3 Insufficient memory.", true)]
    [InlineData("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.", false)]
    public void Another_node_helps_only_if_the_scheduler_has_rejected_nodes(string reason, bool needsNode)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Ready = false, Running = false, Node = null, PhaseDetail = reason });

        Cause cause = set.Unhealthy("consul-1").CauseOf()!;

        Assert.Equal(needsNode, cause.Remedy.Contains("uncordon", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("manifest unknown", "^Update-ConsulPetSet consul -Image ")]
    [InlineData("401 Unauthorized", "^Get-ConsulDiagnostic consul$")]
    public void New_set_needs_another_image_only_if_the_registry_lacks_its_image(string error, string fix)
    {
        const string Image = "registry.example/consul:1.22";
        PetSetObservation set = Given
            .Healthy(1)
            .NoConsul()
            .Workload(static workload => workload with { Image = Image, Created = Given.Now.AddHours(-1) })
            .Pod("consul-0", static pod =>
                pod with
                {
                    Ready = false,
                    Running = false,
                    Image = Image,
                    Waiting = [new("consul", Image, "ImagePullBackOff", "Back-off pulling image")],
                }
            );

        Cause cause = set.CauseOf(new() { Warnings = [new("consul-0", "Failed", $"Failed to pull image: {error}")] })!;

        Assert.Matches(fix, cause.Fix!.ToCommandText(set.Workload));
    }

    [Theory]
    [InlineData("consul-2.consul", true)]
    [InlineData("provider=k8s label_selector=app=consul", false)]
    public void Isolated_server_needs_another_join_address_only_if_it_joins_one_Pod(string address, bool needsAddress)
    {
        PetSetObservation set = ConsulChecksTests.Alone(Given.Healthy(), "consul-2");
        set = set with { Servers = [.. set.Servers.Select(server => server with { JoinAddresses = [address] })] };

        string detail = MemberChecks.CheckIsolatedServers(set)!.Detail;

        Assert.Equal(needsAddress, detail.Contains("Set 'retry_join'", StringComparison.Ordinal));
    }

    [Fact]
    public void Timeout_quotes_the_scheduler_once()
    {
        const string Reason =
            "3 Insufficient memory. no new claims to deallocate, preemption: Preemption is not helpful for scheduling.";
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Ready = false, Running = false, Node = null, PhaseDetail = Reason });
        set = set.Unhealthy("consul-1");
        var timeout = new ConsulPetsException(
            ErrorId.WaitTimedOut,
            $"{PetSetHealth.DescribePodProblem(set).TrimEnd('.')}.",
            "Retry.",
            "consul"
        );

        string message = CauseErrors
            .Explain(timeout, set with { Cause = set.CauseOf() }, "Wait-ConsulPetSet", [])
            .Message;

        Assert.Equal(2, message.Split("Insufficient memory").Length);
        Assert.Contains("deallocate\".", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FailedMount", "worker-1", "PodCannotStart")]
    [InlineData("FailedScheduling", "worker-1", "NotKnown")]
    public void Event_explains_a_Pod_that_does_not_start(string reason, string node, string cause)
    {
        PetSetObservation set = Given
            .Healthy()
            .Pod("consul-1", pod => pod with { Ready = false, Running = false, Node = node });

        Assert.Equal(cause, $"{set.CauseOf(new() { Warnings = [new("consul-1", reason, "secret not found")] })?.Kind}");
    }

    [Theory]
    [InlineData(true, false, "Change")]
    [InlineData(true, true, "Change")]
    [InlineData(false, false, "Change")]
    [InlineData(false, true, "Show")]
    public void Larger_volumes_are_suggested_only_if_the_command_can_provide_them(
        bool hasLeader,
        bool cannotExpand,
        string fix
    )
    {
        var evidence = new Evidence
        {
            Disks = [new("consul-1", "/consul/data", 1 << 30, 0)],
            Limits = new(Storage: 1 << 30),
            CannotExpand = cannotExpand,
        };

        Assert.Equal(
            fix,
            (hasLeader ? Given.Healthy() : Given.Healthy().NoLeader()).CauseOf(evidence)!.Fix!.GetType().Name
        );
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(100L << 20, "Change")]
    [InlineData(600L << 20, "Update")]
    public void Cure_for_memory_depends_on_the_limit_of_the_template(long? limit, string? fix)
    {
        PetSetObservation set = Given
            .Healthy()
            .Outdated("consul-1")
            .Crashing("consul-1", Container(reason: "OOMKilled"));

        Assert.Equal(fix, set.CauseOf(new() { Limits = new(MemoryLimit: limit) })!.Fix?.GetType().Name);
    }

    [Theory]
    [InlineData(
        "2026-12-26T03:13:36.031Z [WARN]  agent: (WAN) couldn't join: error=\"Failed to join 10.0.0.1: "
            + "No installed keys could decrypt the message\""
    )]
    [InlineData(
        "2026-12-26T03:13:36.031Z [ERROR] agent.http: Request error: error=\"write /tmp/snapshot1: "
            + "no space left on device\""
    )]
    public void Error_that_stops_no_server_is_no_cause(string line) =>
        Assert.Null(Given.Healthy().NotReadyFor(10, "consul-1").CauseOf(Log("consul-1", line)));

    [Fact]
    public void Crash_ends_a_wait_only_if_it_occurs_again()
    {
        Cause first = Crashed.CauseOf()!;

        Assert.False(Crashed.CauseOf()!.HasRecurredSince(first));
        Assert.False(Given.Healthy().Crashing("consul-1", Container(secondsAgo: 9)).CauseOf()!.HasRecurredSince(first));
        Assert.False(first.HasRecurredSince(first with { Occurrence = null }));
        Assert.True(Given.Healthy().Crashing("consul-1", Container(secondsAgo: 1)).CauseOf()!.HasRecurredSince(first));
    }

    [Theory]
    [InlineData(WaitCondition.Stable, false, true)]
    [InlineData(WaitCondition.Stable, true, false)]
    [InlineData(WaitCondition.Leader, false, false)]
    public void One_broken_server_prevents_stability_unless_a_rollout_replaces_it(
        WaitCondition condition,
        bool isOutdated,
        bool prevents
    ) =>
        Assert.Equal(
            prevents,
            WaitRules.Prevents(Crashed.CauseOf()!, condition, isOutdated ? Crashed.Outdated("consul-1") : Crashed)
        );

    [Theory]
    [InlineData(20, true)]
    [InlineData(70, false)]
    public void Waiting_is_suggested_only_in_the_first_minute_without_a_leader(int seconds, bool waits)
    {
        string[] all = ["consul-0", "consul-1", "consul-2"];
        PetSetObservation set = GivenServers
            .Leaderless(3, [.. all.Select(name => GivenServers.Survivor(name, voters: all))])
            .NotReadyFor(seconds, all);

        Assert.Equal(
            waits,
            CheckInput
                .Of(set)
                .Diagnosed()
                .Run()
                .Any(static check => check.Fix?.StartsWith("Wait-", StringComparison.Ordinal) == true)
        );
        Assert.Equal(
            waits,
            ConsulPreconditions.Check(set)!.RecommendedAction.Contains("Wait-", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Waiting_is_not_suggested_for_a_paused_rollout()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set =>
                set.Outdated("consul-0", "consul-1").Workload(static workload => workload with { Partition = 2 })
            )
            .WithObservation(static set =>
                set.Pod("consul-2", static pod => pod with { Ready = false, Created = Given.Now })
            );

        Assert.DoesNotContain(input.Run(), static check =>
            check.Fix?.StartsWith("Wait-", StringComparison.Ordinal) == true
        );
    }

    [Theory]
    [InlineData("Restart-ConsulPetSet", true)]
    [InlineData("Reset-ConsulPet", false)]
    public void Refusal_names_the_cause_and_never_suggests_the_command_that_failed(string command, bool suggestsReset)
    {
        PetSetObservation set = Crashed with { Cause = Crashed.CauseOf(Log("consul-1", Damaged)) };
        PlanRefusal refusal = ConsulPreconditions.RefuseQuorumLoss("Restarting 'consul-0'", set.Consul!.Quorum);

        ConsulPetsException error = CauseErrors.Explain(
            new(refusal.ErrorId, refusal.Message, refusal.Advice, "consul"),
            set,
            command,
            ["Name"]
        );

        Assert.Equal((refusal.ErrorId, $"{refusal.Message} {set.Cause!.Detail}"), (error.ErrorId, error.Message));
        Assert.Equal(
            suggestsReset,
            error.RecommendedAction.Contains("run: Reset-ConsulPet consul-1", StringComparison.Ordinal)
        );
        Assert.DoesNotContain("Wait", error.RecommendedAction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a:7 b:8 x:30", "x:7 y:9", true)]
    [InlineData("a:7 b:8 x:30", "a:7 b:8 x:30", false)]
    [InlineData("b:8 x:30 a:50", "a:7 b:8 x:30", false)] // a has just left and joined again
    [InlineData("a:7 b:8", "", false)] // ACLs hide the entries
    public void Clusters_have_merged_only_if_each_lacks_the_oldest_entry_of_the_other(
        string own,
        string other,
        bool isMerged
    )
    {
        static CatalogCopy Copy(string set, string entries) =>
            new(
                set,
                [
                    .. entries
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(static entry => new Registration(entry[..1], long.Parse(entry[2..], null))),
                ]
            );

        Assert.Equal(
            isMerged,
            MergedClusters.FindCause(Given.StatefulSet(), [Copy("default/consul", own), Copy("two/staging", other)])
                is not null
        );
    }
}
