using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;
using static ConsulPets.Model.Tests.Observing.GivenNewSet;

namespace ConsulPets.Model.Tests.Diagnostics;

/// <summary>A change is blamed only if the set worked before it, and has not worked with it.</summary>
public sealed class BlamedChangeTests
{
    private static readonly string[] All = ["consul-0", "consul-1", "consul-2"];
    private static readonly PetSetObservation OnTwoNodes = Unelected()
        .Workload(static workload => workload with { Release = "consul", Partition = 99 })
        .Pending("consul-1", Ago(290));

    private static readonly PetSetObservation Leaderless = Given.Healthy().NoLeader().NotReadyFor(300, All);

    [Fact]
    public void Fix_of_a_set_that_never_had_a_leader_is_rolled_out()
    {
        Cause cause = OnTwoNodes.Outdated("consul-0", "consul-2").CauseOf(Changed(null, 300))!;

        Assert.Equal(new Suggestion.Update(), cause.Fix);
        Assert.DoesNotMatch("Before that|previous", cause.Text);
    }

    [Fact]
    public void Fix_that_has_not_helped_leaves_the_advice_of_the_cause()
    {
        Assert.Equal(OnTwoNodes.CauseOf()!.Text, OnTwoNodes.CauseOf(Changed(null, 300))!.Text);
    }

    [Fact]
    public void New_template_that_crashes_in_a_new_set_is_neither_rolled_back_nor_rolled_out()
    {
        PetSetObservation set = Unelected()
            .RunsEmpty("consul-1", Ago(290))
            .NeverStarts("consul-1")
            .Outdated("consul-0", "consul-2");

        Assert.IsType<Suggestion.Show>(set.CauseOf(Changed(null, 300, "kubectl"))!.Fix);
    }

    [Fact]
    public void Update_is_not_suggested_if_it_would_wait_for_a_leader()
    {
        PetSetObservation set = Leaderless.Outdated(All).Workload(static workload => workload with { Partition = 99 });

        Cause cause = set.CauseOf(Changed(null, 100))!;

        Assert.False(cause.Fix is { MakesChanges: true });
        Assert.Contains("docs/updates.md", cause.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Unfinished_update_that_would_wait_for_a_leader_is_not_continued()
    {
        OperationState state = Given.State(OperationKind.Update, new(3, 3, false, "new")) with { TemplateHash = "new" };
        PetSetObservation set = Leaderless
            .Outdated(All)
            .Workload(workload => workload with { Partition = 3, HasOperation = true, Operation = state });

        IReadOnlyList<ConsulPetSetCheck> checks = CheckInput.Of(set).Diagnosed(Changed(null, 100)).Run();

        Assert.DoesNotContain(checks, static check =>
            check.Fix?.StartsWith("Update-", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public void Change_after_the_loss_of_the_leader_is_not_blamed()
    {
        PetSetObservation set = Leaderless.Pending("consul-1", Ago(90)).Outdated("consul-0", "consul-2");

        Cause cause = set.CauseOf(Changed(null, 100, "kubectl"))!;

        Assert.DoesNotMatch("Before that|previous", cause.Text);
        Assert.IsNotType<Suggestion.Undo>(cause.Fix);
    }

    [Theory]
    [InlineData(null, 3700, false)]
    [InlineData("ConfigMap", 3700, false)]
    [InlineData("NetworkPolicy", 100, false)]
    [InlineData("NetworkPolicy", 310, true)]
    public void Lost_leader_follows_only_a_change_that_the_servers_have_not_worked_with(
        string? kind,
        int seconds,
        bool isNamed
    )
    {
        string text = Leaderless.CauseOf(Changed(kind, seconds))!.Text;

        Assert.Equal(isNamed, text.Contains("Helm", StringComparison.Ordinal));
    }

    [Fact]
    public void Template_that_all_servers_have_had_for_weeks_is_not_blamed_after_their_restart()
    {
        PetSetObservation set = All.Aggregate(Leaderless, static (changed, name) =>
                changed.RunsEmpty(name, Ago(300)).Silent(name)
            )
            .Workload(static workload => workload with { IsRolledOut = true });

        Assert.DoesNotContain("Helm", set.CauseOf(Changed(null, 2_000_000))!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Rollback_has_a_condition_if_no_server_can_show_that_it_has_worked()
    {
        PetSetObservation set = Given
            .Healthy(1)
            .Workload(static workload => workload with { Release = "consul" })
            .RunsEmpty("consul-0", Ago(290))
            .NeverStarts("consul-0")
            .NoConsul();

        Assert.StartsWith(
            "If the set worked before that change, return to the previous Helm revision",
            set.CauseOf(Changed(null, 300))!.Remedy,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void No_check_suggests_a_rollback_for_a_set_that_never_had_a_leader()
    {
        PetSetObservation set = OnTwoNodes.Outdated("consul-0", "consul-2");

        Assert.Null(PodChecks.SuggestRollback(set, set.Pods[1]));
    }

    [Fact]
    public void One_empty_server_does_not_show_that_the_crashing_ones_never_worked()
    {
        PetSetObservation set = Leaderless
            .RunsEmpty("consul-2", Ago(300))
            .NeverStarts("consul-0")
            .NeverStarts("consul-1");

        Assert.False(DataEvidence.HasNeverWorked(set.Consul(static consul => consul with { Peers = [] })));
    }

    [Fact]
    public void Replaced_Pods_without_volumes_do_not_show_that_the_set_never_worked()
    {
        PetSetObservation set = All.Aggregate(Unelected(), static (changed, name) =>
            changed.RunsEmpty(name, Ago(60)).Pod(name, static pod => pod with { KeepsData = false, Claims = [] })
        );

        Assert.False(DataEvidence.HasNeverWorked(set with { Claims = [] }));
    }

    [Fact]
    public void Template_is_named_although_the_servers_had_a_leader_with_it_for_minutes()
    {
        PetSetObservation set = All.Aggregate(Leaderless, static (changed, name) =>
            changed.Pod(name, static pod => pod with { Containers = [new("consul", false, Ago(420), 0, null, null)] })
        );

        Assert.Contains("Helm", set.CauseOf(Changed(null, 450))!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Timeout_that_already_names_the_cause_gets_its_command()
    {
        ObservedServer survivor = GivenServers.Survivor("consul-0", voters: All);
        PetSetObservation set = GivenServers.Leaderless(
            3,
            survivor,
            GivenServers.Empty("consul-1"),
            GivenServers.Empty("consul-2")
        );
        Cause cause = set.NotReadyFor(300, All).CauseOf()!;
        var timeout = new ConsulPetsException(ErrorId.WaitTimedOut, $"No progress. {cause.Detail}", "Retry.", "consul");

        ConsulPetsException error = CauseErrors.Explain(timeout, set with { Cause = cause }, "Update-ConsulPetSet", []);

        Assert.Equal(timeout.Message, error.Message);
        Assert.Contains("Repair-ConsulQuorum", error.RecommendedAction, StringComparison.Ordinal);
    }

    private static DateTimeOffset Ago(int seconds) => Given.Now.AddSeconds(-seconds);

    private static Evidence Changed(string? kind, int seconds, string manager = "helm") =>
        new() { Changes = [new ObservedChange(kind, "consul", Ago(seconds), manager) { PreviousRevision = 1 }] };
}
