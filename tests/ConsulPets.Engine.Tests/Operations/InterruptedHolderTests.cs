using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Operations;

/// <summary>The holder of a Lease is frozen, killed, or meets a failing API server.</summary>
public sealed class InterruptedHolderTests : FakeClusterTest
{
    private readonly TestClock clock = TestClock.Frozen();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Command_that_was_frozen_beyond_its_Lease_sends_no_request(bool isAsleep, bool isForConsul)
    {
        ObservedWorkload workload = await Lab.WorkloadAsync();
        DeadlineClock.Use(clock);
        ClusterConnection cluster = Lab.Cluster with { Clock = clock };
        ConsulClient agent = cluster.Agent(workload, (await cluster.Observer.ReadPodsAsync(workload, Token))[0]);

        await FailsAsync(ErrorId.LeaseLost, () =>
            new StepRunner(cluster, workload, "The test of").RunAsync(WriteAsync, Token)
        );

        Assert.DoesNotContain(Lab.Server.Writes, static write =>
            write.Path.Contains("/pods/", StringComparison.Ordinal)
        );

        Task WriteAsync(CancellationToken running)
        {
            clock.Freeze(TimeSpan.FromSeconds(15), isAsleep);
            return isForConsul
                ? agent.JoinAsync("consul-1", running)
                : cluster.Api.DeleteAsync(KubernetesResource.Pods, "default", "consul-1", null, running);
        }
    }

    [Fact]
    public async Task Command_that_has_lost_its_Lease_leaves_the_helper_Pod_to_the_next_holder()
    {
        ObservedWorkload workload = await Lab.WorkloadAsync();
        DeadlineClock.Use(clock);
        ClusterConnection cluster = Lab.Cluster with { Clock = clock };

        await new StepRunner(cluster, workload, "The test of").RunAsync(
            running => new TemporaryPod(cluster).UseAsync(Helper("helper", workload), Freeze, running),
            Token
        );

        Assert.DoesNotContain(Lab.Server.Writes, static write => write.Method is "DELETE" or "PUT");

        Task<bool> Freeze(ClusterEvents events)
        {
            clock.Freeze(TimeSpan.FromSeconds(15), isAsleep: false);
            return Task.FromResult(true);
        }
    }

    [Fact]
    public async Task Command_that_takes_over_deletes_the_helper_Pods_of_the_killed_one()
    {
        ObservedWorkload workload = await Lab.WorkloadAsync() with { ClaimTemplates = ["data"] };
        Lab.Set.Cluster.Put(
            "leases",
            Json(
                """{"metadata":{"name":"consul-consulpets","namespace":"default"},"spec":{"holderIdentity":"killed","leaseDurationSeconds":0}}"""
            )
        );
        Lab.Set.Cluster.Put("pods", Helper("consul-image-check-1", workload));
        Lab.Set.Cluster.Put("pods", Helper("other-image-check", workload with { Uid = "other" }));
        Lab.Set.Cluster.Put(
            "pods",
            Helper(
                "data-consul-2-start",
                HelperPod.CreateOwnerReference(KubernetesResource.Claims, "data-consul-2", "claim")
            )
        );
        Lab.Set.Cluster.Put(
            "pods",
            Helper(
                "data-other-2-start",
                HelperPod.CreateOwnerReference(KubernetesResource.Claims, "data-other-2", "other claim")
            )
        );
        Lab.Set.Cluster.Put(
            "pods",
            Helper("consul-1-repair", HelperPod.CreateOwnerReference(KubernetesResource.Pods, "consul-1", "pod"))
        );
        Lab.Set.Cluster.Change("default", "pods", "consul-0", static pod =>
            pod["metadata"]!["labels"]![PetSetLabels.ManagedBy] = PetSetLabels.Manager
        );

        await new StepRunner(Lab.Cluster, workload, "The test of").RunAsync(static _ => Task.CompletedTask, Token);

        Assert.Equal(
            ["consul-1-repair", "consul-image-check-1", "data-consul-2-start"],
            Lab.Server.Writes.Where(static write => write.Method == "DELETE")
                .Select(static write => Path.GetFileName(write.Path))
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Helper_Pod_is_deleted_although_the_first_attempt_fails()
    {
        Lab.Set.RecreatesPods = false;
        Lab.Server.FailNext(1, "DELETE", "/api/v1/namespaces/default/pods/helper", 500, "{}");

        await new TemporaryPod(Lab.Cluster).UseAsync(
            Helper("helper", await Lab.WorkloadAsync()),
            static _ => Task.FromResult(true),
            Token
        );

        Assert.Null(Lab.Set.Cluster.Find("default", "pods", "helper"));
    }

    /// <summary>A renewal that was canceled on its way can still arrive, and causes a conflict.</summary>
    [Theory]
    [InlineData(409)]
    [InlineData(500)]
    public async Task Lease_is_released_although_the_first_attempt_fails(int status)
    {
        Lab.Server.FailNext(
            1,
            "PUT",
            ".*/leases/consul-consulpets",
            status,
            KubernetesStatus.Create(status, "Conflict", "not now").ToJsonString()
        );

        await new StepRunner(Lab.Cluster with { Clock = clock }, await Lab.WorkloadAsync(), "The test of").RunAsync(
            static _ => Task.CompletedTask,
            Token
        );

        Assert.Empty(
            (string)Lab.Set.Cluster.Find("default", "leases", "consul-consulpets")!["spec"]!["holderIdentity"]!
        );
    }

    private static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    private static JsonObject Helper(string name, ObservedWorkload owner) =>
        Helper(name, HelperPod.CreateOwnerReference(owner));

    private static JsonObject Helper(string name, JsonObject owner) =>
        HelperPod.Build(
            name,
            "default",
            owner,
            System.Text.Json.JsonDocument.Parse("{}").RootElement,
            Json("""{"containers":[]}""")
        );
}
