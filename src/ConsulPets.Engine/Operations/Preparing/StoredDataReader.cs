using ConsulPets.Engine.Snapshots;
using ConsulPets.Operations;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Reads what the servers have stored, as far as it decides whether the version of a new template can start on it.
/// </summary>
internal sealed class StoredDataReader(ClusterConnection cluster, PreparedTemplate template, bool inPlace)
{
    // If both exist, every version uses raft.db (hashicorp/consul, agent/consul/server.go, setupRaft).
    private const string FindWal = "cd \"$0/raft\" && if [ -d wal ] && [ ! -e raft.db ]; then echo yes; fi";

    public async Task<StoredData> ReadAsync(
        VersionChange change,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        string? problem = null;
        ClusterConnection reading = cluster with { OnDetail = text => problem ??= text };
        SnapshotContent? content = RollbackRules.NeedsRecords(change, set.LeaderName())
            ? await reading.TryAsync("Cannot read a snapshot", () =>
                SnapshotTester.ReadAsync(
                    cluster.Agent(set.Workload, change.Servers[^1].Pod),
                    cancellationToken,
                    stale: !change.HasLeader
                )
            )
            : null;
        var ignored = new List<ObservedPod>();
        foreach (ObservedPod pod in RollbackRules.NeedLogStore(change, inPlace))
        {
            if (
                await reading.TryAsync($"Cannot read the volume of {pod.Name}", () =>
                    IgnoresLogAsync(change, pod, cancellationToken)
                )
            )
            {
                ignored.Add(pod);
            }
        }

        return new StoredData(content, ignored, problem) { DropsEnterpriseData = DropsEnterpriseData() };
    }

    private async Task<bool> IgnoresLogAsync(VersionChange change, ObservedPod pod, CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        await new PodCommand(cluster.Api.Connection, change.Workload.Namespace, pod.Name, pod.Container).RunAsync(
            ["sh", "-c", FindWal, pod.DataFolder],
            output,
            cancellationToken
        );

        // Another volume can contain another configuration.
        return output.Length > 0
            && (
                change.To!.Series < ConsulVersions.Wal.Optional
                || template.ChangesVolumes
                || await cluster.Agent(change.Workload, pod).ConfiguredLogStoreAsync(cancellationToken) != "wal"
            );
    }

    // Consul 1.18 and later can be told to drop what only Consul Enterprise stores (hashicorp/consul#19311).
    private bool DropsEnterpriseData() =>
        ConsulContainer
            .Find(template.Template.GetProperty("spec"))
            .Items("env")
            .Any(static variable =>
                (variable.Text("name"), variable.Text("value")) is ("CONSUL_ENTERPRISE_DOWNGRADE_TO_CE", "true")
            );
}
