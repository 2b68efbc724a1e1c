using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Tests.Observing;

public class PetSetObserverTests : FakeClusterTest
{
    [Fact]
    public async Task Healthy_set_is_observed()
    {
        PetSetObservation observation = await Lab.ObserveAsync();
        ConsulPetSet set = observation.ToPetSet();
        Assert.Equal(
            (PetSetStatus.Healthy, "", "consul-0", 3, 1, 0),
            (set.Status, set.Message, set.Leader, set.HealthyVoters, set.FailureTolerance, set.Stale)
        );
        Assert.Equal(
            ["data-consul-0", "data-consul-1", "data-consul-2"],
            observation.ToPets().Select(static pet => pet.Volume)
        );
        Assert.Equal("secret", Lab.Set.Consul.LastToken);
        Assert.Empty(Lab.Server.Writes);
    }

    [Theory]
    [InlineData("hidden", true)]
    [InlineData("hidden without operator:read", true)]
    [InlineData("only in Raft", false)]
    [InlineData("not known to the agent yet", false)]
    public async Task Hidden_server_is_noticed_without_the_header(string state, bool isFiltered)
    {
        FakeConsul consul = Lab.Set.Consul;
        switch (state)
        {
            case "only in Raft":
                consul.Members.RemoveAt(2);
                break;
            case "not known to the agent yet":
                consul.Members.ForEach(member => consul.Views[member.Name] = [member]);
                break;
            case "hidden without operator:read":
                consul.MissingPermissions.Add("operator:read");
                goto default;
            default:
                consul.HiddenMember = "consul-2";
                break;
        }

        Assert.Equal(isFiltered, (await Lab.ObserveAsync()).Consul!.FilteredByAcls);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(30)]
    public async Task Observation_needs_the_same_number_of_requests_for_any_size(int replicas)
    {
        await UseNewClusterAsync(replicas);
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal(replicas, observation.Pods.Count);

        // two lists of workloads, pods, claims, the next claim; members, leader, raft, health
        Assert.Equal(9, Lab.Server.Requests.Count);
    }

    /// <summary>Its own agent reports it as alive, and that must not hide it.</summary>
    [Fact]
    public async Task Each_server_is_asked_if_one_left_gossip_and_runs()
    {
        var operation = new ConsulReadOptions(EveryAgent: true, Leader: true);
        Assert.Empty((await Lab.ObserveAsync(operation)).Servers);
        Lab.Set.Consul.Views["consul-1"] = [Lab.Set.Consul.Members[1]];
        Lab.Set.Consul.Members[1] = Lab.Set.Consul.Members[1] with { Status = 3 };
        PetSetObservation observation = await Lab.ObserveAsync(operation);
        Assert.Equal(3, observation.Servers.Count);
        Assert.Equal(
            [FakePetSet.IdOf("consul-1")],
            observation.Servers.Single(static server => server.Pod == "consul-1").AliveMemberIds
        );
    }

    /// <summary>
    /// The controller uses a claim with the right name, whatever its labels are. The last one belongs to a server that
    /// was removed.
    /// </summary>
    [Fact]
    public async Task Volumes_without_labels_are_observed()
    {
        Lab.Set.AddClaim(3);
        foreach (string claim in (string[])["data-consul-1", "data-consul-3"])
        {
            Lab.Set.Cluster.Change("default", "persistentvolumeclaims", claim, static item =>
                item["metadata"]!.AsObject().Remove("labels")
            );
        }

        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal(
            ["data-consul-0", "data-consul-1", "data-consul-2", "data-consul-3"],
            observation.Claims.Select(static claim => claim.Name)
        );
    }

    /// <summary>After a StatefulSet was replaced, a command once reported that its servers do not exist.</summary>
    [Fact]
    public async Task Pods_that_the_controller_will_adopt_are_observed()
    {
        JsonObject set = Lab.Set.Workload;
        Lab.Set.OrphanPods();
        set["metadata"]!["uid"] = "replacement";
        Lab.Set.Cluster.Put("statefulsets", set);
        Assert.Equal(3, (await Lab.ObserveAsync()).Pods.Count);
    }

