using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Operations;
using ConsulPets.Engine.Storage;
using ConsulPets.Helm;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Runs a confirmed plan under the Lease of the servers. It tries the change, holds the servers, lets Helm write, rolls
/// the change out, and lets go. Each change of a server is an ordinary operation.
/// </summary>
/// <param name="preparer">Prepares the operations. It saves no snapshot, because the trial has done that.</param>
/// <param name="timeout">The longest time without a step.</param>
internal sealed class ReleaseRunner(
    ClusterConnection cluster,
    ReleasePlan plan,
    HelmRun helm,
    RolloutPreparer preparer,
    TimeSpan timeout
)
{
    private readonly ServerPlan servers = plan.Servers!;
    private ObservedWorkload workload = plan.Servers!.Workload;
    private bool hasChangedServers;
    private DateTimeOffset? emptyAt;

    /// <summary>Returns the runner for an operation, which shows its progress.</summary>
    public required Func<PreparedRollout, OperationRunner> CreateRunner { get; init; }

    /// <summary>Asks whether to continue although a server could not restart for a while.</summary>
    public required Func<string, Task<bool>> ConfirmRisk { get; init; }

    /// <summary>Receives what a run that fails or was stopped has not restored.</summary>
    public required Action<string> OnFailureWarning { get; init; }

    /// <returns>False if the user has declined.</returns>
    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        bool isConfirmed = false;
        await new StepRunner(cluster, workload, "The change of").RunAsync(
            async leaseToken => isConfirmed = await RunUnderLeaseAsync(leaseToken),
            cancellationToken
        );
        return isConfirmed;
    }

    private async Task<bool> RunUnderLeaseAsync(CancellationToken cancellationToken)
    {
        await helm.EnsureUnchangedAsync(cancellationToken);
        await EnsureServersUnchangedAsync(cancellationToken);
        if (plan.IsPartial)
        {
            await ChangeSizeAsync(cancellationToken);
            return true;
        }

        bool wasStable = await cluster.ReadOptionalAsync(IsStableAsync, cancellationToken);
        UpgradeOrder order = await TryAsync(cancellationToken);
        if (order.Risk is { } risk && !await ConfirmRisk(risk))
        {
            return false;
        }

        await ReadAgainAsync(cancellationToken);
        ReleaseHold hold = CreateHold();
        await hold.RecordAsync(hold.Change, cancellationToken);
        cluster.OnWritten?.Invoke($"RecordChange {workload.Name}");
        try
        {
            await PrepareServersAsync(order, hold, cancellationToken);
            await RunHelmAsync(hold, cancellationToken);
            await helm.WaitForComponentsAsync(cancellationToken);

            // A server that was down before, and that the change does not concern, is no reason to fail.
            if (wasStable || hasChangedServers)
            {
                await WaitForServersAsync(cancellationToken);
            }
        }
        catch (Exception exception) when (exception is ConsulPetsException or OperationCanceledException)
        {
            await CleanUpAsync(hold);
            if (exception is ConsulPetsException { EndsCommand: false } error)
            {
                throw await helm.ExplainAsync(error, workload, IsChanged, cancellationToken);
            }

            throw;
        }

        hold.Unmark(revision => revision == hold.Change.Revision);
        if (!await hold.LetGoAsync(isComplete: true, !servers.NeedsHold, cancellationToken))
        {
            throw plan.History.CreateChangedError();
        }

        cluster.OnWritten?.Invoke($"EndHold {workload.Name}");
        await new SetSource(cluster, workload).ReleaseFieldsAsync(cancellationToken);
        return true;
    }

    private bool IsChanged => hasChangedServers || helm.HasCreatedRevision || plan.Release.UnfinishedChange is not null;

    // Helm would take back what another command has done since the plan, and no hold prevents a smaller size.
    private async Task EnsureServersUnchangedAsync(CancellationToken cancellationToken)
    {
        JsonElement current = await cluster.GetAsync(workload, cancellationToken);
        if (Describe(current) != Describe(servers.Object.Live!.Value))
        {
            throw plan.History.CreateChangedError();
        }

        static (string, int, string, string?) Describe(JsonElement set) =>
            (
                set.Uid(),
                set.Count("spec", "replicas"),
                OperationAnnotation.ComputeHash(set.Template()),
                set.Annotations().GetValueOrDefault(ReleaseChange.AnnotationName)
            );
    }

    private async Task<bool> IsStableAsync(CancellationToken cancellationToken)
    {
        PetSetObservation set = await cluster.Observer.ObserveAgainAsync(workload, default, cancellationToken);
        return WaitRules.Evaluate(WaitCondition.Stable, set).IsMet;
    }

    private async Task<UpgradeOrder> TryAsync(CancellationToken cancellationToken)
    {
        UpgradeOrder order;
        try
        {
            order = await new ReleaseTrial(cluster, servers).RunAsync(cancellationToken);
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.ImageNotUsable or ErrorId.ServerConfigInvalid)
        {
            Advice advice = ReleaseRules.AdviseOnRejection(plan.Target.RollbackTo is not null);
            throw new ConsulPetsException(exception.ErrorId, exception.Message, advice, plan.History.FullName);
        }

        if (servers.Rehearsal?.Checks.Saver?.Record is { } snapshot)
        {
            var annotation = new JsonObject { [UpgradeSnapshot.AnnotationName] = OperationAnnotation.Write(snapshot) };
            await cluster.AnnotateAsync(workload, annotation, cancellationToken);
        }

        return order;
    }

    // A hold that an earlier run has left passes to this one.
    private ReleaseHold CreateHold()
    {
        ReleaseChange change = helm.Change with
        {
            IsHeld = workload is { ReleaseChange.IsHeld: true },
            Strategy = workload.ReleaseChange?.Strategy,
            ChangesVolumes = servers.VolumeSize is not null,
            Replicas = servers.Object.Result!.Value.Count("spec", "replicas"),
            Image = servers.Image,
        };
        var hold = new ReleaseHold(cluster, workload, change);
        hold.Unmark(revision => plan.History.Revisions.All(existing => existing.Number != revision));
        hold.MarkIncomplete(change.Revision);

        // The new revision replaces one that a plain Helm has written, and that has not reached all servers.
        bool replacesRollout =
            servers.Object.ChangesTemplate
            && servers.Rehearsal is { } rehearsal
            && rehearsal.Observation.Set.Pods.Any(pod => PetSetHealth.IsUpToDate(rehearsal.Workload, pod) is false);
        if (replacesRollout && plan.Release.UnfinishedChange is null)
        {
            hold.MarkIncomplete(plan.History.Newest.Number);
        }

        bool isBaseIncomplete = replacesRollout || workload.IncompleteReleases.Contains(plan.Target.Base.Number ?? 0);
        if (plan.Copy is not null && isBaseIncomplete)
        {
            hold.MarkIncomplete(change.Revision - 1);
        }

        return hold;
    }

    private async Task PrepareServersAsync(UpgradeOrder order, ReleaseHold hold, CancellationToken cancellationToken)
    {
        await ChangeSizeAsync(cancellationToken);
        if (hold.Change.ChangesVolumes)
        {
            await hold.RecordAsync(hold.Change with { ChangesVolumes = false }, cancellationToken);
        }

        if (order.ImageFirstReason is { } reason)
        {
            cluster.OnInformation?.Invoke(reason);

            // An only server must not restart without the guard. Other servers keep their Pods for the image.
            bool addsGuard = servers.AddsGuard && servers.Rehearsal!.View.IsOnlyServer;
            await RollOutAsync(new TemplateChange { Image = servers.Image }, addsGuard, cancellationToken);
        }
        else if (servers.RollsOutFirst)
        {
            await RollOutAsync(new TemplateChange(), servers.AddsGuard, cancellationToken);
        }
    }

    private async Task ChangeSizeAsync(CancellationToken cancellationToken)
    {
        if (servers.Resize is { } resize)
        {
            await RunAsync(resize, cancellationToken);
        }

        if (servers.VolumeSize is { } size)
        {
            // A resize changes which volumes exist.
            var updater = new StorageUpdater(cluster, workload, size, null);
            VolumeChange volumes = servers.Resize is null
                ? servers.Volumes!
                : await VolumeChange.PrepareAsync(updater, preparer, workload, null, cancellationToken);
            hasChangedServers = true;
            await volumes.RunAsync(cluster, preparer, CreateRunner, timeout, cancellationToken);
            await ReadAgainAsync(cancellationToken);
        }
    }

    private async Task RunHelmAsync(ReleaseHold hold, CancellationToken cancellationToken)
    {
        if (servers.IsEmpty)
        {
            emptyAt = await ServerPlanner.FindEmptyTimeAsync(cluster, workload, cancellationToken)
                ?? throw plan.History.CreateChangedError();
        }

        await hold.GiveUpFieldsAsync(cancellationToken);
        if (servers.NeedsHold)
        {
            bool isStrategyFromHelm = servers.Object.Original?["spec"]!["updateStrategy"] is not null;
            await hold.HoldAsync(isStrategyFromHelm, cancellationToken);
            cluster.OnWritten?.Invoke($"Hold {workload.Name}");
        }

        string templateHash = await ReadTemplateHashAsync(cancellationToken);
        await helm.RunAsync(
            async process =>
            {
                await hold.RecordAsync(hold.Change with { Helm = process.Id }, cancellationToken);
                cluster.OnWritten?.Invoke($"StartHelm {plan.History.Name}");

                // Helm spends most of its time on hooks, and a hook can need the new servers.
                bool isWritten = await WaitForTemplateAsync(templateHash, process, cancellationToken);
                if (isWritten || (await process.Completion).ExitCode == 0)
                {
                    await RollOutAsync(new TemplateChange(), servers.AddsGuard, cancellationToken);
                }
            },
            cancellationToken
        );
    }

    // Helm writes the files and the Services before the servers. Returns false if Helm ends without a new template.
    private async Task<bool> WaitForTemplateAsync(
        string previousHash,
        HelmProcess process,
        CancellationToken cancellationToken
    )
    {
        await using ClusterEvents events = new ClusterEvents(cluster, workload.Namespace).Watch(
            KubernetesResource.FromKind(workload.Kind),
            null,
            $"metadata.name={workload.Name}"
        );
        while (true)
        {
            bool hasEnded = process.Completion.IsCompleted;
            string? hash = await cluster.TryAsync("cannot read the servers", () =>
                ReadTemplateHashAsync(cancellationToken)
            );
            bool isWritten = hash is not null && hash != previousHash;
            if (isWritten || hasEnded)
            {
                return isWritten;
            }

            await Task.WhenAny(events.WaitForNextAsync(TimeSpan.FromSeconds(1), cancellationToken), process.Completion);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private async Task<string> ReadTemplateHashAsync(CancellationToken cancellationToken)
    {
        JsonElement json = await cluster.GetAsync(workload, cancellationToken);
        return OperationAnnotation.ComputeHash(json.Template());
    }

    private async Task RollOutAsync(TemplateChange change, bool addsGuard, CancellationToken cancellationToken)
    {
        await ReadAgainAsync(cancellationToken);
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        if (change.Image is null && ReleaseRules.IsRolledOut(workload, pods))
        {
            return;
        }

        PreparedRollout rollout = await PrepareRolloutAsync(change, cancellationToken);
        if (addsGuard && !workload.HasStartGuard)
        {
            // A policy can reject the guard, and the user has not asked for it.
            PreparedRollout? guardedRollout = await cluster.TryAsync("cannot add the start guard", () =>
                PrepareRolloutAsync(change with { HasGuard = true }, cancellationToken)
            );
            rollout = guardedRollout?.WithFallback(rollout) ?? rollout;

            // A refusal must not count as a change of the servers.
            rollout = await preparer.TryGuardAsync(rollout, cancellationToken);
        }

        await RunAsync(rollout, cancellationToken);
    }

    private async Task<PreparedRollout> PrepareRolloutAsync(TemplateChange change, CancellationToken cancellationToken)
    {
        OperationRequest request = servers.Request with { RunId = Guid.NewGuid().ToString("n"), EmptyAt = emptyAt };
        PreparedTemplate template = await new TemplatePreparer(cluster).PrepareUpdateAsync(
            workload,
            change,
            cancellationToken
        );
        if (!ImageReference.AreSame(template.Image, servers.Image))
        {
            throw plan.History.CreateChangedError();
        }

        return await preparer.PrepareAsync(workload, request, template, cancellationToken);
    }

    private async Task RunAsync(PreparedRollout rollout, CancellationToken cancellationToken)
    {
        hasChangedServers = true;
        await CreateRunner(rollout).RunAsync(rollout, timeout, cancellationToken);
        await ReadAgainAsync(cancellationToken);
    }

    // A change of the volumes replaces the StatefulSet.
    private async Task ReadAgainAsync(CancellationToken cancellationToken) =>
        workload = await cluster.Observer.GetWorkloadAsync(workload.Namespace, workload.Name, cancellationToken);

    private Task<PetSetObservation> WaitForServersAsync(CancellationToken cancellationToken) =>
        new PetSetWaiter(cluster).WaitAsync(
            workload,
            static set => WaitRules.Evaluate(WaitCondition.Stable, set),
            "was not stable",
            timeout,
            cancellationToken,
            WaitCondition.Stable
        );

    // The token is new, because a canceled command gives the servers back too.
    private async Task CleanUpAsync(ReleaseHold hold)
    {
        if (!helm.HasCreatedRevision)
        {
            hold.Unmark(revision => revision == hold.Change.Revision);
        }

        await cluster.RunOptionalAsync(
            token => hold.LetGoAsync(isComplete: !IsChanged, hasOwnStrategy: false, token),
            CancellationToken.None,
            TimeSpan.FromSeconds(15)
        );
        if (hold.Change.IsHeld && RequestPrecondition.FindRefusal() is null)
        {
            OnFailureWarning(ReleaseRules.DescribeHold(workload).Format(workload.Scope));
        }
    }
}
