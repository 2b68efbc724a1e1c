using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Diagnostics;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Manifests;
using ConsulPets.Operations;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Tries an image with the configuration of a set and a copy of its data. The caller holds the set's Lease.
/// </summary>
/// <remarks>
/// The copy is a snapshot. A copy of a running server's volume can be inconsistent, and contains the addresses of the
/// other servers.
/// </remarks>
internal sealed class UpgradeTester(
    ClusterConnection cluster,
    PetSetObservation set,
    string image,
    CancellationToken stopToken
)
{
    // A new leader migrates the data in the background. It is done when it writes nothing for this time.
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(2);
    private const int MaxPauses = 10;

    private readonly ObservedWorkload workload = set.Workload;

    public async Task<UpgradeDryRun> TestAsync()
    {
        UpgradeDryRun result = await CheckImageAsync();
        if (result.ImageFailure is not null)
        {
            return result;
        }

        using TemporaryPath folder = TemporaryPath.CreateFolder();
        string originalSnapshot = Path.Combine(folder.FullName, "before.snap");
        string migratedSnapshot = Path.Combine(folder.FullName, "after.snap");
        try
        {
            await new TemporaryServer(cluster, workload) { Image = image }.CheckAsync(stopToken);
            await new SnapshotSaver(cluster, workload, stale: false).SaveAsync(
                originalSnapshot,
                overwrites: false,
                stopToken
            );
            SnapshotContent data = await SnapshotFile.ReadAsync(originalSnapshot, stopToken);
            TemporaryServer server = CreateServer(image, data);
            var upgradeTester = new SnapshotTester(cluster, workload)
            {
                Server = server,
                OnRestored = async (agent, time) =>
                {
                    await WaitForMigrationAsync(agent);
                    await SnapshotFile.SaveAsync(
                        migratedSnapshot,
                        overwrites: false,
                        file => agent.SaveSnapshotAsync(stale: false, file, null, stopToken),
                        stopToken
                    );
                    result = result with
                    {
                        LoadTime = time,
                        Log = await cluster.TryAsync(server.Name, () => ReadLogAsync(server.Name)),
                    };
                },
            };
            SnapshotTest upgradeTest = await upgradeTester.TestAsync(originalSnapshot, data, stopToken);
            result = result with { Data = data, UpgradeResult = upgradeTest };
            if (upgradeTest.Problem is not null)
            {
                return result;
            }

            TemporaryServer oldServer = CreateServer(result.Change.FromImage, data);
            var rollbackTester = new SnapshotTester(cluster, workload) { Server = oldServer };
            return result with { RollbackResult = await rollbackTester.TestAsync(migratedSnapshot, data, stopToken) };
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return result with { Obstacle = $"{exception.Message} {exception.RecommendedAction}" };
        }
    }

    private async Task<UpgradeDryRun> CheckImageAsync()
    {
        VersionChange? change = VersionChange.Find(set, image);
        if (change is null)
        {
            PlanRefusal refusal = ConsulPreconditions.Check(set)
                ?? ConsulPreconditions.RefuseUnknownVersion(workload.Name);
            throw refusal.ToException(workload.FullName);
        }

        JsonElement workloadJson = await cluster.GetAsync(workload, stopToken);
        JsonObject template = PodTemplateEditor.Apply(
            TemplatePreparer.CopyTemplate(workloadJson),
            new TemplateChange { Image = image }
        );
        var warnings = new List<string>();
        try
        {
            var checker = new ImageChecker(cluster with { OnWarning = warnings.Add });
            string? reportedVersion = (
                await checker.CheckAsync(workload, JsonSerializer.SerializeToElement(template), stopToken)
            )?.Version;
            return new(VersionChange.Find(set, image, reportedVersion)!) { SkippedChecks = warnings };
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ImageNotUsable or ErrorId.ImageNotChecked)
        {
            return new(change) { ImageFailure = new(exception.ErrorId, exception.Message, exception.Advice) };
        }
    }

    // These settings decide which records a leader writes. With the mesh, a leader would also change a CA that is
    // outside Consul.
    private TemporaryServer CreateServer(string serverImage, SnapshotContent data) =>
        new(cluster, workload)
        {
            Image = serverImage,
            Options =
            [
                $"-datacenter={set.Consul?.Datacenter ?? "dc1"}",
                .. data.CAProvider == SnapshotContent.BuiltInCA
                    ? ["-hcl=connect { enabled = true }"]
                    : Array.Empty<string>(),
            ],
        };

    private async Task WaitForMigrationAsync(ConsulClient agent)
    {
        long? previousIndex = -1;
        for (int pause = 0; pause < MaxPauses; pause++)
        {
            long? index = (await agent.ReadServerAsync(stopToken)).AppliedIndex;
            if (index == previousIndex)
            {
                return;
            }

            previousIndex = index;
            await Task.Delay(QuietPeriod, cluster.Clock, stopToken);
        }
    }

    private async Task<List<string>> ReadLogAsync(string pod)
    {
        var lines = new List<string>();
        (string, string?)[] options = [("container", TemporaryServerPod.Container)];
        await foreach (string line in cluster.Api.ReadLogAsync(workload.Namespace, pod, options, stopToken))
        {
            cluster.OnVerbose?.Invoke(line);
            lines.Add(line);
        }

        return lines;
    }
}
