using System.Text;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Tests.Snapshots;

public sealed class SnapshotSaverTests : FakeClusterTest
{
    private static readonly byte[] Whole = File.ReadAllBytes(
        Path.Combine(AppContext.BaseDirectory, "Recorded", "consul-1.22", "snapshot.snap")
    );
    private static readonly byte[] Truncated = Whole[..2000];
    private readonly string folder = Directory.CreateTempSubdirectory("consulpets-snapshots-").FullName;

    private string Target => Path.Combine(folder, "consul.snap");

    private FakeRequest[] Requests =>
        [
            .. Lab.Server.Requests.Where(static request =>
                request.Path.EndsWith("/v1/snapshot", StringComparison.Ordinal)
            ),
        ];

    public override async Task DisposeAsync()
    {
        Directory.Delete(folder, recursive: true);
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Download_that_ends_after_15_minutes_names_the_limit_and_is_not_repeated()
    {
        var clock = TestClock.Skipping();
        Lab.Server.On("GET", ".*/v1/snapshot", async call =>
        {
            await Task.Delay(TimeSpan.FromMinutes(15), clock);
            await call.Context.Response.Body.WriteAsync(Truncated);
        });
        var saver = new SnapshotSaver(Lab.Cluster with { Clock = clock }, await Lab.WorkloadAsync(), stale: false);
        ConsulPetsException failure = await FailsAsync(ErrorId.SnapshotInvalid, () =>
            saver.SaveAsync(Target, overwrites: false, Token)
        );
        Assert.Contains("http_config.write_timeout", failure.RecommendedAction, StringComparison.Ordinal);
        Assert.Single(Requests);
    }

    [Theory]
    [InlineData(34, "KindServiceName")]
    [InlineData(35, "Peering")]
    [InlineData(38, "PeeringTrustBundle")]
    [InlineData(40, "PeeringSecret")]
    [InlineData(44, "Census")]
    [InlineData(45, "FeatureGate")]
    public void Records_have_the_names_of_Consul(byte type, string name)
    {
        ConsulSnapshot snapshot = new ConsulPets.Snapshots.SnapshotContent
        {
            Records = new Dictionary<byte, int> { [type] = 2 },
        }.ToSnapshot(Target, 1);
        Assert.Equal((name, 2), (Assert.Single(snapshot.Records.Keys), snapshot.Records[name]));
    }

    [Fact]
    public async Task Snapshot_is_saved_for_its_owner_and_names_the_pet_set()
    {
        Lab.Set.Consul.Leader = FakePetSet.IdOf("consul-1");
        Answer((200, Whole));
        ConsulSnapshot saved = await SaveAsync();
        Assert.Equal(Whole, await File.ReadAllBytesAsync(Target));
        Assert.Equal(
            (true, "consul", "default", "fake", 28, 1),
            (saved.IsValid, saved.PetSet, saved.Namespace, saved.Context, saved.Index, saved.Keys)
        );
        Assert.Contains("consul-1", Assert.Single(Requests).Path, StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Target));
        }
    }

    [Fact]
    public async Task Truncated_snapshot_is_requested_again()
    {
        Answer((200, Truncated), (200, Whole));
        Assert.True((await SaveAsync()).IsValid);
        Assert.Equal(2, Requests.Length);
    }

    [Theory]
    [InlineData("28", "incomplete")]
    [InlineData("29", "index differs")]
    public async Task Snapshot_that_stays_invalid_does_not_replace_a_file(string index, string problem)
    {
        await File.WriteAllTextAsync(Target, "old");
        Answer(index, (200, index == "28" ? Truncated : Whole));
        ConsulPetsException failure = await FailsAsync(ErrorId.SnapshotInvalid, () => SaveAsync(overwrites: true));
        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
        Assert.Equal(3, Requests.Length);
        Assert.Equal("old", await File.ReadAllTextAsync(Target));
    }

    [Theory]
    [InlineData(403, "Permission denied", ErrorId.ConsulPermissionDenied, "acl:write", 1)]
    [InlineData(500, "No cluster leader", ErrorId.NoConsulLeader, "-Stale", 3)]
    [InlineData(
        500,
        "failed to create snapshot file: open /tmp/snapshot1: read-only file system",
        ErrorId.SnapshotUnwritable,
        "/tmp",
        1
    )]
    public async Task Refusal_has_a_recommendation(
        int status,
        string text,
        ErrorId errorId,
        string recommended,
        int requests
    )
    {
        Lab.Server.On("GET", ".*/v1/agent/self", 200, """{"Stats":{"raft":{"applied_index":"40"}}}""");
        Answer((status, Encoding.UTF8.GetBytes(text)));
        ConsulPetsException failure = await FailsAsync(errorId, () => SaveAsync());
        Assert.Contains(recommended, failure.RecommendedAction, StringComparison.Ordinal);
        Assert.Equal(requests, Requests.Length);
    }

    [Fact]
    public async Task Stale_snapshot_comes_from_the_next_server_if_one_was_restarted()
    {
        Lab.Set.Consul.Leader = null;
        Answer((500, "Raft error when taking snapshot: nothing new to snapshot"u8.ToArray()), (200, Whole));
        await SaveAsync(stale: true);
        Assert.Equal(2, Requests.Select(static request => request.Path).Distinct().Count());
        Assert.All(Requests, static request => Assert.Equal("?stale", request.Query));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stale_snapshot_is_the_newest_one_also_if_a_server_does_not_report_its_state(bool isSilentNewer)
    {
        string[] files = [.. ((string[])["consul-1.22", "consul-2.1"]).Select(GetRecordedPath)];
        SnapshotContent[] contents = await Task.WhenAll(
            files.Select(static file => SnapshotFile.ReadAsync(file, default))
        );
        Assert.NotEqual(contents[0].Index, contents[1].Index);
        (string older, string newer) =
            contents[0].Index < contents[1].Index ? (files[0], files[1]) : (files[1], files[0]);
        Lab.Set.Consul.Leader = null;
        Lab.Server.On("GET", ".*:consul-2:.*/v1/status/peers", 500, "busy");
        Lab.Server.On("GET", ".*/v1/snapshot", call =>
        {
            bool isSilent = call.Request.Path.Contains("consul-2", StringComparison.Ordinal);
            return call
                .Context.Response.Body.WriteAsync(File.ReadAllBytes(isSilent == isSilentNewer ? newer : older))
                .AsTask();
        });

        ConsulSnapshot snapshot = await SaveAsync(stale: true);

        Assert.Equal(await File.ReadAllBytesAsync(newer), await File.ReadAllBytesAsync(Target));
        Assert.Equal((Target, null), (snapshot.Path, snapshot.MissingData));

        static string GetRecordedPath(string version) =>
            Path.Combine(AppContext.BaseDirectory, "Recorded", version, "snapshot.snap");
    }

    [Fact]
    public async Task Stale_snapshot_names_a_running_server_that_cannot_be_compared()
    {
        Lab.Set.Consul.Leader = null;
        Answer((200, Whole));
        Lab.Server.On("GET", ".*:consul-2:.*", 500, "busy");

        ConsulSnapshot snapshot = await SaveAsync(stale: true);

        Assert.Contains("consul-2", snapshot.MissingData, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public async Task Restarted_servers_get_a_write_if_they_have_a_leader(bool stale, bool hasLeader)
    {
        Lab.Set.Consul.Leader = hasLeader ? Lab.Set.Consul.Leader : null;
        Answer(
            (
                500,
                "Raft error when taking snapshot: cannot take snapshot now, wait until the configuration entry at 39 has been applied"u8.ToArray()
            )
        );
        Lab.Server.On("DELETE", ".*/v1/kv/.*", call =>
        {
            Assert.Equal("?cas=0", call.Request.Query);
            Answer((200, Whole));
            return call.AnswerAsync(200, "true");
        });
        if (hasLeader)
        {
            await SaveAsync(stale: stale);
            Assert.Equal(2, Requests.Length);
        }
        else
        {
            await FailsAsync(ErrorId.ConsulRequestFailed, () => SaveAsync(stale: stale));
        }

        Assert.Equal(hasLeader ? 1 : 0, Lab.Server.Writes.Count);
    }

    [Fact]
    public async Task Existing_file_is_refused_before_a_request()
    {
        await File.WriteAllTextAsync(Target, "old");
        await FailsAsync(ErrorId.SnapshotExists, () => SaveAsync());
        Assert.Empty(Requests);
    }

    [Fact]
    public async Task Full_disk_and_missing_folder_are_reported()
    {
        await FailsAsync(ErrorId.SnapshotUnwritable, () =>
            SnapshotFile.SaveAsync(Target, false, static _ => throw new IOException("No space left on device"), default)
        );
        await FailsAsync(ErrorId.SnapshotUnwritable, () => SaveAsync(Path.Combine(folder, "none", "consul.snap")));
    }

    [Fact]
    public async Task Canceled_command_leaves_no_file()
    {
        using var stop = new CancellationTokenSource();
        Lab.Server.On("GET", ".*/v1/snapshot", async call =>
        {
            await call.Context.Response.Body.WriteAsync(Truncated);
            await call.Context.Response.Body.FlushAsync();
            await stop.CancelAsync();
            await Task.Delay(Timeout.Infinite, call.Context.RequestAborted);
        });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => SaveAsync(cancellationToken: stop.Token));
        Assert.Empty(Directory.GetFiles(folder));
    }

    private void Answer(params (int Status, byte[] Body)[] answers) => Answer("28", answers);

    // The last answer is repeated.
    private void Answer(string index, params (int Status, byte[] Body)[] answers) =>
        Lab.Server.On("GET", ".*/v1/snapshot", async call =>
        {
            (int status, byte[] body) = answers[Math.Min(Requests.Length, answers.Length) - 1];
            call.Context.Response.StatusCode = status;
            call.Context.Response.Headers["X-Consul-Index"] = index;
            await call.Context.Response.Body.WriteAsync(body);
        });

    private async Task<ConsulSnapshot> SaveAsync(
        string? path = null,
        bool stale = false,
        bool overwrites = false,
        CancellationToken cancellationToken = default
    )
    {
        var saver = new SnapshotSaver(Lab.Cluster, await Lab.WorkloadAsync(), stale);
        try
        {
            return await saver.SaveAsync(path ?? Target, overwrites, cancellationToken);
        }
        finally
        {
            Assert.All(Directory.GetFiles(folder), file => Assert.Equal(Target, file));
        }
    }
}
