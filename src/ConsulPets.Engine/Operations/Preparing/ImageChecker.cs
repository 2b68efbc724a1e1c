using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Tries a new image on the node of each server, and changed settings. So a mistake stops no server, and no server
/// waits for a download.
/// </summary>
internal sealed partial class ImageChecker(ClusterConnection cluster)
{
    /// <param name="changed">
    /// The template that the operation writes. Null to check that of the set, which another tool can have changed.
    /// </param>
    /// <param name="configMap">The server configuration that the operation creates together with the template.</param>
    /// <returns>What the program in the image reports. Null if the image is not new.</returns>
    /// <exception cref="ConsulPetsException">ImageNotUsable, ImageNotChecked.</exception>
    public async Task<ImageCheck?> CheckAsync(
        ObservedWorkload workload,
        JsonElement? changed,
        CancellationToken cancellationToken,
        JsonObject? configMap = null
    )
    {
        string image = changed is { } next
            ? ConsulContainer.Find(next.GetProperty("spec")).Text("image")
            : workload.Image;
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.PodsAsync(workload, cancellationToken);
        ObservedPod[] ready =
        [
            .. pods.Where(pod => pod.Ready && pod.Image != image).DistinctBy(static pod => pod.Node),
        ];
        if (pods.Any(pod => pod.Ready && pod.Image == image) && (changed is null || ready.Length == 0))
        {
            return null;
        }

        JsonElement template = changed ?? await TemplateAsync(workload, cancellationToken);

        cluster.OnWaiting?.Invoke($"checking the image {image}");
        string name = $"{workload.Name}-image-check";

        ImageCheck[] checks = await Task.WhenAll(
            ready
                .Select(static pod => pod.Node)
                .DefaultIfEmpty()
                .Select(
                    (node, index) =>
                        RunAsync(
                            ImageCheckPod.Build(
                                workload,
                                index == 0 ? name : $"{name}-{index}",
                                template,
                                image,
                                node,
                                configMap
                            ),
                            cancellationToken
                        )
                )
        );
        ImageCheck check = ImageRules.Worst(checks);
        ImageCheck reported = check;
        if (check.Complaint is { } complaint && !await PresentConfigurationIsValidAsync())
        {
            cluster.OnWarning?.Invoke(
                $"Cannot check whether '{image}' accepts the configuration of the servers: {complaint.TrimEnd('.')}."
            );
            check = check with { Complaint = null };
        }

        // Without a leader, no server is ready. Without Pods, the set is suspended.
        string[] known =
        [
            .. pods.Where(static pod => pod.Running)
                .OrderByDescending(static pod => pod.Ready)
                .Select(static pod => pod.Image)
                .Distinct(),
        ];
        known = pods.Count == 0 ? [workload.Image] : known;
        ImageRules.Refusal(workload, known, image, check, pods.Any(OperationView.IsStuck))?.Throw(workload.FullName);
        if (checks.FirstOrDefault(static one => one.Version is null) is { } skipped)
        {
            (skipped.IsForbidden ? cluster.OnRemark : cluster.OnWarning)?.Invoke(
                $"Cannot check whether the image '{image}' runs Consul on each node: {skipped.Problem.TrimEnd('.')}. "
                    + "If the image fails on a node, the update stops at the server on that node."
            );
        }

        return reported;

        // A script of the Pod can complete the files at the start. So an error of 'consul validate' counts only if the
        // present configuration passes.
        async Task<bool> PresentConfigurationIsValidAsync() =>
            ready is [var server, ..]
            && await RunAsync(
                ImageCheckPod.Build(
                    workload,
                    name,
                    await TemplateAsync(workload, cancellationToken),
                    server.Image,
                    server.Node,
                    null
                ),
                cancellationToken
            )
                is { Version: not null, Complaint: null };
    }

    /// <summary>Checks that a node can get the new images of init containers.</summary>
    /// <exception cref="ConsulPetsException">ImageNotUsable.</exception>
    public async Task CheckInitImagesAsync(
        ObservedWorkload workload,
        JsonElement? template,
        IReadOnlyList<string> images,
        CancellationToken cancellationToken
    )
    {
        foreach (string image in images)
        {
            if (
                await PullProblemAsync(
                    workload,
                    $"{workload.Name}-init-check",
                    template!.Value,
                    image,
                    cancellationToken
                ) is
                { } problem
            )
            {
                throw ImageRules.InitImageRefusal(workload, image, problem).ToException(workload.FullName);
            }
        }
    }

    /// <summary>Returns why a node cannot get an image. Null if it can, or if that is unknown.</summary>
    /// <param name="name">The name of the Pod that tries it.</param>
    public Task<string?> PullProblemAsync(
        ObservedWorkload workload,
        string name,
        JsonElement template,
        string image,
        CancellationToken cancellationToken
    ) => PullProblemAsync(ImageCheckPod.Build(workload, name, template, image, null, null), cancellationToken);

