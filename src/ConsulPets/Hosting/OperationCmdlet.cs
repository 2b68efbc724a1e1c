using System.Management.Automation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Reports;
using ConsulPets.Formatting;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Hosting;

/// <summary>
/// A command that changes a pet set one server at a time. If it is interrupted, the same command continues.
/// </summary>
public abstract class OperationCmdlet : ChangeCmdlet
{
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Returns what prepares the operation, and shows its progress.</summary>
    private protected RolloutPreparer Preparer(
        ClusterConnection cluster,
        ObservedWorkload workload,
        OperationTerms terms
    ) => new(Show(cluster, $"{terms.Active} {workload.FullName}"), Force);

    /// <summary>Returns the same for an operation that can change the version, with the snapshot before it.</summary>
    private protected async Task<RolloutPreparer> PreparerAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        OperationTerms terms,
        string? snapshotPath,
        bool skipsSnapshot
    )
    {
        cluster = Show(cluster, $"{terms.Active} {workload.FullName}");
        string? remark = UpgradeRules.SnapshotRemark(snapshotPath, CIJob.IsRunning);
        var saver = new UpgradeSaver(cluster, snapshotPath is null ? null : await ResolvePathAsync(snapshotPath))
        {
            Remark = remark,
            OnSaved = path =>
                Notify(
                    $"The snapshot of {workload.FullName} from before the update contains secrets, and is in {path}\n{remark}".TrimEnd()
                ),
            OnMoved = path => Notify($"The earlier snapshot with this name is now in {path}"),
            OnUnwritable = reason =>
                WarnAsync(
                    $"Cannot save a snapshot before the change of {workload.FullName}. "
                        + $"{Phrases.Sentence(reason)} Specify a writable -SnapshotPath."
                ),
        };
        return new(cluster, Force) { Saver = skipsSnapshot ? null : saver };
    }

    /// <summary>Shows the plan or asks the question, runs the operation, and reports the result.</summary>
    /// <param name="cluster">The connection.</param>
    /// <param name="rollout">The operation.</param>
    /// <param name="terms">Its names.</param>
    /// <param name="question">The question for -Confirm. The changes follow it.</param>
    /// <param name="showsBackups">Whether the plan shows the age of the newest backup.</param>
    private protected async Task RunAsync(
        ClusterConnection cluster,
        PreparedRollout rollout,
        OperationTerms terms,
        string question,
        bool showsBackups = false
    )
    {
        (OperationRequest operation, OperationObservation observation, OperationDecision first) = (
            rollout.Operation,
            rollout.Observation,
            rollout.First
        );
        (ObservedWorkload workload, RolloutChange effect) = (rollout.Workload, rollout.Effect);
        string target = workload.FullName;
        var source = new SetSource(cluster, workload);
        int? size = operation.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume
            ? ResizeGoal.Of(rollout.View)?.Target
            : null;
        SourceDifferences? differences = await source.CompareAsync(rollout.Template?.Template, size, StopToken);
        if (first.Kind == OperationDecisionKind.Done && rollout.Template?.HasPreparation != true)
        {
            bool givesBack =
                differences is { HoldsFields: true }
                && await ConfirmAsync(
                    $"{target}: give changed fields back to {workload.Tool}",
                    $"Let {workload.Tool} change all fields of {target} again?"
                );
            await (
                givesBack
                    ? this.RecordAsync(cluster, workload, () => source.GiveBackAsync(StopToken))
                    : Task.CompletedTask
            );
            string nothing = givesBack
                ? $"Gave the changed fields of {target} back to {workload.Tool}."
                : $"Nothing to do: {Phrases.Sentence(first.Message)}";
            await FinishAsync(
                cluster,
                workload,
                rollout.Checks.Saver is { IsRequested: true } ? $"{nothing} No snapshot was saved." : nothing
            );
            return;
        }

        ConsulPetPlan plan = rollout.Plan(observation);
        string? advice = rollout.Checks.Controller is { } controller
            ? GitOpsRules.Warning(workload.Scope, controller, plan.Writes, differences?.Values)
            : null;
        string? update =
            workload.Controller is null && differences?.Advice is { } text
                ? $"When this command has succeeded, update the source of the set. {text}"
                : null;
        string backups = showsBackups
            ? await DescribeBackupsAsync(cluster, workload.Namespace, workload.Name)
            : string.Empty;
        string description = TableText.Plan(Headline(rollout, terms), plan.Steps) + backups;
        string[] risks =
        [
            .. effect.Warnings(rollout.View),
            .. rollout.Findings.Risks,
            .. new[] { advice, update }.OfType<string>(),
        ];
        if (!await ConfirmAsync(description, question, Notes(rollout, plan), risks))
        {
            return;
        }

        OperationRunner runner = new OperationProgress(this, $"{terms.Active} {target}", rollout.Plan).CreateRunner(
            cluster
        );
        string? canary = null;
        try
        {
            await this.RecordAsync(
                cluster,
                workload,
                async () => canary = await runner.RunAsync(rollout, StepTimeout, StopToken),
                changes: effect.Summary
            );
        }
        finally
        {
            await source.GiveBackAsync(StopToken);
        }

        if (ResizeGoal.Forgotten(operation, observation) is { } forgotten)
        {
            await WarnAsync(forgotten);
        }

        if (
            operation.Kind == OperationKind.Resize
            && await new AgentTokenReader(cluster).ProblemAsync(workload, StopToken) is { } tokens
        )
        {
            await WarnAsync(tokens);
        }

        bool isNewImage =
            operation.Image is not null
            && effect.Differences.Any(static difference => difference.Key == SetupKey.Image);
        string result = canary is not null
            ? $"{terms.Completed} {canary} of {target}, and paused. "
                + $"To continue, run the command {(operation.Canary ? "without -Canary" : "again")}."
            : $"{terms.Completed} {target}.{(isNewImage ? $" The servers run {operation.Image}." : null)}";
        result += rollout.Checks.Saver is { HasSaved: false, Omission: { } omission } ? $" {omission}" : null;
        await FinishAsync(
            cluster,
            workload,
            result + await new ApplicationReader(cluster).ResultAsync(rollout, StopToken)
        );
    }

    /// <summary>Refuses two ways to choose the server after which a rollout pauses.</summary>
    private protected static void CheckCanary(bool canary, string? stopAfter)
    {
        if (canary && stopAfter is not null)
        {
            throw ErrorRecords.InvalidArgument(
                "-Canary and -StopAfter cannot be used together.",
                "Omit one of them.",
                stopAfter
            );
        }
    }

    private static IEnumerable<string> Notes(PreparedRollout rollout, ConsulPetPlan plan)
    {
        var notes = new List<string?> { Replacement(rollout), CanaryPlanner.Describe(rollout.View, plan) };
        notes.AddRange(rollout.Effect.Describe());
        notes.AddRange(plan.Ways.Take(1).Select(static _ => "How:").Concat(plan.Ways.Select(static way => $"- {way}")));
        notes.AddRange(rollout.Findings.Notes);
        if (
            rollout.Change.Version is { IsPending: true } version
            && (rollout.Operation.Kind == OperationKind.Update || version.IsUpgrade)
        )
        {
            string test = rollout.Workload.Scope.Locate(
                $"Test-ConsulUpgrade {rollout.Workload.Name} -Image {version.Image}"
            );
            notes.Add($"If you have not tried the version with a copy of the data yet, run: {test}");
        }

        int pause = rollout.Observation.State?.Borrowed.Partition ?? rollout.Workload.Partition;
        if (
            rollout.Operation.Kind == OperationKind.Update
            && rollout.Workload is { IsOfChart: true, Release: not null }
            && pause > 0
        )
        {
            notes.Add(
                "After the last server, end the pause with 'helm upgrade' and server.updatePartition=0, "
                    + "so that the chart runs its jobs."
            );
        }

        return notes.OfType<string>();
    }

    // Resuming a suspended set replaces nothing.
    private static string? Replacement(PreparedRollout rollout) =>
        rollout.Observation.State is { } other
        && !OperationContinuation.Continues(rollout.Operation, rollout.Observation)
        && (rollout.Operation.Kind, other.Kind) is not (OperationKind.Resume, OperationKind.Suspend)
            ? $"This replaces an unfinished operation: {UnfinishedOperation.DescribeWithPause(other)}."
            : null;

    private static string Headline(PreparedRollout rollout, OperationTerms terms)
    {
        string target =
            rollout.Workload.FullName
            + (rollout.Template?.Revision is { } number ? FormattableString.Invariant($" to revision {number}") : null);
        if (!OperationContinuation.Continues(rollout.Operation, rollout.Observation))
        {
            return target;
        }

        return rollout.Observation.State!.PausedAfter is { } canary
            ? $"{target} (continuing the {terms.Noun} that is paused after {canary})"
            : $"{target} (resuming an interrupted {terms.Noun})";
    }
}

/// <summary>An operation in three forms, for example "Restarting", "Restarted", and "restart".</summary>
internal sealed record OperationTerms(string Active, string Completed, string Noun);
