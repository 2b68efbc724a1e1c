using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Model.Tests.Observing;

namespace ConsulPets.Model.Tests.Diagnostics;

public class CapacityChecksTests
{
    private static readonly string[] Checks = ["Disk", "Memory", "CatchUp", "MeshCA"];

    private const long Mi = 1 << 20;

    [Theory]
    [InlineData(ErrorId.KubernetesForbidden)]
    [InlineData(ErrorId.PodUnreachable)]
    public void Missing_data_is_skipped(ErrorId error)
    {
        var failure = new ObservedFailure(error, "It failed", "Ask");
        CheckInput input = CheckInput
            .Healthy()
            .WithEvidence(s =>
                s.With(SetEvidence.Disks, new([]) { Unread = [new("consul-0", failure)] })
                    .With(SetEvidence.Loads, new([]) { Unread = [new("consul-0", failure)] })
                    .WithResult(SetEvidence.MeshCA, new(failure))
            );
        Assert.All(Checks, name =>
            Assert.Equal(
                (CheckResult.Skipped, CheckResult.Skipped),
                (input[name].Result, CheckInput.Healthy()[name].Result)
            )
        );
    }

    [Theory]
    [InlineData(10_000, 5000, 20, CheckResult.Passed)]
    [InlineData(200, 150, 20, CheckResult.Passed)]
    [InlineData(500_000, 3000, 20, CheckResult.Passed)] // A shared file system at 99 percent
    [InlineData(500_000, 3000, 2000, CheckResult.Warning)] // No room for snapshots
    [InlineData(10_000, 900, 20, CheckResult.Warning)]
    [InlineData(10_000, 0, 20, CheckResult.Failed)]
    public void Disk_warns_only_if_both_the_share_and_the_amount_are_small(
        long size,
        long free,
        long heap,
        CheckResult result
    ) =>
        Assert.Equal(
            result,
            Disk(size, free)
                .WithEvidence(s => s.With(SetEvidence.Loads, new([new("consul-0", heap * Mi, heap * Mi)])))["Disk"]
                .Result
        );

    [Fact]
    public void Full_disk_is_reported_without_a_leader()
    {
        ConsulPetSetCheck check = Disk(10_000, 0).WithObservation(static set => set.NoLeader())["Disk"];
        Assert.Equal(
            "No space is left for consul-1, so Consul cannot write. consul-1 has 0Mi of 9.8Gi free in /consul/data. "
                + CapacityChecks.MeasureDataAdvice,
            check.Detail
        );
        Assert.Equal(["consul-1"], check.Target);
    }

    [Fact]
    public void Larger_volumes_are_suggested_only_if_they_help()
    {
        Assert.Equal("Update-ConsulPetSet consul -StorageSize 20Gi", Disk(10_000, 10)["Disk"].Fix);
        Assert.Null(Disk(500_000, 10)["Disk"].Fix);
        Assert.Null(Disk(200, 10, isDataFolder: false)["Disk"].Fix);
        Assert.Null(
            Disk(10_000, 10)
                .WithObservation(static set => set.Pod("consul-1", static pod => pod with { DataClaim = null }))["Disk"]
                .Fix
        );
        Assert.Null(Disk(10_000, 10).Unfinished(OperationKind.Resize, 3, 5)["Disk"].Fix);
    }

    [Theory]
    [InlineData(15, 72, 100, CheckResult.Passed)]
    [InlineData(15, 95, 100, CheckResult.Passed)] // A past peak
    [InlineData(60, 80, 100, CheckResult.Passed)]
    [InlineData(60, 95, 100, CheckResult.Warning)]
    [InlineData(269, 488, 560, CheckResult.Warning)]
    [InlineData(60, 95, null, CheckResult.Passed)]
    public void Memory_warns_near_the_limit(long heap, long reserved, int? limit, CheckResult result) =>
        Assert.Equal(result, Memory(heap, reserved, new(MemoryLimit: limit * Mi)).Result);

