using ConsulPets.Engine.Operations;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Tests.Operations;

/// <summary>Restarts servers by name.</summary>
public class NamedRestartTests : FakeClusterTest
{
    private static readonly OperationRequest Restart = GivenOperation.Request(OperationKind.Restart) with
    {
        NamedServers = ["consul-1"],
        NoWait = true,
    };

    [Theory]
    [InlineData(false, "POST /api/v1/namespaces/default/pods/consul-1/eviction")]
    [InlineData(true, "DELETE /api/v1/namespaces/default/pods/consul-1")]
    public async Task Pod_is_evicted_or_deleted_with_force(bool force, string request)
    {
        string uid = Uid("consul-1");
        await RunAsync(Restart with { Waivers = new() { Limits = force } });
        Assert.Equal([request], Taken());
        Assert.Contains(Lab.Server.Writes, write =>
            write.Path.Contains("/pods/", StringComparison.Ordinal)
            && write.Body.Contains(uid, StringComparison.Ordinal)
        );
        Assert.False(IsMarked());
    }

    /// <summary>Kubernetes 1.21 serves policy/v1, but not for evictions.</summary>
    [Theory]
    [InlineData("""[{"version":"v1"},{"version":"v1beta1"}]""", "policy/v1beta1")]
    [InlineData("""[{"version":"v1"}]""", "policy/v1")]
    public async Task Eviction_has_a_served_version_and_outlasts_throttling(string versions, string expected)
    {
        Lab.Server.On("GET", "/apis/policy", 200, $$"""{"versions":{{versions}}}""");
        Lab.Server.FailNext(1, "POST", ".*/eviction", 429, "Too many requests, please try again later.");
        await RunAsync(Restart);
        FakeRequest eviction = Lab.Server.Writes.Last(static write =>
            write.Path.EndsWith("/eviction", StringComparison.Ordinal)
        );
        Assert.Contains($"\"{expected}\"", eviction.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Volume_is_kept_if_a_disruption_budget_forbids_the_restart()
    {
        RefuseEvictions(1);
        await FailsAsync(ErrorId.DisruptionBudgetExceeded, () => RunAsync(Restart with { Kind = OperationKind.Reset }));
        Assert.DoesNotContain(Lab.Server.Writes, static write =>
            write.Path.Contains("persistentvolumeclaims", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task State_is_written_under_the_Lease_and_removed_at_the_end(bool waits)
    {
        await RunAsync(Restart with { NoWait = !waits });
        Assert.Equal(
            ["POST leases", "PATCH consul", "POST eviction", "PATCH consul", "PUT consul-consulpets"],
            Lab.Server.Changes.Select(static write => $"{write.Method} {write.Path.Split('/')[^1]}")
        );
        Assert.Empty(
            (string?)Lab.Set.Cluster.Find("default", "leases", "consul-consulpets")!["spec"]!["holderIdentity"]
                ?? string.Empty
        );
    }

    [Fact]
    public async Task Leadership_is_transferred_before_a_restart_of_the_leader()
    {
        await RunAsync(Restart with { NamedServers = ["consul-0"] });
        Assert.Equal(
            ["transfer-leader", "eviction"],
            Lab.Server.Writes.Select(static write => write.Path.Split('/')[^1])
                .Where(static what => what is "transfer-leader" or "eviction")
        );
        Assert.NotEqual(FakePetSet.IdOf("consul-0"), Lab.Set.Consul.Leader);
    }

    [Fact]
    public async Task Server_that_was_replaced_after_the_confirmation_is_not_restarted()
    {
        string uid = Uid("consul-1");
        Lab.Set.Cluster.Remove("default", "pods", "consul-1");
        await FailsAsync(ErrorId.PetWasReplaced, () => RunAsync(Restart with { ConfirmedPods = [uid] }));
        Assert.Empty(Taken());
        Assert.False(IsMarked());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restart_is_refused_without_quorum_even_with_force(bool force)
    {
        Lab.Set.Consul.Fail(2);
        ConsulPetsException exception = await FailsAsync(ErrorId.QuorumWouldBeLost, () =>
            RunAsync(Restart with { Waivers = new() { Limits = force } })
        );
        Assert.Equal(
            (
                "Restarting 'consul-1' would lose quorum: 2 of 3 voters are healthy, and 2 are required.",
                ErrorKind.InvalidOperation
            ),
            (exception.Message, exception.Kind)
        );
        Assert.Empty(Taken());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restart_of_a_joining_server_needs_force(bool force)
    {
        Lab.Set.Consul.Peers[1] = Lab.Set.Consul.Peers[1] with { IsVoter = false };
        if (!force)
        {
            await FailsAsync(ErrorId.PetIsJoining, () => RunAsync(Restart));
        }
        else
        {
            await RunAsync(Restart with { Waivers = new() { Limits = true } });
        }

        Assert.Equal(force ? 1 : 0, Taken().Length);
    }

    [Fact]
    public async Task Disruption_budget_is_reported_at_once_and_no_state_stays()
    {
        RefuseEvictions(9);
        await FailsAsync(ErrorId.DisruptionBudgetExceeded, () => RunAsync(Restart, timeoutSeconds: 300));
        Assert.False(IsMarked());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restart_waits_for_a_disruption_budget_that_does_not_count_a_returned_server_yet(bool isReady)
    {
        Lab.Set.SetReady("consul-2", isReady);
        Lab.Set.Cluster.Change("default", "pods", "consul-2", pod =>
        {
            DateTimeOffset now = Lab.Cluster.Clock.GetUtcNow();
            pod["status"]!["conditions"]![0]!["lastTransitionTime"] = now;
            pod["status"]!["containerStatuses"]![0]!["state"]!["running"]!["startedAt"] = now;
        });
        RefuseEvictions(1);
        string uid = Uid("consul-1");
        await RunAsync(Restart);
        Assert.NotEqual(uid, Uid("consul-1"));
    }

    [Fact]
    public async Task Restart_waits_for_a_disruption_budget_beyond_half_of_its_timeout()
    {
        Lab.Set.SetReady("consul-2", false);
        RefuseEvictions(9);
        string uid = Uid("consul-1");
        await RunAsync(Restart, timeoutSeconds: 12);
        Assert.NotEqual(uid, Uid("consul-1"));
    }

    [Theory]
    [InlineData(12, nameof(ErrorId.WaitTimedOut))]
    [InlineData(30, nameof(ErrorId.DisruptionBudgetExceeded))]
    public async Task Disruption_budget_is_reported_if_the_Pod_of_a_healthy_server_never_becomes_ready(
        int timeoutSeconds,
        string errorId
    )
    {
        Lab.Set.SetReady("consul-2", false);
        RefuseEvictions(999);
        ConsulPetsException error = await FailsAsync(Enum.Parse<ErrorId>(errorId), () =>
            RunAsync(Restart, timeoutSeconds)
        );
        Assert.Contains("A PodDisruptionBudget does not allow the eviction", error.Message, StringComparison.Ordinal);
        Assert.False(IsMarked());
    }

    [Fact]
    public async Task Stopping_Pod_is_not_deleted_again()
    {
        Lab.Set.Cluster.Change("default", "pods", "consul-1", static pod =>
            pod["metadata"]!["deletionTimestamp"] = "2026-11-22T20:00:00Z"
        );
        await RunAsync(Restart);
        Assert.Empty(Taken());
        Assert.False(IsMarked());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Interrupted_restart_is_continued_and_stops_the_server_once(int writes)
    {
        string uid = Uid("consul-1");
        using var killed = new CancellationTokenSource();
        int written = 0;
        var runner = new OperationRunner(
            Lab.Cluster with
            {
                OnWritten = _ =>
                {
                    if (++written == writes)
                    {
                        killed.Cancel();
                    }
                },
            },
            Lab.CreatePreparer()
        );
        PreparedRollout rollout = await Lab.PrepareAsync(Restart);
        Exception? end = await Record.ExceptionAsync(() =>
            runner.RunAsync(rollout, TimeSpan.FromSeconds(9), killed.Token)
        );
        Assert.Equal(writes < 3, end is OperationCanceledException);
        Assert.Equal(writes < 3, IsMarked());
        if (writes < 3)
        {
            await FailsAsync(ErrorId.OperationInProgress, () =>
                RunAsync(Restart with { RunId = "other", NamedServers = ["consul-2"] })
            );
            await RunAsync(Restart with { RunId = "later", NoWait = false });
        }

        Assert.Single(Taken());
        Assert.NotEqual(uid, Uid("consul-1"));
        Assert.False(IsMarked());
    }

    [Fact]
    public async Task A_restart_waits_until_Autopilot_reports_the_voter()
    {
        Lab.Set.Consul.Peers[1] = Lab.Set.Consul.Peers[1] with { IsReported = false };
        var reasons = new List<string>();
        var runner = new OperationRunner(
            Lab.Cluster with
            {
                OnWaiting = reason =>
                {
                    reasons.Add(reason);
                    Lab.Set.Consul.Change(static consul =>
                        consul.Peers[1] = consul.Peers[1] with { IsReported = true }
                    );
                },
            },
            Lab.CreatePreparer()
        );
        await runner.RunAsync(await Lab.PrepareAsync(Restart with { NoWait = false }), TimeSpan.FromSeconds(9), Token);
        Assert.Contains(reasons, static reason =>
            reason.Contains("consul-1 is not a voter yet", StringComparison.Ordinal)
        );
    }

    private async Task RunAsync(OperationRequest operation, int timeoutSeconds = 9) =>
        await new OperationRunner(Lab.Cluster, Lab.CreatePreparer()).RunAsync(
            await Lab.PrepareAsync(operation),
            TimeSpan.FromSeconds(timeoutSeconds),
            Token
        );

    private void RefuseEvictions(int count) =>
        Lab.Server.FailNext(
            count,
            "POST",
            ".*/eviction",
            429,
            KubernetesStatus.Create(429, "TooManyRequests", "disruption budget").ToJsonString()
        );

    private string Uid(string pod) => (string)Lab.Set.Cluster.Find("default", "pods", pod)!["metadata"]!["uid"]!;

    private bool IsMarked() => Lab.Set.Workload["metadata"]!["annotations"]?[OperationAnnotation.Name] is not null;

    private string[] Taken() =>
        [
            .. Lab
                .Server.Writes.Where(static write => write.Path.Contains("/pods/consul-", StringComparison.Ordinal))
                .Select(static write => write.ToString()),
        ];
}
