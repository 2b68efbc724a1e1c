using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Controllers;

public sealed class WorkloadTests
{
    [Fact]
    public async Task Pods_start_in_order_with_names_claims_and_events()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();

        Assert.Equal(["consul-0", "consul-1", "consul-2"], cluster.Started);
        JsonObject pod = cluster.Get(ResourceKinds.Pods, "consul-1");
        Assert.Equal(("consul-1", "consul"), (pod.GetString("spec", "hostname"), pod.GetString("spec", "subdomain")));
        Assert.Equal("consul-1", pod.GetString("metadata", "labels", "statefulset.kubernetes.io/pod-name"));
        Assert.Equal(
            cluster.Get(ResourceKinds.StatefulSets).GetString("status", "updateRevision"),
            pod.GetString("metadata", "labels", "controller-revision-hash")
        );
        Assert.Contains(pod.GetObjects("spec", "volumes"), static volume =>
            volume.GetString("persistentVolumeClaim", "claimName") == "data-consul-1"
        );
        Assert.Equal(
            "consul",
            cluster.Get(ResourceKinds.Claims, "data-consul-1").GetString("metadata", "labels", "app")
        );
        Assert.Equal(
            3,
            cluster.List(ResourceKinds.Pods).Select(static item => PodState.GetNodeName(item.Json)).Distinct().Count()
        );
        Assert.Contains(
            "SuccessfulCreate: create Pod consul-0 in StatefulSet consul successful",
            cluster.Events("consul")
        );
        Assert.Contains(
            "SuccessfulCreate: create Claim data-consul-0 Pod consul-0 in StatefulSet consul success",
            cluster.Events("consul")
        );
        Assert.Empty(cluster.Problems);
    }

    [Fact]
    public async Task Parallel_Pods_do_not_wait_for_each_other()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(
            ResourceKinds.StatefulSets,
            SandboxCluster.StatefulSet("broken", "\"podManagementPolicy\": \"Parallel\",")
        );
        await cluster.Until(() => cluster.List(ResourceKinds.Pods).Count == 3, "all Pods exist");
    }

    [Fact]
    public async Task An_update_stops_at_the_partition_and_continues_when_it_is_lowered()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        string? first = cluster.Get(ResourceKinds.StatefulSets).GetString("status", "currentRevision");
        cluster.Started.Clear();

        cluster.Change(ResourceKinds.StatefulSets, "consul", static set =>
        {
            SandboxCluster.SetImage(set, "consul:2");
            SandboxCluster.SetPartition(set, 2);
        });
        await cluster.Until(
            () =>
                cluster.Get(ResourceKinds.StatefulSets) is var set
                && set.GetNumber("status", "updatedReplicas") == 1
                && set.GetNumber("status", "readyReplicas") == 3,
            "the canary is ready"
        );
        Assert.Equal(first, cluster.Get(ResourceKinds.StatefulSets).GetString("status", "currentRevision"));

        // A lost Pod below the partition keeps the old template.
        cluster.Delete(ResourceKinds.Pods, "consul-0");
        await cluster.Until(
            () =>
                cluster.Started.Count == 2
                && cluster.Get(ResourceKinds.StatefulSets).GetNumber("status", "readyReplicas") == 3,
            "the lost Pod is back"
        );
        Assert.Equal(
            ("consul:1", "consul:1", "consul:2"),
            (cluster.Image("consul-0"), cluster.Image("consul-1"), cluster.Image("consul-2"))
        );

        cluster.Change(ResourceKinds.StatefulSets, "consul", static set => SandboxCluster.SetPartition(set, 0));
        await cluster.UntilRolledOut();
        Assert.Equal(["consul-2", "consul-0", "consul-1", "consul-0"], cluster.Started);
    }

    [Fact]
    public async Task A_broken_Pod_blocks_a_rollback_until_it_is_deleted()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        string first = cluster.Get(ResourceKinds.StatefulSets).GetString("status", "updateRevision")!;
        cluster.Change(ResourceKinds.StatefulSets, "consul", static set => SandboxCluster.SetImage(set, "broken"));
        await cluster.Until(() => cluster.Image("consul-2") == "broken", "the broken Pod exists");

        cluster.Change(ResourceKinds.StatefulSets, "consul", static set => SandboxCluster.SetImage(set, "consul:1"));
        await cluster.Until(
            () => cluster.Get(ResourceKinds.StatefulSets).GetNumber("status", "observedGeneration") == 3,
            "the controller has seen the rollback"
        );
        Assert.Equal("broken", cluster.Image("consul-2"));

        cluster.Delete(ResourceKinds.Pods, "consul-2");
        await cluster.UntilRolledOut();
        Assert.Equal(first, cluster.Get(ResourceKinds.StatefulSets).GetString("status", "updateRevision"));
        Assert.Equal(3, cluster.Get(ResourceKinds.ControllerRevisions, first).GetNumber("revision"));
    }

    [Fact]
    public async Task With_OnDelete_only_a_deleted_Pod_gets_the_new_template()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(
            ResourceKinds.StatefulSets,
            SandboxCluster.StatefulSet(more: "\"updateStrategy\": { \"type\": \"OnDelete\" },")
        );
        await cluster.Until(
            () => cluster.Get(ResourceKinds.StatefulSets).GetNumber("status", "readyReplicas") == 3,
            "all Pods are ready"
        );
        cluster.Change(ResourceKinds.StatefulSets, "consul", static set => SandboxCluster.SetImage(set, "consul:2"));
        cluster.Delete(ResourceKinds.Pods, "consul-1");
        await cluster.Until(() => cluster.Image("consul-1") == "consul:2", "the deleted Pod is new");
        Assert.Equal("consul:1", cluster.Image("consul-2"));
    }

    [Fact]
    public async Task A_scaled_down_set_removes_the_last_Pod_and_keeps_its_claim()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        cluster.Change(ResourceKinds.StatefulSets, "consul", static set => set.GetOrAddObject("spec")["replicas"] = 2);
        await cluster.UntilRolledOut();
        Assert.Equal(["consul-0", "consul-1"], cluster.List(ResourceKinds.Pods).Select(static pod => pod.Name));
        Assert.Equal(3, cluster.List(ResourceKinds.Claims).Count);
    }

    [Fact]
    public async Task A_new_set_adopts_the_Pods_that_an_old_one_orphaned()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        string[] before = [.. cluster.List(ResourceKinds.Pods).Select(static pod => pod.Uid)];
        cluster.Delete(ResourceKinds.StatefulSets, propagation: "Orphan");
        await cluster.Until(() => cluster.Find(ResourceKinds.StatefulSets, "consul") is null, "the set is gone");
        Assert.All(cluster.List(ResourceKinds.Pods), static pod => Assert.Empty(Owner.ReadAll(pod)));

        StoredObject next = cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        Assert.Equal(before, cluster.List(ResourceKinds.Pods).Select(static pod => pod.Uid));
        Assert.All(cluster.List(ResourceKinds.Pods), pod =>
            Assert.Equal(next.Uid, Assert.Single(Owner.ReadAll(pod)).Uid)
        );
    }

    [Fact]
    public async Task A_DaemonSet_runs_on_every_node_and_rolls()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.DaemonSets, SandboxCluster.Workload("DaemonSet"));
        await cluster.Until(
            () => cluster.Get(ResourceKinds.DaemonSets).GetNumber("status", "numberAvailable") == 3,
            "all Pods are available"
        );
        Assert.Equal(
            ["sandbox-1", "sandbox-2", "sandbox-3"],
            cluster.List(ResourceKinds.Pods).Select(static pod => PodState.GetNodeName(pod.Json)).Order()
        );

        cluster.Change(ResourceKinds.DaemonSets, "consul", static set => SandboxCluster.SetImage(set, "consul:2"));
        await cluster.Until(
            () =>
                cluster.Get(ResourceKinds.DaemonSets) is var set
                && set.GetNumber("status", "observedGeneration") == 2
                && set.GetNumber("status", "updatedNumberScheduled") == 3
                && set.GetNumber("status", "numberAvailable") == 3,
            "the DaemonSet is rolled out"
        );
        Assert.All(cluster.List(ResourceKinds.Pods), pod => Assert.Equal("consul:2", cluster.Image(pod.Name)));
    }
}
