using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Finds what admission webhooks add to an operation, so that the plan names it and a Pod tries its images.
/// </summary>
internal sealed class AdmissionChecker(ClusterConnection cluster, RolloutSubject subject)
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

        TemplateMutation? mutation = subject.Template is { } prepared
            ? prepared.Mutation
            : await new WorkloadWriter(cluster, workload).PreviewAsync(cancellationToken);
        if (mutation is null)
        {
            return RolloutFinding.None;
        }

        // A new template contains the change already, and a refusal of the planner says more than another one.
        bool needsDecision = subject.Template is null && subject.First.Refusal is null;
        return needsDecision ? AdmissionRules.ForMutation(view, mutation) : new() { Notes = [mutation.Description] };
    }

    public async Task<RolloutFinding> CheckNewPodsAsync(CancellationToken cancellationToken)
    {
        ConsulPetPlan plan = OperationPreview.Of(
            view.Operation,
            view.Observation,
            updatedRevision: subject.Template?.PodRevision
        );
        string[] replaced =
        [
            .. view.Pets.Where(pod => pod.Running && plan.NewPods.Contains(pod.Name)).Select(static pod => pod.Uid),
        ];
        if (!subject.ChangesServers || replaced.Length == 0)
        {
            return RolloutFinding.None;
        }

        JsonElement live = await cluster.GetAsync(workload, cancellationToken);
        template = subject.Template?.Template ?? live.Template();
        if (await TryCreateAsync(ReturnReader.Pod(workload, live, template), cancellationToken) is not { } admitted)
        {
            return RolloutFinding.None;
        }

        newPod = admitted;
        Images = await FindImagesAsync(replaced, cancellationToken);
        return new() { Notes = [.. Images.Select(static image => image.Description)] };
    }

    /// <summary>Tries each image on the nodes of the servers that get it. The caller holds the Lease.</summary>
    /// <exception cref="ConsulPetsException">ImageNotUsable.</exception>
    public async Task TryImagesAsync(CancellationToken cancellationToken)
    {
        foreach (AdmittedImage image in Images.DistinctBy(static image => image.Image))
        {
            cluster.OnWaiting?.Invoke($"checking the image {image.Image}");
            foreach (string node in image.Nodes)
            {
                if (await FindProblemAsync(image, node, cancellationToken) is { } problem)
                {
                    throw AdmissionRules.ImageRefusal(image, problem).ToException(workload.FullName);
                }
            }
        }
    }

    private async Task<List<AdmittedImage>> FindImagesAsync(string[] replacedUids, CancellationToken cancellationToken)
    {
        var images = new List<AdmittedImage>();
        IReadOnlyList<JsonElement>? pods = null;
        foreach ((string container, string image) in Mutations.Images(newPod).Except(Mutations.Images(template)))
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
                where replacedUids.Contains(pod.Uid()) && !Mutations.Images(pod).ContainsValue(image)
                select pod.Text("spec", "nodeName"),
            ];
            if (nodes.Length > 0)
            {
                images.Add(new AdmittedImage(container, image, [.. nodes.Distinct()]));
            }
        }

        return images;
    }

    // A trial without a result is no problem: the rollout then stops at the first server that cannot start.
    private async Task<string?> FindProblemAsync(AdmittedImage image, string node, CancellationToken cancellationToken)
    {
        if (await CreateTrialPodAsync(image, node, cancellationToken) is not { } pod)
        {
            return null;
        }

        var checker = new ImageChecker(cluster);
        if (image.Container != ConsulContainer.Find(template.GetProperty("spec")).Text("name"))
        {
            return await checker.PullProblemAsync(pod, cancellationToken);
        }

        ImageCheck check = await checker.RunAsync(pod, cancellationToken);
        if (!check.IsConclusive)
        {
            cluster.OnRemark?.Invoke(
                $"Cannot check the image '{image.Image}' on {node}: {Phrases.Sentence(check.Problem)}"
            );
        }

        return check is { Version: null, IsConclusive: true } ? check.Problem : null;
    }

    // The webhook can ignore this Pod, or rewrite its image a second time. Returns null if no name leads to the image.
    private async Task<JsonObject?> CreateTrialPodAsync(
        AdmittedImage image,
        string node,
        CancellationToken cancellationToken
    )
    {
        JsonElement container = Mutations
            .Containers(newPod)
            .First(container => container.Text("name") == image.Container);
        string original = Mutations.Images(template).GetValueOrDefault(image.Container, image.Image);
        foreach (string name in (string[])[image.Image, original])
        {
            JsonObject pod = ImageCheckPod.Build(
                workload,
                $"{workload.Name}-image-check",
                template,
                name,
                node,
                subject.Template?.ConfigMap
            );
            pod["spec"]!["imagePullSecrets"] = JsonSerializer.SerializeToNode(newPod.Items("spec", "imagePullSecrets"));
            pod["spec"]!["containers"]![0]!["imagePullPolicy"] = container.TextOrNull("imagePullPolicy");
            JsonElement? admitted = await TryCreateAsync(pod, cancellationToken);
            if (admitted is null || Mutations.Images(admitted.Value)[ShortPod.ContainerOf(pod)] == image.Image)
            {
                return pod;
            }
        }

        return null;
    }

    private Task<JsonElement?> TryCreateAsync(JsonObject pod, CancellationToken cancellationToken) =>
        cluster.TryAsync(
            "cannot try a new Pod",
            () => cluster.Api.TryOutCreateAsync(KubernetesResource.Pods, pod, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
}
