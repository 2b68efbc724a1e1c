using System.Collections;
using System.Management.Automation;
using System.Text.Json.Nodes;
using ConsulPets.Completion;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Backups;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Security;
using ConsulPets.Formatting;
using ConsulPets.Hosting;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Commands;

/// <summary>
/// Creates a pet set: a Consul cluster on Kubernetes. If the command is interrupted, run it again to continue.
/// </summary>
[Cmdlet(
    VerbsCommon.New,
    "ConsulPetSet",
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.Medium,
    DefaultParameterSetName = ValuesSet
)]
[OutputType(typeof(ConsulPetSet))]
public sealed partial class NewConsulPetSetCommand : ClusterCmdlet
{
    private const string ValuesSet = "Values";
    private const string ManifestSet = "Manifest";
    private const string ObjectSet = "ManifestObject";
    private readonly List<object> manifests = [];

    // If -Name were mandatory, PowerShell would prefer this parameter, and take only the name from a manifest or a row
    // in the pipeline.
    [Parameter(
        Position = 0,
        ValueFromPipeline = true,
        ValueFromPipelineByPropertyName = true,
        ParameterSetName = ValuesSet
    )]
    [Parameter(Position = 0, ParameterSetName = ManifestSet)]
    [Parameter(Position = 0, ParameterSetName = ObjectSet)]
    [Parameter(Position = 0, ParameterSetName = RowSet)]
    [ValidateNotNullOrEmpty]
    public string Name { get; set; } = string.Empty;

    // An alias of -Name would bind the column PetSet of a row, and leave out all other columns.
    [Parameter]
    [ValidateNotNullOrEmpty]
    [ArgumentCompleter(typeof(NoCompleter))]
    public string PetSet
    {
        get => Name;
        set => Name = value;
    }

