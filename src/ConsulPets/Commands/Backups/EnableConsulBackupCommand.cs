using System.Globalization;
using System.Management.Automation;
using ConsulPets.Backups;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Formatting;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Schedules backups of a pet set. Each one is tested before an older one is deleted.</summary>
[Cmdlet(VerbsLifecycle.Enable, "ConsulBackup", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.Medium)]
[OutputType(typeof(ConsulBackup))]
public sealed class EnableConsulBackupCommand : OnePetSetCmdlet
{
    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Schedule { get; set; }

    [Parameter]
    [ValidateRange(1, 100)]
    public int? Keep { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StorageSize { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(StorageClassCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StorageClass { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNull]
    public string? Destination { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? DestinationSecret { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(ServiceAccountCompleter))]
    [ValidateNotNull]
    public string? ServiceAccount { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? UploadImage { get; set; }

    [Parameter]
    [ValidateRange(1, 10000)]
    public int? KeepRemote { get; set; }

    [Parameter]
    public SwitchParameter AllowUnencrypted { get; set; }

    [Parameter]
    public SwitchParameter RunNow { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 600;

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override async Task ProcessAsync()
    {
        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        string target = workload.FullName;
        var scheduler = new BackupScheduler(WithProgress(cluster, $"Scheduling backups of {target}"), workload);
        var destinationSettings = new DestinationArguments(
            Destination,
            DestinationSecret,
            ServiceAccount,
            UploadImage,
            KeepRemote
        );
        BackupPlan plan = await scheduler.PlanAsync(
            new BackupSettings(Schedule, Keep, StorageSize, StorageClass) { Destination = destinationSettings },
            StopToken
        );
        string question = $"Schedule backups of {DescribePetSet(cluster, workload)}?";
        BackupDestination? destination = plan.Schedule.Destination;
        if (plan.StartsPlainUploads && !AllowUnencrypted)
        {
            throw destination!.RefusePlainUploads().ToException(target);
        }

        List<string> notes = GetNotes(plan);
        if (Destination is [.., ' '])
        {
            AddPlanNote("The destination ends with a space, which becomes a part of the name of its folder.");
        }

        string[] gitOpsWarnings = await CheckControllerAsync(cluster, plan.ChangedCronJob, GitOpsRules.Backups, Force);
        if (!await ConfirmAsync(TableText.FormatPlan(target, plan.Steps), question, notes, gitOpsWarnings))
        {
            return;
        }

        ConsulBackup? backup = null;
        var runner = new BackupRunner(WithProgress(cluster, $"Saving a backup of {target}"), workload);
        string listCommand = workload.Scope.FormatCommand($"Get-ConsulBackup {workload.Name}");
        DescribeStop = () =>
            runner.IsStarted
                ? $"Saving a backup of {target}: Kubernetes continues the backup. To see the result, run: {listCommand}"
                : null;
        await this.RunWithEventsAsync(cluster, workload, EnableAsync);
        if (backup is not null)
        {
            string uploadNote = destination is null
                ? "It stays in the cluster."
                : $"It is uploaded {destination.Describe()}.";
            await NotifyAsync($"Saved the backup {backup.Name}, and tested it. {uploadNote}");
            await WriteAsync(backup);
        }

        async Task EnableAsync()
        {
            string? manifestProblem = await scheduler.EnableAsync(plan, StopToken);
            await ReportAsync(target, plan, manifestProblem);
            if (RunNow)
            {
                backup = await runner.RunAsync(TimeSpan.FromSeconds(TimeoutSeconds), StopToken);
            }
        }
    }

    private static List<string> GetNotes(BackupPlan plan)
    {
        List<string> notes = [];
        if (plan.Schedule.Destination is { } destination)
        {
            string encryption = destination.IsEncrypted switch
            {
                true => "It is encrypted before the upload.",
                false => "It is not encrypted, so everyone who can read the destination gets the keys and tokens.",
                null =>
                    "If the backup is not encrypted, everyone who can read the destination gets the keys and tokens.",
            };
            notes.Add($"A backup contains all keys and ACL tokens. {encryption}");
        }

        notes.AddRange(plan.AdmissionResult.GetNotes());
        if (plan.AdmissionResult.Rejection is { } rejection)
        {
            notes.Add(BackupAdmissionResult.DescribeRejection(rejection));
        }

        return notes;
    }

    private static string DescribeRebuild(string target, BackupDestination destination)
    {
        string text =
            $"To rebuild {target} elsewhere, keep these outside the cluster: the name {destination.Path}, "
            + $"and all entries of the Secret '{destination.Secret}'.";
        if (destination.IsEncrypted is true)
        {
            text += " Without that Secret's password, nobody can read the backups.";
        }

        if (destination.ServiceAccount is not null)
        {
            text += " The new cluster also needs a service account with the cloud identity.";
        }

        return text + " The steps are in docs/runbooks/cluster-gone.md in the module folder.";
    }

    private async Task ReportAsync(string target, BackupPlan plan, string? manifestProblem)
    {
        BackupDestination? destination = plan.Schedule.Destination;
        if (!RunNow || !plan.IsUnchanged)
        {
            string? uploadNote = destination is null ? null : $" Each backup is uploaded {destination.Describe()}.";
            await NotifyAsync(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Enabled backups of {target} at '{plan.Schedule.Cron}'. "
                        + $"The newest {plan.Schedule.Keep} are kept.{uploadNote}"
                )
            );
        }

        if (plan.AdmissionResult.Rejection is { } rejection)
        {
            await NotifyAsync(BackupAdmissionResult.DescribeRejection(rejection));
        }

        if (manifestProblem is not null)
        {
            await NotifyAsync(
                $"The uploaded backups do not include the current manifest of {target}, "
                    + $"so keep a copy of the set's settings yourself. {manifestProblem}"
            );
        }

        if (plan.ChecksDestination)
        {
            await NotifyAsync(DescribeRebuild(target, destination!));
        }
    }
}