    [Theory]
    [InlineData(25, false)]
    [InlineData(100, true)]
    public void Memory_says_without_a_warning_if_reads_can_reach_a_distant_limit(long heap, bool says)
    {
        ConsulPetSetCheck check = Memory(heap, heap + 30, new(MemoryLimit: 200 * Mi));
        Assert.Equal(
            (CheckResult.Passed, says),
            (check.Result, check.Detail.Contains("Ordinary reads", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Memory_passes_if_a_soft_limit_keeps_the_server_below_its_limit()
    {
        CheckInput input = CheckInput
            .Healthy()
            .WithObservation(static set =>
                set.Pod("consul-1", static pod => pod with { MemoryLimit = new(560 * Mi) { Soft = 450 * Mi } })
            );
        Assert.Equal(
            CheckResult.Passed,
            input
                .WithEvidence(static s =>
                    s.With(SetEvidence.Limits, new(MemoryLimit: 560 * Mi))
                        .With(SetEvidence.Loads, new([new("consul-1", 400 * Mi, 523 * Mi)]))
                )["Memory"]
                .Result
        );
    }

    [Fact]
    public void More_memory_keeps_the_other_resources()
    {
        JsonObject resources = JsonNode
            .Parse("""{"requests":{"cpu":"100m","memory":"50Mi"},"limits":{"cpu":"1","memory":"100Mi"}}""")!
            .AsObject();
        Assert.Equal(
            "Update-ConsulPetSet consul -Resources @{ requests = @{ cpu = '100m'; memory = '100Mi' }; "
                + "limits = @{ cpu = '1'; memory = '200Mi' } }",
            Memory(60, 95, new(null, 100 * Mi, 50 * Mi, resources)).Fix
        );
    }

    [Theory]
    [InlineData(2000, 0, 0, CheckResult.Passed)]
    [InlineData(20, 500, 40, CheckResult.Passed)]
    [InlineData(2000, 500, 0, CheckResult.Warning)] // Before Consul 1.10
    [InlineData(2000, 500, 50, CheckResult.Warning)] // Shortly before the next snapshot
    [InlineData(2000, 500, 7200, CheckResult.Passed)] // A burst
    public void CatchUp_warns_if_the_log_is_shorter_than_two_restores(
        long heap,
        double writes,
        double age,
        CheckResult result
    )
    {
        var log = new LeaderLog(writes, TrailingLogs: 10_240, LastIndex: 115_000, SnapshotIndex: 100_000, age);
        CollectedEvidence Loaded(CollectedEvidence s) =>
            s.With(SetEvidence.Loads, new([new("consul-0", heap * Mi, heap * Mi, log)]));
        Assert.Equal(result, CheckInput.Healthy().WithEvidence(Loaded)["CatchUp"].Result);
        Assert.Equal(CheckResult.Skipped, CheckInput.Healthy(1).WithEvidence(Loaded)["CatchUp"].Result);
    }

    [Theory]
    [InlineData(3000, 200, CheckResult.Passed, "root")]
    [InlineData(20, 200, CheckResult.Warning, "never renews")]
    [InlineData(-1, 200, CheckResult.Failed, "never renews")]
    [InlineData(3000, 20, CheckResult.Warning, "has not renewed")]
    [InlineData(20, -1, CheckResult.Failed, "has not renewed")]
    public void MeshCA_judges_the_root_and_the_newest_intermediate(
        int root,
        int intermediate,
        CheckResult result,
        string detail
    )
    {
        ConsulPetSetCheck check = Mesh(
            Certificate("root", root, 3650),
            Certificate("new", intermediate, 365),
            Certificate("old", -100, 365)
        );
        Assert.Equal(result, check.Result);
        Assert.Contains(detail, check.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void Cross_signed_root_and_short_lived_intermediate_pass()
    {
        Assert.Equal(CheckResult.Passed, Mesh(Certificate("root", 3000, 3650), Certificate("root", -1, 7)).Result);
        Assert.Equal(CheckResult.Passed, Mesh(Certificate("root", 3000, 3650), Certificate("new", 4, 9)).Result);
    }

    private static CheckInput Disk(long size, long free, bool isDataFolder = true) =>
        CheckInput
            .Healthy()
            .WithObservation(static set => set.Pod("consul-1", static pod => pod with { DataClaim = "data-consul-1" }))
            .WithEvidence(s =>
                s.With(SetEvidence.Limits, new(Storage: 10_240 * Mi))
                    .With(
                        SetEvidence.Disks,
                        new([
                            new("consul-0", "/consul/data", size * Mi, size * Mi),
                            new("consul-1", "/consul/data", size * Mi, free * Mi, isDataFolder),
                        ])
                    )
            );

    private static ConsulPetSetCheck Memory(long heap, long reserved, ObservedLimits limits) =>
        CheckInput
            .Healthy()
            .WithEvidence(s =>
                s.With(SetEvidence.Limits, limits)
                    .With(SetEvidence.Loads, new([new("consul-0", Mi, Mi), new("consul-1", heap * Mi, reserved * Mi)]))
            )["Memory"];

    private static MeshCertificate Certificate(string key, int daysLeft, int days) =>
        new(key, Given.Now.AddDays(daysLeft - days), Given.Now.AddDays(daysLeft));

    private static ConsulPetSetCheck Mesh(MeshCertificate root, params MeshCertificate[] intermediates) =>
        CheckInput
            .Healthy()
            .WithEvidence(s => s.WithResult(SetEvidence.MeshCA, new(new ObservedMeshCA(root, intermediates))))[
            "MeshCA"
        ];
}
