using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Diagnostics;

namespace ConsulPets.Engine.Tests.Diagnostics;

public class SurroundingsTests : FakeClusterTest
{
    private const string Forbidden =
        """{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","message":"nodes is forbidden: User \"fake-user\" cannot list it","code":403}""";

    [Fact]
    public async Task All_surroundings_are_read()
    {
        Lab.Set.AddBudget();
        Lab.Set.Consul.SetMinQuorum(3);
        Lab.Set.Change(static set =>
        {
            set["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "OnDelete" };
            set["spec"]!["template"]!["spec"]!["nodeSelector"] = new JsonObject { ["disk"] = "ssd" };
            set["spec"]!["template"]!["spec"]!["tolerations"] = JsonNode.Parse(
                """[{"key":"dedicated","effect":"NoSchedule"},{"operator":"Exists"}]"""
            );
            set["spec"]!["template"]!["spec"]!["affinity"] = JsonNode.Parse(
                """{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"zone","operator":"In","values":["a","b"]}],"matchFields":[{"key":"metadata.name","operator":"NotIn","values":["worker-9"]}]}]}}}"""
            );
        });
        Lab.Set.Cluster.Change(string.Empty, "nodes", "worker-2", static node =>
            node["spec"] = JsonNode.Parse(
                """{"unschedulable":true,"taints":[{"key":"dedicated","value":"db","effect":"NoSchedule"}]}"""
            )
        );
        Lab.Set.Cluster.Change(string.Empty, "nodes", "worker-3", static node =>
            node["status"] = JsonNode.Parse("""{"conditions":[{"type":"Ready","status":"Unknown"}]}""")
        );

        CollectedEvidence around = await ReadAsync();

        Assert.Equal(new ObservedUpdate("OnDelete", "consul-r1"), around.Find(SetEvidence.Update)!);
        Assert.Equal(
            (3, true),
            (
                around.GetResult(SetEvidence.Autopilot).Require().MinQuorum,
                around.GetResult(SetEvidence.Autopilot).Require().CleanupDeadServers
            )
        );
        ObservedBudget budget = Assert.Single(around.GetResult(SetEvidence.Budgets).Require().Items);
        Assert.Equal(("consul", null, "1"), (budget.Name, budget.MinAvailable, budget.MaxUnavailable));
        Assert.Equal(
            [("worker-1", true, false), ("worker-2", true, true), ("worker-3", false, false)],
            around.GetResult(SetEvidence.Nodes).Require().Select(static node => (node.Name, node.Ready, node.Cordoned))
        );
        Assert.Equal(
            [new ObservedTaint("dedicated", "db", "NoSchedule")],
            around.GetResult(SetEvidence.Nodes).Require()[1].Taints
        );
        Assert.Equal("ssd", around.Find(SetEvidence.Placement)!.NodeSelector["disk"]);
        Assert.Equal(
            [
                new ObservedToleration("dedicated", "Equal", "", "NoSchedule"),
                new ObservedToleration("", "Exists", "", ""),
            ],
            around.Find(SetEvidence.Placement)!.Tolerations
        );
        LabelSelector term = Assert.Single(around.Find(SetEvidence.Placement)!.NodeAffinity);
        Assert.Equal(
            ["zone In a,b", "metadata.name NotIn worker-9"],
            term.Requirements.Select(static demand =>
                $"{demand.Key} {demand.Operator} {string.Join(',', demand.Values)}"
            )
        );
        Assert.Empty(Lab.Server.Writes);
    }

    [Theory]
    [InlineData(
        """{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"consul"}}}]}}""",
        "null",
        "Required kubernetes.io/hostname"
    )]
    [InlineData(
        """{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"zone","labelSelector":{"matchExpressions":[{"key":"app.kubernetes.io/name","operator":"In","values":["consul","vault"]}]}}]}}""",
        "null",
        "Required zone"
    )]
    [InlineData(
        """{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app":"vault"}}}]}}""",
        "null",
        ""
    )]
    [InlineData(
        """{"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":100,"podAffinityTerm":{"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"consul"}}}}]}}""",
        "null",
        "Preferred kubernetes.io/hostname"
    )]
    [InlineData(
        "null",
        """[{"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"DoNotSchedule","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"consul"}}}]""",
        "Even zone"
    )]
    [InlineData(
        "null",
        """[{"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"ScheduleAnyway","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"consul"}}}]""",
        "Preferred zone"
    )]
    public async Task Only_spreading_rules_about_the_sets_own_Pods_are_read(
        string affinity,
        string spread,
        string expected
    )
    {
        Lab.Set.Change(set =>
        {
            set["spec"]!["template"]!["spec"]!["affinity"] = JsonNode.Parse(affinity);
            set["spec"]!["template"]!["spec"]!["topologySpreadConstraints"] = JsonNode.Parse(spread);
        });
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                (await ReadAsync())
                    .Find(SetEvidence.Placement)!
                    .Rules.Select(static rule => $"{rule.Form} {rule.TopologyKey}")
            )
        );
    }

    [Theory]
    [InlineData(3)]
    [InlineData(30)]
    public async Task Surroundings_need_only_eight_more_requests_for_each_server(int replicas)
    {
        await UseNewClusterAsync(replicas);
        PetSetObservation observation = await Lab.ObserveAsync();
        EvidenceStore store = CreateStore(observation);
        await store.ReadAsync(SetEvidence.Components);
        int before = Lab.Server.Requests.Count;
        await store.CollectAsync();
        await new CauseReader(store, observation).DiagnoseAsync();

        // The workload, nodes, the kinds of policy, batch, and Argo CD, budgets, CronJobs, Autopilot's configuration,
        // and revisions. The mesh CA and the Services need two requests each. Each server gets one for df, three
        // ordinary reads, one for its log, and three for the origin of its data. The search for a loss needs five. If a
        // response takes more than half a second, the route to the Pod is tested with a request for the leader.
        IEnumerable<FakeRequest> sent = Lab.Server.Requests.Skip(before);
        Assert.Equal(
            20 + (8 * replicas),
            sent.Count(static request => !request.Path.EndsWith("/status/leader", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("/api/v1/nodes", 403, "Nodes", "verb 'list' on 'nodes' in the cluster")]
    [InlineData("/api/v1/nodes", 500, "Nodes", "Cannot read the nodes")]
    [InlineData(
        "/apis/policy/v1/.*",
        403,
        "Budget",
        "verb 'list' on 'poddisruptionbudgets.policy' in namespace 'default'"
    )]
    [InlineData("/apis/policy", 500, "Budget", "Cannot read the disruption budgets")]
    [InlineData("/apis/policy/v1/.*", 429, "Budget", "Cannot read the disruption budgets")]
    [InlineData(".*/autopilot/configuration", 403, "MinQuorum", "Cannot read Autopilot's configuration")]
    [InlineData(
        ".*/persistentvolumeclaims",
        403,
        "Volumes",
        "verb 'list' on 'persistentvolumeclaims' in namespace 'default'"
    )]
    [InlineData(".*/proxy/v1/.*", 403, "Consul", "verb 'get' on 'pods/proxy' in namespace 'default'")]
    public async Task Refused_request_fails_only_its_own_part(string path, int status, string check, string detail)
    {
        Lab.Set.AddBudget();
        Lab.Set.Cluster.Change("default", "pods", "consul-1", static pod => pod["spec"]!["nodeName"] = null);
        IReadOnlyList<ConsulPetSetCheck> before = await CheckWithRetryAsync();
        Assert.DoesNotContain(before, candidate => candidate.Name == check && candidate.Result == CheckResult.Unknown);

        Lab.Server.FailNext(int.MaxValue, "GET", path, status, Forbidden);
        IReadOnlyList<ConsulPetSetCheck> checks = await CheckWithRetryAsync();

        ConsulPetSetCheck found = checks.Single(candidate => candidate.Name == check);
        Assert.True(
            found.Result == (status == 403 && check != "Consul" ? CheckResult.Skipped : CheckResult.Unknown),
            found.ToString()
        );
        Assert.Contains(detail, found.Detail, StringComparison.Ordinal);
        if (check != "Consul")
        {
            Assert.Equal(
                before.Where(other => other.Name != check).Select(static other => (other.Name, other.Result)).Order(),
                checks.Where(other => other.Name != check).Select(static other => (other.Name, other.Result)).Order()
            );
        }
    }

    [Fact]
    public async Task Observation_fails_if_it_does_not_tolerate_a_refusal()
    {
        Lab.Server.FailNext(9, "GET", ".*/persistentvolumeclaims", 403, Forbidden);
        await FailsAsync(ErrorId.KubernetesForbidden, () => Lab.ObserveAsync());
    }

    [Fact]
    public async Task Missing_permission_for_members_is_reported()
    {
        Lab.Set.Consul.MissingPermissions.Add("node:read");
        ConsulPetSetCheck check = (await CheckWithRetryAsync()).Single(static candidate => candidate.Name == "Consul");
        Assert.Equal(CheckResult.Unknown, check.Result);
        Assert.Contains("node:read", check.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Autopilot_is_not_asked_without_a_leader()
    {
        Lab.Set.Consul.Leader = null;
        CollectedEvidence around = await ReadAsync();
        Assert.Equal(ErrorId.NoConsulLeader, around.GetResult(SetEvidence.Autopilot).Failure?.ErrorId);
        Assert.DoesNotContain(Lab.Server.Requests, static request =>
            request.Path.EndsWith("autopilot/configuration", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("v1", true)]
    [InlineData("v1beta1", false)]
    public async Task Empty_selector_matches_every_Pod_only_in_v1(string version, bool covers)
    {
        Lab.Set.Cluster.Groups["policy"] = [version];
        Lab.Set.AddBudget("all");
        Lab.Set.Cluster.Change("default", "poddisruptionbudgets", "all", static budget =>
            budget["spec"]!["selector"] = new JsonObject()
        );
        CollectedEvidence around = await ReadAsync();
        Assert.Equal(covers, around.GetResult(SetEvidence.Budgets).Require().Items.Single().Selector is not null);
        Assert.Equal(version != "v1", around.GetResult(SetEvidence.Budgets).Require().AreBeta);
    }

    [Fact]
    public async Task Cluster_without_the_policy_API_has_no_budgets()
    {
        Lab.Set.Cluster.Groups.Remove("policy");
        Assert.Empty((await ReadAsync()).GetResult(SetEvidence.Budgets).Require().Items);
    }

    [Fact]
    public async Task Deleted_set_is_not_found()
    {
        PetSetObservation observation = await Lab.ObserveAsync();
        Lab.Set.Cluster.Remove("default", "statefulsets", "consul");
        await FailsAsync(ErrorId.PetSetNotFound, () => CreateStore(observation).CollectAsync());
    }

    [Fact]
    public async Task Waiting_container_is_reported_with_its_specified_image()
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-1", static pod =>
        {
            pod["spec"]!["initContainers"] = JsonNode.Parse("""[{"name":"setup","image":"tool:1"}]""");
            pod["status"]!["initContainerStatuses"] = JsonNode.Parse(
                """[{"name":"setup","image":"sha256:abc","state":{"waiting":{"reason":"ErrImageNeverPull","message":"not there"}}}]"""
            );
            pod["status"]!["containerStatuses"]![0]!["state"] = JsonNode.Parse(
                """{"waiting":{"reason":"PodInitializing"}}"""
            );
        });
        Assert.Equal(
            [
                new ObservedWaiting("setup", "tool:1", "ErrImageNeverPull", "not there"),
                new ObservedWaiting("consul", "hashicorp/consul:1.21.4", "PodInitializing", ""),
            ],
            (await Lab.ObserveAsync()).Pods[1].Waiting
        );
    }

    private EvidenceStore CreateStore(PetSetObservation observation) =>
        SetReaders.AddTo(new(Lab.Cluster, defaultTimeout: null, Token), observation);

    private async Task<CollectedEvidence> ReadAsync() => await CreateStore(await Lab.ObserveAsync()).CollectAsync();

    private async Task<IReadOnlyList<ConsulPetSetCheck>> CheckWithRetryAsync()
    {
        PetSetObservation observation = await Lab.ObserveAsync(new ConsulReadOptions(ToleratesRefusal: true));
        return PetSetChecks.Run(observation, await CreateStore(observation).CollectAsync());
    }
}
