using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Applies the rules for another version of Consul to an operation.</summary>
/// <param name="saver">Null to change the version without a snapshot.</param>
internal sealed class VersionChecker(
    ClusterConnection cluster,
    RolloutContext subject,
    FindingReporter reporter,
    UpgradeSaver? saver
)
{
    private readonly ObservedWorkload workload = subject.View.Workload;
    private bool? isRollback;

    /// <param name="reportedVersion">
    /// The version that the program in the image reports. Null to rely on the tag.
    /// </param>
    /// <param name="set">Null to observe the set again.</param>
    /// <returns>The change is null if the image stays, or if no server works.</returns>
    public async Task<(VersionChange? Change, RolloutFinding Finding)> CheckAsync(
        string? reportedVersion,
        PetSetObservation? set,
        CancellationToken cancellationToken
    )
    {
        string image = subject.Template?.Image ?? workload.Image;
        IReadOnlyList<ObservedPod> pods = set?.Pods
            ?? await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        if (pods.Count > 0 && pods.All(pod => pod.Image == image))
        {
            return (null, RolloutFinding.None);
        }

        isRollback ??= await IsRollbackAsync(image, cancellationToken);
        bool isWaived = subject.Waivers.VersionRules;
        bool isImageSpecified = subject.Change.SpecifiedKeys.Contains(SetupKey.Image);
        bool checksDowngrade = !isWaived && !isRollback.Value;
        if (
            checksDowngrade
            && DowngradeRule.Check(workload, pods, image, reportedVersion, isImageSpecified) is { } downgradeRefusal
        )
        {
            IReadOnlyList<ConsulRevision>? revisions = await cluster.TryAsync("cannot read the revisions", () =>
                new RevisionReader(cluster, workload).ListAsync(pods, cancellationToken)
            );
            return (
                null,
                RolloutFinding.Refuse(DowngradeRule.WithRollback(downgradeRefusal, workload, image, revisions ?? []))
            );
        }

        // The other rules protect data, and the servers can have elected a leader since the plan.
        set ??= await ObserveAgainAsync(cancellationToken);
        if (subject.View.IsEmptySet && !DataEvidence.ShowsData(set))
        {
            return (null, RolloutFinding.None);
        }

        if (subject.Template is not { } template || VersionChange.Find(set, image, reportedVersion) is not { } change)
        {
            return (null, RolloutFinding.None);
        }

        if (!isWaived && FollowsUpgradeRules(change) && UpgradeRules.Check(change) is { } upgradeRefusal)
        {
            return (change, RolloutFinding.Refuse(upgradeRefusal));
        }

        var dataReader = new StoredDataReader(cluster, template, subject.View.Operation.InPlace);
        StoredData storedData = await dataReader.ReadAsync(change, set, cancellationToken);
        if (RollbackRules.Check(change, storedData, isWaived) is { } dataRefusal)
        {
            return (change, RolloutFinding.Refuse(dataRefusal));
        }

        if (!NeedsSnapshot(change))
        {
            return (change, RolloutFinding.None);
        }

        RolloutFinding finding = await PlanUpgradeAsync(change, set, cancellationToken);
        return (change, finding);
    }

    /// <summary>Checks again before the first write, and saves the snapshot.</summary>
    /// <param name="reportedVersion">The version that the program in the image reports. Null if it did not run.</param>
    public async Task ConfirmAsync(string? reportedVersion, CancellationToken cancellationToken)
    {
        if (subject.Template is null && reportedVersion is null)
        {
            return;
        }

        (VersionChange? change, RolloutFinding finding) = await CheckAsync(
            reportedVersion,
            set: null,
            cancellationToken
        );
        reporter.Report(finding, workload);
        if (finding.Steps.Any(static step => step.Kind == FirstStepKind.SaveSnapshot))
        {
            await saver!.SaveAsync(change!, cancellationToken);
        }
    }

    private async Task<PetSetObservation> ObserveAgainAsync(CancellationToken cancellationToken)
    {
        // The history is a copy, because the run needs more requests than this observation.
        using var readAhead = new ReadAhead(new ReadHistory { Reads = subject.History.Reads }, cancellationToken);
        return await cluster.Observer.ObserveAsync(
            workload,
            new ConsulReadOptions(ToleratesRefusal: true),
            cancellationToken
        );
    }

    private async Task<RolloutFinding> PlanUpgradeAsync(
        VersionChange change,
        PetSetObservation set,
        CancellationToken cancellationToken
    )
    {
        if (saver is not null)
        {
            await saver.CheckAsync(change, cancellationToken);
        }

        ObservedWan? wan = await new DependentReader(cluster).ReadWanAsync(set, cancellationToken);
        return new RolloutFinding
        {
            Warnings = [.. UpgradeRules.GetWarnings(change)],
            Notes =
            [
                .. UpgradeRules
                    .GetNotes(change)
                    .Append(UpgradeRules.CheckDatacenterOrder(change, wan))
                    .OfType<string>(),
            ],
            Steps = saver is null ? [] : [saver.CreateStep(workload)],
        };
    }

    // A commit that returns to an earlier image is a rollback too.
    private async Task<bool> IsRollbackAsync(string image, CancellationToken cancellationToken)
    {
        if (subject.View.Operation.Kind == OperationKind.Undo)
        {
            return true;
        }

        bool isFromGit = subject.IsExternalChange && workload.GitOpsController is not null;
        return isFromGit && await new RevisionReader(cluster, workload).HasRunImageAsync(image, cancellationToken);
    }

    // A rollback to a newer version is an upgrade too.
    private bool FollowsUpgradeRules(VersionChange change) => isRollback == false || change.CanBeUpgrade;

    private bool NeedsSnapshot(VersionChange change) => change.HasNoUpgradedServer && FollowsUpgradeRules(change);
}
