using System.Text.Json.Nodes;
using ConsulPets.Engine.Quorum;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

public sealed class QuorumRepairerTests : QuorumRepairTest
{
    private string? Annotation =>
        (string?)Lab.Set.Workload["metadata"]!["annotations"]?[UnfinishedOperation.RepairAnnotation];

    /// <summary>With Consul's default timers, each round of an election takes up to 10 seconds.</summary>
    [Fact]
    public async Task The_plan_waits_for_a_slow_election()
    {
        DateTimeOffset end = Lab.Cluster.Clock.GetUtcNow().AddSeconds(25);
        Lab.Set.Consul.Leader = null;
        Lab.Server.On("GET", ".*/v1/status/leader", call =>
        {
            Lab.Set.Consul.Leader = Lab.Cluster.Clock.GetUtcNow() < end ? null : FakePetSet.IdOf("consul-0");
            return Lab.Set.Consul.AnswerAsync("consul-0", "status/leader", call);
        });
        Assert.True(
            (
                await new QuorumRepairer(Lab.Cluster, await Lab.WorkloadAsync(), ".").PlanAsync(
                    TimeSpan.FromMinutes(10),
                    Token
                )
            )
                .First
                .IsDone
        );
    }

    [Fact]
    public async Task The_plan_changes_nothing()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);

        (_, Decision<QuorumRepairStep> first) = await (await RepairerAsync()).PlanAsync(TimeSpan.Zero, Token);

        Assert.Equal((QuorumRepairStep.StartRepair, "consul-1"), (first.Step, first.Target));
        Assert.Empty(Lab.Server.Writes);
        Assert.Empty(servers.PeersFiles);
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [Fact]
    public async Task Repair_is_refused_while_a_server_can_return_with_its_data()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 50);
        Lab.Set.RecreatesPods = false;
        Lab.Set.Cluster.Remove("default", "pods", "consul-2");

        await FailsAsync(ErrorId.ServersCanReturn, () => RunAsync());

        Assert.Empty(Writes);
        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Servers_that_are_alone_are_joined_without_a_restart()
    {
        FakeSurvivors servers = LoseLeader(42, 42, 42);
        Isolate(0, 1, 2);

        await RunUntilWaitAsync();

        Assert.Equal(["PUT consul-0/agent/join/10.244.1.11:8301", "PUT consul-0/agent/join/10.244.1.12:8301"], Writes);
        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Repair_fails_if_no_server_can_be_joined_without_a_leader()
    {
        LoseLeader(42, 42, 42);
        Isolate(0, 1, 2);
        Lab.Server.On("PUT", ".*/agent/join/.*", 500, "no route to host");

        ConsulPetsException failure = await FailsAsync(ErrorId.ServersNotConnected, () => RunAsync());

        Assert.Contains("no route to host", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bootstrap_expect_is_raised_before_any_other_write()
    {
        LoseLeader(0, 42, 0);
        Lab.Set.Cluster.Put(
            "configmaps",
            Json(
                """{"metadata":{"name":"config","namespace":"default"},"data":{"server.hcl":"bootstrap_expect = 1","other.hcl":"server = true"}}"""
            )
        );
        JsonObject revision = Json(
            """{"data":{"spec":{"template":{"spec":{"volumes":[{"name":"config","configMap":{"name":"config"}}]}}}}}"""
        );
        revision["metadata"] = Lab.Set.Cluster.Find("default", "pods", "consul-0")!["metadata"]!.DeepClone();
        Lab.Set.Cluster.Put("controllerrevisions", revision);

        await CancelAfterAsync(QuorumRepairStep.SetBootstrapExpect);

        JsonNode files = Lab.Set.Cluster.Find("default", "configmaps", "config")!["data"]!;
        Assert.Equal(
            ("bootstrap_expect = 3", "server = true"),
            ((string?)files["server.hcl"], (string?)files["other.hcl"])
        );
        Assert.Equal(["PATCH configmaps/config"], Writes);
    }

    [Fact]
    public async Task Start_saves_every_survivor_and_records_the_newest()
    {
        await UseNewClusterAsync(5);
        FakeSurvivors servers = LoseLeader(0, 40, 0, 42, 0);

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(
            [
                "consul-3-20261122T200000Z.raft.tar.gz",
                "consul-1-20261122T200000Z.raft.tar.gz",
                "consul-3-20261122T200000Z.snap",
                "consul-1-20261122T200000Z.snap",
            ],
            saved.Select(static path => Path.GetFileName(path))
        );
        Assert.All(saved[2..], static path => Assert.Equal(FakeSurvivors.Snapshot, File.ReadAllBytes(path)));
        Assert.Equal("consul-3", Annotation);
        Assert.Equal(["PATCH statefulsets/consul"], Writes);
        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Start_saves_only_the_Raft_folder_if_the_survivor_cannot_take_a_snapshot()
    {
        LoseLeader(0, 42, 0);
        Lab.Server.On("GET", ".*/v1/snapshot", 500, "cannot take snapshot now");

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal([".gz"], saved.Select(Path.GetExtension));
    }

    [Fact]
    public async Task Start_changes_nothing_if_the_data_cannot_be_saved()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);
        Lab.Server.On("GET", ".*/v1/snapshot", 500, "cannot take snapshot now");
        servers.FailingScript = "tar ";

        ConsulPetsException failure = await Assert.ThrowsAsync<ConsulPetsException>(() => RunAsync());

        Assert.Contains("exit code 2", failure.Message, StringComparison.Ordinal);
        Assert.Empty(Writes);
        Assert.Empty(servers.PeersFiles);
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [Theory]
    [InlineData(41, true)]
    [InlineData(42, false)]
    public async Task Start_is_refused_if_more_data_is_lost_than_the_user_confirmed(int index, bool hasConfirmedLoss)
    {
        FakeSurvivors servers = LoseLeader(0, index, 0);
        QuorumRepairer repairer = await RepairerAsync();

        await FailsAsync(ErrorId.PetSetChanged, () =>
            repairer.RunAsync(hasConfirmedLoss ? Confirmed : null, TimeSpan.Zero, Token)
        );

        Assert.Empty(Writes);
        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Data_is_saved_although_an_earlier_repair_has_left_its_annotation()
    {
        LoseLeader(0, 42, 0);
        Annotate("consul-1");

        await CancelAfterAsync(QuorumRepairStep.WritePeersFile);

        Assert.Equal([".gz", ".snap"], saved.Select(Path.GetExtension));
        Assert.Empty(Writes);
    }

    [Fact]
    public async Task Peers_file_makes_only_the_newest_survivor_the_only_voter()
    {
        await UseNewClusterAsync(5);
        FakeSurvivors servers = LoseLeader(0, 40, 0, 42, 0);

        await RunUntilWaitAsync();

        string peers =
            $$"""[{"id":"{{FakePetSet.IdOf("consul-3")}}","address":"10.244.1.13:8300","non_voter":false}]""";
        Assert.Equal(KeyValuePair.Create("consul-3", peers), Assert.Single(servers.PeersFiles));
    }

    [Fact]
    public async Task Server_is_not_restarted_if_its_peers_file_cannot_be_written()
    {
        LoseLeader(0, 42, 0).FailingScript = "printf";

        ConsulPetsException failure = await Assert.ThrowsAsync<ConsulPetsException>(() => RunAsync());

        Assert.Contains("exit code 2", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["PATCH statefulsets/consul"], Writes);
    }

    [Fact]
    public async Task Restart_stops_only_the_survivor_and_only_once()
    {
        LoseLeader(0, 42, 0);

        await RunUntilWaitAsync();

        Assert.Equal(["PATCH statefulsets/consul", "PUT consul-1/agent/leave"], Writes);
    }

    [Fact]
    public async Task Peers_file_is_removed_without_a_restart_if_the_other_servers_have_returned()
    {
        FakeSurvivors servers = LoseLeader(42, 42, 42);
        Annotate("consul-1");
        servers.PeersFiles["consul-1"] = "[]";
        string[] afterStep = ["no step"];

        await FailsAsync(ErrorId.WaitTimedOut, () =>
            RunAsync(After(QuorumRepairStep.RemovePeersFile, () => afterStep = [.. servers.PeersFiles.Keys]))
        );

        Assert.Empty(afterStep);
        Assert.Empty(Writes);
    }

    [Fact]
    public async Task Damaged_peers_file_is_moved_once_by_a_helper_Pod_on_the_volume_of_the_crashing_server()
    {
        LoseLeader(0, 42, 42);
        Crash("consul-2");

        await RunUntilWaitAsync();

        Assert.Equal(["POST pods", "DELETE pods/consul-2-repair"], Writes);
        JsonNode helper = Json(
            Lab.Server.Writes.Single(static write => write.Path.EndsWith("/pods", StringComparison.Ordinal)).Body
        )["spec"]!;
        Assert.Equal("data-consul-2", (string?)helper["volumes"]![0]!["persistentVolumeClaim"]!["claimName"]);
    }

    [Fact]
    public async Task Repair_is_refused_if_a_server_crashes_without_a_peers_file()
    {
        LoseLeader(0, 42, 42);
        Crash("consul-2");
        Lab.Server.On("POST", ".*/pods", call =>
        {
            JsonObject helper = call.Json();
            helper["status"] = Json(
                """{"phase":"Failed","containerStatuses":[{"name":"task","state":{"terminated":{"exitCode":1}}}]}"""
            );
            return call.AnswerAsync(Lab.Set.Cluster.Put("pods", helper).DeepClone(), 201);
        });

        await FailsAsync(ErrorId.ServersCanReturn, () => RunAsync());

        Assert.Equal(["POST pods", "DELETE pods/consul-2-repair"], Writes);
    }

    [Fact]
    public async Task End_replaces_only_the_outdated_catalog_entry_and_then_removes_the_annotation()
    {
        Annotate("consul-0");
        _ = new FakeSurvivors(Lab, 42, 42, 42);
        Register("consul-0", "consul-1", "previous");
        Lab.Server.On("PUT", ".*/v1/txn", call =>
        {
            Register("consul-0", "consul-1", "consul-2");
            return call.AnswerAsync(200, "{}");
        });

        await RunAsync();

        Assert.Equal(["PUT consul-0/txn", "PATCH statefulsets/consul"], Writes);
        JsonNode changes = JsonNode.Parse(
            Lab.Server.Writes.Single(static write => write.Path.EndsWith("/txn", StringComparison.Ordinal)).Body
        )!;
        Assert.Equal("consul-2", (string?)changes[0]!["Node"]!["Node"]!["Node"]);
        Assert.Null(Annotation);
    }

    [Fact]
    public async Task Annotation_stays_until_every_server_is_in_the_catalog()
    {
        Annotate("consul-0");
        _ = new FakeSurvivors(Lab, 42, 42, 42);
        Register("consul-0", "consul-1");

        ConsulPetsException failure = await RunUntilWaitAsync();

        Assert.Contains("consul-2 is not registered", failure.Message, StringComparison.Ordinal);
        Assert.Equal("consul-0", Annotation);
    }

    private void Isolate(params int[] servers)
    {
        foreach (int server in servers)
        {
            Lab.Set.Consul.Views[Lab.Set.PodName(server)] = [Lab.Set.Consul.Members[server]];
        }
    }

    private void Crash(string server)
    {
        Lab.Set.RecreatesPods = false;
        Lab.Set.SetReady(server, isReady: false);
        Lab.Set.Cluster.Change("default", "pods", server, static pod =>
            pod["status"]!["containerStatuses"]![0]!["state"] = Json("""{"waiting":{"reason":"CrashLoopBackOff"}}""")
        );
    }
}
