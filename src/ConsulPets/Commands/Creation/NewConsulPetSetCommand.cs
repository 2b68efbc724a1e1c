using System.Collections;
using System.Management.Automation;
using ConsulPets.Completion;
using ConsulPets.Engine.Agents;
using ConsulPets.Engine.Creation;
using ConsulPets.Engine.Keys;
using ConsulPets.Engine.Manifests;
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
    [Alias("Timeout")]
    [ValidateRange(1, int.MaxValue)]
    public int TimeoutSeconds { get; set; } = 300;

    protected override object? ErrorTarget => Name;

    protected override Task ProcessAsync()
    {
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
        Name = IsBound(nameof(Name))
            ? Name
            : Row?.Name
                ?? throw ErrorRecords.InvalidArgument("No name is specified.", "Specify -Name or -Manifest.", "Name");
        if (MyInvocation.ExpectingInput && Row is null && WasSpecified(nameof(Name)))
        {
            await WarnAsync(
                "The object from the pipeline has no property Name, so only its Namespace, Context, "
                    + "and KubeConfig are used. To use its other values, add the property Name."
            );
        }

        GivenSettings given = await GivenAsync();
        Validate(Name, given.Replicas ?? Replicas);
        ClusterConnection cluster = await OpenAsync();
        string namespaceName = NamespaceOf(cluster, Namespace is null ? Row : null);
        given = NewServerConfiguration.WithoutParameters(given) with
        {
            License = LicenseSecret is null
                ? null
                : await ServerLicense.FindAsync(cluster.Api, namespaceName, LicenseSecret, StopToken),
        };
        PetSetSpecification specification = given.Over(
            new PetSetSpecification { Name = Name, Namespace = namespaceName }
        );
        if (ServerStart.RunsScripts(specification.ServerConfigJson))
        {
            specification = specification with { HasGuard = false };
            Remark(ServerStart.NotWithScripts);
        }

        (IReadOnlyList<string> warnings, IReadOnlyList<string> remarks) = PetSetManifest.Check(specification);
        foreach (string warning in warnings)
        {
            await WarnAsync(warning);
        }

        foreach (string remark in remarks.Concat(PodSettingParameters.Notes(given.Template)))
        {
            Remark(remark);
        }

        await CreateAsync(cluster, specification, (creator, choices) =>
            creator.PlanAsync(specification, given, choices, StopToken)
        );
    }

    private async Task CreateFromManifestAsync()
    {
        ClusterConnection cluster = await OpenAsync();
        ConsulPetManifest[] converted =
        [
            .. (await ManifestParameter.ConvertAsync(this, manifests, nameof(Manifest))).Select(static item =>
                item.Manifest
            ),
        ];
        var supplied = PreparedManifest.Prepare(
            [.. converted.Select(static manifest => ManifestParameter.Json(manifest, nameof(Manifest)))],
            new ManifestOverrides(
                IsBound(nameof(Name)) ? Name : null,
                IsBound(nameof(Replicas)) ? Replicas : null,
                IsBound(nameof(Image)) ? Image : null,
                Namespace ?? CurrentSession()?.Namespace,
                StorageClass,
                IsBound(nameof(StorageSize)) ? StorageSize : null
            ),
            cluster.Api.Connection.Namespace
        );
        Validate(supplied.Specification.Name, supplied.Specification.Replicas);
        foreach (
            ConsulPetManifestChange change in converted
                .SelectMany(static manifest => manifest.Changes)
                .Concat(supplied.Changes)
        )
        {
            // A note about the image of the manifest does not apply to -Image.
            if (
                change.Action != ManifestAction.Noted
                || !IsBound(nameof(Image))
                || !change.Path.EndsWith(".image", StringComparison.Ordinal)
            )
            {
                await ManifestParameter.ReportAsync(this, change);
            }
        }

        await CreateAsync(cluster, supplied.Specification, (creator, choices) =>
            creator.PlanAsync(supplied, choices, StopToken)
        );
    }

    private async Task CreateAsync(
        ClusterConnection cluster,
        PetSetSpecification specification,
        Func<PetSetCreator, CreationChoices, Task<CreationPlan>> planAsync
    )
    {
        string target = $"{specification.Namespace}/{specification.Name}";
        var creator = new PetSetCreator(Show(cluster, $"Creating {target}"));
        SuppliedCA? ca = CACertificate is null ? null : await PemFile.ReadCAAsync(this, CACertificate, CAKey!);
        var choices = new CreationChoices(AdoptVolumes, PurgeVolumes, Force, ca)
        {
            Shared = await SharedSecrets.ReadAsync(
                cluster.Api,
                specification.Namespace,
                (GossipKeySecret, CASecret, PrimaryTokenSecret),
                StopToken
            ),
            IsPreview = await OnPipelineThreadAsync(IsWhatIf),
        };
        CreationPlan plan = await planAsync(creator, choices);
        if (plan is { Running: { } running, Steps.Count: 0 })
        {
            Detail($"{target} exists, and has the specified values.");
            await ReturnAsync(cluster, running);
            return;
        }

        specification = plan.Specification;
        string description = TableText.Plan(
            plan.Running is null
                ? $"{target}, {Phrases.Count(specification.Replicas, "server")}, {specification.Image}"
                : $"{target} exists, "
                    + $"but {(plan.Correction is null ? "some of its objects are missing" : "has no Pods")}",
            plan.Steps
        );
        string question = $"Create pet set '{specification.Name}' {LocationOf(cluster, specification.Namespace)}?";
        string data = PurgeVolumes && plan.LeftoverClaims.Count > 0 ? DescribeLoss(plan) : string.Empty;
        if (
            !await ConfirmAsync(
                description,
                $"{question}{data}",
                plan.Notes.Append(plan.Rejection).OfType<string>(),
                plan.Risks
            )
        )
        {
            return;
        }

        // PowerShell does not ask before it creates a pet set by default, but it must ask before it deletes data.
        bool isConfirmed = data.Length == 0 || Force || IsBound("Confirm");
        if (
            !isConfirmed
            && !await PromptAsync(() => ShouldContinue(PlainText.Of(question + data), MyInvocation.MyCommand.Name))
        )
        {
            return;
        }

        ObservedWorkload? created = null;
        await this.RecordAsync(cluster, specification.Namespace, specification.Name, async () =>
            created = await creator.CreateAsync(plan, choices, StopToken)
        );
        if (plan.Running is null && manifests.Count == 0)
        {
            await NotifyAsync(string.Join('\n', AccessNotes.Of(specification, created!)));
        }

        await (plan.Rejection is null ? Task.CompletedTask : NotifyAsync(plan.Rejection));
        if (AdoptVolumes && !Wait && plan.LeftoverClaims.Count > 0)
        {
            await NotifyAsync(
                "If the earlier set had client agents, run this command again with -Wait to reconnect them."
            );
        }

        await ReturnAsync(cluster, created!);
    }

    private async Task ReturnAsync(ClusterConnection cluster, ObservedWorkload set)
    {
        bool isSuspended = set is { Kind: PetSetKind.StatefulSet, Replicas: 0 };
        if (isSuspended)
        {
            await WarnAsync(
                $"'{set.FullName}' is suspended. To start its servers, run: {new Suggestion.Resume().Text(set)}"
            );
        }

        PetSetObservation observation =
            Wait && !isSuspended
                ? await WaitConsulPetSetCommand.WaitAsync(this, cluster, set, WaitCondition.Stable, TimeoutSeconds)
                : await cluster.Observer.ObserveAsync(set, default, StopToken);
        if (AdoptVolumes && Wait && !isSuspended && !await OnPipelineThreadAsync(IsWhatIf))
        {
            var agents = new AgentReconnector(Show(cluster, $"Creating {set.FullName}"), set, before: null);
            await agents.RunAsync(StopToken);
            agents.Report();
        }

        await WriteAsync(observation.ToPetSet());
    }

    private static string DescribeLoss(CreationPlan plan) =>
        $" This deletes all data of an earlier pet set in {string.Join(", ", plan.LeftoverClaims)}. "
        + "It cannot be undone.";

    private void Validate(string name, int replicas)
    {
        if ((PetSetSpecificationRules.NameRefusal(name) ?? SizeRules.ReplicasRefusal(replicas, Force)) is { } refusal)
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
