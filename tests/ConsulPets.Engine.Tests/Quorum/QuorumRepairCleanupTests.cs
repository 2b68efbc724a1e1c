using ConsulPets.Engine.Quorum;
using ConsulPets.Quorum;

namespace ConsulPets.Engine.Tests.Quorum;

public sealed class QuorumRepairCleanupTests : QuorumRepairTest
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(15);

    private string? LeaseHolder =>
        (string?)Lab.Set.Cluster.Find("default", "leases", "consul-consulpets")!["spec"]!["holderIdentity"];

    [Fact]
    public async Task Cleanup_removes_the_peers_file_if_the_command_is_canceled_before_the_restart()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);

        await CancelAfterAsync(QuorumRepairStep.WritePeersFile);

        Assert.Empty(servers.PeersFiles);
        Assert.Equal(["PATCH statefulsets/consul"], Writes);
        Assert.Empty(Lab.Warnings);
    }

    [Fact]
    public async Task Cleanup_removes_the_peers_file_if_the_server_refuses_to_stop()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);
        Lab.Server.On("PUT", ".*/agent/leave", 403, "Permission denied");

        await FailsAsync(ErrorId.ConsulPermissionDenied, () => RunAsync());

        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Cleanup_removes_the_peers_file_if_the_check_for_the_file_fails()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        ClusterConnection cluster = Lab.Cluster with
        {
            Clock = clock,
            OnWritten = After(QuorumRepairStep.WritePeersFile, () => servers.FailingScript = "if "),
            OnWaiting = _ =>
            {
                if (servers.FailingScript is not null)
                {
                    stop.Cancel();
                }
            },
        };
        var repairer = new QuorumRepairer(cluster, await Lab.WorkloadAsync(), Folder);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            repairer.RunAsync(Confirmed, TimeSpan.FromMinutes(1), stop.Token)
        );

        Assert.NotNull(servers.FailingScript);
        Assert.Empty(servers.PeersFiles);
    }

    [Fact]
    public async Task Cleanup_keeps_the_peers_file_if_the_command_is_canceled_while_the_server_stops()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);

        await CancelAfterAsync(QuorumRepairStep.RestartServer);

        Assert.Equal(["consul-1"], servers.PeersFiles.Keys);
    }

    [Fact]
    public async Task Cleanup_keeps_the_peers_file_if_the_server_stops_before_it_responds()
    {
        FakeSurvivors servers = LoseLeader(0, 42, 0);
        Lab.Server.On("PUT", ".*/agent/leave", static call =>
            call.StatusAsync(503, "ServiceUnavailable", "error trying to reach the service: EOF")
        );

        await RunUntilWaitAsync();

        Assert.Equal(["consul-1"], servers.PeersFiles.Keys);
    }

    [Fact]
    public async Task Cleanup_ends_before_the_Lease_is_released()
    {
        LoseLeader(0, 42, 0);

        await CancelAfterAsync(QuorumRepairStep.WritePeersFile);

        Assert.Equal(string.Empty, LeaseHolder);
        Assert.EndsWith("/leases/consul-consulpets", Lab.Server.Requests[^1].Path, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cleanup_warns_if_it_cannot_remove_the_peers_file()
    {
        LoseLeader(0, 42, 0).FailingScript = "rm -f";

        await CancelAfterAsync(QuorumRepairStep.WritePeersFile);

        AssertWarningAboutPeersFile();
    }

    /// <summary>The file can belong to the command that has the Lease now.</summary>
    [Fact]
    public async Task Cleanup_keeps_the_peers_file_and_warns_if_the_Lease_is_lost()
    {
        DeadlineClock.Use(clock);
        FakeSurvivors servers = LoseLeader(0, 42, 0);

        await FailsAsync(ErrorId.LeaseLost, () =>
            RunAsync(After(QuorumRepairStep.WritePeersFile, () => clock.Freeze(LeaseDuration, isAsleep: true)))
        );

        Assert.Equal(["consul-1"], servers.PeersFiles.Keys);
        AssertWarningAboutPeersFile();
    }

    /// <summary>The command does not end with LeaseLost then.</summary>
    [Fact]
    public async Task Cleanup_keeps_the_peers_file_if_the_Lease_ends_during_the_last_wait()
    {
        DeadlineClock.Use(clock);
        FakeSurvivors servers = LoseLeader(0, 42, 0);
        Annotate("consul-1");
        servers.PeersFiles["consul-1"] = "[]";
        Lab.Server.On("GET", ".*/http:consul-2:.*/status/leader", 200, "\"10.244.1.10:8300\"");
        Lab.Server.On("GET", ".*/http:consul-2:.*/raft/configuration", 500, "No cluster leader");

        // The run waits because consul-2 still reports the previous leader.
        ClusterConnection cluster = Lab.Cluster with
        {
            Clock = clock,
            OnWaiting = _ => clock.Freeze(LeaseDuration, isAsleep: true),
        };
        var repairer = new QuorumRepairer(cluster, await Lab.WorkloadAsync(), Folder);

        await FailsAsync(ErrorId.WaitTimedOut, () => repairer.RunAsync(Confirmed, TimeSpan.Zero, Token));

        Assert.Equal(["consul-1"], servers.PeersFiles.Keys);
        Assert.Contains(repairer.CleanupWarning!, Lab.Warnings);
        AssertWarningAboutPeersFile();
    }

    private void AssertWarningAboutPeersFile()
    {
        string warning = Assert.Single(Lab.Warnings);
        Assert.Contains("peers.json from consul-1", warning, StringComparison.Ordinal);
        Assert.Contains("Repair-ConsulQuorum consul", warning, StringComparison.Ordinal);
    }
}
