using System.Collections;
using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>
/// Updates the image, the configuration, the Pod settings, or the volumes of a pet set, one server at a time.
/// </summary>
[Cmdlet(
    VerbsData.Update,
    "ConsulPetSet",
    DefaultParameterSetName = TemplateSet,
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High
)]
[OutputType(typeof(ConsulPetSet), typeof(string))]
public sealed partial class UpdateConsulPetSetCommand : OperationCmdlet
{
    private static readonly OperationTerms Terms = new("Updating", "Updated", "update");

    private const string TemplateSet = "Template";
    private const string StorageSet = "Storage";

    [Parameter(Position = 1, ParameterSetName = TemplateSet)]
    [ArgumentCompleter(typeof(ImageCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Image { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public object? ServerConfig { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    [JsonTable]
    public Hashtable? Resources { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable? NodeSelector { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable[]? Toleration { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ArgumentCompleter(typeof(TopologySpreadCompleter))]
    [ValidateNotNull]
    public object[]? TopologySpread { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable Label { get; set; } = [];

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable Annotation { get; set; } = [];

    [Parameter(ParameterSetName = TemplateSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNull]
    public string? PriorityClass { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNull]
    public string[]? ImagePullSecret { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter ReadyWhenVoting { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter UnhealthyFirst { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNullOrEmpty]
    public string? SnapshotPath { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter SkipSnapshot { get; set; }

    [Parameter]
    [ArgumentCompleter(typeof(PetCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StopAfter { get; set; }

    [Parameter]
    public SwitchParameter ReplacePods { get; set; }

    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter Canary { get; set; }

    protected override async Task ProcessAsync()
    {
        CheckCanary(Canary, StopAfter);
        if (ParameterSetName == StorageSet)
        {
            await UpdateStorageAsync();
            return;
        }

        (ClusterConnection cluster, ObservedWorkload workload) = await OpenPetSetAsync(isReading: false);
        if (StartGuard && !Force)
        {
            StartGuardRules.CheckImage(workload, Image ?? workload.Image)?.Throw(workload.FullName);
        }

        bool changesGuard = IsBound(nameof(StartGuard)) && !NeedsGuardPatch(workload);
        bool needsProbePatch = ReadyWhenVoting && workload is { DeploymentTool: not null, IsPlainChartRelease: false };
        TemplateChange change = PodSettingParameters.ReadForUpdate(this) with
        {
            ServerConfigJson = await ServerConfigParameter.ReadAsync(this, ServerConfig),
            ReadyWhenVoting = ReadyWhenVoting && !needsProbePatch,
            AddsProbeToken = ReadyWhenVoting && await CheckProbeTokenAsync(cluster, workload),
            HasGuard = changesGuard ? StartGuard.IsPresent : null,
            IsGuardRequested = StartGuard,
        };
        bool hasPatch = needsProbePatch && await TryWriteProbePatchAsync(cluster, workload);
        if (NeedsGuardPatch(workload))
        {
            await WriteGuardPatchAsync(cluster, workload);
            hasPatch = true;
        }

        if (hasPatch && change is { Values.Count: 0, ServerConfigJson: null, HasGuard: null })
        {
            return;
        }

        foreach (string message in PodSettingFields.Check(change))
        {
            await NotifyAsync(message);
        }

        foreach (string note in PodSettingParameters.GetNotes(change))
        {
            AddPlanNote(note);
        }

        if (Image is not null)
        {
            await WarnAboutBareVersionAsync(Image, workload.Image);
        }

        if (change.ServerConfigJson is not null)
        {
            await CheckServerConfigAsync(cluster, workload, change.ServerConfigJson);
        }

        if (change is { Values.Count: 0, ServerConfigJson: null })
        {
            workload = await TransferFieldOwnershipAsync(cluster, workload);
        }

        var request = new OperationRequest
        {
            Kind = OperationKind.Update,
            StopAfter = StopAfter,
            Canary = Canary,
            UnhealthyFirst = UnhealthyFirst,
            InPlace = !ReplacePods,
        };
        RolloutPreparer preparer = await CreateUpgradePreparerAsync(
            cluster,
            workload,
            Terms,
            SnapshotPath,
            SkipSnapshot
        );
        PreparedRollout rollout = await preparer.PrepareUpdateAsync(workload, request, change, StopToken);
        string verb = "Update";
        if (OperationContinuation.Continues(rollout.Operation, rollout.Observation))
        {
            verb = rollout.Observation.State!.PausedAfter is null
                ? "Resume the interrupted update of"
                : "Continue the paused update of";
        }

        await RunAsync(
            cluster,
            preparer,
            rollout,
            Terms,
            $"{verb} {DescribePetSet(cluster, workload)}, one server at a time?",
            showsBackups: Image is not null || rollout.Change.Version is not null
        );
        if (StartGuard)
        {
            await CheckGuardAsync(cluster, workload);
        }
    }

    private async Task CheckServerConfigAsync(ClusterConnection cluster, ObservedWorkload workload, string json)
    {
        string image = Image ?? workload.Image;

        // The trial runs a Pod, so the other refusals and the question about the context come first.
        ServerConfiguration.Check(json, image, areNamesAccepted: true);
        bool areNamesAccepted =
            ContextSwitch is null
            && !await OnPipelineThreadAsync(IsWhatIf)
            && await new SettingsTrial(WithProgress(cluster, "Validating the settings"), json).RunAsync(
                workload,
                image,
                StopToken
            );
        foreach (string warning in ServerConfiguration.Check(json, image, areNamesAccepted))
        {
            await WarnAsync(warning);
        }
    }

    // Makes the GitOps tool the only owner of the set's fields, and returns the changed set. If this deletes fields,
    // the update rolls out that change too.
    private async Task<ObservedWorkload> TransferFieldOwnershipAsync(
        ClusterConnection cluster,
        ObservedWorkload workload
    )
    {
        var handover = new Handover(cluster, workload);
        IReadOnlyList<string>? deletedFields = await cluster.TryAsync("cannot check who owns the fields", () =>
            handover.PlanAsync(StopToken)
        );
        if (deletedFields is null)
        {
            return workload;
        }

        string effect =
            deletedFields.Count == 0
                ? "This does not change any server."
                : "This deletes these fields from the Pod template, because they are not in Git: "
                    + $"{Phrases.List(deletedFields)}.";
        string target = workload.FullName;
        if (
            !await ConfirmAsync(
                $"{target}: leave all fields to {workload.DeploymentTool}. {effect}",
                $"Let only {workload.DeploymentTool} own the fields of {target}? {effect}"
            )
        )
        {
            return workload;
        }

        await this.RunWithEventsAsync(cluster, workload, () => handover.RunAsync(StopToken));
        string deletionNote = deletedFields.Count == 0 ? string.Empty : $" Deleted: {Phrases.List(deletedFields)}.";
        await NotifyAsync($"Only {workload.DeploymentTool} owns the fields of {target} now.{deletionNote}");
        PetSetObservation observation = await new PetSetWaiter(cluster).WaitForControllerAsync(workload, StopToken);
        return observation.Workload;
    }
}
