using ConsulPets.Model.Tests.Observing;
using ConsulPets.Operations;
using static ConsulPets.Model.Tests.Operations.GivenRollout;

namespace ConsulPets.Model.Tests.Operations;

public sealed class ServingPreconditionTests
{
    private const string Server = "consul-2";
    private static readonly ObservedReads Failing = new(ReadResult.Failed, "error")
    {
        Duration = TimeSpan.FromMinutes(1),
    };

    [Fact]
    public void Servers_must_serve_as_before_after_each_change_of_their_Pods_except_a_protection()
    {
        Assert.Equal(
            [OperationKind.Restart, OperationKind.Reset, OperationKind.Update, OperationKind.Undo],
            Enum.GetValues<OperationKind>().Where(static kind => ServingPrecondition.IsNeeded(Given.Request(kind)))
        );
        Assert.False(ServingPrecondition.IsNeeded(Update with { Purpose = RunPurpose.Protection }));
    }

    [Fact]
    public void Failing_reads_count_only_after_the_server_is_back()
    {
        OperationView unready = Started(FirstUpdated.Unready(Server)).Reading(Server, Failing);

        Assert.Null(ServingPrecondition.Check(unready));
        AssertRefuses(ErrorId.ServerNotServing, ServingPrecondition.Check(unready.CaughtUp(Server)));
    }

    [Fact]
    public void Only_the_leader_can_excuse_the_failing_reads_of_a_changed_server()
    {
        OperationView view = Started(FirstUpdated).Reading(Server, Failing);

        Assert.Null(ServingPrecondition.Check(view.Reading("consul-0", Failing)));
        AssertRefuses(ErrorId.ServerNotServing, ServingPrecondition.Check(view.Reading("consul-1", Failing)));
    }

    [Fact]
    public void Endpoint_that_only_another_server_has_blocked_before_stops_the_rollout()
    {
        var before = new Dictionary<string, IReadOnlyList<string>> { ["consul-1"] = ["/v1/kv"], [Server] = [] };
        var blocked = new ObservedReads(ReadResult.Answered) { BlockedEndpoints = ["/v1/kv"] };

        AssertRefuses(ErrorId.ServerNotServing, Check(FirstUpdated));
        AssertWaits("has not restarted yet", Check(FirstUpdated.Signaled(Server)));

        Blocker? Check(PetSetObservation set) =>
            ServingPrecondition.Check(
                Started(set).Stored(state => state with { BlockedEndpoints = before }).Reading(Server, blocked)
            );
    }

    [Fact]
    public void Blocked_endpoint_is_accepted_if_nothing_shows_the_earlier_state()
    {
        var blocked = new ObservedReads(ReadResult.Answered) { BlockedEndpoints = ["/v1/kv"] };

        Assert.Null(ServingPrecondition.Check(Started(FirstUpdated).Reading(Server, blocked)));
    }

    [Theory]
    [InlineData(OperationKind.Restart, "^Correct the configuration files.*To find the cause")]
    [InlineData(OperationKind.Update, "^If you intend this, add -Force.*Undo-ConsulPetSet")]
    internal void Advice_depends_on_whether_the_operation_changes_the_template(OperationKind kind, string expected)
    {
        OperationView view = FirstUpdated.View(kind == OperationKind.Update ? Update : Given.Request(kind));

        Blocker blocker = ServingFailure.StopRollout(view, view.Pod(Server), "a limit");

        Assert.Matches(expected, AssertRefuses(ErrorId.ServerNotServing, blocker).RecommendedAction);
    }

    private static OperationView Started(PetSetObservation set) =>
        set.View().Stored(static state => state with { MustServe = [Server] });
}
