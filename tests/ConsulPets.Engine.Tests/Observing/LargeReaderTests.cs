using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Stale;

namespace ConsulPets.Engine.Tests.Observing;

/// <summary>The servers have a limit of 560Mi, and report 20,000 instances on 20 nodes.</summary>
public sealed class LargeReaderTests() : FakeClusterTest(TestClock.Skipping())
{
    private const string Server = ".*/http:(?<pod>[^:/]+):8500/proxy/v1/";

    private readonly ConcurrentQueue<(string Pod, string? Filter)> reads = [];
    private Func<string, long> heap = static _ => 100;
    private Func<FakeCall, Task> answer = static call => call.AnswerAsync(200, "[]");
    private int reports;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        foreach (FakeMember server in Lab.Set.Consul.Members)
        {
            Change(server.Name, static pod =>
                pod["spec"]!["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits":{"memory":"560Mi"}}""")
            );
        }

        Lab.Server.On("GET", $"{Server}agent/metrics", call => call.AnswerAsync(Metrics(heap(call["pod"]))));
        Lab.Server.On(
            "GET",
            $"{Server}catalog/nodes",
            200,
            $"[{string.Join(',', Enumerable.Range(0, 20).Select(static node => $$"""{"Node":"n{{node}}-virtual"}"""))}]"
        );
        Lab.Server.On(
            "GET",
            $"{Server}(internal/ui/nodes|catalog/node-services/.*|health/state/.*|session/list)",
            call =>
            {
                reads.Enqueue((call["pod"], call.Parameter("filter")));
                return answer(call);
            }
        );
    }

    [Fact]
    public async Task Each_piece_goes_to_one_server_after_another_with_the_leader_last()
    {
        Assert.Equal(3, (await CompareAsync()).ComparedServers.Count);

        Assert.InRange(reads.Count, 3 * 5, 3 * 20);
        Assert.All(reads.Chunk(3), static piece =>
            Assert.Equal(["consul-1", "consul-2", "consul-0"], piece.Select(static read => read.Pod))
        );
    }

    [Fact]
    public async Task Only_the_piece_that_differs_is_read_again()
    {
        answer = static call =>
            call.AnswerAsync(
                200,
                call["pod"] != "consul-2" && HasNode(call.Parameter("filter"))
                    ? """[{"Node":"n7-virtual","Services":[{"ID":"web"}]}]"""
                    : "[]"
            );

        Assert.Equal(["consul-2"], (await CompareAsync()).IncompleteServers);
        Assert.All(reads.CountBy(static read => read.Filter!), static piece =>
            Assert.Equal(HasNode(piece.Key) ? 6 : 3, piece.Value)
        );

        static bool HasNode(string? filter) => filter!.Contains("n7-", StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_server_is_asked_if_one_has_no_room()
    {
        heap = static pod => pod == "consul-0" ? 269 : 100;

        Assert.StartsWith(
            "consul-0 has too little free memory",
            (await CompareAsync()).SkipReason,
            StringComparison.Ordinal
        );
        Assert.Empty(reads);
    }

    [Fact]
    public async Task Reading_ends_when_the_memory_grows_between_pieces()
    {
        heap = _ => reads.IsEmpty ? 100 : 500;
        answer = async call =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Lab.Cluster.Clock);
            await call.AnswerAsync(200, "[]");
        };

        Assert.NotNull((await CompareAsync()).SkipReason);
        Assert.Equal(3, reads.Count);
    }

    [Fact]
    public async Task Checks_searches_and_notes_read_nothing_without_room()
    {
        heap = static _ => 269;
        PetSetObservation set = await Lab.ObserveAsync();

        Assert.EndsWith(
            "at least 960Mi, then retry.",
            (await new DataSurveyor(Lab.Cluster, set).SurveyAsync(Token)).Failure?.RecommendedAction,
            StringComparison.Ordinal
        );
        Assert.Equal(
            ErrorId.ServerLacksMemory,
            (await new DiscoveryReader(Lab.Cluster, set).ReadAsync(Token)).DeadInstances.Failure?.ErrorId
        );
        await FailsAsync(ErrorId.ServerLacksMemory, FindAsync);
        Assert.Empty(reads);
    }

    [Fact]
    public async Task Search_waits_for_a_collection_that_shows_room_and_asks_only_a_follower()
    {
        heap = _ => reports < 5 ? 300 : 160;

        await FindAsync();

        Assert.Equal(Enumerable.Repeat("consul-1", 20), reads.Select(static read => read.Pod));
    }

    [Fact]
    public async Task Token_that_cannot_read_metrics_still_searches()
    {
        Lab.Server.On("GET", $"{Server}agent/metrics", static call => call.TextAsync(403, "Permission denied"));

        await FindAsync();

        Assert.Equal(20, reads.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_other_server_is_asked_after_one_has_died_during_a_read(bool isReported)
    {
        answer = static call => call.AnswerAsync(200, "[{");
        await CompareAsync();
        Lab.Set.DeadPods.Add("consul-1");
        Lab.Set.Consul.Peers[1] = Lab.Set.Consul.Peers[1] with { IsHealthy = false };
        if (isReported)
        {
            const string Killed =
                """{"terminated":{"reason":"OOMKilled","exitCode":137,"startedAt":"2026-01-01T00:00:00Z","finishedAt":"2026-01-02T00:00:00Z"}}""";
            Change("consul-1", static pod =>
                pod["status"]!["containerStatuses"]![0]!["state"] = JsonNode.Parse(Killed)
            );
        }

        Assert.Equal(isReported, (await CompareAsync()).SkipReason is not null);
        Assert.Null(await Lab.Cluster.ReadSessionsAsync(await Lab.ObserveAsync(), Token));
        Assert.Single(reads);
    }

    [Fact]
    public async Task Known_gap_is_kept_when_a_later_comparison_has_no_room()
    {
        answer = static call =>
            call.AnswerAsync(200, call["pod"] == "consul-1" ? "[]" : """[{"Services":[{"ID":"web"}]}]""");
        var comparer = new DataComparer(Lab.Cluster);
        PetSetObservation set = await Lab.ObserveAsync();
        await comparer.CompareAsync(set, Token);

        heap = static _ => 500;
        set = set with { Pods = [.. set.Pods.SkipLast(1), set.Pods[^1] with { ContainerId = "restarted" }] };
        await comparer.CompareAsync(set, Token);

        Assert.NotNull(comparer.GetResult(set).SkipReason);
        Assert.Equal(["consul-0", "consul-1"], comparer.GetResult(set).ComparedServers);
        Assert.Equal(["consul-1"], comparer.GetResult(set).IncompleteServers);
    }

    [Fact]
    public async Task Gap_in_an_earlier_piece_is_kept_when_a_later_piece_has_no_room()
    {
        heap = _ => reads.Count < 6 ? 100 : 500;
        answer = async call =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1), Lab.Cluster.Clock);
            await call.AnswerAsync(200, call["pod"] == "consul-1" ? "[]" : """[{"Services":[{"ID":"web"}]}]""");
        };

        DataComparison data = await CompareAsync();

        Assert.True(data.LacksMemory);
        Assert.True(data.IsBehind("consul-1", "consul-0"));
    }

    [Fact]
    public async Task Response_that_exceeds_its_estimate_is_not_requested_from_the_next_full_server()
    {
        heap = static _ => 269;
        answer = static call => call.AnswerAsync(200, $$"""[{"Name":"{{new string('x', 3_000_000)}}"}]""");
        PetSetObservation set = await Lab.ObserveAsync();

        await FailsAsync(ErrorId.ServerLacksMemory, () =>
            new LargeReader(Lab.Cluster, set).ReadEachAsync(
                ReadOrder.GetHealthyPods(set),
                new(1000),
                static agent => agent.ReadSessionsAsync(Token),
                Token
            )
        );

        Assert.Single(reads);
    }

    [Fact]
    public async Task Removal_of_many_items_waits_for_a_collection_only_once()
    {
        heap = static _ => 269;
        PetSetObservation set = await Lab.ObserveAsync();
        var catalog = new CatalogEntries(
            Lab.Cluster,
            set,
            new(Lab.Cluster, set) { WaitsForMemory = true },
            stale: false
        );
        await FailsAsync(ErrorId.ServerLacksMemory, () => catalog.FindNodeAsync("n1-virtual", Token));
        int before = reports;

        await FailsAsync(ErrorId.ServerLacksMemory, () => catalog.FindNodeAsync("n2-virtual", Token));

        Assert.Equal(before, reports);
    }

    [Fact]
    public async Task Imported_services_are_read_if_the_metrics_do_not_count_peerings()
    {
        for (int server = 0; server < 3; server++)
        {
            Lab.Set.Consul.Members[server] = Lab.Set.Consul.Members[server] with { Build = "2.1.0:abc" };
        }

        await CompareAsync();

        Assert.Equal("PeerName != ``", reads.Last().Filter);
    }

    [Fact]
    public async Task Rollout_without_room_still_waits_until_a_server_has_applied_its_log()
    {
        heap = static _ => 269;
        var comparer = new DataComparer(Lab.Cluster);
        PetSetObservation set = await Lab.ObserveAsync();
        await comparer.CompareAsync(set, Token);

        Lab.Server.On("GET", ".*/http:consul-2:.*/agent/self", 200, """{"Stats":{"raft":{"fsm_pending":"90"}}}""");
        set = set with { Pods = [.. set.Pods.SkipLast(1), set.Pods[^1] with { ContainerId = "restarted" }] };
        await comparer.CompareAsync(set, Token);

        Assert.Equal("consul-2 has not applied all writes yet", comparer.GetResult(set).WaitReason);
    }

    private void Change(string pod, Action<JsonObject> change) =>
        Lab.Set.Cluster.Change("default", "pods", pod, change);

    private JsonObject Metrics(long mebibytes)
    {
        (string Name, long Value)[] gauges =
        [
            ("runtime.alloc_bytes", mebibytes << 20),
            ("runtime.sys_bytes", 488 << 20),
            ("runtime.total_gc_runs", Interlocked.Increment(ref reports)),
            ("state.service_instances", 20_000),
            ("state.nodes", 20),
        ];
        return new()
        {
            ["Gauges"] = new JsonArray([
                .. gauges.Select(static gauge => new JsonObject
                {
                    ["Name"] = $"consul.{gauge.Name}",
                    ["Value"] = gauge.Value,
                }),
            ]),
        };
    }

    private async Task FindAsync() =>
        await new LeftoverFinder(Lab.Cluster, [StalePetKind.Service], isOnlyCluster: true).FindAsync(
            await Lab.WorkloadAsync(),
            TimeSpan.Zero,
            Token
        );

    private async Task<DataComparison> CompareAsync()
    {
        var comparer = new DataComparer(Lab.Cluster);
        PetSetObservation set = await Lab.ObserveAsync();
        await comparer.CompareAsync(set, Token);
        return comparer.GetResult(set);
    }
}
