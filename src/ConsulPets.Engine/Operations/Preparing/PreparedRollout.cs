using System.Text.Json;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// An operation that has passed <see cref="RolloutChecks"/>, and waits for the user's confirmation.
/// <see cref="OperationRunner"/> runs nothing else, and the constructor is private. So no command can stop a server
/// without these checks.
/// </summary>
internal sealed record PreparedRollout
{
    // A script confirms at once. A person takes longer, and then anything can have changed.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(3);

    private readonly RolloutPreparer preparer;
    private readonly long prepared;

    private PreparedRollout(
        RolloutPreparer preparer,
        RolloutChecks checks,
        RolloutSubject subject,
        RolloutFinding findings,
        InPlaceReader inPlace
    )
    {
        (this.preparer, Checks, Subject, Findings, InPlace) = (preparer, checks, subject, findings, inPlace);
        Operation = subject.View.Operation;
        prepared = preparer.Cluster.Clock.GetTimestamp();
    }

    /// <summary>The request. A command can narrow it to the servers and volumes that the user has confirmed.</summary>
    public OperationRequest Operation { get; init; }

    public RolloutChecks Checks { get; }

    public RolloutFinding Findings { get; }

    /// <summary>Remembers what each server needs, from the plan to the run.</summary>
    public InPlaceReader InPlace { get; }

    /// <summary>Remembers which servers were compared, from the plan to the run.</summary>
    public required DataComparer Comparer { get; init; }

    public ReadHistory History => Subject.History;

    public OperationObservation Observation => Subject.View.Observation;

    /// <summary>The planner's decision for <see cref="Observation"/>.</summary>
    public OperationDecision First => Subject.First;

    /// <summary>Null if the operation keeps the template.</summary>
    public PreparedTemplate? Template => Subject.Template;

    public Waivers Waivers => Operation.Waivers;

    /// <summary>What changes for a server that gets the template.</summary>
    public RolloutChange Change => Subject.Change with { Version = Checks.Version };

    public ObservedWorkload Workload => Observation.Set.Workload;

    public OperationView View => new(Operation, Observation);

    /// <summary>What this operation changes for the servers.</summary>
    public RolloutChange Effect => Change.For(View);

    /// <summary>The lines of the plan that precede the operation itself.</summary>
    public IEnumerable<ConsulPetStep> FirstSteps => Findings.Steps.Select(static step => step.Shown);

    private RolloutSubject Subject { get; }

    /// <param name="confirmed">The same operation as the user has confirmed it. Null before the prompt.</param>
    /// <param name="comparer">That of another plan which the command has just made.</param>
    public static async Task<PreparedRollout> CreateAsync(
        RolloutPreparer preparer,
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        CancellationToken cancellationToken,
        PreparedRollout? confirmed = null,
        DataComparer? comparer = null
    )
    {
        var inPlace = new InPlaceReader(preparer.Cluster, template);
        comparer ??= new(preparer.Cluster)
        {
            TrustsGuard = !GuardRules.EndsCopy(request, workload),

            // The mesh decides between a restart in place and new Pods, and the user has confirmed one of them.
            WatchesMesh = confirmed is null && request.InPlace && template is not null,
            MeshIsChanging = confirmed?.Comparer.MeshIsChanging == true,
        };
        RolloutSubject subject = await RolloutSubject.ReadAsync(
            preparer.Cluster,
            workload,
            request,
            template,
            inPlace,
            comparer,
            cancellationToken
        );
        if (confirmed is not null)
        {
            PlanRefusal? changed = ConfirmedPlan.Refusal(
                (confirmed.View, confirmed.Effect),
                (subject.View, subject.Change.For(subject.View))
            );
            preparer.Report(RolloutFinding.Refuse(changed), workload);
        }

        var checks = new RolloutChecks(preparer, subject, inPlace);
        RolloutFinding findings = await checks.BeforePromptAsync(cancellationToken);
        if (confirmed is not null)
        {
            ConfirmedPlan
                .ImageRefusal(subject.View, confirmed.Checks.AdmittedImages, checks.AdmittedImages)
                ?.Throw(workload.FullName);
        }

        return new PreparedRollout(preparer, checks, subject, findings, inPlace) { Comparer = comparer };
    }

    /// <summary>
    /// Returns the operation for the set as it is now. If the set can have changed since the plan, all checks run
    /// again.
    /// </summary>
    /// <exception cref="ConsulPetsException">
    /// PetSetChanged, and the refusals of <see cref="RolloutChecks"/>.
    /// </exception>
    public async Task<PreparedRollout> ConfirmAsync(CancellationToken cancellationToken)
    {
        ClusterConnection cluster = preparer.Cluster;
        bool isFresh = cluster.Clock.GetElapsedTime(prepared) < Fresh;
        JsonElement live = await cluster.GetAsync(Workload, cancellationToken);
        ObservedWorkload now = WorkloadReader.Workload(live, Workload.Kind) with { Scope = Workload.Scope };
        bool isSame =
            now.Replicas == Workload.Replicas
            && OperationAnnotation.HashOf(live.Template()) == Observation.TemplateHash;

        // The first observation of the run refuses a set that was replaced.
        return (isFresh && isSame) || now.Uid != Workload.Uid
            ? this
            : await CreateAsync(preparer, now, Operation, Template, cancellationToken, this);
    }

    /// <summary>Returns the rollback of this operation. The caller holds the Lease.</summary>
    public async Task<PreparedRollout> TakeBackAsync(TakeBack back, CancellationToken cancellationToken)
    {
        // A script that stops at warnings must not stop in the middle of the rollback.
        ClusterConnection cluster = preparer.Cluster with { OnWarning = preparer.Cluster.OnDetail };
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).RevisionsAsync(
            Workload,
            cancellationToken
        );
        long? number = revisions
            .Select(TemplatePreparer.Revision)
            .FirstOrDefault(revision => revision.PodRevision == back.Revision)
            ?.Number;
        PreparedTemplate template = await new TemplatePreparer(cluster).ForUndoAsync(
            Workload,
            number,
            cancellationToken
        );
        return await CreateAsync(new(cluster, force: false), Workload, back.Request(), template, cancellationToken);
    }

    /// <summary>Returns the steps that are left.</summary>
    public ConsulPetPlan Plan(OperationObservation observation)
    {
        string? backups = (string?)Template?.Backups?.Json["metadata"]!["name"];
        ConsulPetPlan plan = OperationPreview.Of(
            Operation,
            observation,
            Change.Summary,
            Template?.PodRevision,
            Template?.AddsRecoveryToken == true,
            backups
        );
        return plan with { Steps = [.. FirstSteps, .. plan.Steps] };
    }
}
