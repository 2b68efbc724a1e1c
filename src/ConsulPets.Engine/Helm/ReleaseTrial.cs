using System.Text.Json;
using ConsulPets.Engine.Operations;
using ConsulPets.Helm;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// Lets temporary Pods try the new image and the new settings while the release is unchanged, and finds the order in
/// which each server can restart at each moment. The caller holds the Lease.
/// </summary>
internal sealed class ReleaseTrial(ClusterConnection cluster, ServerPlan plan)
{
    private readonly ObservedWorkload workload = plan.Workload;
    private readonly ImageChecker checker = new(cluster);

    /// <exception cref="ConsulPetsException">ImageNotUsable, ServerConfigInvalid, and others.</exception>
    public Task<UpgradeOrder> RunAsync(CancellationToken cancellationToken) =>
        plan.Files.WithCopiesAsync(
            cluster,
            async () =>
            {
                Task<UpgradeOrder> orderTask = ChooseOrderAsync(cancellationToken);
                await Task.WhenAll(TryResultAsync(cancellationToken), orderTask);
                return await orderTask;
            },
            cancellationToken
        );

    private async Task TryResultAsync(CancellationToken cancellationToken)
    {
        if (plan.Rehearsal is null)
        {
            if (plan.Files.AreChanged)
            {
                JsonElement result = plan.Object.Result!.Value;
                var rehearsal = new Rehearsal(plan.Files.MountCopies(result.Template()), []);
                PreparedTemplate template = TemplatePreparer.PrepareRehearsal(result, result, rehearsal);
                await checker.ValidateAsync(workload, template, cancellationToken);
            }

            return;
        }

        // The other first steps change the servers, so the rollout itself takes them.
        List<FirstStep> steps = [.. plan.SnapshotSteps];
        if (plan.Files.AreChanged)
        {
            steps.Add(new(FirstStepKind.ValidateFiles, new("validate the settings of", workload.Name, string.Empty)));
        }

        PreparedRollout rollout = await plan.Rehearser!.RefreshAsync(plan.Rehearsal, cancellationToken);
        await rollout.Checks.RunUnderLeaseAsync(rollout.Findings with { Steps = steps }, cancellationToken);
    }

    // Helm changes the files of all servers at once, and a container that restarts keeps its image.
    private async Task<UpgradeOrder> ChooseOrderAsync(CancellationToken cancellationToken)
    {
        JsonElement template = plan.Object.Live!.Value.Template();
        foreach (ObservedPod server in plan.OutdatedServers.DistinctBy(static pod => pod.Image))
        {
            if (await FindRejectionAsync(plan.Files.MountCopies(template), server.Image, server) is not { } rejection)
            {
                continue;
            }

            string? otherRejection = await FindRejectionAsync(template, plan.Image, server);
            return UpgradeOrder.Choose((server.Image, rejection), (plan.Image, otherRejection));
        }

        return UpgradeOrder.HelmFirst;

        async Task<string?> FindRejectionAsync(JsonElement files, string image, ObservedPod server)
        {
            // The next Pod gets another name, because Kubernetes needs a moment to delete the previous one.
            string name = $"{workload.Name}-{(image == plan.Image ? "new" : "old")}-image-check";
            ImageCheck check = await checker.RunAsync(
                ImageCheckPod.Build(workload, name, files, image, server.Node, null),
                cancellationToken
            );
            if (check.Version is null && image != plan.Image)
            {
                return $"no Pod could try them ({check.Problem.TrimEnd('.')})";
            }

            return ImageRules.RefusesFiles(check, ImageChecker.IsStartKnown(workload)) ? check.ValidationError : null;
        }
    }
}
