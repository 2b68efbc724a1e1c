using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Finds what admission webhooks add to an operation, so that the plan names it and a Pod tries its images.
/// </summary>
internal sealed class AdmissionChecker(ClusterConnection cluster, RolloutContext subject)
{
    private readonly OperationView view = subject.View;
    private readonly ObservedWorkload workload = subject.View.Workload;
    private JsonElement template;
    private JsonElement newPod;

    /// <summary>The result of <see cref="CheckNewPodsAsync"/>.</summary>
    public IReadOnlyList<AdmittedImage> Images { get; private set; } = [];

    public async Task<RolloutFinding> CheckTemplateAsync(CancellationToken cancellationToken)
    {
        if (!subject.ChangesServers)
        {
            return RolloutFinding.None;
        }

        TemplateMutation? mutation = subject.Template is { } preparedTemplate
            ? preparedTemplate.Mutation
            : await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken);
        if (mutation is null)
        {
            return RolloutFinding.None;
        }

        // A rollout's template contains the change already, and the planner's refusal is more useful than this one.
        bool isRollout = subject.Template is not null && view.Operation.Kind != OperationKind.Suspend;
        bool needsDecision = !isRollout && subject.FirstDecision.Refusal is null;
        return needsDecision
            ? AdmissionRules.CheckMutation(view, mutation)
            : new RolloutFinding { Notes = [mutation.Description] };
    }

    public async Task<RolloutFinding> CheckNewPodsAsync(CancellationToken cancellationToken)
    {
        ConsulPetPlan plan = subject.CreatePlan();
        string[] replacedUids =
        [
            .. view.Pods.Where(pod => pod.Running && plan.NewPods.Contains(pod.Name)).Select(static pod => pod.Uid),
        ];
        if (!subject.ChangesServers || replacedUids.Length == 0)
        {
            return RolloutFinding.None;
        }

        JsonElement workloadJson = await cluster.GetAsync(workload, cancellationToken);
        template = subject.Template?.Template ?? workloadJson.Template();
        JsonObject manifest = StartPrerequisiteReader.CreateDryRunPod(workload, workloadJson, template);
        if (await DryRunCreateAsync(manifest, cancellationToken) is not { } dryRunPod)
        {
            return RolloutFinding.None;
        }

        newPod = dryRunPod;
        Images = await FindImagesAsync(replacedUids, cancellationToken);
        return new RolloutFinding { Notes = [.. Images.Select(static image => image.Description)] };
    }

    /// <summary>Tries each image on the nodes of the servers that get it. The caller holds the Lease.</summary>
    /// <exception cref="ConsulPetsException">ImageNotUsable.</exception>
    public async Task CheckImagesAsync(CancellationToken cancellationToken)
    {
        foreach (AdmittedImage image in Images.DistinctBy(static image => image.Image))
        {
            cluster.OnWaiting?.Invoke($"checking the image {image.Image}");
            foreach (string node in image.Nodes)
            {
                if (await FindProblemAsync(image, node, cancellationToken) is { } problem)
                {
                    throw AdmissionRules.CreateImageRefusal(image, problem).ToException(workload.FullName);
                }
            }
        }
    }

    private async Task<List<AdmittedImage>> FindImagesAsync(string[] replacedUids, CancellationToken cancellationToken)
    {
        var images = new List<AdmittedImage>();
        IReadOnlyList<JsonElement>? pods = null;
        foreach ((string container, string image) in Mutations.GetImages(newPod).Except(Mutations.GetImages(template)))
        {
            pods ??= await cluster.Api.ListAsync(
                KubernetesResource.Pods,
                workload.Namespace,
                workload.Selector,
                null,
                cancellationToken
            );
            string[] nodes =
            [
                .. from pod in pods
                where replacedUids.Contains(pod.Uid()) && !Mutations.GetImages(pod).ContainsValue(image)
                select pod.Text("spec", "nodeName"),
            ];
            if (nodes.Length > 0)
            {
                images.Add(new AdmittedImage(container, image, [.. nodes.Distinct()]));
            }
        }

        return images;
    }

    // An inconclusive check does not refuse the operation: the rollout then stops at the first server that cannot
    // start.
    private async Task<string?> FindProblemAsync(AdmittedImage image, string node, CancellationToken cancellationToken)
    {
        if (await BuildProbePodAsync(image, node, cancellationToken) is not { } pod)
        {
            return null;
        }

        var checker = new ImageChecker(cluster);
        if (image.Container != ConsulContainer.Find(template.GetProperty("spec")).Text("name"))
        {
            return await checker.FindPullProblemAsync(pod, cancellationToken);
        }

        ImageCheck check = await checker.RunAsync(pod, cancellationToken);
        if (!check.IsConclusive)
        {
            cluster.OnPlanNote?.Invoke(
                $"Cannot check the image '{image.Image}' on {node}: {Phrases.EndWithPeriod(check.Problem)}"
            );
        }

        return check is { Version: null, IsConclusive: true } ? check.Problem : null;
    }

    // The webhook can ignore this Pod, or rewrite its image a second time. Returns null if no name leads to the image.
    private async Task<JsonObject?> BuildProbePodAsync(
        AdmittedImage image,
        string node,
        CancellationToken cancellationToken
    )
    {
        JsonElement container = Mutations
            .ListContainers(newPod)
            .First(container => container.Text("name") == image.Container);
        string templateImage = Mutations.GetImages(template).GetValueOrDefault(image.Container, image.Image);
        foreach (string imageName in (string[])[image.Image, templateImage])
        {
            JsonObject pod = ImageCheckPod.Build(
                workload,
                $"{workload.Name}-image-check",
                subject.Template?.TrialTemplate ?? template,
                imageName,
                node,
                subject.Template?.ConfigMap
            );
            pod["spec"]!["imagePullSecrets"] = JsonSerializer.SerializeToNode(newPod.Items("spec", "imagePullSecrets"));
            pod["spec"]!["containers"]![0]!["imagePullPolicy"] = container.TextOrNull("imagePullPolicy");
            JsonElement? dryRunPod = await DryRunCreateAsync(pod, cancellationToken);
            if (
                dryRunPod is null
                || Mutations.GetImages(dryRunPod.Value)[TemporaryPod.GetContainerName(pod)] == image.Image
            )
            {
                return pod;
            }
        }

        return null;
    }

    private Task<JsonElement?> DryRunCreateAsync(JsonObject pod, CancellationToken cancellationToken) =>
        cluster.TryAsync(
            "cannot try a new Pod",
            () => cluster.Api.DryRunCreateAsync(KubernetesResource.Pods, pod, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
}
