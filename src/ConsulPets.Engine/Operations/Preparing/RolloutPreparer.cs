using System.Text.Json;
using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Turns the requests of one command into prepared rollouts. It changes nothing.</summary>
/// <param name="force">Whether the user specified -Force. <see cref="Waivers"/> says what it skips.</param>
internal sealed class RolloutPreparer(ClusterConnection cluster, bool force)
{
    private readonly FindingReporter reporter = new(cluster);

    /// <summary>Saves the snapshot before the version changes. Null for no snapshot.</summary>
    public UpgradeSaver? Saver { get; init; }

    public async Task<PreparedRollout> PrepareUpdateAsync(
        ObservedWorkload workload,
        OperationRequest request,
        TemplateChange change,
        CancellationToken cancellationToken
    )
    {
        // The same image with its registry is worth a rollout if the user wants new Pods, or if a node rejects the
        // short name.
        if (change.Image != workload.Image && ImageReference.AreSame(change.Image, workload.Image))
        {
            IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
            bool hasImageProblem = pods.SelectMany(static pod => pod.Waiting)
                .Any(static container => container.IsImageProblem);
            change = change with { RespellsImage = !request.InPlace || hasImageProblem };
        }

        request = request with { Waivers = Waivers.Create(request, force) };
        PreparedRollout rollout = await PlanAsync(change, null);
        bool addsGuard = change.HasGuard is null && !workload.HasStartGuard && IsOwnSet(workload);
        bool renewsGuard = workload.HasStartGuard && StartGuard.IsOutdated(rollout.Template!.Template);
        if ((addsGuard || renewsGuard) && StartGuardRules.CanChangeWithoutExtraRestart(rollout.View))
        {
            TemplateChange guardedChange = addsGuard
                ? change with
                {
                    HasGuard = true,
                }
                : change with
                {
                    RenewsGuard = true,
                };
            return await TryPlanAsync(guardedChange) ?? rollout;
        }

        if (change.HasGuard is not null || !await ShouldAddGuardAsync(rollout, cancellationToken))
        {
            return rollout;
        }

        PreparedRollout? guardedRollout = await TryPlanAsync(change with { HasGuard = true });
        return guardedRollout?.WithFallback(rollout) ?? rollout;

        // A policy can reject the guard, and the user has not asked for it.
        Task<PreparedRollout?> TryPlanAsync(TemplateChange guardedChange) =>
            cluster.TryAsync("cannot add the start guard", () => PlanAsync(guardedChange, rollout.Comparer));

        async Task<PreparedRollout> PlanAsync(TemplateChange plannedChange, DataComparer? comparer)
        {
            PreparedTemplate template = await new TemplatePreparer(cluster).PrepareUpdateAsync(
                workload,
                plannedChange,
                cancellationToken
            );
            template = template with { SpecifiedKeys = [.. TemplateSetup.GetSpecifiedKeys(change)] };
            return await ObserveAndCheckAsync(workload, request, template, cancellationToken, comparer: comparer);
        }
    }

    /// <summary>
    /// Prepares a restart or a suspension. If an only server needs the start guard, an update replaces the restart, and
    /// the suspension writes the guard while it stops the server.
    /// </summary>
    public async Task<PreparedRollout> PrepareStopAsync(
        ObservedWorkload workload,
        OperationRequest request,
        CancellationToken cancellationToken
    )
    {
        bool isRestart = request.Kind == OperationKind.Restart;
        string firstServer = FormattableString.Invariant($"{workload.Name}-{workload.FirstOrdinal}");
        if (isRestart && workload.Operation is { IsRestart: true } && request.Includes(firstServer))
        {
            return await PlanWithGuardAsync();
        }

        PreparedRollout stop = await PrepareAsync(workload, request, null, cancellationToken);
        if (stop.FirstDecision.Refusal is not null || !await ShouldAddGuardAsync(stop, cancellationToken))
        {
            return stop;
        }

        // Without the guard, a restart must wait, to compare the data afterward.
        PreparedRollout fallback = stop with { Operation = stop.Operation with { NoWait = false } };
        PreparedRollout? guardedStop = await cluster.TryAsync("cannot add the start guard", PlanWithGuardAsync);
        return guardedStop?.WithFallback(fallback) ?? stop;

        async Task<PreparedRollout> PlanWithGuardAsync()
        {
            PreparedTemplate template = await new TemplatePreparer(cluster).PrepareUpdateAsync(
                workload,
                new TemplateChange { HasGuard = true },
                cancellationToken
            );
            template = template with { SpecifiedKeys = [SetupKey.Guard] };
            var updateRequest = new OperationRequest { Kind = OperationKind.Update, IsRestart = true };
            return await PrepareAsync(workload, isRestart ? updateRequest : request, template, cancellationToken);
        }
    }

