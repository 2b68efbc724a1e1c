using ConsulPets.Engine.Snapshots;
using ConsulPets.Operations;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Operations;

/// <summary>Refuses a version that Consul does not support as the next step, or that cannot read the data.</summary>
internal sealed class VersionGuard(ClusterConnection cluster, OperationRequest operation, PreparedTemplate template, bool force)
{
    // If both exist, every version uses raft.db (hashicorp/consul, agent/consul/server.go, setupRaft).
    private const string FindWal = "cd \"$0/raft\" && if [ -d wal ] && [ ! -e raft.db ]; then echo yes; fi";

    private readonly HashSet<string> warnings = [];

    /// <param name="reported">The version that the program in the image reports. Null to rely on the tag.</param>
    /// <returns>Null if the image stays, or if no server works.</returns>
    /// <exception cref="ConsulPetsException">UpgradeNotSupported, DataNotReadable, DataNotChecked.</exception>
    public async Task<VersionChange?> CheckAsync(ObservedWorkload workload, string? reported, CancellationToken cancellationToken)
    {
        if ((await cluster.Observer.PodsAsync(workload, cancellationToken)).All(pod => pod.Image == template.Image))
        {
            return null;
        }

        PetSetObservation set = await cluster.Observer.ObserveAsync(workload, new ConsulQuestions(ToleratesRefusal: true), cancellationToken);
        if (VersionChange.Of(set, template.Image, reported) is not { } change)
        {
            return null;
        }

        bool isUpdate = operation.Kind == OperationKind.Update;
        PlanRefusal? refusal = (isUpdate && !force ? UpgradeRules.Refusal(change) : null)
            ?? RollbackRules.Refusal(change, await ReadAsync(change, set, cancellationToken), force);
        if (refusal is not null)
        {
            throw refusal.ToException(workload.FullName);
        }

        foreach (string warning in isUpdate ? UpgradeRules.Warnings(change).Where(warnings.Add) : [])
        {
            cluster.OnWarning?.Invoke(warning);
        }

        return change;
    }

    private async Task<StoredData> ReadAsync(VersionChange change, PetSetObservation set, CancellationToken cancellationToken)
    {
        string? problem = null;
        ClusterConnection reading = cluster with { OnDetail = text => problem ??= text };
        SnapshotContent? content = RollbackRules.NeedsRecords(change, set.LeaderName())
            ? await reading.TryAsync("Cannot read a snapshot", () =>
                SnapshotTester.ReadAsync(cluster.Agent(set.Workload, change.Servers[^1].Pod), cancellationToken, stale: !change.HasLeader)
            )
            : null;
        var ignored = new List<ObservedPod>();
        foreach (ObservedPod pod in RollbackRules.NeedLogStore(change, operation.InPlace))
        {
            if (await reading.TryAsync($"Cannot read the volume of {pod.Name}", () => IgnoresLogAsync(change, pod, cancellationToken)))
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
                || template.Patch["spec"]?["volumes"] is not null
                || await cluster.Agent(change.Workload, pod).ConfiguredLogStoreAsync(cancellationToken) != "wal"
            );
    }

    // Consul 1.18 and later can be told to drop what only Consul Enterprise stores (hashicorp/consul#19311).
    private bool DropsEnterpriseData() =>
        ConsulContainer
            .Find(template.Template.GetProperty("spec"))
            .Items("env")
            .Any(static variable => (variable.Text("name"), variable.Text("value")) is ("CONSUL_ENTERPRISE_DOWNGRADE_TO_CE", "true"));
}
