using System.Text;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Engine.Tests.Kubernetes;
using ConsulPets.Snapshots;
using Microsoft.AspNetCore.Http;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class SnapshotRestorerTests
{
    private static readonly string Recorded = Path.Combine(
        AppContext.BaseDirectory,
        "Recorded",
        "consul-1.22",
        "snapshot.snap"
    );
    private static readonly string Other = Path.Combine(
        AppContext.BaseDirectory,
        "Recorded",
        "consul-2.1",
        "snapshot.snap"
    );
    private static readonly RestoreStep[] WholeRestore =
    [
        RestoreStep.Save,
        RestoreStep.Record,
        RestoreStep.Restore,
        RestoreStep.Compare,
        RestoreStep.Finish,
    ];

    [Fact]
    public async Task Restore_saves_the_previous_data_and_sends_the_snapshot_once()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        set.Lab.Set.Consul.SetMinQuorum(3);
        var written = new List<RestoreStep>();
        SnapshotRestorer restorer = await set.RestoreAsync(written.Add);
        Assert.Equal(
            [
                RestoreStep.Save,
                RestoreStep.Record,
                RestoreStep.Restore,
                RestoreStep.Compare,
                RestoreStep.SetMinQuorum,
                RestoreStep.Finish,
            ],
            written
        );
        set.AssertFinished(requests: 1);
        Assert.Equal(2, (int)set.Lab.Set.Consul.Autopilot["MinQuorum"]!);
        Assert.True(File.Exists(restorer.PreviousSnapshot!.Path));
    }

    [Fact]
    public async Task Restore_ends_when_Consul_reports_a_healthy_set()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        void change(bool isHealthy) =>
            set.Lab.Set.Consul.Change(consul => consul.Peers[2] = consul.Peers[2] with { IsHealthy = isHealthy });
        var events = new List<string>();
        set.OnWaiting = reason =>
        {
            events.Add(reason);
            change(isHealthy: set.Requests == 0 || reason.Contains("as healthy", StringComparison.Ordinal));
        };
        await set.RestoreAsync(step =>
        {
            events.Add($"{step}");
            if (step == RestoreStep.Restore)
            {
                change(isHealthy: false);
            }
        });
        Assert.Equal(
            ["Consul does not report all servers as healthy yet", nameof(RestoreStep.Finish)],
            events.TakeLast(2)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Snapshot_is_not_sent_again_if_the_response_is_lost(bool hasEffect)
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        set.LosesResponse = true;
        set.HasEffect = hasEffect;
        if (hasEffect)
        {
            await set.RestoreAsync();
        }
        else
        {
            ConsulPetsException error = await FakeClusterFixture.FailsAsync(ErrorId.SnapshotNotRestored, () =>
                set.RestoreAsync()
            );
            Assert.Contains("previous data", error.Message, StringComparison.Ordinal);
        }

        set.AssertFinished(requests: 1);
    }

    /// <summary>
    /// The leader fails before the others have the restored data, and they continue with the previous data.
    /// </summary>
    [Fact]
    public async Task Restore_that_the_servers_lose_is_not_reported_as_successful()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        set.LosesData = true;
        await FakeClusterFixture.FailsAsync(ErrorId.SnapshotNotRestored, () => set.RestoreAsync());
        set.AssertFinished(requests: 1);
    }

    [Theory]
    [InlineData(RestoreStep.Record)]
    [InlineData(RestoreStep.Restore)]
    [InlineData(RestoreStep.Compare)]
    internal async Task Next_run_finishes_an_interrupted_restore_and_never_repeats_it(RestoreStep last)
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        await set.InterruptAsync(last);
        bool isSent = last != RestoreStep.Record;
        if (isSent)
        {
            await set.RestoreAsync();
        }
        else
        {
            await FakeClusterFixture.FailsAsync(ErrorId.SnapshotNotRestored, () => set.RestoreAsync());
        }

        set.AssertFinished(requests: isSent ? 1 : 0);
    }

    [Theory]
    [InlineData(RestoreStep.Record)]
    [InlineData(RestoreStep.Restore)]
    [InlineData(RestoreStep.Compare)]
    internal async Task Named_file_is_restored_after_an_interrupted_restore_of_another(RestoreStep last)
    {
        await using RestorableSet set = await RestorableSet.StartAsync(build: "2.1.0:abc");
        await set.InterruptAsync(last);
        bool isSent = last != RestoreStep.Record;
        var written = new List<RestoreStep>();

        SnapshotRestorer restorer = await set.RestoreAsync(written.Add, Other);

        Assert.Equal([isSent ? RestoreStep.Finish : RestoreStep.Cancel, .. WholeRestore], written);
        Assert.True(File.Exists(restorer.PreviousSnapshot!.Path));
        set.AssertFinished(requests: isSent ? 2 : 1);
    }

    [Fact]
    public async Task Unusable_file_is_refused_before_an_interrupted_restore_is_finished()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        await set.InterruptAsync(RestoreStep.Restore);
        string damaged = Path.Combine(set.Lab.Server.Folder, "snapshot.snap");
        await File.WriteAllBytesAsync(damaged, (await File.ReadAllBytesAsync(Recorded))[..^1]);
        int writes = set.Lab.Server.Writes.Count;

        await FailsAsync(ErrorId.SnapshotNotSupported, () => set.RestoreAsync(file: Other));
        await FailsAsync(ErrorId.SnapshotInvalid, () => set.RestoreAsync(file: damaged));

        Assert.Equal(writes, set.Lab.Server.Writes.Count);
    }

    /// <summary>Versions 0.2 to 0.5.0 store no checksum. An edited snapshot can have the ID of its original.</summary>
    [Theory]
    [InlineData(true, "", true)]
    [InlineData(false, "", false)]
    [InlineData(true, ",\"checksum\":\"00\"", false)]
    public async Task Stored_restore_is_continued_only_with_its_own_snapshot(
        bool hasSameId,
        string checksum,
        bool continues
    )
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        string id = hasSameId
            ? RestoreState.GetSnapshotId(await SnapshotFile.ReadAsync(Recorded, Token))
            : "2-41-1766536000000";
        set.Lab.Set.Cluster.Change("default", "statefulsets", "consul", workload =>
            workload["metadata"]!["annotations"] = new JsonObject
            {
                ["consulpets.io/restore"] =
                    $$"""{"run":"0b7d6c1e","file":"snapshot.snap","snapshot":"{{id}}","previous":"/home/op/consul-previous.snap on laptop"{{checksum}}}""",
            }
        );
        var written = new List<RestoreStep>();
        await set.RestoreAsync(written.Add);
        Assert.Equal(
            continues ? [RestoreStep.Compare, RestoreStep.Finish] : [RestoreStep.Finish, .. WholeRestore],
            written
        );
        set.AssertFinished(requests: continues ? 0 : 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_is_refused_if_another_command_started_or_finished_one_after_the_plan(bool finishes)
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        if (finishes)
        {
            await set.InterruptAsync(RestoreStep.Restore);
        }

        SnapshotRestorer planned = await set.PlanAsync();
        await (finishes ? set.RestoreAsync() : set.InterruptAsync(RestoreStep.Restore));
        await FakeClusterFixture.FailsAsync(ErrorId.PetSetChanged, () =>
            planned.RunAsync(TimeSpan.FromSeconds(10), default)
        );
        Assert.Equal(1, set.Requests);
    }

    [Fact]
    public async Task Lost_token_is_reported_and_another_one_finishes_the_restore()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        set.Lab.Server.On("GET", "/api/v1/.+/proxy/v1/agent/members", call =>
            set.Requests > 0 && set.RejectsToken
                ? call.TextAsync(403, "ACL not found")
                : set.Lab.Set.Consul.AnswerAsync("consul-0", "agent/members", call)
        );
        set.RejectsToken = true;
        await FakeClusterFixture.FailsAsync(ErrorId.TokenNotRestored, () => set.RestoreAsync());
        set.RejectsToken = false;
        await set.RestoreAsync();
        set.AssertFinished(requests: 1);
    }

    [Theory]
    [InlineData(ErrorId.SnapshotNotSupported)]
    [InlineData(ErrorId.SnapshotOfOtherDatacenter)]
    [InlineData(ErrorId.SnapshotInvalid)]
    public async Task Harmful_snapshot_is_refused_before_any_write(ErrorId error)
    {
        await using RestorableSet set = await RestorableSet.StartAsync(
            build: error == ErrorId.SnapshotNotSupported ? "1.8.7:abc" : "1.22.0:abc",
            datacenter: error == ErrorId.SnapshotOfOtherDatacenter ? "dc2" : "dc1"
        );
        string file = Path.Combine(set.Lab.Server.Folder, "harmful.snap");
        await File.WriteAllBytesAsync(
            file,
            (await File.ReadAllBytesAsync(Recorded))[..^(error == ErrorId.SnapshotInvalid ? 1 : 0)]
        );
        await FakeClusterFixture.FailsAsync(error, () => set.RestoreAsync(file: file));
        Assert.Empty(set.Lab.Server.Writes);
    }

    /// <summary>Servers with the keys and the data that a restore uses.</summary>
    [Fact]
    public async Task Snapshot_is_not_sent_if_the_temporary_server_does_not_start()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        set.TestSnapshots("""{"phase":"Failed","message":"The node is out of memory"}""");

        ConsulPetsException failed = await FailsAsync(ErrorId.TemporaryServerFailed, () => set.RestoreAsync());

        Assert.Contains("out of memory", failed.Message, StringComparison.Ordinal);
        Assert.Contains("-SkipTest", failed.RecommendedAction, StringComparison.Ordinal);
        set.AssertFinished(requests: 0);
    }

    [Fact]
    public async Task Snapshot_is_not_sent_if_the_temporary_server_rejects_it()
    {
        await using RestorableSet set = await RestorableSet.StartAsync();
        await using FakeApiServer temporary = await FakeApiServer.StartAsync(
            new FakeApiServerOptions { PlainHttp = true }
        );
        temporary.On("GET", "/v1/status/leader", 200, "\"10.244.0.9:8300\"");
        temporary.On("GET", "/v1/catalog/nodes", 200, """[{"Node":"temporary"}]""");
        temporary.On("PUT", "/v1/snapshot", static call => call.TextAsync(500, "unknown record type"));
        _ = new FakePortForward(set.Lab.Server, temporary.Address);
        set.TestSnapshots(set.Lab.Set.Cluster.Find("default", "pods", "consul-0")!["status"]!.ToJsonString());

        ConsulPetsException failed = await FailsAsync(ErrorId.SnapshotTestFailed, () => set.RestoreAsync());

        Assert.Contains("unknown record type", failed.Message, StringComparison.Ordinal);
        set.AssertFinished(requests: 0);
    }

    private sealed class RestorableSet : IAsyncDisposable
    {
        private readonly HashSet<string> lost = [];
        private string? marker;
        private string? previous;
        private bool skipsTest = true;

        private RestorableSet(FakeClusterFixture lab)
        {
            Lab = lab;
            const string Consul = "/api/v1/.+/proxy/v1";
            lab.Server.On("GET", $"{Consul}/snapshot", static call =>
                call.Context.Response.SendFileAsync(Recorded, call.Context.RequestAborted)
            );
            lab.Server.On("PUT", $"{Consul}/snapshot", call =>
            {
                Requests++;
                previous = marker;
                marker = HasEffect ? null : marker;
                return AnswerAsync(call, true);
            });
            lab.Server.On("GET", $"{Consul}/kv/{RestoreState.Marker}", call =>
                marker is null ? call.TextAsync(404, string.Empty) : call.AnswerAsync(Entry())
            );
            lab.Server.On("PUT", $"{Consul}/kv/{RestoreState.Marker}", call =>
            {
                bool isWritten = call.Parameter("cas") is null || marker is not null;
                marker = isWritten ? call.Request.Body : marker;
                return AnswerAsync(call, isWritten);
            });
            lab.Server.On("DELETE", $"{Consul}/kv/{RestoreState.Marker}", call =>
            {
                if (LosesData)
                {
                    LosesData = false;
                    marker = previous;
                    return call.TextAsync(500, "No cluster leader");
                }

                marker = null;
                return AnswerAsync(call, true);
            });
            lab.Server.On("GET", $"{Consul}/catalog/nodes", call => call.AnswerAsync(
                    new JsonArray([
                        .. lab.Set.Consul.Members.Select(
                            static JsonNode (member) =>
                                new JsonObject
                                {
                                    ["Node"] = member.Name,
                                    ["ID"] = member.NodeId,
                                    ["Datacenter"] = "dc1",
                                }
                        ),
                    ])
                ));
        }

        public FakeClusterFixture Lab { get; }

        /// <summary>How often a snapshot was sent.</summary>
        public int Requests { get; private set; }

        public bool HasEffect { get; set; } = true;

        /// <summary>Whether the first response to each kind of write is lost.</summary>
        public bool LosesResponse { get; set; }

        /// <summary>Whether the servers return to the previous data with the first write after the restore.</summary>
        public bool LosesData { get; set; }

        public bool RejectsToken { get; set; }

        public Action<string>? OnWaiting { get; set; }

        public static async Task<RestorableSet> StartAsync(string build = "1.22.0:abc", string datacenter = "dc1")
        {
            FakeClusterFixture lab = await FakeClusterFixture.StartAsync();
            lab.Set.Consul.Change(consul =>
            {
                for (int server = 0; server < consul.Members.Count; server++)
                {
                    consul.Members[server] = consul.Members[server] with { Build = build, Datacenter = datacenter };
                }
            });
            return new RestorableSet(lab);
        }

        public async Task<SnapshotRestorer> RestoreAsync(
            Action<RestoreStep>? onWritten = null,
            string? file = null,
            CancellationToken cancellationToken = default
        )
        {
            SnapshotRestorer restorer = await PlanAsync(onWritten, file, cancellationToken);
            await restorer.RunAsync(TimeSpan.FromSeconds(10), cancellationToken);
            return restorer;
        }

        /// <summary>Restores the snapshot until a step is done.</summary>
        public async Task InterruptAsync(RestoreStep last)
        {
            using var killed = new CancellationTokenSource();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                RestoreAsync(
                    step =>
                    {
                        if (step == last)
                        {
                            killed.Cancel();
                        }
                    },
                    cancellationToken: killed.Token
                )
            );
        }

        public async Task<SnapshotRestorer> PlanAsync(
            Action<RestoreStep>? onWritten = null,
            string? file = null,
            CancellationToken cancellationToken = default
        )
        {
            file ??= Recorded;
            string previous = Path.Combine(Lab.Server.Folder, $"{Guid.NewGuid():n}.snap");
            SnapshotContent snapshot = await SnapshotFile.ReadAsync(file, cancellationToken);
            var restorer = new SnapshotRestorer(
                Lab.Cluster with
                {
                    OnWritten = written => onWritten?.Invoke(Enum.Parse<RestoreStep>(written.Split(' ')[0])),
                    OnWaiting = OnWaiting,
                },
                await Lab.WorkloadAsync(),
                new RestoreRequest(file, snapshot, previous, Force: false, SkipTest: skipsTest)
                {
                    SettlingTime = TimeSpan.FromSeconds(1),
                }
            );
            await restorer.PlanAsync(cancellationToken);
            return restorer;
        }

        /// <summary>Turns on the test in a temporary server, whose Pod gets this status.</summary>
        public void TestSnapshots(string status)
        {
            skipsTest = false;
            Lab.Server.On("POST", "/api/v1/namespaces/default/pods", call =>
            {
                JsonObject pod = call.Json();
                pod["status"] = JsonNode.Parse(status);
                return call.AnswerAsync(Lab.Set.Cluster.Put("pods", pod), 201);
            });
        }

        public void AssertFinished(int requests)
        {
            Assert.Equal(requests, Requests);
            Assert.Null(marker);
            Assert.Null(
                Lab.Set.Cluster.Find("default", "statefulsets", "consul")!["metadata"]!["annotations"]?[
                    UnfinishedOperation.RestoreAnnotation
                ]
            );
        }

        public ValueTask DisposeAsync() => Lab.DisposeAsync();

        private Task AnswerAsync(FakeCall call, bool result)
        {
            if (LosesResponse && lost.Add($"{call.Request}"))
            {
                call.Context.Abort();
                return Task.CompletedTask;
            }

            return call.AnswerAsync(200, result ? "true" : "false");
        }

        private JsonArray Entry() =>
            new(
                new JsonObject
                {
                    ["Value"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(marker!)),
                    ["ModifyIndex"] = 7,
                }
            );
    }
}