    [Parameter(Mandatory = true, ParameterSetName = ManifestSet)]
    [ValidateNotNullOrEmpty]
    public object[] Manifest { get; set; } = [];

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = ObjectSet)]
    [ValidateNotNull]
    public ConsulPetManifest? InputObject { get; set; }

    [Parameter]
    [ValidateRange(1, 99)]
    public int Replicas { get; set; } = 3;

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public PetSetKind Kind { get; set; } = PetSetKind.StatefulSet;

    [Parameter]
    [ArgumentCompleter(typeof(ImageCompleter))]
    [ValidateNotNullOrEmpty]
    public string Image { get; set; } = ConsulRelease.Image;

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidatePattern(DatacenterPattern)]
    public string Datacenter { get; set; } = "dc1";

    [Parameter]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string StorageSize { get; set; } = "10Gi";

    [Parameter]
    [ArgumentCompleter(typeof(StorageClassCompleter))]
    [ValidateNotNullOrEmpty]
    public string? StorageClass { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    public SwitchParameter Ephemeral { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    public object? ServerConfig { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    [JsonTable]
    public Hashtable? Resources { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    public Hashtable NodeSelector { get; set; } = [];

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    public Hashtable[] Toleration { get; set; } = [];

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(TopologySpreadCompleter))]
    [ValidateNotNull]
    public object[] TopologySpread { get; set; } = [];

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    public Hashtable Label { get; set; } = [];

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ValidateNotNull]
    public Hashtable Annotation { get; set; } = [];

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNullOrEmpty]
    public string? PriorityClass { get; set; }

    [Parameter(ParameterSetName = ValuesSet)]
    [Parameter(ParameterSetName = RowSet)]
    [ArgumentCompleter(typeof(NoCompleter))]
    [ValidateNotNull]
    public string[] ImagePullSecret { get; set; } = [];

    [Parameter]
    public SwitchParameter AdoptVolumes { get; set; }

    [Parameter]
    public SwitchParameter PurgeVolumes { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    public SwitchParameter Wait { get; set; }

    [Parameter]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    protected override object? ErrorTarget => Name;

    private bool HasName => IsBound(nameof(Name)) || IsBound(nameof(PetSet));

    protected override Task ProcessAsync()
    {
        RequireNameOrPetSet();
        if (ParameterSetName is ValuesSet or RowSet)
        {
            return CreateAsync();
        }

        manifests.AddRange(ParameterSetName == ObjectSet ? [InputObject!] : Manifest);
        return Task.CompletedTask;
    }

    protected override Task EndAsync() => manifests.Count == 0 ? Task.CompletedTask : CreateFromManifestAsync();

    private async Task CreateAsync()
    {
        if (!HasName)
        {
            Name = Row?.Name
                ?? throw ErrorRecords.InvalidArgument("No name is specified.", "Specify -Name or -Manifest.", "Name");
        }
        if (MyInvocation.ExpectingInput && Row is null && (WasSpecified(nameof(Name)) || IsBound(nameof(PetSet))))
        {
            await WarnAsync(
                "The object from the pipeline has no property Name, so only its Namespace, Context, "
                    + "and KubeConfig are used. To use its other values, add the property Name."
            );
        }

        SpecifiedSettings settings = await ReadSettingsAsync();
        Validate(Name, settings.Replicas ?? Replicas);
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = Resolver.ResolveNamespace(cluster, Namespace is null ? Row : null);
        settings = NewServerConfiguration.WithoutRedundantSettings(settings) with
        {
            License = LicenseSecret is null
                ? null
                : await ServerLicense.FindAsync(cluster.Api, namespaceName, LicenseSecret, StopToken),
        };
        PetSetSpecification specification = settings.ApplyTo(
            new PetSetSpecification { Name = Name, Namespace = namespaceName }
        );
        IReadOnlyList<string> warnings = await CheckSpecificationAsync(cluster, specification);
        if (!settings.ChoosesProtections)
        {
            var reader = new ProtectionReader(cluster, specification);
            PetSetSecurity defaults = await reader.ReadDefaultAsync(AdoptVolumes, StopToken);
            specification = specification with { Security = settings.ApplyTo(defaults) };
            settings = settings with { InheritsNoProtection = !defaults.HasAnyFeature };
        }

        if (ServerStart.RunsScripts(specification.ServerConfigJson))
        {
            specification = specification with { HasGuard = false };
            AddPlanNote(ServerStart.ScriptsNote);
        }

        IReadOnlyList<string> planNotes = PetSetManifest.CheckReservedSettings(specification);
        foreach (string warning in warnings)
        {
            await WarnAsync(warning);
        }

        foreach (string message in PodSettingFields.Check(settings.Template))
        {
            await NotifyAsync(message);
        }

        foreach (string planNote in planNotes.Concat(PodSettingParameters.GetNotes(settings.Template)))
        {
            AddPlanNote(planNote);
        }

        await CreateAsync(cluster, specification, (creator, choices) =>
            creator.PlanAsync(specification, settings, choices, StopToken)
        );
    }

    private async Task CreateFromManifestAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        IReadOnlyList<(ConsulPetManifest Manifest, JsonObject?)> conversions = await ManifestParameter.ConvertAsync(
            this,
            manifests,
            nameof(Manifest)
        );
        ConsulPetManifest[] convertedManifests = [.. conversions.Select(static conversion => conversion.Manifest)];
        JsonObject[] objects =
        [
            .. convertedManifests.Select(static manifest => ManifestParameter.ToJson(manifest, nameof(Manifest))),
        ];
        var overrides = new ManifestOverrides(
            HasName ? Name : null,
            IsBound(nameof(Replicas)) ? Replicas : null,
            IsBound(nameof(Image)) ? Image : null,
            Namespace ?? Resolver.FindCurrentSession()?.Namespace,
            StorageClass,
            IsBound(nameof(StorageSize)) ? StorageSize : null
        );
        var preparedManifest = PreparedManifest.Prepare(objects, overrides, cluster.Api.Connection.Namespace);
        Validate(preparedManifest.Specification.Name, preparedManifest.Specification.Replicas);
        IEnumerable<ConsulPetManifestChange> changes = convertedManifests
            .SelectMany(static manifest => manifest.Changes)
            .Concat(preparedManifest.Changes);
        foreach (ConsulPetManifestChange change in changes)
        {
            // A note about the image of the manifest does not apply to -Image.
            bool isAboutReplacedImage =
                change.Action == ManifestAction.Noted
                && IsBound(nameof(Image))
                && change.Path.EndsWith(".image", StringComparison.Ordinal);
            if (!isAboutReplacedImage)
            {
                await ManifestParameter.ReportAsync(this, change);
            }
        }

        await CreateAsync(cluster, preparedManifest.Specification, (creator, choices) =>
            creator.PlanAsync(preparedManifest, choices, StopToken)
        );
    }

    private async Task CreateAsync(
        ClusterConnection cluster,
        PetSetSpecification specification,
        Func<PetSetCreator, CreationOptions, Task<CreationPlan>> planAsync
    )
    {
        string target = $"{specification.Namespace}/{specification.Name}";
        var creator = new PetSetCreator(WithProgress(cluster, $"Creating {target}"));
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        var choices = new CreationOptions(AdoptVolumes, PurgeVolumes, Force, ca)
        {
            SharedSecrets = await SharedSecrets.ReadAsync(
                cluster.Api,
                specification.Namespace,
                (GossipKeySecret, CASecret, PrimaryTokenSecret),
                StopToken
            ),
            IsPreview = await OnPipelineThreadAsync(IsWhatIf),
        };
        await WarnAboutBareVersionAsync(specification.Image, ConsulRelease.Image);
        CreationPlan plan = await planAsync(creator, choices);
        if (plan is { RunningSet: { } existingSet, Steps.Count: 0 })
        {
            LogVerbose($"{target} exists, and has the specified values.");
            await WaitAndWriteSetAsync(cluster, existingSet);
            return;
        }

        specification = plan.Specification;
        string description = TableText.FormatPlan(CreateHeadline(target, plan), plan.Steps);
        string question =
            $"Create pet set '{specification.Name}' {DescribeLocation(cluster, specification.Namespace)}?";
        string dataLossWarning = PurgeVolumes && plan.LeftoverClaims.Count > 0 ? DescribeDataLoss(plan) : string.Empty;
        IEnumerable<string> notes = plan.Notes.Append(plan.Rejection).OfType<string>();
        if (!await ConfirmAsync(description, question + dataLossWarning, notes, plan.Risks))
        {
            return;
        }

        // PowerShell does not ask before it creates a pet set by default, but it must ask before it deletes data.
        bool isConfirmed = dataLossWarning.Length == 0 || Force || IsBound("Confirm");
        if (!isConfirmed)
        {
            isConfirmed = await PromptAsync(() =>
                ShouldContinue(PlainText.Sanitize(question + dataLossWarning), MyInvocation.MyCommand.Name)
            );
        }

        if (!isConfirmed)
        {
            return;
        }

        ObservedWorkload? createdSet = null;
        await this.RunWithEventsAsync(cluster, specification.Namespace, specification.Name, async () =>
            createdSet = await creator.CreateAsync(plan, choices, StopToken)
        );
        if (plan.RunningSet is null && manifests.Count == 0)
        {
            DateTimeOffset? expiry = specification.Security.Tls
                ? await AccessNotes.FindCertificateExpiryAsync(cluster, createdSet!, StopToken)
                : null;
            await NotifyAsync(string.Join('\n', AccessNotes.Create(specification, createdSet!, expiry)));
        }

        if (plan.Rejection is not null)
        {
            await NotifyAsync(plan.Rejection);
        }
        if (AdoptVolumes && !Wait && plan.LeftoverClaims.Count > 0)
        {
            await NotifyAsync(
                "If the earlier set had client agents, run this command again with -Wait to reconnect them."
            );
        }

        await WaitAndWriteSetAsync(cluster, createdSet!);
    }

    private async Task WaitAndWriteSetAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        bool isSuspended = set is { Kind: PetSetKind.StatefulSet, Replicas: 0 };
        if (isSuspended)
        {
            await WarnAsync(
                $"'{set.FullName}' is suspended. To start its servers, run: "
                    + $"{new Suggestion.Resume().ToCommandText(set)}"
            );
        }

        bool shouldWait = Wait && !isSuspended;
        PetSetObservation observation = shouldWait
            ? await WaitConsulPetSetCommand.WaitAsync(this, cluster, set, WaitCondition.Stable, TimeoutSeconds)
            : await cluster.Observer.ObserveAsync(set, default, StopToken);
        bool canWrite = shouldWait && !await OnPipelineThreadAsync(IsWhatIf);
        if (canWrite)
        {
            await IdentityRecorder.RecordAsync(cluster, set, StopToken);
        }

        if (AdoptVolumes && canWrite)
        {
            var reconnector = new AgentReconnector(
                WithProgress(cluster, $"Creating {set.FullName}"),
                set,
                before: null
            );
            await reconnector.RunAsync(StopToken);
            reconnector.Report();
        }

        await WriteAsync(observation.ToPetSet());
    }

    private static string CreateHeadline(string target, CreationPlan plan)
    {
        if (plan.RunningSet is null)
        {
            string servers = Phrases.Count(plan.Specification.Replicas, "server");
            return $"{target}, {servers}, {plan.Specification.Image}";
        }

        string problem = plan.Correction is null ? "some of its objects are missing" : "has no Pods";
        return $"{target} exists, but {problem}";
    }

    private static string DescribeDataLoss(CreationPlan plan)
    {
        string claims = string.Join(", ", plan.LeftoverClaims);
        string? secrets =
            plan.LeftoverSecrets.Count > 0 ? $", and its Secrets {string.Join(", ", plan.LeftoverSecrets)}" : null;
        return $" This deletes all data of an earlier pet set in {claims}{secrets}. It cannot be undone.";
    }

    private void Validate(string name, int replicas)
    {
        PlanRefusal? refusal = PetSetSpecificationRules.CheckName(name) ?? SizeRules.CheckReplicas(replicas, Force);
        if (refusal is not null)
        {
            throw refusal.ToException(refusal.ErrorId == ErrorId.NameInvalid ? name : replicas);
        }

        ValidateCA();

        if (AdoptVolumes && PurgeVolumes)
        {
            throw ErrorRecords.InvalidArgument(
                "-AdoptVolumes and -PurgeVolumes cannot be used together.",
                "Omit one of them.",
                Name
            );
        }
    }
}
