using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Controllers;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Tests.Controllers;

public sealed class ClusterTests
{
    [Fact]
    public async Task A_deleted_claim_stays_until_no_Pod_uses_it()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.Claims, Claim());
        cluster.Create(ResourceKinds.Pods, Pod("user"));
        await cluster.Until(() => cluster.Started.Contains("user"), "the Pod runs");
        cluster.Delete(ResourceKinds.Claims, "data");
        Assert.True(cluster.Find(ResourceKinds.Claims, "data")!.IsBeingDeleted);
        Assert.Single(cluster.Folders);

        cluster.Delete(ResourceKinds.Pods, "user");
        await cluster.Until(
            () =>
                cluster.Find(ResourceKinds.Claims, "data") is null
                && cluster.Registry.List(ResourceKinds.Volumes).Count == 0,
            "the claim and the volume are gone"
        );
        Assert.Empty(cluster.Folders);
    }

    [Fact]
    public async Task The_storage_class_decides_when_a_volume_is_created_and_whether_it_stays()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.Claims, Claim("\"storageClassName\": \"gold\","));
        const string Missing = "ProvisioningFailed: storageclass.storage.k8s.io \"gold\" not found";
        await cluster.Until(() => cluster.Events("data").Contains(Missing), "the class is missing");
        cluster.Registry.Create(
            ResourceKinds.StorageClasses,
            string.Empty,
            SandboxCluster.Parse(
                $$"""
                {
                  "metadata": { "name": "gold" }, "provisioner": "{{ClaimController.Provisioner}}",
                  "reclaimPolicy": "Retain", "volumeBindingMode": "WaitForFirstConsumer"
                }
                """
            ),
            new WriteRequest("test")
        );
        const string Waiting = "WaitForFirstConsumer: waiting for first consumer to be created before binding";
        await cluster.Until(() => cluster.Events("data").Contains(Waiting), "the claim waits for a Pod");

        cluster.Create(ResourceKinds.Pods, Pod("user"));
        await cluster.Until(() => cluster.Started.Contains("user"), "the Pod runs");
        cluster.Delete(ResourceKinds.Pods, "user");
        cluster.Delete(ResourceKinds.Claims, "data");
        await cluster.Until(
            () =>
                cluster.Registry.List(ResourceKinds.Volumes) is [var volume]
                && volume.Json.GetString("status", "phase") == "Released",
            "the volume is released"
        );
        Assert.Single(cluster.Folders);
    }

    [Fact]
    public async Task A_Pod_without_a_suitable_node_reports_why_and_is_bound_later()
    {
        await using var cluster = new SandboxCluster();
        void Cordon(bool isCordoned) =>
            Assert.All(cluster.Registry.List(ResourceKinds.Nodes), node => cluster.Registry.Update(
                    ResourceKinds.Nodes,
                    string.Empty,
                    node.Name,
                    json =>
                    {
                        json.GetOrAddObject("spec")["unschedulable"] = isCordoned;
                        return json;
                    },
                    new WriteRequest("test")
                ));

        Cordon(true);
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        const string Reason = "FailedScheduling: 0/3 nodes are available: 3 node(s) were unschedulable.";
        await cluster.Until(() => cluster.Events("consul-0").Contains(Reason), "the scheduler reports the reason");
        Cordon(false);
        await cluster.UntilRolledOut();
    }

    [Fact]
    public async Task Pods_with_required_anti_affinity_share_no_node()
    {
        const string Apart = """
            "affinity": { "podAntiAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": [
              { "topologyKey": "kubernetes.io/hostname", "labelSelector": { "matchLabels": { "app": "consul" } } }
            ] } },
            """;
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.Claims, Claim());
        for (int number = 0; number < 4; number++)
        {
            cluster.Create(ResourceKinds.Pods, Pod($"pod-{number}", Apart));
        }

        const string Reason =
            "FailedScheduling: 0/3 nodes are available: 3 node(s) didn't match pod anti-affinity rules.";
        await cluster.Until(
            () => cluster.List(ResourceKinds.Pods).Count(pod => cluster.Events(pod.Name).Contains(Reason)) == 1,
            "one Pod has no node"
        );
        Assert.Equal(
            3,
            cluster
                .List(ResourceKinds.Pods)
                .Select(static pod => PodState.GetNodeName(pod.Json))
                .OfType<string>()
                .Distinct()
                .Count()
        );
    }

    [Fact]
    public async Task Endpoints_follow_the_Pods_and_go_with_the_Service()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(
            ResourceKinds.Services,
            """
            {
              "metadata": { "name": "consul" },
              "spec": { "clusterIP": "None", "selector": { "app": "consul" }, "ports": [ { "name": "web", "port": 80, "targetPort": "http" } ] }
            }
            """
        );
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.Until(
            () =>
                cluster
                    .Find(ResourceKinds.Endpoints, "consul")
                    ?.Json.GetObjects("subsets")
                    .FirstOrDefault()
                    .GetObjects("addresses")
                    .Count() == 3
                && cluster.List(ResourceKinds.EndpointSlices) is [{ } slice]
                && slice.Json.GetObjects("endpoints").Count() == 3,
            "three addresses exist"
        );
        JsonObject subset = Assert.Single(cluster.Get(ResourceKinds.Endpoints).GetObjects("subsets"));
        Assert.Equal(8500, Assert.Single(subset.GetObjects("ports")).GetNumber("port"));
        Assert.Equal(
            ["consul-0", "consul-1", "consul-2"],
            subset.GetObjects("addresses").Select(static address => address.GetString("hostname")).Order()
        );
        cluster.Delete(ResourceKinds.Services);
        await cluster.Until(
            () => cluster.List(ResourceKinds.Endpoints).Count + cluster.List(ResourceKinds.EndpointSlices).Count == 0,
            "the endpoints are gone"
        );
    }

    [Theory]
    [InlineData("minAvailable", "2", 1, 2)]
    [InlineData("minAvailable", "\"50%\"", 1, 2)]
    [InlineData("maxUnavailable", "1", 1, 2)]
    [InlineData("maxUnavailable", "0", 0, 3)]
    public async Task A_budget_allows_what_is_healthy_beyond_what_is_required(
        string rule,
        string value,
        int allowed,
        int desired
    )
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(
            ResourceKinds.DisruptionBudgets,
            $$"""
            { "metadata": { "name": "consul" }, "spec": { "{{rule}}": {{value}}, "selector": { "matchLabels": { "app": "consul" } } } }
            """
        );
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.Until(
            () => cluster.Get(ResourceKinds.DisruptionBudgets).GetNumber("status", "currentHealthy") == 3,
            "all Pods are healthy"
        );
        JsonObject budget = cluster.Get(ResourceKinds.DisruptionBudgets);
        Assert.Equal(
            ((long?)allowed, (long?)desired),
            (budget.GetNumber("status", "disruptionsAllowed"), budget.GetNumber("status", "desiredHealthy"))
        );
    }

    [Fact]
    public async Task A_foreground_deletion_waits_for_the_Pods()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        cluster.DeadNode = PodState.GetNodeName(cluster.Get(ResourceKinds.Pods, "consul-1"));
        cluster.Delete(ResourceKinds.StatefulSets, propagation: "Foreground");
        await cluster.Until(() => cluster.List(ResourceKinds.Pods) is [{ IsBeingDeleted: true }], "one Pod is left");
        Assert.NotNull(cluster.Find(ResourceKinds.StatefulSets, "consul"));
        cluster.Registry.Delete(ResourceKinds.Pods, SandboxCluster.Namespace, "consul-1", new DeleteRequest(0));
        await cluster.Until(
            () =>
                cluster.Find(ResourceKinds.StatefulSets, "consul") is null
                && cluster.List(ResourceKinds.ControllerRevisions).Count == 0,
            "the set is gone"
        );
    }

    [Fact]
    public async Task A_namespace_is_deleted_with_its_content()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        cluster.Registry.Delete(ResourceKinds.Namespaces, string.Empty, SandboxCluster.Namespace, new DeleteRequest());
        await cluster.Until(
            () => cluster.Registry.Find(ResourceKinds.Namespaces, string.Empty, SandboxCluster.Namespace) is null,
            "the namespace is gone"
        );
        Assert.All(ResourceKinds.All.Where(static kind => kind.IsNamespaced), kind => Assert.Empty(cluster.List(kind)));
        await cluster.Until(() => cluster.Registry.List(ResourceKinds.Volumes).Count == 0, "the volumes are gone");
    }

    [Fact]
    public async Task A_node_without_heartbeat_becomes_unknown_and_its_Pods_not_ready()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.StatefulSets, SandboxCluster.StatefulSet());
        await cluster.UntilRolledOut();
        string node = cluster.DeadNode = PodState.GetNodeName(cluster.Get(ResourceKinds.Pods, "consul-1"))!;
        cluster.Registry.Update(
            ResourceKinds.Nodes,
            string.Empty,
            node,
            static json =>
            {
                PodState.FindCondition(json, "Ready")!["lastHeartbeatTime"] = "2026-01-31T12:00:00Z";
                return json;
            },
            WriteRequest.NodeStatus
        );
        await cluster.Until(
            () => !PodState.IsReady(cluster.Get(ResourceKinds.Pods, "consul-1")),
            "the Pod is not ready"
        );
        Assert.Equal(
            "Unknown",
            PodState
                .FindCondition(cluster.Registry.Find(ResourceKinds.Nodes, string.Empty, node)!.Json, "Ready")
                .GetString("status")
        );
        Assert.True(PodState.IsReady(cluster.Get(ResourceKinds.Pods, "consul-2")));
    }

    [Fact]
    public async Task A_token_Secret_is_filled_and_goes_with_its_ServiceAccount()
    {
        await using var cluster = new SandboxCluster();
        cluster.Create(ResourceKinds.ServiceAccounts, """{ "metadata": { "name": "consul" } }""");
        cluster.Create(
            ResourceKinds.Secrets,
            """
            {
              "metadata": { "name": "token", "annotations": { "kubernetes.io/service-account.name": "consul" } },
              "type": "kubernetes.io/service-account-token"
            }
            """
        );
        await cluster.Until(
            () => cluster.Get(ResourceKinds.Secrets, "token").GetString("data", "token") is { Length: > 0 },
            "the token exists"
        );
        cluster.Delete(ResourceKinds.ServiceAccounts);
        await cluster.Until(() => cluster.Find(ResourceKinds.Secrets, "token") is null, "the Secret is gone");
    }

    private static string Claim(string spec = "") =>
        $$"""
            {
              "metadata": { "name": "data" },
              "spec": { {{spec}} "accessModes": [ "ReadWriteOnce" ], "resources": { "requests": { "storage": "1Gi" } } }
            }
            """;

    private static string Pod(string name, string spec = "") =>
        $$"""
            {
              "metadata": { "name": "{{name}}", "labels": { "app": "consul" } },
              "spec": {
                {{spec}} "containers": [ { "name": "consul", "image": "consul:1" } ],
                "volumes": [ { "name": "data", "persistentVolumeClaim": { "claimName": "data" } } ]
              }
            }
            """;
}
