using ConsulPets.Engine.Operations;
using ConsulPets.Fakes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests.Operations;

/// <summary>Checks whether servers leave Raft when they stop.</summary>
public class OperationObserverTests : FakeClusterTest
{
    [Theory]
    [InlineData(OperationKind.Resize, 3, true)]
    [InlineData(OperationKind.Suspend, 3, true)]
    [InlineData(OperationKind.Restart, 2, true)]
    [InlineData(OperationKind.Restart, 3, false)]
    [InlineData(OperationKind.Update, 3, false)]
    [InlineData(OperationKind.Resume, 3, false)]
    internal async Task Agents_are_asked_whether_they_leave_only_if_needed(OperationKind kind, int replicas, bool asks)
    {
        await UseNewClusterAsync(replicas);
        OperationObservation observation = await LookAsync(new OperationObserver(Lab.Cluster, kind));
        Assert.Equal(asks ? true : null, observation.LeavesOnTerminate);
        Assert.Equal(asks ? replicas : 0, Asked());
    }

    [Fact]
    public async Task Each_Pod_is_asked_once()
    {
        var observer = new OperationObserver(Lab.Cluster, OperationKind.Suspend);
        await LookAsync(observer);
        await LookAsync(observer);
        Assert.Equal(3, Asked());
        Lab.Set.Cluster.Remove("default", "pods", "consul-1");
        Lab.Set.Consul.StayingPods.Add("consul-1");
        int before = Asked("consul-0") + Asked("consul-2");
        Assert.False((await LookAsync(observer)).LeavesOnTerminate);
        Assert.Equal(before, Asked("consul-0") + Asked("consul-2"));
    }

    [Theory]
    [InlineData("one stays", false)]
    [InlineData("one is silent", null)]
    [InlineData("one stays, another is silent", false)]
    [InlineData("the token may not", null)]
    public async Task One_server_that_stays_means_no_and_a_silent_one_means_unknown(string what, bool? expected)
    {
        if (what.Contains("stays", StringComparison.Ordinal))
        {
            Lab.Set.Consul.StayingPods.Add("consul-1");
        }

        if (what.Contains("silent", StringComparison.Ordinal))
        {
            Lab.Set.DeadPods.Add("consul-2");
        }

        if (what.Contains("token", StringComparison.Ordinal))
        {
            Lab.Set.Consul.MissingPermissions.Add("agent:read");
        }

        Assert.Equal(
            expected,
            (await LookAsync(new OperationObserver(Lab.Cluster, OperationKind.Suspend))).LeavesOnTerminate
        );
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(10, false)]
    [InlineData(15, true)]
    public async Task Server_with_a_short_grace_period_does_not_leave(int grace, bool leaves)
    {
        Lab.Set.Change(set => set["spec"]!["template"]!["spec"]!["terminationGracePeriodSeconds"] = grace);
        Assert.Equal(
            leaves,
            (await LookAsync(new OperationObserver(Lab.Cluster, OperationKind.Resize))).LeavesOnTerminate
        );
    }

    [Fact]
    public async Task Single_server_leads_after_a_change_of_its_address()
    {
        await UseNewClusterAsync(1);
        Lab.Set.Consul.Peers[0] = Lab.Set.Consul.Peers[0] with { PreviousAddress = "10.9.9.9:8300" };
        OperationObservation observation = await LookAsync(new OperationObserver(Lab.Cluster, OperationKind.Resume));
        ConsulPetSet set = observation.Set.ToPetSet();
        Assert.Equal((PetSetStatus.Healthy, "consul-0"), (set.Status, set.Leader));
        Assert.Null(ConsulPreconditions.Check(observation.Set));
        Assert.NotNull(observation.Autopilot);
    }

    [Theory]
    [InlineData("POST", ".*/pods", 0, true)]
    [InlineData("POST", ".*/pods", 3, false)]
    [InlineData("GET", ".*/persistentvolumeclaims", 3, false)]
    public async Task Voters_are_read_again_before_a_stop_if_a_part_of_the_observation_was_slow(
        string method,
        string path,
        int seconds,
        bool stops
    )
    {
        var time = TestClock.Frozen();
        DeadlineClock.Use(time);
        Lab.Server.On(method, path, call =>
        {
            time.Freeze(TimeSpan.FromSeconds(seconds), isAsleep: false);
            return call.AnswerAsync(200, """{"items":[]}""");
        });
        OperationRequest restart = GivenOperation.Request(OperationKind.Restart);
        var observer = new OperationObserver(Lab.Cluster, restart.Kind)
        {
            Prerequisites = new StartPrerequisiteReader(Lab.Cluster, restart, template: null),
        };
        var view = new OperationView(restart, await LookAsync(observer));
        Lab.Set.Consul.Fail(2);

        Assert.Equal(stops, await new StopPrecondition(Lab.Cluster, observer, view, "consul-1").HoldsAsync(Token));
    }

    private async Task<OperationObservation> LookAsync(OperationObserver observer) =>
        (await observer.ObserveAsync(await Lab.WorkloadAsync(), Token)).Observation;

    private int Asked(string pod = "") =>
        Lab.Server.Requests.Count(request =>
            request.Path.EndsWith("/agent/self", StringComparison.Ordinal)
            && request.Path.Contains(pod, StringComparison.Ordinal)
        );
}
