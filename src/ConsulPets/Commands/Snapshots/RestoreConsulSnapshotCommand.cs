using System.Globalization;
using System.Management.Automation;
using System.Text.RegularExpressions;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Diagnostics;
using ConsulPets.Engine.Snapshots;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Snapshots;

namespace ConsulPets.Commands;

/// <summary>
/// Replaces all data of a pet set with a snapshot, or writes only some keys, config entries, and intentions back.
/// </summary>
[Cmdlet(VerbsData.Restore, "ConsulSnapshot", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulSnapshot))]
public sealed partial class RestoreConsulSnapshotCommand : ClusterCmdlet
{
    // The Consul sessions that existed when the command asked for confirmation.
    private IReadOnlyList<ObservedSession> sessions = [];
    private RestoredMesh? mesh;
    private InvalidatedTokens? invalidatedTokens;
    private RestoredCA? meshCA;

    private const string ByPath = "Path";
    private const string ByBackup = "Backup";

    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true, ParameterSetName = ByPath)]
    [Alias("FullName")]
    [NotPetSet]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = string.Empty;

    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ParameterSetName = ByBackup)]
    [ValidateNotNull]
    public ConsulBackup? Backup { get; set; }

    [Parameter(Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? PetSet
    {
        get => Name ?? field;
        set;
    }

    // An alias of -PetSet would bind the name of a piped file.
    [Parameter]
    [ArgumentCompleter(typeof(PetSetCompleter))]
    [PetSetRow]
    public PetSetReference? Name { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? PreviousPath { get; set; }

    [Parameter]
    public SwitchParameter SkipTest { get; set; }

    [Parameter]
    public SwitchParameter AllowNoAcl { get; set; }

    [Parameter]
    public SwitchParameter TakeOver { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [ValidateRange(60, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => (object?)Backup ?? pipedKeys.FirstOrDefault()?.Origin.Path ?? Path;

    protected override async Task ProcessAsync()
    {
        RequireNameOrPetSet();
        if (InputObject is not null)
        {
            pipedKeys.Add(InputObject);
            return;
        }

        if (Difference is not null)
        {
            CollectChange(Difference);
            return;
        }

        await FixSwappedArgumentsAsync();
        Backup = await LocateAsync(Backup);
        PetSetReference petSet = Resolver.RequirePetSet(PetSet ?? Backup?.Source);
        string path = Backup?.Name ?? await ResolvePathAsync(Path);
        if (Key is not null || IsBound(nameof(ConsulNamespace)) || IsBound(nameof(ConsulPartition)))
        {
            await RestoreKeysAsync(petSet, path);
            return;
        }

        // A Pod must read the backup, and -WhatIf creates none. So its content is checked after the prompt.
        SnapshotContent snapshot = Backup is null
            ? await SnapshotFile.ReadAsync(path, StopToken)
            : new SnapshotContent { Time = Backup.Time };
        ClusterConnection cluster = await OpenAsync();
        ObservedWorkload workload = await Resolver.FindOnePetSetAsync(cluster, petSet);
        string previousPath = await ResolvePreviousPathAsync(workload);
        var request = new RestoreRequest(path, snapshot, previousPath, Force, SkipTest)
        {
            Backup = Backup,
            AllowsNoAcl = AllowNoAcl,
            TakesOver = TakeOver,
        };
        string target = workload.FullName;
        var restorer = new SnapshotRestorer(cluster, workload, request)
        {
            ReadBackups = new BackupReader(cluster.Api).ReadDatesAsync,
        };
        (PetSetObservation set, RestoreState? interruptedRestore) = await restorer.PlanAsync(StopToken);
        bool isResuming = false;
        if (interruptedRestore is not null)
        {
            isResuming = Backup is null
                ? interruptedRestore.IsForSnapshot(snapshot)
                : interruptedRestore.File == Backup.Name;
        }
        if (!await ConfirmRestoreAsync(cluster, set, request, interruptedRestore, isResuming))
        {
            return;
        }

        DescribeStop = () =>
        {
            var progress = new RestoreProgress { KnownState = isResuming ? interruptedRestore : null };
            return $"Restoring {target}: stopped. {progress.Outcome}";
        };
        if (Backup is null)
        {
            await RestoreAsync(cluster, set, request, interruptedRestore);
            return;
        }

        var storedBackup = new StoredBackup(WithProgress(cluster, $"Restoring {target}"), Backup);
        await storedBackup.UseTemporaryCopyAsync(
            async localPath =>
            {
                RestoreRequest localRequest = request with
                {
                    Path = localPath,
                    Snapshot = await SnapshotFile.ReadAsync(localPath, StopToken),
                };

                // The prompt knew only the name of the backup. If the content leads to another plan, the user must
                // agree to that plan.
                bool isSameSnapshot =
                    interruptedRestore is not null && interruptedRestore.IsForSnapshot(localRequest.Snapshot);
                if (
                    isSameSnapshot == isResuming
                    || await ConfirmRestoreAsync(cluster, set, localRequest, interruptedRestore, isSameSnapshot)
                )
                {
                    await RestoreAsync(cluster, set, localRequest, interruptedRestore);
                }
            },
            StopToken
        );
    }

    /// <param name="isResuming">Whether the interrupted restore is that of this snapshot.</param>
    private async Task<bool> ConfirmRestoreAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RestoreRequest request,
        RestoreState? interruptedRestore,
        bool isResuming
    )
    {
        ObservedWorkload workload = set.Workload;
        string headline = $"{workload.FullName} (finishing the interrupted restore of {interruptedRestore?.File})";
        string question =
            $"Finish the interrupted restore of '{interruptedRestore?.File}' into {DescribePetSet(cluster, workload)}?";
        if (!isResuming)
        {
            RequireNewFile(request.PreviousPath);
            headline = workload.FullName;
            question = string.Create(
                CultureInfo.InvariantCulture,
                $"Replace all data of {DescribePetSet(cluster, workload)} with '{request.File}' from "
                    + $"{request.Snapshot.Time?.LocalDateTime:yyyy-MM-dd HH:mm}?"
            );
        }

        string plan = TableText.FormatPlan(
            headline,
            RestoreOutline.GetSteps(set, request.File, request.PreviousPath, SkipTest, interruptedRestore, isResuming)
        );
        if (Backup?.Series is { } series)
        {
            plan += $"\n  The backup is from the series {series}.";
        }
        plan += await DescribeBackupsAsync(cluster, workload.Namespace, workload.Name);
        sessions = isResuming ? [] : await cluster.ReadSessionsAsync(set, StopToken) ?? [];
        mesh = new RestoredMesh(cluster, set);
        invalidatedTokens = new InvalidatedTokens(cluster, set);
        meshCA = new RestoredCA(cluster, set);
        IReadOnlyList<string> meshNotes = isResuming ? [] : await mesh.PlanAsync(request, StopToken);
        string?[] notes =
        [
            RestoreRules.DescribeVersionGap(request.Snapshot, set),
            RestoreRules.DescribeSessionImpact(sessions),
            isResuming ? null : await invalidatedTokens.PlanAsync(request, StopToken),
            isResuming ? null : await meshCA.PlanAsync(request.Snapshot, StopToken),
            .. meshNotes,
        ];
        return await ConfirmAsync(plan, question, notes.OfType<string>(), []);
    }

    private async Task<string> ResolvePreviousPathAsync(ObservedWorkload workload) =>
        PreviousPath is null
            ? SnapshotFile.GetTimestampedPath(
                System.IO.Path.Combine(SnapshotFile.UserFolder, $"{workload.Namespace}-{workload.Name}-previous.snap"),
                DateTime.UtcNow
            )
            : SnapshotFile.ResolvePath(await ResolvePathAsync(PreviousPath), $"{workload.Name}-previous");

    private void CreateDefaultFolder()
    {
        if (PreviousPath is null)
        {
            SnapshotFile.CreateFolder(SnapshotFile.UserFolder, nameof(PreviousPath));
        }
    }

    private static void RequireNewFile(string previousPath)
    {
        if (File.Exists(previousPath))
        {
            throw ErrorRecords.InvalidArgument(
                $"The file '{previousPath}' already exists.",
                "Specify a new file or a folder with -PreviousPath.",
                previousPath
            );
        }
    }

    [GeneratedRegex("^([A-Za-z0-9-]+/)?[A-Za-z0-9-]+$", RegexOptions.CultureInvariant)]
    internal static partial Regex PetSetName();

    // Save-ConsulSnapshot takes the pet set first. Parameter sets cannot offer that order too, because both arguments
    // are text.
    private async Task FixSwappedArgumentsAsync()
    {
        string? secondArgument = PetSet?.Text;
        if (MyInvocation.ExpectingInput || secondArgument is null)
        {
            return;
        }

        bool looksSwapped = PetSetName().IsMatch(Path) && !PetSetName().IsMatch(secondArgument);
        if (!looksSwapped)
        {
            return;
        }

        if (await FileExistsAsync(secondArgument) || !await FileExistsAsync(Path))
        {
            PetSet = new PetSetReference(Path);
            Path = secondArgument;
        }
    }

    private async Task<bool> FileExistsAsync(string path) => File.Exists(await ResolvePathAsync(path));

    private async Task RestoreAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RestoreRequest request,
        RestoreState? interruptedRestore
    )
    {
        ObservedWorkload workload = set.Workload;
        string target = workload.FullName;
        bool isResuming = interruptedRestore is not null && interruptedRestore.IsForSnapshot(request.Snapshot);
        if (interruptedRestore is not null && !isResuming)
        {
            string earlierLocation = interruptedRestore.DescribePrevious(Environment.MachineName);
            await NotifyAsync(
                $"The data of {target} from before the interrupted restore of '{interruptedRestore.File}' is "
                    + $"in {earlierLocation}"
            );
        }

        if (!isResuming)
        {
            CreateDefaultFolder();
        }

        var missingRecords = new List<string>();
        var restorer = new SnapshotRestorer(WithProgress(cluster, $"Restoring {target}"), workload, request)
        {
            OnMissing = missingRecords.Add,
            ReadBackups = new BackupReader(cluster.Api).ReadDatesAsync,
        };
        DescribeStop = () =>
        {
            string message = $"Restoring {target}: stopped. {restorer.Outcome}";
            return restorer.PreviousSnapshot is { } file ? $"{message} The previous data is in {file.Path}" : message;
        };
        try
        {
            await this.RunWithEventsAsync(cluster, workload, () =>
                restorer.RunAsync(TimeSpan.FromSeconds(TimeoutSeconds), StopToken)
            );
        }
        finally
        {
            // Also after an error, the user must know where the data is.
            string? previousLocation = isResuming
                ? interruptedRestore!.DescribePrevious(Environment.MachineName)
                : restorer.PreviousSnapshot?.Path;
            if (previousLocation is not null && !StopToken.IsCancellationRequested)
            {
                await NotifyAsync($"The previous data of {target} is in {previousLocation}");
            }

            if (restorer.SurvivorSnapshot is { } survivorSnapshot && !StopToken.IsCancellationRequested)
            {
                await NotifyAsync($"The data of the surviving server is in {survivorSnapshot.Path}");
            }
        }

        foreach (string records in missingRecords)
        {
            await WarnAsync(
                $"{target} has fewer records than '{request.File}': {records}. "
                    + "Clients might have deleted them since the restore."
            );
        }

        DescribeStop = null;
        string? versionNote = isResuming ? null : RestoreRules.DescribeVersionGap(request.Snapshot, set);
        string? sessionNote = null;
        if (sessions.Count > 0)
        {
            IReadOnlyList<ObservedSession>? currentSessions = await cluster.ReadSessionsAsync(set, StopToken);
            sessionNote = ObservedSession.DescribeInvalidated(sessions, currentSessions);
        }

        string?[] sentences = [$"Restored '{request.File}' into {target}.", versionNote, sessionNote];
        await NotifyAsync(string.Join(' ', sentences.OfType<string>()));
        IEnumerable<string> meshNotes = await mesh!.DescribeResultAsync(restorer.RestoredSet!, StopToken);
        string?[] lines =
        [
            RestoreRules.DescribeAgentDelay(restorer.RestoredSet!),
            await invalidatedTokens!.DescribeResultAsync(request, restorer.PreviousSnapshot, StopToken),
            .. restorer.TokenNotes,
            .. meshNotes,
        ];
        foreach (string line in lines.OfType<string>())
        {
            await NotifyAsync(line);
        }

        if (await meshCA!.FindWarningAsync(restorer.RestoredSet!, StopToken) is { } warning)
        {
            await WarnAsync(warning);
        }

        if (PassThru && restorer.PreviousSnapshot is { } previousSnapshot)
        {
            await WriteAsync(previousSnapshot);
        }
    }
}
