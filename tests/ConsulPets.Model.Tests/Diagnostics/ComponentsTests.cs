using ConsulPets.Diagnostics;
using ConsulPets.Mesh;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class ComponentsTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly PodState Working = Pod(isReady: true);
    private static readonly PodState Broken = Pod(isReady: false);
    private static readonly MemoryKill Kill = new("main", 14 << 20, IsCurrent: true);

    [Theory]
    [InlineData(119, true, CheckResult.Skipped)]
    [InlineData(120, false, CheckResult.Warning)]
    [InlineData(120, true, CheckResult.Failed)]
    public void Component_is_down_after_two_minutes(int seconds, bool isDeep, CheckResult expected) =>
        Assert.Equal(expected, Evaluate(isDeep, null, Injector(Pod(isReady: false, seconds))).Result);

    [Fact]
    public void New_Pod_does_not_hide_an_old_outage() =>
        AssertDeep("^Failed .*0 of 2 Pods", Injector(Broken, Pod(isReady: false, seconds: 5)));

    [Fact]
    public void Lasting_fault_of_one_Pod_is_a_warning()
    {
        AssertDeep("^Warning .*1 of 2 Pods", Injector(Working, Broken));
        AssertDeep("^Warning .*1 of 2 Pods", Agents(Working, Broken with { IsUnschedulable = true }));
        AssertDeep("^Warning .*not a member", Agents(Working, Working with { IsLostAgent = true }));
    }

    [Fact]
    public void Rollout_drain_and_lost_node_warn_nobody()
    {
        AssertDeep(
            "^Passed These work: injector. These have a Pod that is not ready yet",
            Injector(Working, Pod(isReady: false, seconds: 5))
        );
        AssertDeep(
            "^Passed These work: injector. These have a Pod that is not ready yet",
            Injector(Working, Broken with { IsUnschedulable = true })
        );
        AssertDeep("^Passed .*not ready yet", Agents(Working, Broken with { IsOnUnreadyNode = true }));
        AssertDeep("^Passed", Agents(Working, Pod(isReady: false, seconds: 300) with { HasStarted = false }));
        AssertDeep("^Skipped .*check again", Injector(Broken with { DeletionDeadline = Now }, Pod(isReady: false, 5)));
        AssertDeep("^Skipped .*check again", Injector() with { Replicas = 1 });
    }

    [Fact]
    public void Log_does_not_explain_a_readiness_gate()
    {
        PodState gated = Broken with { UnreadyReason = "its readiness gate 'lb' is not satisfied" };
        var complaint = new Complaint(new LogLine(ConsulLogLevel.Error, "no license"), 1);
        ObservedComponent injector = Injector(Working, gated) with { Explanation = new(gated, [], [complaint]) };

        CheckVerdict verdict = Evaluate(isDeep: false, null, injector);

        Assert.EndsWith("its readiness gate 'lb' is not satisfied.", verdict.Detail, StringComparison.Ordinal);
        Assert.Empty(verdict.Logs);
    }

    [Fact]
    public void Excuse_ends()
    {
        PodState waiting = Pod(isReady: false, seconds: 1800);

        AssertDeep("^Warning .*1 of 2 Pods", Injector(Working, waiting with { IsUnschedulable = true }));
        AssertDeep("^Warning .*1 of 2 Pods", Injector(Working, waiting with { IsOnUnreadyNode = true }));
        AssertDeep("^Warning .*1 of 2 Pods", Injector(Working, Broken with { HasStarted = false }));
    }

    [Fact]
    public void Pod_that_its_DaemonSet_no_longer_wants_on_a_stopped_node_is_no_fault()
    {
        PodState stopped = Pod(isReady: false, seconds: 100_000) with { IsOnUnreadyNode = true };

        AssertDeep("^Passed", Agents(Working, stopped) with { Replicas = 1 });
        AssertDeep("^Passed", Agents(Working, stopped) with { Replicas = null });
    }

    [Theory]
    [InlineData(119, "^Passed", "^Skipped")]
    [InlineData(120, "^Warning .*1 of 2 Pods working. Kubernetes has not created", "^Failed .*0 of 2 Pods")]
    public void Missing_Pod_counts_two_minutes_after_the_last_change(int seconds, string withOnePod, string withNone)
    {
        ObservedComponent injector = Injector() with { Replicas = 2, LastChange = Now.AddSeconds(-seconds) };

        AssertDeep(withOnePod, injector with { Pods = [Working] });
        AssertDeep(withNone, injector);
    }

    [Theory]
    [InlineData(-600, "^Passed")]
    [InlineData(120, "^Warning .*is being deleted, and has no replacement")]
    public void Pod_that_does_not_end_counts_after_its_own_grace_period(int secondsOverdue, string expected)
    {
        PodState deleted = Working with { DeletionDeadline = Now.AddSeconds(-secondsOverdue) };

        AssertDeep(expected, Agents(Working, deleted) with { Replicas = 2, LastChange = Now.AddHours(-1) });
    }

    [Fact]
    public void Agent_whose_node_returns_no_log_can_be_on_a_stopped_node()
    {
        PodState lost = Working with { IsLostAgent = true };

        AssertDeep(
            "^Skipped .*not a member.*Not checked: whether its node has stopped",
            Agents(Working, lost) with
            {
                Explanation = new(lost, [], []) { IsLogUnreachable = true },
            }
        );
    }

    [Fact]
    public void Pod_that_cannot_end_does_not_hide_a_failed_dry_run() =>
        Assert.Equal(
            CheckResult.Failed,
            Evaluate(
                isDeep: true,
                new("demo", false, "x509"),
                Injector(Working, Broken with { DeletionDeadline = Now })
            ).Result
        );

    [Fact]
    public void Scale_to_zero_old_Job_and_one_application_are_notes()
    {
        AssertDeep("^Passed .*scaled to zero", Injector() with { Replicas = 0 });
        AssertDeep("^Skipped .*no Pod waits", Job(Broken with { HasEnded = true }), Injector(Working));

        PodState application = Broken with { Purpose = AgentPodPurpose.Application };
        AssertDeep("^Passed .*Test-ConsulService", Shop(Working, application));
        AssertDeep("^Passed", Shop(application with { HasApplicationFault = true }));
    }

    [Fact]
    public void Component_that_its_manifest_has_not_stopped_is_a_warning() =>
        AssertDeep(
            "^Warning .*sync is scaled to zero",
            Component("sync", ObservedComponent.Sync) with
            {
                Replicas = 0,
                IsStoppedByAccident = true,
            }
        );

    [Fact]
    public void Container_that_keeps_exiting_is_a_fault_between_two_exits_and_during_a_rollout()
    {
        var crash = new ContainerCrash("main", Code: 1, Exits: 2, IsRepeated: true);
        PodState application = Working with { Purpose = AgentPodPurpose.Application, Crash = crash };

        AssertDeep("^Warning .*keeps exiting", Injector(Working with { Crash = crash }));
        AssertDeep("^Warning ", Injector(Working, Pod(isReady: false, seconds: 5) with { Crash = crash }));
        AssertDeep(
            "^Skipped .*only if it repeats",
            Injector(Working with { Crash = crash with { IsRepeated = false } })
        );
        AssertDeep("^Passed .*Test-ConsulService", Shop(application));
    }

    [Fact]
    public void Killed_container_gets_no_grace_period_and_names_its_value()
    {
        const string Advice = "14Mi.*'connectInject.resources.limits.memory'";
        PodState killed = Pod(isReady: false, seconds: 5) with { Kill = Kill, Problem = $"it {Kill}" };

        AssertDeep($"^Failed .*{Advice}", Injector(killed));
        AssertDeep($"^Warning .*{Advice}", Injector(Working with { Kill = Kill with { IsCurrent = false } }));
    }

    [Fact]
    public void First_broken_dependency_is_explained_and_the_others_are_named()
    {
        ObservedComponent gateway = Component("gateway", "mesh-gateway", Broken);

        AssertDeep("^Failed The Deployment demo/injector .*Also broken: gateway.$", gateway, Injector(Broken));
        AssertDeep("^Failed The Job .* gateway, injector cannot log in", gateway, Injector(Broken), Job(Working));
    }

    [Fact]
    public void ACL_Job_is_not_blamed_for_another_cause()
    {
        const string Expected = "^Failed The Deployment demo/injector";

        AssertDeep(Expected, Injector(Broken with { Kill = Kill }), Job(Working));
        AssertDeep(Expected, Injector(Broken with { HasStarted = false }), Job(Working));
        AssertDeep(Expected, Injector(Broken), Job(Pod(isReady: true, seconds: 5)));
        AssertDeep(Expected, Injector(Broken), Job(Pod(isReady: false, seconds: 9000) with { HasEnded = true }));
    }

    [Theory]
    [InlineData(600, "^Warning The Job")]
    [InlineData(200_000, "^Warning The DaemonSet")]
    public void ACL_Job_explains_one_agent_of_many_only_if_the_Job_is_as_old(int seconds, string expected) =>
        AssertDeep(expected, Agents(Working, Pod(isReady: false, seconds)), Job(Pod(isReady: true, seconds: 590)));

    [Fact]
    public void Gateway_needs_its_namespace_in_the_list_of_the_injector() =>
        AssertDeep(
            "^Failed .*'connectInject.k8sAllowNamespaces' lacks 'demo'",
            Component("gateway", "mesh-gateway", Broken),
            Injector(Working) with
            {
                InjectorSettings = new(["shop"], [], CreatesNamespaces: false),
            }
        );

    [Fact]
    public void Rejected_Pods_are_quoted()
    {
        var failure = new CreationFailure(Injector().Id, "exceeded quota", Now.AddHours(-1));

        AssertDeep("^Failed .*exceeded quota", Injector() with { Replicas = 1, CreationFailure = failure });
        AssertDeep("^Warning .*exceeded quota", Agents(Working) with { Replicas = 2, CreationFailure = failure });
    }

    [Theory]
    [InlineData(null, false, CheckResult.Passed)]
    [InlineData(null, true, CheckResult.Failed)]
    [InlineData("connection refused", false, CheckResult.Warning)]
    public void Dry_run_decides_about_an_injector_without_replicas(string? error, bool isDeep, CheckResult expected) =>
        Assert.Equal(expected, Evaluate(isDeep, new("demo", false, error), Injector() with { Replicas = 0 }).Result);

    [Theory]
    [InlineData(5, CheckResult.Skipped)]
    [InlineData(600, CheckResult.Failed)]
    public void Failed_dry_run_counts_after_the_start_of_the_injector(int seconds, CheckResult expected) =>
        Assert.Equal(
            expected,
            Evaluate(isDeep: true, new("demo", false, "x509"), Injector(Pod(isReady: true, seconds))).Result
        );

    [Theory]
    [InlineData("other", true, true, "'connectInject.k8sAllowNamespaces' lacks 'shop'")]
    [InlineData("*", false, true, "'connectInject.namespaceSelector' does not select 'shop'")]
    [InlineData("*", true, true, "cannot call the injector")]
    [InlineData("shop", true, false, "^All settings select it now.$")]
    public void Missing_sidecar_has_one_reason(string allowed, bool isSelected, bool ignoresFailures, string expected)
    {
        var settings = new InjectorSettings([allowed], [], CreatesNamespaces: false);
        var webhook = new WebhookMatch(isSelected, SelectsPod: true, ignoresFailures);

        Assert.Matches(expected, new InjectionScope("shop", settings, webhook).ExplainMissingSidecar());
        Assert.DoesNotMatch("^All", new InjectionScope("shop", settings, null).ExplainMissingSidecar());
    }

    [Fact]
    public void Missing_permission_is_skipped()
    {
        var components = new ObservedComponents([Injector(Working)])
        {
            ListFailure = new(ErrorId.KubernetesForbidden, "Forbidden.", string.Empty),
        };

        Assert.Equal(CheckResult.Skipped, ComponentsCheck.Evaluate(components, Now, isDeep: true).Result);
    }

    private static PodState Pod(bool isReady, int seconds = 600) =>
        new("demo", "a", "uid", "main")
        {
            IsReady = isReady,
            HasStarted = true,
            Since = Now.AddSeconds(-seconds),
            Created = Now.AddSeconds(-seconds),
        };

    private static ObservedComponent Component(string name, string role, params PodState[] pods) =>
        new(new("Deployment", "demo", name), role, pods);

    private static ObservedComponent Injector(params PodState[] pods) =>
        Component("injector", ObservedComponent.Injector, pods);

    private static ObservedComponent Agents(params PodState[] pods) => WithAgents("DaemonSet", "agents", pods);

    private static ObservedComponent Shop(params PodState[] pods) => WithAgents("Deployment", "shop", pods);

    private static ObservedComponent WithAgents(string kind, string name, params PodState[] pods)
    {
        var id = new WorkloadId(kind, "demo", name);
        return new(id, ObservedComponent.Client, [.. pods.Select(pod => pod with { Owner = id })]);
    }

    private static ObservedComponent Job(PodState attempt) =>
        new(new("Job", "demo", "init"), ObservedComponent.AclJob, [attempt]);

    private static void AssertDeep(string pattern, params ObservedComponent[] components)
    {
        CheckVerdict verdict = Evaluate(isDeep: true, null, components);

        Assert.Matches(pattern, $"{verdict.Result} {verdict.Detail}");
        Finding.AssertShort(verdict.Detail);
    }

    private static CheckVerdict Evaluate(bool isDeep, InjectionResult? injection, params ObservedComponent[] items)
    {
        var components = new ObservedComponents(items)
        {
            Injection = injection is null ? new(ObservedFailure.NotApplicable) : new(injection),
        };
        return ComponentsCheck.Evaluate(components, Now, isDeep);
    }
}
