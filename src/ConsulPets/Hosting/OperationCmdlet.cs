using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Security;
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

    /// <summary>Creates a preparer that shows its progress.</summary>
    private protected RolloutPreparer CreatePreparer(
        ClusterConnection cluster,
        ObservedWorkload workload,
        OperationTerms terms
    ) => new(WithProgress(cluster, $"{terms.Active} {workload.FullName}"), Force);

    /// <summary>Creates a preparer that also saves a snapshot before the Consul version changes.</summary>
    private protected async Task<RolloutPreparer> CreateUpgradePreparerAsync(
        ClusterConnection cluster,
        ObservedWorkload workload,
        OperationTerms terms,
        string? snapshotPath,
        bool skipsSnapshot
    )
    {
        cluster = WithProgress(cluster, $"{terms.Active} {workload.FullName}");
        UpgradeSaver saver = await CreateSaverAsync(cluster, workload, snapshotPath);
        return new RolloutPreparer(cluster, Force) { Saver = skipsSnapshot ? null : saver };
    }

    /// <summary>Shows the plan or asks the question, runs the operation, and reports the result.</summary>
    /// <param name="cluster">The connection.</param>
    /// <param name="preparer">The preparer that has prepared the operation.</param>
    /// <param name="rollout">The operation.</param>
    /// <param name="terms">The words for the operation in messages.</param>
    /// <param name="question">The question for -Confirm. The changes follow it.</param>
    /// <param name="showsBackups">Whether the plan shows the age of the newest backup.</param>
    private protected async Task RunAsync(
        ClusterConnection cluster,
        RolloutPreparer preparer,
        PreparedRollout rollout,
        OperationTerms terms,
        string question,
        bool showsBackups = false
    )
    {
        OperationRequest operation = rollout.Operation;
        OperationObservation observation = rollout.Observation;
        ObservedWorkload workload = rollout.Workload;
        RolloutChange effect = rollout.Effect;
        string target = workload.FullName;
        var source = new SetSource(cluster, workload);
        bool changesSize = operation.Kind is OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume;
        int? size = changesSize ? ResizeGoal.Find(rollout.View)?.TargetSize : null;
        SourceDifferences? differences = await source.CompareAsync(rollout.Template?.Template, size, StopToken);
        bool hasPreparation = rollout.Template is { HasPreparation: true };
        if (rollout.FirstDecision.Kind == OperationDecisionKind.Done && !hasPreparation)
        {
            await FinishWithoutRolloutAsync(cluster, rollout, source, differences);
            return;
        }

        ConsulPetPlan plan = rollout.Plan(observation);
        List<string> sourceWarnings = GetSourceWarnings(rollout, plan, differences);
        string backups = showsBackups
            ? await DescribeBackupsAsync(cluster, workload.Namespace, workload.Name)
            : string.Empty;
        string description = TableText.FormatPlan(CreateHeadline(rollout, terms), plan.Steps) + backups;
        string[] risks = [.. effect.GetWarnings(rollout.View), .. rollout.Findings.Risks, .. sourceWarnings];
        IEnumerable<string> notes = GetNotes(rollout, plan);
        if (rollout.WithoutGuard is { } fallback)
        {
            AddPlanNote(StartGuardRules.DescribeFallback(fallback.View));
        }

        if (!await ConfirmAsync(description, question, notes, risks))
        {
            return;
        }

        // Afterward, no server can report the identity of the data, and other sets no longer find this one.
        if (operation.Kind == OperationKind.Suspend)
        {
            await IdentityRecorder.RecordAsync(cluster, workload, StopToken);
            await new RevokedTokenStore(cluster, workload).HandOverAsync(observation.Set.Neighbors, StopToken);
        }

        var progress = new OperationProgress(this, $"{terms.Active} {target}", rollout.Plan);
        OperationRunner runner = progress.CreateRunner(cluster, preparer);
        string? canary = null;
        try
        {
            await this.RunWithEventsAsync(
                cluster,
                workload,
                async () => canary = await runner.RunAsync(rollout, StepTimeout, StopToken),
                changes: effect.Summary
            );
        }
        finally
        {
            await source.ReleaseFieldsAsync(StopToken);
        }

        if (ResizeGoal.DescribeAbandonedResize(operation, observation) is { } resizeWarning)
        {
            await WarnAsync(resizeWarning);
        }

        if (operation.Kind == OperationKind.Resize)
        {
            string? tokenProblem = await new AgentTokenReader(cluster).FindProblemAsync(workload, StopToken);
            if (tokenProblem is not null)
            {
                await WarnAsync(tokenProblem);
            }
        }

        string result = DescribeResult(rollout, terms, canary);
        if (rollout.Checks.Saver is { HasSaved: false, SkipReason: { } omission })
        {
            result += $" {omission}";
        }

        result += await new ClientImpactReader(cluster).DescribeResultAsync(rollout, StopToken);
        await FinishAsync(cluster, workload, result);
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

    // No server changes, but the module can still own fields that belong to the tool that manages the set.
    private async Task FinishWithoutRolloutAsync(
        ClusterConnection cluster,
        PreparedRollout rollout,
        SetSource source,
        SourceDifferences? differences
    )
    {
        ObservedWorkload workload = rollout.Workload;
        string target = workload.FullName;
        bool shouldReleaseFields = false;
        if (differences is { OwnsFields: true })
        {
            shouldReleaseFields = await ConfirmAsync(
                $"{target}: give changed fields back to {workload.DeploymentTool}",
                $"Let {workload.DeploymentTool} change all fields of {target} again?"
            );
        }

        string result;
        if (shouldReleaseFields)
        {
            bool isReleased = false;
            await this.RunWithEventsAsync(cluster, workload, async () =>
                isReleased = await source.ReleaseFieldsAsync(StopToken)
            );
            string outcome = isReleased ? "Gave" : "Could not give";
            result = $"{outcome} the changed fields of {target} back to {workload.DeploymentTool}.";
        }
        else
        {
            result = $"Nothing to do: {Phrases.EndWithPeriod(rollout.FirstDecision.Message)}";
        }

        if (rollout.Checks.Saver is { IsRequested: true })
        {
            result += " No snapshot was saved.";
        }

        await FinishAsync(cluster, workload, result);
    }

    // The source is what the set is deployed from, such as a Git repository or a Helm release.
    private static List<string> GetSourceWarnings(
        PreparedRollout rollout,
        ConsulPetPlan plan,
        SourceDifferences? differences
    )
    {
        List<string> warnings = [];
        if (rollout.Checks.Controller is { } controller)
        {
            string? warning = GitOpsRules.FindWarning(
                rollout.Workload.Scope,
                controller,
                plan.Writes,
                differences?.Values
            );
            if (warning is not null)
            {
                warnings.Add(warning);
            }
        }

        if (rollout.Workload.GitOpsController is null && differences?.FindWarning(rollout.Workload) is { } advice)
        {
            warnings.Add(advice);
        }

        return warnings;
    }

    private static string DescribeResult(PreparedRollout rollout, OperationTerms terms, string? canary)
    {
        OperationRequest operation = rollout.Operation;
        string target = rollout.Workload.FullName;
        if (canary is not null)
        {
            string instruction = operation.Canary ? "without -Canary" : "again";
            return $"{terms.Completed} {canary} of {target}, and paused. To continue, run the command {instruction}.";
        }

        bool isNewImage =
            operation.Image is not null
            && rollout.Effect.Differences.Any(static difference => difference.Key == SetupKey.Image);
        string result = $"{terms.Completed} {target}.";
        return isNewImage ? $"{result} The servers run {operation.Image}." : result;
    }

    private static IEnumerable<string> GetNotes(PreparedRollout rollout, ConsulPetPlan plan)
    {
        var notes = new List<string?>
        {
            DescribeReplacedOperation(rollout),
            CanaryPlanner.Describe(rollout.View, plan),
        };
        notes.AddRange(rollout.Effect.Describe());
        string[] updateMethods = [.. plan.UpdateMethods.Select(static method => $"- {method}")];
        if (updateMethods.Length > 0)
        {
            notes.Add("How:");
            notes.AddRange(updateMethods);
        }
        notes.AddRange(rollout.Findings.Notes);
        bool isUpdate = rollout.Operation.Kind == OperationKind.Update;
        if (rollout.Change.Version is { HasNoUpgradedServer: true } version && (isUpdate || version.IsUpgrade))
        {
            string testCommand = rollout.Workload.Scope.FormatCommand(
                $"Test-ConsulUpgrade {rollout.Workload.Name} -Image {version.Image}"
            );
            notes.Add($"If you have not tried the version with a copy of the data yet, run: {testCommand}");
        }

        int partition = rollout.Observation.State is null
            ? rollout.Workload.Partition
            : InitialState.GetOriginalSettings(rollout.View).Partition;
        bool isHelmRelease = rollout.Workload is { IsFromChart: true, Release: not null };
        if (isUpdate && isHelmRelease && partition > 0)
        {
            notes.Add(
                "After the last server, end the pause with 'helm upgrade' and server.updatePartition=0, "
                    + "so that the chart runs its jobs."
            );
        }

        return notes.OfType<string>();
    }

    // Resuming a suspended set replaces nothing.
    private static string? DescribeReplacedOperation(PreparedRollout rollout)
    {
        OperationState? state = rollout.Observation.State;
        if (state is null || OperationContinuation.Continues(rollout.Operation, rollout.Observation))
        {
            return null;
        }

        if (rollout.Operation.Kind == OperationKind.Resume && state.Kind == OperationKind.Suspend)
        {
            return null;
        }

        return $"This replaces an unfinished operation: {UnfinishedOperation.DescribeWithPause(state)}.";
    }

    private static string CreateHeadline(PreparedRollout rollout, OperationTerms terms)
    {
        string target = rollout.Workload.FullName;
        if (rollout.Template?.Revision is { } revision)
        {
            target += FormattableString.Invariant($" to revision {revision}");
        }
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
