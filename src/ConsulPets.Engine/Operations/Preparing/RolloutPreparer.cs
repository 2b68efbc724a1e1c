using ConsulPets.Engine.Manifests;
using ConsulPets.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>Turns the requests of one command into prepared rollouts. It writes nothing.</summary>
/// <param name="force">Whether the user specified -Force. <see cref="Waivers"/> says what it skips.</param>
internal sealed class RolloutPreparer(ClusterConnection cluster, bool force)
{
    private readonly HashSet<string> reportedWarnings = [];

    public ClusterConnection Cluster => cluster;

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
        if (
            change.HasGuard is not null
            || !ExpectedObjects.IsFromParameters(workload)
            || !StartGuardRules.CanAddWithoutExtraRestart(rollout.View)
        )
        {
            return rollout;
        }

        // A policy can reject the guard, and the user has not asked for it.
        PreparedRollout? guardedRollout = await cluster.TryAsync("cannot add the start guard", () =>
            PlanAsync(change with { HasGuard = true }, rollout.Comparer)
        );
        return guardedRollout ?? rollout;

        async Task<PreparedRollout> PlanAsync(TemplateChange plannedChange, DataComparer? comparer)
        {
            PreparedTemplate template = await new TemplatePreparer(cluster).PrepareUpdateAsync(
                workload,
                plannedChange,
                cancellationToken
            );
            template = template with { SpecifiedKeys = [.. TemplateSetup.GetSpecifiedKeys(change)] };
            return await PreparedRollout.CreateAsync(
                this,
                workload,
                request,
                template,
                cancellationToken,
                comparer: comparer
            );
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
        PreparedTemplate template = await new TemplatePreparer(cluster).PrepareUndoAsync(
            workload,
            revision,
            cancellationToken
        );
        return await PrepareAsync(workload, request, template, cancellationToken);
    }

    /// <param name="template">Null if the operation keeps the template.</param>
    /// <exception cref="ConsulPetsException">The refusals of <see cref="RolloutChecks"/>.</exception>
    public Task<PreparedRollout> PrepareAsync(
        ObservedWorkload workload,
        OperationRequest request,
        PreparedTemplate? template,
        CancellationToken cancellationToken
    ) =>
        PreparedRollout.CreateAsync(
            this,
            workload,
            request with
            {
                Waivers = Waivers.Create(request, force),
            },
            template,
            cancellationToken
        );

    /// <summary>
    /// Writes the warnings of a finding, and throws its refusal. A command that prepares several rollouts shows each
    /// warning once.
    /// </summary>
    public void Report(RolloutFinding finding, ObservedWorkload workload)
    {
        foreach (string warning in finding.Warnings)
        {
            if (reportedWarnings.Add(warning))
            {
                cluster.OnWarning?.Invoke(warning);
            }
        }

        finding.Refusal?.Throw(workload.FullName);
    }
}
