using ConsulPets.Engine.Tests.Kubernetes;

namespace ConsulPets.Engine.Tests.Observing;

public class PetSetWaiterTests
{
    private static WaitVerdict JudgeStable(PetSetObservation observation) =>
        WaitRules.Evaluate(WaitCondition.Stable, observation);

    private static Task<PetSetObservation> WaitAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        int seconds
    ) =>
        new PetSetWaiter(cluster).WaitAsync(
            workload,
            JudgeStable,
            "was not stable",
            TimeSpan.FromSeconds(seconds),
            Token
        );

    [Fact]
    public async Task Wait_returns_at_once_if_the_condition_is_met()
    {
        await using FakeClusterFixture lab = await StartAsync(clock: TestClock.Frozen());
        PetSetObservation observation = await WaitAsync(lab.Cluster, await lab.WorkloadAsync(), seconds: 60);
        Assert.Equal(PetSetStatus.Healthy, observation.ToPetSet().Status);
    }

    [Theory]
    [InlineData("pods")]
    [InlineData("statefulsets")]
    public async Task Event_triggers_a_new_observation(string watched)
    {
        await using FakeClusterFixture lab = await StartAsync(clock: TestClock.Frozen());
        lab.Set.SetReady("consul-1", false);
        var missing = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        ClusterConnection cluster = lab.Cluster with { OnWaiting = text => missing.TrySetResult(text) };
        Task<PetSetObservation> wait = WaitAsync(cluster, await lab.WorkloadAsync(), seconds: 60);
        Assert.Equal("consul-1 runs, but is not ready", await missing.Task.WaitAsync(DeadlineClock.HangLimit));
        await lab.Server.Watches.WaitUntilOpenedAsync(watched);
        System.Text.Json.Nodes.JsonObject pod = lab.Set.Cluster.Find("default", "pods", "consul-1")!;
        pod["status"]!["conditions"]![0]!["status"] = "True";
        lab.Server.Watches.Push(watched, "MODIFIED", lab.Set.Cluster.Put("pods", pod));
        await wait.WaitAsync(DeadlineClock.HangLimit);
    }

    [Fact]
    public async Task Timeout_reports_the_unmet_condition()
    {
        await using FakeClusterFixture lab = await StartAsync(clock: TestClock.Skipping());
        lab.Set.Consul.Peers[2] = lab.Set.Consul.Peers[2] with { IsHealthy = false };
        ObservedWorkload workload = await lab.WorkloadAsync();
        ConsulPetsException exception = await FailsAsync(ErrorId.WaitTimedOut, () =>
            WaitAsync(lab.Cluster, workload, seconds: 5)
        );
        Assert.Equal(
            "'default/consul' was not stable within 5 seconds: consul-2 is not healthy yet.",
            exception.Message
        );
        Assert.Equal(ErrorKind.OperationTimeout, exception.Kind);
    }

    [Fact]
    public async Task Wait_survives_an_API_server_that_is_busy()
    {
        await using FakeClusterFixture lab = await StartAsync(clock: TestClock.Skipping());
        ObservedWorkload workload = await lab.WorkloadAsync();
        lab.Server.FailNext(
            1,
            "GET",
            ".*/statefulsets/consul",
            429,
            KubernetesStatus.Create(429, "TooManyRequests", "slow down").ToJsonString()
        );
        var reasons = new List<string>();
        await WaitAsync(lab.Cluster with { OnWaiting = reasons.Add }, workload, seconds: 60);
        Assert.Contains("throttling", Assert.Single(reasons), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_fails_if_the_set_is_deleted()
    {
        await using FakeClusterFixture lab = await StartAsync(clock: TestClock.Skipping());
        ObservedWorkload workload = await lab.WorkloadAsync();
        lab.Set.Cluster.Remove("default", "statefulsets", "consul");
        await FailsAsync(ErrorId.PetSetNotFound, () => WaitAsync(lab.Cluster, workload, seconds: 5));
    }

    [Theory]
    [InlineData("it ends")]
    [InlineData("it is gone")]
    [InlineData("it is broken off")]
    public async Task Watch_is_restarted_when_it_ends(string how)
    {
        await using FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
        if (how == "it is gone")
        {
            lab.Server.FailNext(
                1,
                "GET",
                "/api/v1/namespaces/default/pods",
                410,
                KubernetesStatus.Create(410, "Expired", "too old").ToJsonString()
            );
        }
        else if (how == "it is broken off")
        {
            lab.Server.DropConnection(1, "GET", "/api/v1/namespaces/default/pods");
        }

        DeadlineClock.Use().Expire(TimeSpan.FromSeconds(1));
        await using var events = new ClusterEvents(lab.Cluster, "default");
        events.Watch(KubernetesResource.Pods, null, null);
        await lab.Server.Watches.WaitUntilOpenedAsync("pods");
        if (how == "it ends")
        {
            lab.Server.Watches.EndAll();
            await lab.Server.Watches.WaitUntilOpenedAsync("pods", 2);
        }

        lab.Set.SetReady("consul-1", true);
        await events.WaitForNextAsync(Timeout.InfiniteTimeSpan, Token).WaitAsync(DeadlineClock.HangLimit);
        Assert.True(
            how != "it is gone"
                || lab.Details.Any(static detail => detail.Contains("too old", StringComparison.Ordinal))
        );
    }
}