    /// <param name="revision">Null for the previous one.</param>
    public async Task<PreparedRollout> PrepareUndoAsync(
        ObservedWorkload workload,
        OperationRequest request,
        long? revision,
        CancellationToken cancellationToken
    )
    {
        if (await FindRepeatedTemplateAsync() is { } repeatedTemplate)
        {
            return await PrepareAsync(workload, request, repeatedTemplate, cancellationToken);
        }

        PreparedRollout rollout = await PlanAsync(addsGuard: false);
        bool lacksGuard = rollout.Operation.HasStartGuard is false;
        if (
            !lacksGuard
            || StartGuardRules.RunsScripts(rollout.Change.NextTemplate)
            || !await ShouldAddGuardAsync(rollout, cancellationToken)
        )
        {
            return rollout;
        }

        PreparedRollout? guardedRollout = await cluster.TryAsync("cannot add the start guard", () =>
            PlanAsync(addsGuard: true)
        );
        return guardedRollout?.WithFallback(rollout) ?? rollout;

        // An earlier run can have added the guard to this revision, which then has kept its number. If the next
        // revision has added it instead, the user wants to take that back.
        async Task<PreparedTemplate?> FindRepeatedTemplateAsync()
        {
            if (workload is not { HasStartGuard: true, Replicas: 1 } || revision is null)
            {
                return null;
            }

            IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(cluster.Api).ReadRevisionsAsync(
                workload,
                cancellationToken
            );
            bool isLastChange = revisions.All(item => TemplatePreparer.ParseRevision(item).Number <= revision + 1);
            bool isUnguarded = revisions.Any(item =>
                TemplatePreparer.ParseRevision(item).Number == revision && !GuardChecker.HasGuard(item)
            );
            if (!isUnguarded || (isLastChange && workload.Operation is not { Kind: OperationKind.Undo }))
            {
                return null;
            }

            PreparedTemplate template = await PrepareTemplateAsync(addsGuard: true);
            return template.Hash == template.ReplacedHash ? template : null;
        }

        Task<PreparedTemplate> PrepareTemplateAsync(bool addsGuard) =>
            new TemplatePreparer(cluster).PrepareUndoAsync(workload, revision, addsGuard, cancellationToken);

        async Task<PreparedRollout> PlanAsync(bool addsGuard) =>
            await PrepareAsync(workload, request, await PrepareTemplateAsync(addsGuard), cancellationToken);
    }

    /// <param name="template">Null if the operation keeps the template.</param>
    /// <exception cref="ConsulPetsException">The refusals of <see cref="RolloutChecks"/>.</exception>
    public Task<PreparedRollout> PrepareAsync(
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        CancellationToken cancellationToken
    )
    {
        request = request with { Waivers = Waivers.Create(request, force) };
        return ObserveAndCheckAsync(workload, request, template, cancellationToken);
    }

    /// <summary>
    /// Returns the operation for the set as it is now. If the set can have changed since the plan, all checks run
    /// again.
    /// </summary>
    /// <param name="rollout">The operation that this preparer has prepared, as the user has confirmed it.</param>
    /// <exception cref="ConsulPetsException">
    /// PetSetChanged, and the refusals of <see cref="RolloutChecks"/>.
    /// </exception>
    public async Task<PreparedRollout> RefreshAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        rollout = await TryGuardAsync(rollout, cancellationToken);
        ObservedWorkload workload = rollout.Workload;

        // A script confirms at once. A person takes longer, and then anything can have changed.
        bool isFresh = Freshness.IsFresh(rollout.PreparedAt, cluster.Clock);
        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        ObservedWorkload currentWorkload = WorkloadReader.ParseWorkload(workloadJson, workload.Kind) with
        {
            Scope = workload.Scope,
        };
        bool isSame =
            currentWorkload.Replicas == workload.Replicas
            && OperationAnnotation.ComputeHash(workloadJson.Template()) == rollout.Observation.TemplateHash;

        // The first observation of the run refuses a set that was replaced.
        bool wasReplaced = currentWorkload.Uid != workload.Uid;
        if (wasReplaced || (isFresh && isSame))
        {
            return rollout;
        }