    /// <summary>Returns the same for a Pod of <see cref="ImageCheckPod"/>.</summary>
    public async Task<string?> PullProblemAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        string? image = (string?)pod["spec"]!["containers"]![0]!["image"];
        pod["spec"]!["containers"]![0]!["command"] = new JsonArray("true");
        ShortPodResult? result = await cluster.TryAsync(
            $"cannot check the image {image}",
            () => new ShortPod(cluster).RunAsync(pod, cancellationToken),
            ErrorId.KubernetesForbidden,
            ErrorId.KubernetesInvalid
        );
        return result is { LacksImage: true } ? result.Output : null;
    }

    /// <summary>
    /// Returns whether the servers start as this module or HashiCorp's chart starts them, so that no unknown script
    /// completes their files.
    /// </summary>
    public static bool IsStartKnown(ObservedWorkload workload) =>
        ExpectedObjects.IsFromParameters(workload) || workload.IsOfChart;

    /// <summary>
    /// Runs <c>consul validate</c> on configuration files that have changed since the servers started.
    /// </summary>
    /// <param name="prepared">The template that the operation writes. Null to check that of the set.</param>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public async Task ValidateAsync(
        ObservedWorkload workload,
        PreparedTemplate? prepared,
        CancellationToken cancellationToken
    )
    {
        cluster.OnWaiting?.Invoke("validating the settings");
        JsonElement template = prepared?.Template ?? await TemplateAsync(workload, cancellationToken);
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        string? node = (await cluster.Observer.PodsAsync(workload, cancellationToken))
            .FirstOrDefault(static pod => pod.Ready)
            ?.Node;
        JsonObject pod = ImageCheckPod.Build(
            workload,
            $"{workload.Name}-image-check",
            template,
            server.Text("image"),
            node,
            prepared?.ConfigMap
        );
        ImageCheck check = await RunAsync(pod, cancellationToken);
        ImageRules
            .FilesRefusal(workload, check, IsStartKnown(workload), areWritten: prepared?.ConfigMap is null)
            ?.Throw(workload.FullName);
        if (check is not { Version: not null, Complaint: null })
        {
            cluster.OnDetail?.Invoke(
                $"{workload.FullName}: cannot validate the settings: {check.Complaint ?? check.Problem}"
            );
        }
    }

    private async Task<JsonElement> TemplateAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        (await cluster.GetAsync(workload, cancellationToken)).GetProperty("spec").GetProperty("template");

    /// <summary>Runs a Pod of <see cref="ImageCheckPod"/>.</summary>
    public async Task<ImageCheck> RunAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        string? node = (string?)pod["spec"]!["nodeName"];
        try
        {
            ShortPodResult result = await new ShortPod(cluster).RunAsync(pod, cancellationToken);
            if (result.Output.Contains("\"sh\": executable file not found", StringComparison.Ordinal))
            {
                // Without a shell, only the exit code is available.
                JsonNode container = pod["spec"]!["containers"]![0]!;
                container["command"] = new JsonArray(
                    container["command"]![ImageCheckPod.ProgramIndex]!.DeepClone(),
                    "version"
                );
                result = await new ShortPod(cluster).RunAsync(pod, cancellationToken);
                if (result.ExitCode == 0)
                {
                    return new ImageCheck("unknown");
                }
            }

            return result switch
            {
                { ExitCode: 0 } when Version().Match(result.Output) is { Success: true } match => new ImageCheck(
                    match.Value
                )
                {
                    Complaint = result.Output.Split(ImageCheckPod.Invalid) is [_, var complaint]
                        ? string.Join(' ', complaint.Split([' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries))
                        : null,
                    Built = DateTimeOffset.TryParse(
                        BuildDate().Match(result.Output).Value,
                        CultureInfo.InvariantCulture,
                        out DateTimeOffset built
                    )
                        ? built
                        : null,
                },
                { LacksImage: true } => new ImageCheck(
                    null,
                    $"{(node is null ? "no node can" : $"{node} cannot")} get it: {result.Output}"
                ),
                { ExitCode: not null } => new ImageCheck(
                    null,
                    $"it does not run Consul: {result.Output.Split('\n')[^1]}"
                ),
                _ => new ImageCheck(null, result.Output, IsConclusive: false),
            };
        }
        catch (ConsulPetsException exception)
            when (exception.ErrorId is ErrorId.KubernetesForbidden or ErrorId.KubernetesInvalid)
        {
            return new ImageCheck(null, exception.Message, IsConclusive: false)
            {
                IsForbidden = exception.ErrorId == ErrorId.KubernetesForbidden,
            };
        }
    }

    // Consul 1.8 first complains about a read-only /tmp.
    [GeneratedRegex("""(?<=^Consul v)\S+""", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Version();

    [GeneratedRegex("""(?<=^Build Date )\S+""", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex BuildDate();
}
