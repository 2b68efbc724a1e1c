using System.Globalization;
using System.Management.Automation;
using System.Text.RegularExpressions;
using ConsulPets.Completion;
using ConsulPets.Engine.Backups;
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
public sealed partial class RestoreConsulSnapshotCommand : PetSetCmdlet
{
    // The sessions at the prompt.
    private IReadOnlyList<ObservedSession> sessions = [];
    private RestoredMesh? mesh;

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
    public PetSetReference? PetSet { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string PreviousPath { get; set; } = ".";

    [Parameter]
    public SwitchParameter SkipTest { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [Alias("Timeout")]
    [ValidateRange(60, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override object? ErrorTarget => (object?)Backup ?? received.FirstOrDefault()?.Origin.Path ?? Path;

    protected override async Task ProcessAsync()
    {
        if (InputObject is not null)
        {
            received.Add(InputObject);
            return;
        }

        if (Difference is not null)
        {
            Receive(Difference);
            return;
        }

        await OrderArgumentsAsync();
        PetSetReference petSet = RequirePetSet(PetSet ?? Backup?.Source);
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
        ObservedWorkload workload = await FindOnePetSetAsync(cluster, petSet);
        string previous = await PreviousFileAsync(workload);
        var request = new RestoreRequest(path, snapshot, previous, Force, SkipTest);
        string target = workload.FullName;
        (PetSetObservation set, RestoreState? unfinished) = await new SnapshotRestorer(
            cluster,
            workload,
            request
        ).PlanAsync(StopToken);
        bool continues =
            unfinished is not null && (Backup is null ? unfinished.IsOf(snapshot) : unfinished.File == Backup.Name);
        if (!await ConfirmRestoreAsync(cluster, set, request, unfinished, continues))
        {
            return;
        }

        DescribeStop = () =>
            $"Restoring {target}: stopped. {new RestoreProgress { Known = continues ? unfinished : null }.Outcome}";
        if (Backup is null)
        {
            await RestoreAsync(cluster, set, request, unfinished);
            return;
        }

        var stored = new StoredBackup(Show(cluster, $"Restoring {target}"), Backup);
        await stored.UseAsync(
            async copy =>
            {
                RestoreRequest read = request with
                {
                    Path = copy,
                    Snapshot = await SnapshotFile.ReadAsync(copy, StopToken),
                };

                // The prompt knew only the name of the backup. If the content leads to another plan, the user must
                // agree to that plan.
                bool isSame = unfinished?.IsOf(read.Snapshot) == true;
                if (isSame == continues || await ConfirmRestoreAsync(cluster, set, read, unfinished, isSame))
                {
                    await RestoreAsync(cluster, set, read, unfinished);
                }
            },
            StopToken
        );
    }

    /// <param name="continues">Whether the interrupted restore is that of this snapshot.</param>
    private async Task<bool> ConfirmRestoreAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RestoreRequest request,
        RestoreState? unfinished,
        bool continues
    )
    {
        ObservedWorkload workload = set.Workload;
        string headline = $"{workload.FullName} (finishing the interrupted restore of {unfinished?.File})";
        string question = $"Finish the interrupted restore of '{unfinished?.File}' into {Describe(cluster, workload)}?";
        if (!continues)
        {
            RequireNewFile(request.PreviousPath);
            headline = workload.FullName;
            question = string.Create(
                CultureInfo.InvariantCulture,
                $"Replace all data of {Describe(cluster, workload)} with '{request.File}' from "
                    + $"{request.Snapshot.Time?.LocalDateTime:yyyy-MM-dd HH:mm}?"
            );
        }

        string plan = TableText.Plan(
            headline,
            RestoreOutline.Of(set, request.File, request.PreviousPath, SkipTest, unfinished, continues)
        );
        plan += Backup?.Series is { } series ? $"\n  The backup is from the series {series}." : null;
        plan += await DescribeBackupsAsync(cluster, workload.Namespace, workload.Name);
        sessions = continues ? [] : await cluster.SessionsAsync(set, StopToken) ?? [];
        mesh = new RestoredMesh(cluster, set);
        IReadOnlyList<string> dependents = continues ? [] : await mesh.PlanAsync(request, StopToken);
        string?[] notes =
        [
            RestoreRules.VersionNote(request.Snapshot, set),
            RestoreRules.SessionNote(sessions),
            .. dependents,
        ];
        return await ConfirmAsync(plan, question, notes.OfType<string>(), []);
    }

    private async Task<string> PreviousFileAsync(ObservedWorkload workload) =>
        SnapshotFile.PathFor(await ResolvePathAsync(PreviousPath), $"{workload.Name}-previous");

    private static void RequireNewFile(string previous)
    {
        if (File.Exists(previous))
        {
            throw ErrorRecords.InvalidArgument(
                $"The file '{previous}' already exists.",
                "Specify a new file or a folder with -PreviousPath.",
                previous
            );
        }
    }

    [GeneratedRegex("^([A-Za-z0-9-]+/)?[A-Za-z0-9-]+$", RegexOptions.CultureInvariant)]
    internal static partial Regex PetSetName();

    // Save-ConsulSnapshot takes the pet set first. Parameter sets cannot offer that order too, because both arguments
    // are text.
    private async Task OrderArgumentsAsync()
    {
        if (
            MyInvocation.ExpectingInput
            || PetSet?.Text is not { } second
            || !PetSetName().IsMatch(Path)
            || PetSetName().IsMatch(second)
        )
        {
            return;
        }

        if (File.Exists(await ResolvePathAsync(second)) || !File.Exists(await ResolvePathAsync(Path)))
        {
            (PetSet, Path) = (new PetSetReference(Path), second);
        }
    }

    private async Task RestoreAsync(
        ClusterConnection cluster,
        PetSetObservation set,
        RestoreRequest request,
        RestoreState? unfinished
    )
    {
        ObservedWorkload workload = set.Workload;
        string target = workload.FullName;
        bool continues = unfinished?.IsOf(request.Snapshot) == true;
        if (unfinished is not null && !continues)
        {
            string earlier = unfinished.DescribePrevious(Environment.MachineName);
            await NotifyAsync(
                $"The data of {target} from before the interrupted restore of '{unfinished.File}' is in {earlier}"
            );
        }

        var missing = new List<string>();
        var restorer = new SnapshotRestorer(Show(cluster, $"Restoring {target}"), workload, request)
        {
            OnMissing = missing.Add,
        };
        DescribeStop = () =>
            $"Restoring {target}: stopped. "
            + $"{restorer.Outcome}{(restorer.Previous is { } file ? $" The previous data is in {file.Path}" : null)}";
        try
        {
            await this.RecordAsync(cluster, workload, () =>
                restorer.RunAsync(TimeSpan.FromSeconds(TimeoutSeconds), StopToken)
            );
        }
        finally
        {
            // Also after an error, the user must know where the data is.
            string? saved = continues ? unfinished!.DescribePrevious(Environment.MachineName) : restorer.Previous?.Path;
            if (saved is not null && !StopToken.IsCancellationRequested)
            {
                await NotifyAsync($"The previous data of {target} is in {saved}");
            }
        }

        foreach (string records in missing)
        {
            await WarnAsync(
                $"{target} has fewer records than '{request.File}': {records}. "
                    + "Clients might have deleted them since the restore."
            );
        }

        DescribeStop = null;
        string? version = continues ? null : RestoreRules.VersionNote(request.Snapshot, set);
        string? ended =
            sessions.Count == 0 ? null : ObservedSession.Ended(sessions, await cluster.SessionsAsync(set, StopToken));
        await NotifyAsync(
            string.Join(' ', new[] { $"Restored '{request.File}' into {target}.", version, ended }.OfType<string>())
        );
        foreach (string line in restorer.TokenNotes.Concat(await mesh!.ResultAsync(restorer.Restored!, StopToken)))
        {
            await NotifyAsync(line);
        }

        if (PassThru && restorer.Previous is { } data)
        {
            await WriteAsync(data);
        }
    }
}
