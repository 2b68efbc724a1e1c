using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// The snapshot for -SnapshotPath before a change that needs none by itself, because the version stays.
/// </summary>
internal sealed class RequestedSnapshot(ClusterConnection cluster, UpgradeSaver saver, RolloutContext subject)
{
    private readonly PetSetObservation set = subject.View.Set;

    private VersionChange? Change => VersionChange.Find(set, subject.Template?.Image ?? set.Workload.Image);

    /// <summary>
    /// Returns the step, or why there is none. The change continues without a snapshot, because it might be needed to
    /// end an outage.
    /// </summary>
    public async Task<RolloutFinding> CheckAsync(CancellationToken cancellationToken)
    {
        if (!subject.ChangesServers || subject.FirstDecision.Refusal is not null)
        {
            return RolloutFinding.None;
        }

        // A second file would look like the one from before the change.
        if (
            OperationContinuation.Continues(subject.View.Operation, subject.View.Observation)
            && saver.HasSnapshotOf(set.Workload)
        )
        {
            return new()
            {
                Notes = [$"The update has already begun, so the snapshot in {saver.Destination} stays as it is."],
            };
        }

        if (Change is not { } change)
        {
            return SkipSnapshot("none of the servers is working");
        }

        ConsulClient agent = cluster.Agent(set.Workload, change.Servers[^1].Pod);
        bool isAllowed = await agent.CanSaveSnapshotAsync(stale: !change.HasLeader, cancellationToken);
        return isAllowed
            ? new RolloutFinding { Steps = [saver.CreateStep(set.Workload)] }
            : SkipSnapshot("the token lacks the permission acl:write");
    }

    public async Task SaveAsync(CancellationToken cancellationToken)
    {
        if (saver.HasSaved || Change is not { } change)
        {
            return;
        }

        try
        {
            await saver.SaveAsync(change, cancellationToken, isUpgrade: false);
        }
        catch (ConsulPetsException exception)
            when (exception is { ErrorId: ErrorId.SnapshotUnwritable, InnerException: { } cause })
        {
            saver.SkipReason = $"No snapshot was saved. {cause.Message}";
            await saver.OnUnwritable(cause.Message);
        }
    }

    // Not a warning, because pipelines pass -SnapshotPath with every update, and this one needs no snapshot.
    private RolloutFinding SkipSnapshot(string reason)
    {
        saver.SkipReason = $"No snapshot was saved, because {reason}.";
        return new() { Notes = [$"No snapshot is saved for -SnapshotPath, because {reason}."] };
    }
}
