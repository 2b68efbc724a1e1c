using System.Management.Automation;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Quorum;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Operations;
using ConsulPets.Quorum;
using ConsulPets.Raft;

namespace ConsulPets.Commands;

/// <summary>
/// Recovers a pet set that has permanently lost the majority of its servers, with the newest data that is left.
/// </summary>
[Cmdlet(VerbsDiagnostic.Repair, "ConsulQuorum", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed class RepairConsulQuorumCommand() : ChangeCmdlet(timeoutSeconds: 600)
{
    [Parameter(Position = 1)]
    [ValidateNotNullOrEmpty]
    public string? Path { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[] LostServer { get; set; } = [];

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        string fullPath = Path is null
            ? System.IO.Path.Combine(SnapshotFile.UserFolder, $"{workload.Namespace}-{workload.Name}")
            : await ResolvePathAsync(Path);
        var repairer = new QuorumRepairer(WithProgress(cluster, $"Repairing {target}"), workload, fullPath)
        {
            LostServers = LostServer,
            OnSaved = path =>
                NotifyAsync($"Saved '{path}'. Delete it when you no longer need it, because it can contain secrets."),
        };
        (QuorumRepairObservation observation, Decision<QuorumRepairStep> decision) = await repairer.PlanAsync(
            StepTimeout,
            StopToken
        );
        string? remainingCause = null;
        if (decision.IsDone)
        {
            var history = new DataHistoryReader(cluster, observation.Set)
            {
                ReadBackups = new BackupReader(cluster.Api).ReadDatesAsync,
            };
            DataLoss? loss = await history.FindLossAsync(StopToken);
            if (loss is { IsInferred: false })
            {
                loss.ToRefusal(workload, $"'{workload.Name}' has a leader, but a repair cannot help.").Throw(target);
            }

            remainingCause = loss?.ToCause(workload).Text;
        }

        string result = $"Nothing to do: {target} has a leader.";
        if (!decision.IsDone)
        {
            var outline = new QuorumRepairOutline(observation);
            string headline = observation.RecoveryServer is null
                ? target
                : $"{target} (resuming an interrupted repair)";
            string description = TableText.FormatPlan(
                string.Join("\n  ", outline.DataSummaries.Prepend(headline)),
                outline.Steps
            );
            string question = $"Repair {DescribePetSet(cluster, workload)}? {outline.LossSummary}";
            remainingCause = await repairer.DescribeRemainingCauseAsync(observation.Set, StopToken);
            string[] notes = await DescribePendingChangeAsync(cluster, observation.Set);
            if (remainingCause is not null)
            {
                notes = [.. notes, remainingCause];
            }

            if (!await ConfirmAsync(description, question, notes, []))
            {
                return;
            }

            if (Path is null && outline.LastLogEntry is not null)
            {
                SnapshotFile.CreateFolder(fullPath, nameof(Path));
            }

            // PowerShell drops warnings after Ctrl-C.
            DescribeStop = () => repairer.CleanupWarning;
            await this.RunWithEventsAsync(cluster, workload, () =>
                repairer.RunAsync(outline.LastLogEntry, StepTimeout, StopToken)
            );
            result = $"Repaired {target}.";
            if (
                observation.RecoveryServer is not null
                || LeaderDiagnosis.Diagnose(observation.Set)?.Loss == LeaderLoss.MajorityLost
            )
            {
                result = CatalogRules.AppendLostTokenNote(result, observation.Set);
            }
        }

        await FinishAsync(cluster, workload, result);

        // A warning would stop a script whose repair has succeeded.
        if (remainingCause is not null)
        {
            await InformAsync(remainingCause, isLogged: true);
        }
    }

    // Without a leader, no rollout can complete first. So a pending change is only a note, and does not prevent the
    // repair.
    private async Task<string[]> DescribePendingChangeAsync(ClusterConnection cluster, PetSetObservation set)
    {
        RolloutChange? pendingChange = await cluster.TryAsync("cannot read the revisions", () =>
            new RevisionReader(cluster, set.Workload).ReadChangeAsync(set, null, StopToken)
        );
        return pendingChange is { Summary.Length: > 0 }
            ? [$"A server that restarts can get a change that is not rolled out yet: {pendingChange.Summary}."]
            : [];
    }
}