    [Fact]
    public async Task Next_Pod_is_asked_if_one_does_not_respond()
    {
        Lab.Set.DeadPods.UnionWith(["consul-0", "consul-1"]);
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal("consul-2", observation.Consul?.AnsweredBy);
        Assert.Equal(2, Lab.Details.Count);
        Assert.All(Lab.Details, static detail =>
            Assert.Contains("connection refused", detail, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Last_failure_is_reported_if_no_Pod_responds()
    {
        Lab.Set.DeadPods.UnionWith(["consul-0", "consul-1", "consul-2"]);
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Null(observation.Consul);
        Assert.Contains("connection refused", observation.ConsulProblem, StringComparison.Ordinal);
        Assert.Equal(PetSetStatus.Unreachable, observation.ToPetSet().Status);
    }

    [Fact]
    public async Task Raft_configuration_is_marked_as_stale_without_a_leader()
    {
        Lab.Set.Consul.Leader = null;
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.True(observation.Consul!.PeersAreStale);
        Assert.Equal(3, observation.Consul.Peers!.Count);
        Assert.Null(observation.Consul.Leader);
        Assert.Contains("No cluster leader", observation.Consul.Problem, StringComparison.Ordinal);
        Assert.Equal(PetSetStatus.NoLeader, observation.ToPetSet().Status);
    }

    [Fact]
    public async Task Health_of_an_unhealthy_cluster_is_read()
    {
        Lab.Set.Consul.Peers[1] = Lab.Set.Consul.Peers[1] with { IsHealthy = false };
        Assert.Equal(
            (2, 0),
            ((await Lab.ObserveAsync()).ToPetSet() is var set ? (set.HealthyVoters, set.FailureTolerance) : default)
        );
    }

    [Fact]
    public async Task Filtered_results_are_reported()
    {
        Lab.Set.Consul.IsFiltered = true;
        Assert.True((await Lab.ObserveAsync()).Consul!.FilteredByAcls);
    }

    [Theory]
    [InlineData("consul-2", false)]
    [InlineData("consul-.", true)]
    public async Task Empty_list_is_not_blamed_on_a_token_that_works_on_another_server(string servers, bool isFiltered)
    {
        Lab.Server.On("GET", $".*/http:{servers}:8500/proxy/v1/agent/members", 200, "[]");
        PetSetObservation set = await Lab.ObserveAsync(new ConsulReadOptions(EveryAgent: true));
        Assert.Equal(isFiltered, set.Consul!.FilteredByAcls);
    }

    [Theory]
    [InlineData("consul-0")]
    [InlineData("consul-2")]
    public async Task Observation_is_filtered_if_one_agent_filters(string filtered)
    {
        // For example, only some agents know a new token, or ACLs hide the WAN pool.
        Lab.Server.On("GET", $".*/http:{filtered}:8500/proxy/v1/agent/members", static call =>
        {
            call.Context.Response.Headers["X-Consul-Results-Filtered-By-ACLs"] = "true";
            return call.AnswerAsync(200, "[]");
        });
        Assert.True(
            (await Lab.ObserveAsync(new ConsulReadOptions(Wan: true, EveryAgent: true))).Consul!.FilteredByAcls
        );
    }

    [Fact]
    public async Task Members_are_read_without_the_permission_for_Raft()
    {
        Lab.Set.Consul.MissingPermissions.Add("operator:read");
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal(3, observation.Consul!.Members.Count);
        Assert.Null(observation.Consul.Peers);
        Assert.Contains("operator:read", observation.Consul.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_right_for_the_proxy_is_reported_after_one_request()
    {
        Lab.Set.ProxyIsForbidden = true;
        ConsulPetsException exception = await FailsAsync(ErrorId.KubernetesForbidden, () => Lab.ObserveAsync());
        Assert.Contains("get pods/proxy", exception.Message, StringComparison.Ordinal);
        Assert.All(
            Lab.Server.Requests.Where(static request => request.Path.Contains("/proxy/", StringComparison.Ordinal)),
            static request => Assert.Contains("consul-0", request.Path, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Only_a_Pod_without_a_matching_member_is_asked_for_its_ID()
    {
        Lab.Set.Rename("consul-1", "blue", "172.18.0.7");
        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal(
            [null, "blue", null],
            observation.Pods.Select(pod =>
                new ServerMatcher(observation).FindMember(pod)!.Name is var name && name == pod.Name ? null : name
            )
        );
        Assert.Equal(
            ["consul-1"],
            observation.Pods.Where(static pod => pod.AgentNodeId is not null).Select(static pod => pod.Name)
        );
    }

    [Fact]
    public async Task No_Pod_is_asked_for_its_ID_if_every_member_matches()
    {
        Lab.Set.Consul.Members.RemoveAt(1);
        Assert.Null((await Lab.ObserveAsync()).Pods[1].AgentNodeId);
    }

    [Theory]
    [InlineData("answers", false)]
    [InlineData("is dead", false)]
    [InlineData("may not be asked", true)]
    public async Task Replaced_Pod_does_not_match_the_old_member(string agent, bool isJoined)
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-1", static pod => pod["status"]!["podIP"] = "10.244.7.7");
        Lab.Set.Consul.NodeIds["consul-1"] = "new-id";
        if (agent == "is dead")
        {
            Lab.Set.DeadPods.Add("consul-1");
        }
        else if (agent == "may not be asked")
        {
            Lab.Set.Consul.MissingPermissions.Add("agent:read");
        }

        PetSetObservation observation = await Lab.ObserveAsync();
        Assert.Equal(isJoined, new ServerMatcher(observation).FindMember(observation.Pods[1]) is not null);
        Assert.Equal(
            ["consul-1"],
            Lab.Server.Requests.Where(static request =>
                    request.Path.EndsWith("/v1/agent/self", StringComparison.Ordinal)
                )
                .Select(static request => request.Path.Split(':')[1])
        );
    }

    [Fact]
    public async Task Views_of_all_agents_are_merged()
    {
        Lab.Set.Consul.Views["consul-2"] =
        [
            .. Lab.Set.Consul.Members,
            new FakeMember("consul-7", "10.1.1.7", "seven", 3),
        ];
        Assert.DoesNotContain((await Lab.ObserveAsync()).Consul!.Members, static member => member.Name == "consul-7");
        PetSetObservation all = await Lab.ObserveAsync(new ConsulReadOptions(Wan: true, EveryAgent: true));
        Assert.Contains(all.Consul!.Members, static member => member.Name == "consul-7");
        Assert.Equal(3, all.Consul.WanMembers!.Count);
    }

    [Fact]
    public async Task Pods_of_another_owner_are_ignored()
    {
        System.Text.Json.Nodes.JsonObject other = Lab.Set.Cluster.Find("default", "pods", "consul-0")!;
        other["metadata"]!["name"] = "consul-9";
        other["metadata"]!["ownerReferences"]![0]!["uid"] = "another";
        Lab.Set.Cluster.Put("pods", other);
        Assert.DoesNotContain((await Lab.ObserveAsync()).Pods, static pod => pod.Name == "consul-9");
    }

    [Fact]
    public async Task Missing_set_is_not_found()
    {
        ConsulPetsException exception = await FailsAsync(ErrorId.PetSetNotFound, () =>
            Lab.Observer.GetWorkloadAsync("default", "nobody", Token)
        );
        Assert.Equal("default/nobody", exception.Target);
    }

    [Fact]
    public async Task Set_is_found_by_an_earlier_template_during_a_rollout()
    {
        Lab.Set.Cluster.Put(
            "controllerrevisions",
            new JsonObject
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = "consul-r1",
                    ["namespace"] = "default",
                    ["labels"] = Lab.Set.Workload["metadata"]!["labels"]!.DeepClone(),
                    ["ownerReferences"] = new JsonArray(
                        new JsonObject { ["uid"] = Lab.Set.Uid, ["controller"] = true }
                    ),
                },
                ["data"] = new JsonObject
                {
                    ["spec"] = new JsonObject { ["template"] = Lab.Set.Workload["spec"]!["template"]!.DeepClone() },
                },
            }
        );
        ShowNothing("nginx");
        await FailsAsync(ErrorId.PetSetNotFound, Lab.WorkloadAsync);
        Lab.Set.Change(static set => set["status"]!["updateRevision"] = "consul-r2");
        Assert.Equal("nginx", (await Lab.WorkloadAsync()).Image);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    public async Task Set_is_found_by_its_ConfigMap_if_the_account_can_read_it(int status)
    {
        ShowNothing("hashicorp/consul:1.21.4");
        Lab.Server.On("GET", ".*/configmaps/config", call =>
            status == 200
                ? call.AnswerAsync(200, """{"metadata":{"name":"config"},"data":{"c.hcl":"server = true"}}""")
                : call.StatusAsync(
                    403,
                    "Forbidden",
                    "configmaps \"config\" is forbidden: User \"u\" cannot get resource \"configmaps\""
                )
        );
        if (status == 200)
        {
            Assert.Equal(3, (await Lab.WorkloadAsync()).Replicas);
            return;
        }

        ConsulPetsException exception = await FailsAsync(ErrorId.PetSetNotFound, Lab.WorkloadAsync);
        Assert.Contains(
            "runs Consul, but nothing shows that it runs Consul servers",
            exception.Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "kubectl label statefulset consul app.kubernetes.io/component=server",
            exception.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Empty(await Lab.Observer.FindWorkloadsAsync("default", null, Token));
    }

    // Leaves a template that does not say whether Consul is a server.
    private void ShowNothing(string image) =>
        Lab.Set.Change(set =>
        {
            set["metadata"]!["labels"] = new JsonObject();
            set["spec"]!["template"] = JsonNode.Parse(
                $$"""
                {"metadata": {"labels": {"app": "discovery"} },
                 "spec": {"volumes": [{"name": "config", "configMap": {"name": "config"} }],
                          "containers": [{"name": "main", "image": "{{image}}", "volumeMounts": [{"name": "config", "mountPath": "/etc/discovery"}]}]} }
                """
            );
        });

    [Fact]
    public void Ready_and_oldest_Pods_are_asked_first()
    {
        static ObservedPod pod(string name, bool ready, bool deleting, int age, bool running = true) =>
            new()
            {
                Name = name,
                Uid = name,
                Phase = "Running",
                Ready = ready,
                Running = running,
                Deleting = deleting,
                Image = "consul",
                ConsulPort = new ConsulPort("http", 8500),
                Created = DateTimeOffset.UnixEpoch.AddDays(-age),
            };
        Assert.Equal(
            ["old", "young", "unready", "ending"],
            PetSetObserver
                .OrderForQueries([
                    pod("ending", false, true, 9),
                    pod("waiting", false, false, 9, running: false),
                    pod("unready", false, false, 8),
                    pod("young", true, false, 1),
                    pod("old", true, false, 5),
                ])
                .Select(static item => item.Name)
        );
    }
}
