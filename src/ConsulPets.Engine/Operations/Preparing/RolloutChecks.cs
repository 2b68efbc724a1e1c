using System.Text.Json;
using ConsulPets.Engine.Security;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// The rules that hold for every operation before it stops or starts a server. The preconditions of the planner
/// follow before each server.
/// </summary>
internal sealed class RolloutChecks(
    ClusterConnection cluster,
    RolloutContext subject,
    InPlaceReader inPlace,
    FindingReporter reporter,
    UpgradeSaver? saver
)
{
    private readonly OperationView view = subject.View;
    private readonly VersionChecker versionChecker = new(cluster, subject, reporter, saver);
    private readonly AdmissionChecker admissionChecker = new(cluster, subject);
    private readonly ReplacementChecker replacementChecker = new(cluster, subject);
    private bool plansSnapshot;
    private ObservedLicense? license;

    /// <summary>
    /// The versions according to the tag of the image. Null if the image stays, or if no server works.
    /// </summary>
    public VersionChange? Version { get; private set; }

    /// <summary>The GitOps controller that applies what the operation writes. Null if none is known.</summary>
    public GitOpsController? Controller { get; private set; }

    /// <summary>Null if the operation stops no server that runs.</summary>
    public AffectedApplications? Applications { get; private set; }

    public IReadOnlyList<AdmittedImage> AdmittedImages => admissionChecker.Images;

    /// <inheritdoc cref="RolloutPreparer.Saver"/>
    public UpgradeSaver? Saver { get; } = saver;

    private RequestedSnapshot? RequestedSnapshot =>
        Saver is { IsRequested: true } ? new(cluster, Saver, subject) : null;

    // The new images of init containers, which no running Pod tries.
    private string[] InitImages =>
        [
            .. view
                .Pods.Where(pod => view.FindUpdate(pod) is { Method: < UpdateMethod.NewPod })
                .SelectMany(pod => inPlace.GetChange(pod).InitImages.Values)
                .Distinct(),
        ];

    // The first refusal ends the command, and the steps run in this order.
    private IEnumerable<Func<CancellationToken, Task<RolloutFinding>>> OrderedChecks =>
        [
            CheckPendingSettingsAsync,
            _ => Task.FromResult(RolloutRules.CheckUnfinishedProtection(view)),
            CheckMergedClustersAsync,
            CheckSurvivorsAsync,
            CheckRestartHelpsAsync,
            CheckRollbackAsync,
            CheckCertificateAsync,
            CheckFilesAsync,
            CheckIneffectiveSettingsAsync,
            CheckHarmfulValuesAsync,
            IfServersChange(() => AllowedWriters.GetFinding(subject.Change.LimitToOperation(view))),
            CheckLicenseAsync,
            CheckVersionAsync,
            IfServersChange(() => DataPrecondition.GetFinding(view, plansSnapshot)),
            CheckResumeImageAsync,
            IfServersChange(() => DataLossRules.GetFinding(view)),
            IfServersChange(() => EmptySetRules.GetFinding(view)),
            IfServersChange(() => WipedVolumePrecondition.GetFinding(view)),
            CheckDependentSetsAsync,
            CheckCatchUpRisksAsync,
            CheckPlanAsync,
            admissionChecker.CheckTemplateAsync,
            admissionChecker.CheckNewPodsAsync,
            replacementChecker.CheckPlanAsync,
            IfServersChange(() => new() { Notes = [.. StartGuardRules.GetNotes(view, subject.Change)] }),
            new SelectorChecker(cluster, subject).CheckAsync,
            CheckApplicationsAsync,
        ];

    // These checks send no large read, and need no result of another check, so they run first and together. Their
    // findings and errors keep the order above.
    private IEnumerable<Func<CancellationToken, Task<RolloutFinding>>> IndependentChecks =>
        [CheckSurvivorsAsync, CheckCertificateAsync, CheckFilesAsync, CheckCatchUpRisksAsync, CheckPlanAsync];

    /// <summary>Runs each check, and returns what they have found. It writes nothing.</summary>
    /// <exception cref="ConsulPetsException">The first refusal.</exception>
    public async Task<RolloutFinding> RunBeforePromptAsync(CancellationToken cancellationToken)
    {
        var earlyResults = IndependentChecks.ToDictionary(static check => check, check => check(cancellationToken));
        Task earlyChecks = Task.WhenAll(earlyResults.Values);
        await earlyChecks.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        RolloutFinding findings = RolloutFinding.None;
        foreach (Func<CancellationToken, Task<RolloutFinding>> check in OrderedChecks)
        {
            Task<RolloutFinding> result = earlyResults.GetValueOrDefault(check) ?? check(cancellationToken);
            RolloutFinding finding = await result;
            reporter.Report(finding, view.Workload);
            findings = findings.Merge(finding);
        }

        return findings;
    }

    /// <summary>
    /// Runs the steps of the findings and the checks that need a Pod. The caller holds the Lease, and has not written
    /// anything yet.
    /// </summary>
    public async Task RunUnderLeaseAsync(RolloutFinding findings, CancellationToken cancellationToken)
    {
        bool validatesFiles = false;
        bool storesMutation = false;
        foreach (FirstStep step in findings.Steps)
        {
            switch (step.Kind)
            {
                case FirstStepKind.LoadCertificate:
                    await LoadCertificateAsync(cancellationToken);
                    break;
                case FirstStepKind.ValidateFiles:
                    validatesFiles = true;
                    break;
                case FirstStepKind.StoreMutation:
                    storesMutation = true;
                    break;
                case FirstStepKind.SaveSnapshot:
                    // The plan relies on the tag of the image. Below, the version that the program reports decides.
                    break;
                default:
                    throw new InvalidOperationException($"The step {step.Kind} is not implemented.");
            }
        }

        var imageChecker = new ImageChecker(cluster);
        bool canChangeImage =
            view.Operation.Kind is not (OperationKind.Resize or OperationKind.Suspend or OperationKind.Resume);
        ImageCheck? check = null;
        if (canChangeImage && !subject.Waivers.Preflight)
        {
            await admissionChecker.CheckImagesAsync(cancellationToken);
            Task<ImageCheck?> serverImageTask = imageChecker.CheckAsync(
                view.Workload,
                subject.Template?.TrialTemplate,
                cancellationToken,
                subject.Template?.ConfigMap
            );
            await Task.WhenAll(
                serverImageTask,
                imageChecker.CheckInitImagesAsync(
                    view.Workload,
                    subject.Template?.TrialTemplate,
                    InitImages,
                    cancellationToken
                )
            );
            check = await serverImageTask;
        }
        else if (subject.Template is { } template && view.Operation.Purpose == RunPurpose.Command)
        {
            await imageChecker.RefuseCertainCrashAsync(view.Workload, template, cancellationToken);
        }

        // The check of an image validates the files too.
        if (validatesFiles && check is not { Version: not null, ValidationError: null })
        {
            await imageChecker.ValidateAsync(view.Workload, subject.Template, cancellationToken);
        }

        if (check?.BuildDate is { } buildDate && license is not null)
        {
            reporter.Report(license.Check(view.Workload, view.Set.ObservedAt, buildDate), view.Workload);
        }

        await versionChecker.ConfirmAsync(check?.Version, cancellationToken);
        if (SavesSnapshot(findings) && RequestedSnapshot is { } snapshot)
        {
            await snapshot.SaveAsync(cancellationToken);
        }

        // Any write stores the webhook's change, and this one starts no rollout.
        if (storesMutation)
        {
            await cluster.AnnotateAsync(view.Workload, [], cancellationToken);
        }
    }

    /// <inheritdoc cref="ReplacementChecker.CheckStepAsync"/>
    public Task RunBeforeStepAsync(
        OperationView currentView,
        OperationStep step,
        CancellationToken cancellationToken
    ) => replacementChecker.CheckStepAsync(currentView, step, cancellationToken);

    private Task<RolloutFinding> CheckPendingSettingsAsync(CancellationToken cancellationToken)
    {
        if (subject.PendingConfigMap is not { } map)
        {
            return Task.FromResult(RolloutFinding.None);
        }

        string warning =
            $"A change of the ConfigMap '{map}' is not rolled out yet. Each server that starts gets this change.";
        return Task.FromResult(RolloutFinding.Warn(warning));
    }

    // This refusal carries its cause, so the reader throws it.
    private async Task<RolloutFinding> CheckMergedClustersAsync(CancellationToken cancellationToken)
    {
        await new MergeReader(cluster).EnsureNotMergedAsync(view.Set, cancellationToken);
        return RolloutFinding.None;
    }

    private async Task<RolloutFinding> CheckSurvivorsAsync(CancellationToken cancellationToken)
    {
        if (view.Operation.Waivers.DifferentData || UpdateWithoutRestart.CanUpdateAllServers(view))
        {
            return RolloutFinding.None;
        }

        DataLoss? loss = await new DataHistoryReader(cluster, view.Set).FindLossWithSurvivorsAsync(cancellationToken);
        return loss is not null && loss.Survivors.Any(view.Operation.Includes)
            ? RolloutFinding.Refuse(loss.ToRefusal(view.Workload, "Without -Force, no command stops the last copy."))
            : RolloutFinding.None;
    }

    private async Task<RolloutFinding> CheckRestartHelpsAsync(CancellationToken cancellationToken)
    {
        bool isRestart =
            view.Operation is { Kind: OperationKind.Restart or OperationKind.Reset, Purpose: not RunPurpose.Protection }
            && subject.FirstDecision.Refusal is null;
        if (!isRestart || view.Set.Pods.All(static pod => pod.Ready))
        {
            return RolloutFinding.None;
        }

        Cause? cause = await cluster.FindCause(view.Set, cancellationToken);
        return RolloutFinding.Warn(ServerRestart.FindWarning(view.Operation, view.Workload, cause));
    }

    private async Task<RolloutFinding> CheckRollbackAsync(CancellationToken cancellationToken)
    {
        if (subject.Template?.Revision is not { } number)
        {
            return RolloutFinding.None;
        }

        IReadOnlyList<ConsulRevision> revisions = await new RevisionReader(cluster, view.Workload).ListAsync(
            view.Set.Pods,
            cancellationToken
        );
        Cause? cause = view.Set.Pods.Any(static pod => !pod.Ready)
            ? await cluster.FindCause(view.Set, cancellationToken)
            : null;
        return RolloutRules.CheckRollback(number, revisions, cause);
    }

    private async Task<RolloutFinding> CheckCertificateAsync(CancellationToken cancellationToken)
    {
        bool isRenewedByHelm = subject.Template?.Rehearsal is not null && view.Workload.Credentials.IsIssuedByChart;
        if (!subject.ChangesServers || isRenewedByHelm)
        {
            return RolloutFinding.None;
        }

        IReadOnlyList<ObservedCertificate>? certificates = await cluster.TryAsync("cannot read the certificates", () =>
            CertificateReader.ReadServedCertificatesAsync(cluster, view.Set, cancellationToken)
        );
        return RolloutRules.CheckCertificate(view, subject.Change, certificates ?? [], subject.Waivers);
    }

    private async Task<RolloutFinding> CheckFilesAsync(CancellationToken cancellationToken)
    {
        if (!subject.ChangesServers || subject.Waivers.Preflight)
        {
            return RolloutFinding.None;
        }

        JsonElement template = subject.Template?.Template
            ?? (await cluster.GetAsync(view.Workload, cancellationToken)).Template();
        DateTimeOffset? changedAt = await cluster.TryAsync(
            "cannot read the settings",
            () =>
                new ServerConfigMaps(cluster.Api).FindLastExternalChangeAsync(
                    view.Workload,
                    template,
                    cancellationToken
                ),
            ErrorId.KubernetesForbidden
        );
        var step = new ConsulPetStep(
            "validate the settings of",
            view.Workload.Name,
            "no server has started with them yet"
        );
        bool isNeeded =
            RolloutRules.HasUntriedFiles(view, subject.Change, changedAt) || RolloutRules.SendsNewSettings(view);
        return isNeeded ? new() { Steps = [new(FirstStepKind.ValidateFiles, step)] } : RolloutFinding.None;
    }

    private Task<RolloutFinding> CheckIneffectiveSettingsAsync(CancellationToken cancellationToken) =>
        Task.FromResult(
            new RolloutFinding
            {
                Notes =
                [
                    .. UpdateMethods.DescribeIneffectiveSettings(
                        view.Workload,
                        subject.Change.LimitToOperation(view).Differences
                    ),
                ],
            }
        );

    private Task<RolloutFinding> CheckHarmfulValuesAsync(CancellationToken cancellationToken)
    {
        if (subject.Waivers.HarmfulChanges || subject.Template is null)
        {
            return Task.FromResult(RolloutFinding.None);
        }

        PlanRefusal? refusal = subject.Memory?.Check(view.Workload)
            ?? RolloutRules.CheckZeroRpcRate(view.Workload, subject.Change);
        return Task.FromResult(RolloutFinding.Refuse(refusal));
    }

    private async Task<RolloutFinding> CheckLicenseAsync(CancellationToken cancellationToken)
    {
        bool isNeeded = subject.ChangesServers && !subject.Waivers.Preflight && RolloutRules.StopsRunningServer(view);
        license = isNeeded ? await new LicenseReader(cluster, subject).ReadAsync(cancellationToken) : null;
        return license?.Check(view.Workload, view.Set.ObservedAt) ?? RolloutFinding.None;
    }

    // A later check refuses a change that is not rolled out yet. That refusal is more useful than one about the
    // version.
    private async Task<RolloutFinding> CheckVersionAsync(CancellationToken cancellationToken)
    {
        if (
            subject.Template is null
            || view.Operation.Purpose == RunPurpose.Protection
            || subject.Change.CheckIncompleteUpdate(view) is not null
        )
        {
            return RolloutFinding.None;
        }

        (Version, RolloutFinding finding) = await versionChecker.CheckAsync(
            reportedVersion: null,
            view.Set,
            cancellationToken
        );
        if (finding.Refusal is null && !SavesSnapshot(finding) && RequestedSnapshot is { } snapshot)
        {
            finding = finding.Merge(await snapshot.CheckAsync(cancellationToken));
        }

        plansSnapshot = SavesSnapshot(finding);
        return finding;
    }

    private static bool SavesSnapshot(RolloutFinding finding) =>
        finding.Steps.Any(static step => step.Kind == FirstStepKind.SaveSnapshot);

    private async Task<RolloutFinding> CheckResumeImageAsync(CancellationToken cancellationToken)
    {
        if (view is not { Operation.Kind: OperationKind.Resume, Workload.Replicas: 0 } || subject.Waivers.VersionRules)
        {
            return RolloutFinding.None;
        }

        var volumeImages = new VolumeImages(cluster, view.Workload.Namespace, view.Workload.Name);
        string? previousImage = await volumeImages.FindImageBeforeSuspensionAsync(view.Workload, cancellationToken);
        return RolloutFinding.Refuse(StoppedData.CheckResume(view.Workload, previousImage));
    }

    private async Task<RolloutFinding> CheckDependentSetsAsync(CancellationToken cancellationToken) =>
        view.Operation.Kind == OperationKind.Suspend && subject.ChangesServers
            ? await new DependentReader(cluster).ReadAsync(view.Set, cancellationToken)
            : RolloutFinding.None;

    private async Task<RolloutFinding> CheckCatchUpRisksAsync(CancellationToken cancellationToken) =>
        subject.ChangesServers && !UpdateWithoutRestart.CanUpdateAllServers(view)
            ? new() { Risks = await cluster.FindRisks(view.Set, view.Operation.Kind, cancellationToken) }
            : RolloutFinding.None;

    // Commands for named servers ask about each of them, and Protect-ConsulPetSet asks once for all its stages. So they
    // check their own plans. An automatic rollback is not refused, and continues as far as it can.
    private async Task<RolloutFinding> CheckPlanAsync(CancellationToken cancellationToken)
    {
        if (
            view.Operation is { NamedServers: not null } or { Purpose: not RunPurpose.Command }
            || subject.FirstDecision.Kind == OperationDecisionKind.Done
        )
        {
            return RolloutFinding.None;
        }

        ConsulPetPlan plan = subject.CreatePlan();
        PlanRefusal? refusal = subject.FirstDecision.Refusal
            ?? subject.Change.LimitToOperation(view).CheckIncompleteUpdate(view)
            ?? plan.Refusal;
        if (refusal is not null || plan.Writes.Count == 0)
        {
            return RolloutFinding.Refuse(refusal);
        }

        Result<GitOpsController> controller = await new GitOpsReader(cluster.Api).FindAsync(
            view.Workload,
            cancellationToken
        );
        Controller = controller.TryGet(out GitOpsController? knownController, out _) ? knownController : null;
        if (GitOpsRules.FindUncheckedNote(view.Workload.Name, controller, plan.Writes) is { } planNote)
        {
            cluster.OnPlanNote?.Invoke(planNote);
        }

        bool restoresVoters =
            view.Operation.Replicas is { } size && ResizeGoal.FindSizeThatRestoresQuorum(view, size) is not null;
        if (subject.Waivers.GitOps || restoresVoters)
        {
            return RolloutFinding.None;
        }

        return RolloutFinding.Refuse(
            GitOpsRules.CheckWrites(view.Workload.Name, view.Workload.Scope, Controller, plan.Writes)
        );
    }

    private Func<CancellationToken, Task<RolloutFinding>> IfServersChange(Func<RolloutFinding> check) =>
        _ => Task.FromResult(subject.ChangesServers ? check() : RolloutFinding.None);

    private async Task<RolloutFinding> CheckApplicationsAsync(CancellationToken cancellationToken)
    {
        ConsulPetPlan plan = subject.CreatePlan();
        IReadOnlyDictionary<string, ServerStop> stops = AffectedApplications.GetStops(view, plan);
        if (!subject.ChangesServers || stops.Count == 0)
        {
            return RolloutFinding.None;
        }

        Applications = await new ClientImpactReader(cluster).ReadAsync(view.Set, stops, cancellationToken);
        ObservedServices? services =
            plan.RestartsInPlace.Count > 0 && !view.IsOnlyServer ? view.Observation.Services : null;
        IEnumerable<string> serviceNotes = services is null ? [] : ServiceMembership.GetNotes(view.Set, services);
        IEnumerable<string> backOffNotes = InPlaceRules.GetBackOffNotes(view, plan.RestartsInPlace);
        return new RolloutFinding { Notes = [.. backOffNotes, .. serviceNotes, .. Applications.GetNotes()] };
    }

    private async Task LoadCertificateAsync(CancellationToken cancellationToken)
    {
        try
        {
            await new CertificateRotator(cluster, view.Workload, null).ReloadAsync(cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId == ErrorId.WaitTimedOut && subject.Waivers.CertificateReload)
        {
            cluster.OnWarning?.Invoke($"{exception.Message} The command continues because of -Force.");
        }
    }
}
