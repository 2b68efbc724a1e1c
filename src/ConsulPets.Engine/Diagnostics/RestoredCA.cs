using ConsulPets.Diagnostics;
using ConsulPets.Snapshots;

namespace ConsulPets.Engine.Diagnostics;

/// <summary>
/// Finds out what a restore of all data does to the CA of the service mesh. A failed read never fails the restore.
/// </summary>
internal sealed class RestoredCA(ClusterConnection cluster, PetSetObservation set)
{
    private bool keepsSettings;

    /// <summary>Returns the note for the plan. Null if there is nothing to say.</summary>
    public async Task<string?> PlanAsync(SnapshotContent snapshot, CancellationToken cancellationToken)
    {
        Result<MeshCASettings> settings = await cluster.ReadEvidenceAsync(
            timeoutToken => cluster.Agent(set).FindMeshCASettingsAsync(timeoutToken),
            cancellationToken
        );
        string? note = RestoredCARules.DescribePlan(settings, snapshot);
        keepsSettings = note is null && snapshot.Checksum is not null;
        return note is null ? null : $"{note} {RestoredCARules.DescribeOldServers(set)}".TrimEnd();
    }

    /// <summary>Returns the warning for a CA that does not sign. Null if it signs, or cannot be tried.</summary>
    public async Task<string?> FindWarningAsync(PetSetObservation restoredSet, CancellationToken cancellationToken)
    {
        Result<ObservedMeshCA> ca = await new CapacityReader(cluster, restoredSet).ReadMeshCAAsync(cancellationToken);

        // Only a fault of the CA is a warning here, so the restore does not wait for the end of an excuse.
        var probe = new SigningProbe(cluster, restoredSet) { MaxExcuseTime = TimeSpan.Zero };
        SigningTrial? trial = await cluster.TryAsync("cannot try the mesh CA", () =>
            probe.RunAsync(ca, cancellationToken)
        );
        if (trial?.Fault is null)
        {
            return null;
        }

        CheckVerdict? finding = await cluster.TryAsync("cannot check the mesh CA", () =>
            FindCauseAsync(trial, cancellationToken)
        );
        return RestoredCARules.DescribeFault(finding, set.Workload, keepsSettings);
    }

    // The check 'MeshCA' finds the cause in the leader's log.
    private async Task<CheckVerdict> FindCauseAsync(SigningTrial trial, CancellationToken cancellationToken)
    {
        var (observation, evidence) = await new PetSetChecker(cluster).ObserveAsync(set.Workload, cancellationToken);
        return new CheckSubject(observation, evidence.With(SetEvidence.Signing, trial)).Run(MeshCACheck.Run);
    }
}
