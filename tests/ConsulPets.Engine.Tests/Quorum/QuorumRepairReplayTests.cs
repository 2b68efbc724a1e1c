using System.Text.Json.Nodes;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

// Where the copy of the Raft log is recovered, and what runs within the memory limit of the survivor.
public sealed class QuorumRepairReplayTests : QuorumRepairTest
{
    private JsonNode? replayPod;

    [Theory]
    [InlineData("1.21.5")]
    [InlineData("1.22.7", "recover consul-log-replay", "store consul-1")]
    public async Task Copy_of_the_log_is_recovered_in_a_helper_Pod_if_the_version_can_drop_writes(
        string build,
        params string[] scripts
    )
    {
        FakeSurvivors servers = LoseMajority(build);

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(scripts, servers.Replays);
        Assert.Equal(saved.Order(), Directory.GetFiles(Folder).Order());
    }

    [LinuxFact]
    [Trait(Tier.Trait, Tier.CI)]
    public async Task Scripts_turn_the_saved_log_into_a_snapshot_on_the_survivor()
    {
        FakeSurvivors servers = LoseMajority();
        servers.Scripts = new(Lab.Server.Folder);

        await CancelAfterAsync(QuorumRepairStep.RestartServer);

        string snapshot = Path.Combine(servers.Scripts.GetSnapshotFolder("consul-1"), "2-42-repair");
        Assert.Equal("2-42-repair", await File.ReadAllTextAsync(Path.Combine(snapshot, "meta.json"), Token));
        Assert.EndsWith(
            "connect-proxy",
            await File.ReadAllTextAsync(Path.Combine(snapshot, "state.bin"), Token),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("127.0.0.1", "none", true)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    [InlineData("none", "none", false)]
    public async Task Resumed_repair_fails_only_if_it_has_relied_on_a_guard_that_has_failed(
        string before,
        string after,
        bool fails
    )
    {
        LoseMajority().Start = $"guard={before} memory=";
        await CancelAfterAsync(QuorumRepairStep.WritePeersFile);
        _ = new FakeSurvivors(Lab, 42, 42, 42) { Start = $"guard={after} memory=" };
        Lab.Set.Consul.Leader = FakePetSet.IdOf("consul-1");
        Register("consul-0", "consul-1", "consul-2");
        Lab.Server.On("GET", ".*/v1/(internal/ui/nodes|config/.*)", 403, "Permission denied");

        await (fails ? FailsAsync(ErrorId.ServerDataDiffers, () => RunAsync()) : RunAsync());

        Assert.DoesNotContain("quorum-repair", Lab.Set.Workload.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Helper_Pod_has_the_license_and_more_memory_but_not_the_volume()
    {
        LoseMajority();
        Lab.Set.Cluster.Put(
            "configmaps",
            Json(
                """{"metadata":{"name":"config","namespace":"default"},"data":{"a.hcl":"license_path = \"/license/key\""}}"""
            )
        );
        Lab.Set.Cluster.Change("default", "pods", "consul-1", static pod =>
        {
            pod["spec"]!["volumes"]!.AsArray().Add(Json("""{"name":"settings","configMap":{"name":"config"}}"""));
            pod["spec"]!["volumes"]!.AsArray().Add(Json("""{"name":"license","secret":{"secretName":"license"}}"""));
            pod["spec"]!["containers"]![0]!["volumeMounts"]!
                .AsArray()
                .Add(Json("""{"name":"settings","mountPath":"/consul/config"}"""));
            pod["spec"]!["containers"]![0]!["volumeMounts"]!
                .AsArray()
                .Add(Json("""{"name":"license","mountPath":"/license"}"""));
        });

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(
            ["replay", "license"],
            replayPod!["volumes"]!.AsArray().Select(static volume => (string?)volume!["name"])
        );
        Assert.Equal("/license/key", (string?)replayPod["containers"]![0]!["env"]![0]!["value"]);
        Assert.Equal("328Mi", (string?)replayPod["containers"]![0]!["resources"]!["limits"]!["memory"]);
    }

    [Theory]
    [InlineData(80, true)]
    [InlineData(119, false)]
    public async Task Survivor_is_asked_for_a_snapshot_only_if_its_memory_can_double(int used, bool isAsked)
    {
        LoseMajority("1.21.5").UsedMemory = used;

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(
            isAsked,
            Lab.Server.Requests.Any(static request => request.Path.EndsWith("/v1/snapshot", StringComparison.Ordinal))
        );
        Assert.Empty(Lab.Warnings);
    }

    [Fact]
    public async Task Empty_server_recovers_the_copy_if_the_helper_Pod_is_rejected()
    {
        FakeSurvivors servers = LoseMajority();
        Lab.Server.On("POST", ".*/pods", static call =>
            call.StatusAsync(403, "Forbidden", "User \"operator\" cannot create resource \"pods\"")
        );

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(["recover consul-0", "store consul-1"], servers.Replays);
        Assert.Empty(Lab.Warnings);
    }

    [Theory]
    [InlineData("200Mi", false)]
    [InlineData("4Gi", true)]
    public async Task Only_the_archive_is_saved_if_the_copy_cannot_be_recovered_anywhere(
        string limit,
        bool triesSurvivor
    )
    {
        LoseMajority(limit: limit).FailingScript = "-node=copy";

        ConsulPetsException failure = await FailsAsync(ErrorId.SnapshotUnwritable, () => RunAsync());

        Assert.Equal([".gz"], saved.Select(Path.GetExtension));
        Assert.Equal(["POST pods", "DELETE pods/consul-log-replay"], Writes);
        Assert.Equal(triesSurvivor, failure.Message.Contains("in Pod 'consul-1'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(4000, true)]
    public async Task Survivor_that_dies_with_its_container_recovers_the_copy_only_on_a_node_with_room(
        int freeMemory,
        bool triesSurvivor
    )
    {
        FakeSurvivors servers = LoseMajority(limit: "4Gi");
        servers.FailingScript = "-node=copy";
        servers.FreeNodeMemory = freeMemory;

        ConsulPetsException failure = await FailsAsync(ErrorId.SnapshotUnwritable, () => RunAsync());

        Assert.Equal(triesSurvivor, failure.Message.Contains("in Pod 'consul-1'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("OOMKilled", "The survivor consul-1 ran out of memory")]
    [InlineData("Error", "The survivor consul-1 stopped")]
    public async Task Error_says_that_the_survivor_has_died(string reason, string start)
    {
        FakeSurvivors servers = LoseMajority();
        servers.FailingScript = "chown";
        servers.OnFailure = () =>
            Lab.Set.Cluster.Change("default", "pods", "consul-1", pod =>
                pod["status"]!["containerStatuses"]![0]!["state"] = Json(
                    $$"""{"terminated":{"exitCode":137,"reason":"{{reason}}","startedAt":"2026-11-22T19:00:00Z","finishedAt":"2026-11-22T20:00:00Z"} }"""
                )
            );

        Assert.StartsWith(
            start,
            (await FailsAsync(ErrorId.SnapshotUnwritable, () => RunAsync())).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(false, "recover consul-log-replay", "store consul-1", "install consul-1")]
    [InlineData(true, "store consul-1", "install consul-1")]
    public async Task Interrupted_repair_recovers_the_copy_before_the_restart_unless_it_is_stored(
        bool isStored,
        params string[] scripts
    )
    {
        FakeSurvivors servers = LoseMajority();
        Annotate("consul-1");
        servers.PeersFiles["consul-1"] = "[]";
        if (isStored)
        {
            servers.Replays.Enqueue("store consul-1");
        }

        await CancelAfterAsync(QuorumRepairStep.RestartServer);

        Assert.Equal(scripts, servers.Replays);
    }

    [Fact]
    public async Task Helper_Pod_on_a_lost_node_can_be_deleted_at_once()
    {
        LoseMajority();

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal(0, (int?)replayPod!["terminationGracePeriodSeconds"]);
    }

    [Fact]
    public async Task Unused_part_of_the_log_needs_no_memory_beside_the_survivor()
    {
        FakeSurvivors servers = LoseMajority(limit: "256Mi");
        servers.Archive = RaftArchiveTests.Tar([.. "connect-proxy"u8, .. new byte[3 << 20]], "raft/wal/1.wal");
        servers.FailingScript = "-node=copy";

        Assert.Contains(
            "in Pod 'consul-1'",
            (await FailsAsync(ErrorId.SnapshotUnwritable, () => RunAsync())).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Snapshot_is_enough_if_the_archive_fails_and_no_log_must_be_recovered()
    {
        LoseMajority("1.21.5").FailingScript = "tar -c";

        await CancelAfterAsync(QuorumRepairStep.StartRepair);

        Assert.Equal([".snap"], saved.Select(Path.GetExtension));
    }

    private FakeSurvivors LoseMajority(string build = "2.1.0", string limit = "200Mi")
    {
        Lab.Set.RecreatesPods = false;
        Lab.Set.Consul.Members[1] = Lab.Set.Consul.Members[1] with { Build = build };
        Lab.Set.Cluster.Change("default", "pods", "consul-1", pod =>
            pod["spec"]!["containers"]![0]!["resources"] = Json($$"""{"limits":{"memory":"{{limit}}"} }""")
        );
        Lab.Server.On("POST", ".*/pods", call =>
        {
            JsonObject helper = call.Json();
            replayPod = helper["spec"];
            helper["status"] = Json(
                """{"phase":"Running","containerStatuses":[{"name":"task","state":{"running":{"startedAt":"2026-11-22T20:00:00Z"}}}]}"""
            );
            return call.AnswerAsync(Lab.Set.Cluster.Put("pods", helper).DeepClone(), 201);
        });
        return LoseLeader(0, 42, 0);
    }
}
