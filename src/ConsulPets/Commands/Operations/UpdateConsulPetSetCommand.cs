using System.Collections;
using System.Management.Automation;
using ConsulPets.Engine.Operations;
using ConsulPets.Hosting;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>Updates the image, the configuration, the Pod settings, or the volumes of a pet set, one server at a time.</summary>
[Cmdlet(VerbsData.Update, "ConsulPetSet", DefaultParameterSetName = TemplateSet, SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(ConsulPetSet))]
public sealed partial class UpdateConsulPetSetCommand : TemplateCmdlet
{
    private const string TemplateSet = "Template";
    private const string StorageSet = "Storage";

    /// <summary>Specifies the image.</summary>
    [Parameter(Position = 1, ParameterSetName = TemplateSet)]
    [ValidateNotNullOrEmpty]
    public string? Image { get; set; }

    /// <summary>Specifies the Consul settings to change.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public object? ServerConfig { get; set; }

    /// <summary>Specifies resource requests and limits.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable? Resources { get; set; }

    /// <summary>Specifies the labels that a node must have.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable? NodeSelector { get; set; }

    /// <summary>Specifies the taints that the Pods tolerate.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable[]? Toleration { get; set; }

    /// <summary>Specifies labels for the Pods.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable Label { get; set; } = [];

    /// <summary>Specifies annotations for the Pods.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public Hashtable Annotation { get; set; } = [];

    /// <summary>Specifies the priority class.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public string? PriorityClass { get; set; }

    /// <summary>Specifies the Secrets for pulling the image.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNull]
    public string[]? ImagePullSecret { get; set; }

    /// <summary>Updates unhealthy servers first.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [Alias("SickFirst")]
    public SwitchParameter UnhealthyFirst { get; set; }

    /// <summary>Specifies the file or the folder for the snapshot from before a change of the version.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    [ValidateNotNullOrEmpty]
    public string? SnapshotPath { get; set; }

    /// <summary>Changes the version without a snapshot.</summary>
    [Parameter(ParameterSetName = TemplateSet)]
    public SwitchParameter SkipSnapshot { get; set; }

    private protected override (string Active, string Completed, string Noun) Terms => ("Updating", "Updated", "update");

    private protected override bool ShowsBackups => Image is not null;

    private protected override OperationRequest Request(string run) =>
        new()
        {
            Kind = OperationKind.Update,
            Run = run,
            StopAfter = StopAfter,
            UnhealthyFirst = UnhealthyFirst,
            AcceptChanges = Force,
        };

    private protected override async Task<PreparedTemplate> TemplateAsync(TemplatePreparer preparer, ObservedWorkload workload)
    {
        string? settings = await ServerConfigParameter.ReadAsync(this, ServerConfig);
        foreach (string warning in settings is null ? [] : ServerConfiguration.Check(settings, Image ?? workload.Image))
        {
            await WarnAsync(warning);
        }

        return await preparer.ForUpdateAsync(workload, PodSettingParameters.ForUpdate(this) with { ServerConfigJson = settings }, StopToken);
    }

    private protected override async Task<UpgradeSaver?> SaverAsync(ClusterConnection cluster, ObservedWorkload workload) =>
        SkipSnapshot
            ? null
            : new UpgradeSaver(cluster, SnapshotPath is null ? null : await ResolvePathAsync(SnapshotPath))
            {
                OnSaved = path => Notify($"The data of {workload.FullName} from before the update, with its secrets, is in {path}"),
            };

    private protected override string Question(string petSet, OperationRequest operation, OperationObservation observation) =>
        Changes.Length == 0 ? $"Resume the interrupted update of {petSet}?" : $"Update {petSet}, one server at a time? Changes: {Changes}.";
}
