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
internal sealed class UpgradeTester(ClusterConnection cluster, PetSetObservation set, string image)
{
    // A new leader migrates the data in the background. It is done when it writes nothing for this time.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(2);
    private const int MostPauses = 10;

    private readonly ObservedWorkload workload = set.Workload;

    public async Task<UpgradeTrial> TryAsync(CancellationToken cancellationToken)
    {
        UpgradeTrial trial = await CheckImageAsync(cancellationToken);

        using TemporaryPath folder = TemporaryPath.CreateFolder();
        (string before, string after) = (
            Path.Combine(folder.FullName, "before.snap"),
            Path.Combine(folder.FullName, "after.snap")
        );
        try
        {
            if (trial.ImageFailure is not null)
            {
                return trial;
            }

            await new SnapshotSaver(cluster, workload, stale: false).SaveAsync(
                before,
                overwrites: false,
                cancellationToken
            );
            SnapshotContent data = await SnapshotFile.ReadAsync(before, cancellationToken);
            TemporaryServer server = Server(image, data);
            SnapshotTest forward = await new SnapshotTester(cluster, workload)
            {
                Server = server,
                OnRestored = async (agent, time) =>
                {
                    await WaitForMigrationAsync(agent, cancellationToken);
                    await SnapshotFile.SaveAsync(
                        after,
                        overwrites: false,
                        file => agent.SaveSnapshotAsync(stale: false, file, null, cancellationToken),
                        cancellationToken
                    );
                    trial = trial with
                    {
                        LoadTime = time,
                        Log = await cluster.TryAsync(server.Name, () => LogAsync(server.Name, cancellationToken)),
                    };
                },
            }.TestAsync(before, data, cancellationToken);
            trial = trial with { Data = data, Forward = forward };
            var back = new SnapshotTester(cluster, workload) { Server = Server(trial.Change.FromImage, data) };
            return forward.Problem is null
                ? trial with
                {
                    Back = await back.TestAsync(after, data, cancellationToken),
                }
                : trial;
        }
        catch (ConsulPetsException exception) when (!exception.EndsCommand)
        {
            return trial with { Obstacle = $"{exception.Message} {exception.RecommendedAction}" };
        }
    }

    private async Task<UpgradeTrial> CheckImageAsync(CancellationToken cancellationToken)
    {
        VersionChange change = VersionChange.Of(set, image)
            ?? throw (
                ConsulPreconditions.Refusal(set) ?? ConsulPreconditions.VersionUnknown(workload.Name)
            ).ToException(workload.FullName);
        JsonObject template = PodTemplateEditor.Apply(
            TemplatePreparer.Template(await cluster.GetAsync(workload, cancellationToken)),
            new TemplateChange { Image = image }
        );
        var warnings = new List<string>();
        try
        {
            var checker = new ImageChecker(cluster with { OnWarning = warnings.Add });
            string? reported = (
                await checker.CheckAsync(workload, JsonSerializer.SerializeToElement(template), cancellationToken)
            )?.Version;
            return new(VersionChange.Of(set, image, reported)!) { Unchecked = warnings };
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ImageNotUsable or ErrorId.ImageNotChecked)
        {
            return new(change) { ImageFailure = new(exception.ErrorId, exception.Message, exception.Advice) };
        }
    }

    // These settings decide which records a leader writes. With the mesh, a leader would also change a CA that is
    // outside Consul.
    private TemporaryServer Server(string serverImage, SnapshotContent data) =>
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

    private async Task WaitForMigrationAsync(ConsulClient agent, CancellationToken cancellationToken)
    {
        long seen = -1;
        for (
            int pause = 0;
            pause < MostPauses && (await agent.RaftStateAsync(cancellationToken)).Index is var index && index != seen;
            pause++
        )
        {
            seen = index;
            await Task.Delay(Quiet, cluster.Clock, cancellationToken);
        }
    }

    private async Task<List<string>> LogAsync(string pod, CancellationToken cancellationToken)
    {
        var lines = new List<string>();
        await foreach (
            string line in cluster.Api.LogAsync(
                workload.Namespace,
                pod,
                [("container", TemporaryServerPod.Container)],
                cancellationToken
            )
        )
        {
            cluster.OnDetail?.Invoke(line);
            lines.Add(line);
        }

        return lines;
    }
}
