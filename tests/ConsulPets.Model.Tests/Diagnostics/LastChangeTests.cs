using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Diagnostics.GivenTrouble;

namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class LastChangeTests
{
    // consul-2 got a new Pod five minutes ago, and crashes since.
    private static readonly PetSetObservation Crashed = Given
        .Healthy()
        .Workload(static workload => workload with { Release = "consul" })
        .Crashing("consul-2")
        .Pod("consul-2", static pod => pod with { Created = Ago(300), ReadyChanged = Ago(300) });

    private static readonly PetSetObservation InRollout = Crashed.Outdated("consul-0", "consul-1");

    [Fact]
    public void Template_from_kubectl_is_rolled_back()
    {
        Cause cause = InRollout.CauseOf(
            Changes(new ObservedChange(null, "consul", Ago(301), "kubectl-edit") { Differences = ["image a -> b"] })
        )!;

        Assert.Equal("Before that, kubectl changed the Pod template 5 minutes ago: image a -> b.", cause.Facts[^1]);
        Assert.IsType<Suggestion.Undo>(cause.Fix);
    }

    [Fact]
    public void Running_server_must_not_restart_with_bad_files_also_while_it_is_unhealthy()
    {
        Evidence evidence = Changes(new ObservedChange("ConfigMap", "settings", Ago(302), "helm"));

        Assert.Contains(
            "do not restart consul-0, consul-1.",
            InRollout.Unhealthy("consul-1").CauseOf(evidence)!.Remedy,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Value_from_Helm_goes_back_to_Helm_and_no_check_suggests_a_rollback_of_the_set()
    {
        Evidence evidence = Changes(
            new(null, "consul", Ago(301), "helm") { PreviousRevision = 4 },
            new("ConfigMap", "settings", Ago(302), "helm")
        );

        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput
            .Of(InRollout)
            .Unfinished(OperationKind.Update, 3, 3)
            .Diagnosed(evidence)
            .Run();

        Assert.Matches(
            "Helm changed .* Return to the previous Helm revision.* do not restart consul-0, consul-1",
            checks[0].Detail
        );
        Assert.Equal("Undo-ConsulRelease consul", checks[0].Fix);
        Assert.DoesNotContain(checks, static check =>
            check.Fix?.Contains("-ConsulPetSet", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void Rollout_of_a_release_goes_back_to_Helm_if_its_author_is_unknown() =>
        Assert.Equal(new Suggestion.UndoRelease("consul"), InRollout.CauseOf()!.Fix);

    [Theory]
    [InlineData("helm")]
    [InlineData("argocd-controller")]
    public void Update_is_not_suggested_for_running_servers_without_a_leader(string manager)
    {
        PetSetObservation set = Given.Healthy().NoLeader().NotReadyFor(300, "consul-0", "consul-1", "consul-2");
        set = set with
        {
            Pods =
            [
                .. set.Pods.Select(static pod =>
                    pod with
                    {
                        Containers = [new("consul", false, Ago(300), 0, null, null)],
                    }
                ),
            ],
        };

        Cause cause = set.CauseOf(Changes(new ObservedChange("ConfigMap", "settings", Ago(302), manager)))!;

        Assert.Contains("'A set without a leader'", cause.Remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("-UnhealthyFirst", cause.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void File_that_changed_with_the_template_is_not_rolled_back()
    {
        Cause cause = InRollout.CauseOf(
            Changes(new(null, "consul", Ago(301), "kubectl"), new("Secret", "keys", Ago(302), "kubectl"))
        )!;

        Assert.StartsWith(
            "Correct or revert the change of the Pod template and the Secret 'keys'",
            cause.Remedy,
            StringComparison.Ordinal
        );
        Assert.IsType<Suggestion.Show>(cause.Fix);
    }

    [Fact]
    public void File_that_changed_long_before_the_template_does_not_prevent_the_rollback() =>
        Assert.IsType<Suggestion.Undo>(
            InRollout
                .CauseOf(
                    Changes(new(null, "consul", Ago(301), "consulpets"), new("Secret", "keys", Ago(900), "vault"))
                )!
                .Fix
        );

    [Fact]
    public void File_with_which_another_server_works_is_not_blamed()
    {
        PetSetObservation set = Crashed.Pod("consul-0", static pod =>
            pod with
            {
                Containers = [new("consul", true, Ago(400), 0, null, null)],
            }
        );

        Assert.Empty(set.CauseOf(Changes(new ObservedChange("ConfigMap", "settings", Ago(500), "kubectl")))!.Facts);
    }

    [Theory]
    [InlineData(20, "Restart")]
    [InlineData(200, "Show")]
    public void Corrected_file_gets_a_restart_until_the_server_has_failed_with_it_too(int seconds, string fix) =>
        Assert.Equal(
            fix,
            Crashed
                .CauseOf(Changes(new ObservedChange("ConfigMap", "settings", Ago(seconds), "kubectl")))!
                .Fix!.GetType()
                .Name
        );

    [Fact]
    public void Server_that_crashes_on_an_older_revision_is_updated_first() =>
        Assert.Equal(new Suggestion.Update(UnhealthyFirst: true), Crashed.Outdated("consul-2").CauseOf()!.Fix);

    [Fact]
    public void Template_that_crashes_another_server_does_not_spread() =>
        Assert.IsNotType<Suggestion.Update>(
            Crashed.Crashing("consul-0", Container(name: "setup")).Outdated("consul-0").CauseOf()!.Fix
        );

    [Theory]
    [InlineData(5L, "Undo-ConsulPetSet consul -ToRevision 5")]
    [InlineData(null, "Get-ConsulDiagnostic")]
    public void Template_that_all_servers_have_is_rolled_back_only_once(long? earlier, string fix)
    {
        PetSetObservation set = Crashed.Crashing("consul-0").Crashing("consul-1").NoConsul();

        Cause cause = set.CauseOf(
            Changes(new ObservedChange(null, "consul", Ago(301), "kubectl") { PreviousRevision = earlier })
        )!;

        Assert.StartsWith(fix, cause.Fix!.ToCommandText(set.Workload), StringComparison.Ordinal);
    }

    [Fact]
    public void Crash_that_shows_no_damage_does_not_suggest_a_reset() =>
        Assert.Equal(
            "Get-ConsulDiagnostic consul",
            $"{Crashed.CauseOf(new() { Start = new() })!.Fix!.ToCommand("consul")}"
        );

    [Theory]
    [InlineData(900, false)]
    [InlineData(100, true)]
    public void Waiting_template_is_rolled_out_only_if_it_answers_the_trouble(int seconds, bool updates) =>
        Assert.Equal(
            updates,
            InRollout
                .Outdated("consul-2")
                .CauseOf(Changes(new ObservedChange(null, "consul", Ago(seconds), "helm")))!
                .Fix is Suggestion.Update
        );

    [Theory]
    [InlineData(null, true)]
    [InlineData("/consul/data", false)]
    public void Pods_without_a_leader_are_deleted_only_if_their_data_stays(string? temporary, bool deletes)
    {
        PetSetObservation set = Given.Healthy().NoLeader().NotReadyFor(300, "consul-0", "consul-1", "consul-2");
        Evidence evidence = Changes(new ObservedChange("Secret", "keys", Ago(20), "kubectl")) with
        {
            Start = new() { TemporaryData = temporary },
        };

        Assert.Equal(deletes, set.CauseOf(evidence)!.Fix is Suggestion.DeletePods);
    }

    [Theory]
    [InlineData("Service", 600, ConsulMemberStatus.Alive, false)]
    [InlineData("Service", 600, ConsulMemberStatus.Failed, true)]
    [InlineData("NetworkPolicy", 600, ConsulMemberStatus.Alive, true)]
    [InlineData("NetworkPolicy", 50_000, ConsulMemberStatus.Alive, false)]
    public void Change_of_the_network_is_named_only_if_it_can_explain_the_trouble(
        string kind,
        int seconds,
        ConsulMemberStatus status,
        bool isNamed
    )
    {
        PetSetObservation set = Given
            .Healthy()
            .NotReadyFor(90, "consul-1")
            .Pod("consul-1", static pod =>
                pod with
                {
                    Containers = [new("consul", false, Ago(100_000), 0, null, null)],
                }
            )
            .Unhealthy("consul-1")
            .Is("consul-1", status);

        Cause cause = set.CauseOf(Changes(new ObservedChange(kind, "consul", Ago(seconds), "helm")))!;

        Assert.Equal(isNamed, cause.Text.Contains("Helm", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(302)]
    [InlineData(20)]
    public void File_neither_explains_nor_corrects_a_Pod_that_no_node_accepts(int seconds)
    {
        PetSetObservation set = InRollout.Pod("consul-2", static pod =>
            pod with
            {
                Node = null,
                Restarts = 0,
                Containers = [],
                PhaseDetail = "Insufficient cpu",
            }
        );

        Cause cause = set.CauseOf(
            Changes(new(null, "consul", Ago(301), "kubectl"), new("ConfigMap", "settings", Ago(seconds), "kubectl"))
        )!;

        Assert.DoesNotContain("ConfigMap", cause.Text, StringComparison.Ordinal);
        Assert.IsType<Suggestion.Undo>(cause.Fix);
    }

    private static DateTimeOffset Ago(int seconds) => Given.Now.AddSeconds(-seconds);

    private static Evidence Changes(params ObservedChange[] changes) => new() { Changes = changes };
}
