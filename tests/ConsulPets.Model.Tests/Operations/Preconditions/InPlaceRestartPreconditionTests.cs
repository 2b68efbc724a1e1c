using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

public sealed class InPlaceRestartPreconditionTests
{
    private const string Server = "consul-2";
    private static readonly ObservedReads Answered = new(ReadResult.Answered);
    private static readonly ObservedReads Silent = new(ReadResult.NoResponse);
    private static readonly PetSetObservation Restarted = FirstUpdated.Restarted(Server);

    [Fact]
    public void Server_is_starting_while_its_new_container_does_not_respond()
    {
        Assert.Equal(Server, Find(Restarted, Silent));
        Assert.Null(Find(Restarted, Answered));
        Assert.Null(Find(FirstUpdated.Signaled(Server), Silent));
        Assert.Null(Find(FirstUpdated.Restarted(Server, secondsAgo: 600), Silent));

        static string? Find(PetSetObservation set, ObservedReads reads) =>
            InPlaceRestartPrecondition.FindStartingPod(set.View().Reading(Server, reads).Observation)?.Name;
    }

    [Fact]
    public void Server_is_about_to_return_just_after_its_signal_or_while_it_runs_outside_its_Service()
    {
        PetSetObservation later = FirstUpdated.Restarted(Server, secondsAgo: 30);

        Assert.True(IsAboutToReturn(Restarted));
        Assert.True(IsAboutToReturn(later.Unready(Server)));
        Assert.True(IsAboutToReturn(later.Pod(Server, static pod => pod with { IsOutsideService = true })));
        Assert.False(IsAboutToReturn(later));
        Assert.False(IsAboutToReturn(later.Stopped(Server)));
        Assert.False(IsAboutToReturn(FirstUpdated.Unready(Server)));

        static bool IsAboutToReturn(PetSetObservation set) =>
            InPlaceRestartPrecondition.IsServerAboutToReturn(Given.Observation(set));
    }

    [Fact]
    public void Kubelet_is_reminded_of_the_probe_only_for_a_server_that_has_just_caught_up()
    {
        PetSetObservation updated = Restarted.Reloaded(Server);
        PetSetObservation unready = updated.Unready(Server);

        Assert.Equal(Server, Find(unready.View().CaughtUp(Server)));
        Assert.Null(Find(unready.View()));
        Assert.Null(Find(updated.View().CaughtUp(Server)));
        Assert.Null(Find(unready.Signaled(Server, 30).View().CaughtUp(Server)));

        static string? Find(OperationView view) => InPlaceRestartPrecondition.FindUnprobedPod(view.Observation)?.Name;
    }

    [Fact]
    public void Server_is_verified_if_its_new_container_answers_and_has_caught_up()
    {
        Assert.True(IsVerified(Restarted.View().Reading(Server, Answered).CaughtUp(Server)));
        Assert.False(IsVerified(Restarted.View().Reading(Server, Answered)));
        Assert.False(IsVerified(Restarted.View().Reading(Server, Silent).CaughtUp(Server)));
        Assert.False(IsVerified(FirstUpdated.Signaled(Server).View().Reading(Server, Answered).CaughtUp(Server)));
    }

    [Fact]
    public void Server_that_can_drop_writes_is_verified_only_by_a_comparison()
    {
        OperationView view = Restarted.View().Reading(Server, Answered).CaughtUp(Server);

        Assert.True(IsVerified(view.Compared(Lacking())));
        Assert.False(IsVerified(view.Compared(Lacking(Server))));
        Assert.False(IsVerified(view.Compared(new DataComparison())));
    }

    [Fact]
    public void Restart_in_another_set_of_the_cluster_fails_the_precondition()
    {
        ObservedPod pod = Restarted.Pods[2] with { Name = "green-0" };
        PetSetObservation set = Given.Healthy() with { Neighbors = [new(Given.StatefulSet(1), [pod])] };

        AssertWaits("^green-0 is restarting", InPlaceRestartPrecondition.Check(set.View(), null));
    }

    [Fact]
    public void Container_that_has_ended_is_left_to_the_other_preconditions_after_ten_seconds() =>
        Assert.Null(InPlaceRestartPrecondition.Check(FirstUpdated.Signaled(Server, 30).Stopped(Server).View(), null));

    [Fact]
    public void Probe_of_a_server_is_not_awaited_after_the_probe_of_an_earlier_one_has_passed()
    {
        PetSetObservation set = Given.Healthy().Outdated("consul-0").Restarted(Server).Unready("consul-1");
        PetSetObservation restarted = set.Restarted("consul-1");

        Assert.Equal("consul-1", Find(restarted.View().CaughtUp("consul-1", Server)));
        Assert.Null(
            HealthPreconditions.CheckPodsAreReady(
                new(restarted.View().CaughtUp("consul-1"), ServerChange.Replace, null)
            )
        );
        Assert.Null(Find(restarted.View()));
        Assert.Null(Find(restarted.Unready(Server).View().CaughtUp("consul-1", Server)));
        Assert.Null(Find(restarted.Stopped("consul-1").View().CaughtUp("consul-1")));
        Assert.Null(Find(set.View().CaughtUp("consul-1")));

        static string? Find(OperationView view) => InPlaceRestartPrecondition.FindPodAwaitingProbe(view)?.Name;
    }

    [Fact]
    public void Voter_that_has_restarted_once_is_stable_when_it_has_caught_up()
    {
        PetSetObservation set = StableSince(Restarted, Server, Given.Now);

        Assert.True(IsStable(set.View().CaughtUp(Server), Server));
        Assert.False(IsStable(set.View(), Server));
        Assert.False(
            IsStable(set.Pod(Server, static pod => pod with { Restarts = 2 }).View().CaughtUp(Server), Server)
        );
        Assert.False(IsStable(set.View().CaughtUp(Server), "unknown"));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    [InlineData(null, false)]
    public void Other_voter_is_stable_if_it_has_been_healthy_since_the_election(int? secondsLater, bool isStable)
    {
        DateTimeOffset election = Given.Now.AddSeconds(-6);
        DateTimeOffset? since = secondsLater is { } seconds ? election.AddSeconds(seconds) : null;
        PetSetObservation set = StableSince(StableSince(Restarted, "consul-0", election), "consul-1", since);

        Assert.Equal(isStable, IsStable(set.View().CaughtUp("consul-1"), "consul-1"));
    }

    [Fact]
    public void No_voter_is_stable_early_without_a_recent_restart() =>
        Assert.False(IsStable(FirstUpdated.Restarted(Server, secondsAgo: 600).View().CaughtUp(Server), Server));

    [Fact]
    public void Server_whose_Pod_is_new_has_not_caught_up()
    {
        ObservedServer server = GivenServers.Survivor("consul-0", voters: "consul-0") with { Leader = "leader" };
        PetSetObservation set = Given.Healthy(1).Consul(static consul => consul with { LeaderAddress = "leader" }) with
        {
            Servers = [server],
        };

        Assert.Equal(["consul-0"], InPlaceRestartPrecondition.FindCaughtUpServers(set, set));
        Assert.Empty(
            InPlaceRestartPrecondition.FindCaughtUpServers(
                set.Pod("consul-0", static pod => pod with { Uid = "old" }),
                set
            )
        );
    }

    private static bool IsVerified(OperationView view) => InPlaceRestartPrecondition.IsVerified(view, view.Pod(Server));

    private static bool IsStable(OperationView view, string server) =>
        InPlaceRestartPrecondition.IsStable(view, Given.Id(server));
}