        return await ObserveAndCheckAsync(
            currentWorkload,
            rollout.Operation,
            rollout.Template,
            cancellationToken,
            confirmedRollout: rollout
        );
    }

    /// <summary>Chooses between an operation and its <see cref="PreparedRollout.WithoutGuard"/>.</summary>
    /// <exception cref="ConsulPetsException">PodRejected.</exception>
    public async Task<PreparedRollout> TryGuardAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        if (rollout.WithoutGuard is not { } fallback)
        {
            return rollout;
        }

        if (await new GuardChecker(cluster).CanRunAsync(rollout, cancellationToken))
        {
            return rollout with { WithoutGuard = null };
        }

        cluster.OnInformation?.Invoke(
            $"The change of {rollout.Workload.FullName} continues without the start guard, "
                + $"because the check of {rollout.Template!.Image} has not shown that it can run the guard."
        );
        return fallback;
    }

    /// <summary>Returns the automatic rollback of a failed operation. The caller holds the Lease.</summary>
    public async Task<PreparedRollout> PrepareRollbackAsync(
        ObservedWorkload workload,
        AutomaticRollback rollback,
        CancellationToken cancellationToken
    )
    {
        // A script that stops at warnings must not stop in the middle of the rollback.
        ClusterConnection quietCluster = cluster with { OnWarning = cluster.OnVerbose };
        IReadOnlyList<JsonElement> revisions = await new ServerConfigMaps(quietCluster.Api).ReadRevisionsAsync(
            workload,
            cancellationToken
        );
        long? number = revisions
            .Select(TemplatePreparer.ParseRevision)
            .FirstOrDefault(revision => revision.PodRevision == rollback.Revision)
            ?.Number;
        PreparedTemplate template = await new TemplatePreparer(quietCluster).PrepareUndoAsync(
            workload,
            number,
            addsGuard: false,
            cancellationToken
        );
        var quietPreparer = new RolloutPreparer(quietCluster, force: false);
        OperationRequest request = rollback.CreateRequest();
        return await quietPreparer.ObserveAndCheckAsync(workload, request, template, cancellationToken);
    }

    private static bool IsOwnSet(ObservedWorkload workload) =>
        workload.DeploymentTool is null && ExpectedObjects.IsFromParameters(workload);

    private async Task<bool> ShouldAddGuardAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        ObservedWorkload workload = rollout.Workload;

        // Helm keeps fields that it has not written. Other tools can remove them.
        bool canKeepGuard = IsOwnSet(workload) || workload.Release is not null;
        bool isRollback = rollout.Operation.Kind == OperationKind.Undo;
        return canKeepGuard && await new GuardChecker(cluster).ShouldAddAsync(rollout, isRollback, cancellationToken);
    }

    /// <param name="confirmedRollout">The same operation as the user has confirmed it. Null before the prompt.</param>
    /// <param name="comparer">The comparer of an earlier plan of this command, to reuse its results.</param>
    private async Task<PreparedRollout> ObserveAndCheckAsync(
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        CancellationToken cancellationToken,
        PreparedRollout? confirmedRollout = null,
        DataComparer? comparer = null
    )
    {
        var inPlace = new InPlaceReader(cluster, template);
        comparer ??= new DataComparer(cluster)
        {
            TrustsGuard = !StartGuardRules.CanDeleteDataCopy(request, workload),

            // The mesh decides between a restart in place and new Pods, and the user has confirmed one of them.
            WatchesMesh = confirmedRollout is null && request.InPlace && template is not null,
            MeshIsChanging = confirmedRollout is not null && confirmedRollout.Comparer.MeshIsChanging,
        };
        RolloutContext subject = await RolloutContext.ReadAsync(
            cluster,
            workload,
            request,
            template,
            inPlace,
            comparer,
            cancellationToken
        );
        if (confirmedRollout is not null)
        {
            PlanRefusal? refusal = ConfirmedPlan.Check(
                (confirmedRollout.View, confirmedRollout.Effect),
                (subject.View, subject.Change.LimitToOperation(subject.View))
            );
            reporter.Report(RolloutFinding.Refuse(refusal), workload);
        }

        var checks = new RolloutChecks(cluster, subject, inPlace, reporter, Saver);
        RolloutFinding findings = await checks.RunBeforePromptAsync(cancellationToken);
        if (confirmedRollout is not null)
        {
            ConfirmedPlan
                .CheckImages(subject.View, confirmedRollout.Checks.AdmittedImages, checks.AdmittedImages)
                ?.Throw(workload.FullName);
        }

        return new PreparedRollout(subject, checks, findings, inPlace, comparer, cluster.Clock.GetTimestamp());
    }
}
