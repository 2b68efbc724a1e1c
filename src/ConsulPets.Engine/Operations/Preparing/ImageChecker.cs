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
    /// <param name="newTemplate">
    /// The template that the operation writes. Null to check that of the set, which another tool can have changed.
    /// </param>
    /// <param name="configMap">The server configuration that the operation creates together with the template.</param>
    /// <returns>What the program in the image reports. Null if the image is not new.</returns>
    /// <exception cref="ConsulPetsException">ImageNotUsable, ImageNotChecked.</exception>
    public async Task<ImageCheck?> CheckAsync(
        ObservedWorkload workload,
        JsonElement? newTemplate,
        CancellationToken cancellationToken,
        JsonObject? configMap = null
    )
    {
        string image = newTemplate is { } json
            ? ConsulContainer.Find(json.GetProperty("spec")).Text("image")
            : workload.Image;
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        ObservedPod[] outdatedPods =
        [
            .. pods.Where(pod => pod.Ready && pod.Image != image).DistinctBy(static pod => pod.Node),
        ];
        bool isImageInUse = pods.Any(pod => pod.Ready && pod.Image == image);
        if (isImageInUse && (newTemplate is null || outdatedPods.Length == 0))
        {
            return null;
        }

        JsonElement template = newTemplate ?? await ReadTemplateAsync(workload, cancellationToken);

        cluster.OnWaiting?.Invoke($"checking the image {image}");
        string name = $"{workload.Name}-image-check";

        // Without a ready server, one check runs on any node.
        IEnumerable<string?> nodes = outdatedPods.Select(static pod => pod.Node).DefaultIfEmpty();
        ImageCheck[] checks = await Task.WhenAll(nodes.Select(CheckOnNodeAsync));
        ImageCheck check = ImageRules.GetWorstResult(checks);
        ImageCheck originalCheck = check;
        if (check.ValidationError is { } validationError && !await IsCurrentConfigurationValidAsync())
        {
            ImageRules
                .CheckFiles(workload, check, IsStartKnown(workload), areWritten: configMap is null, isNewImage: true)
                ?.Throw(workload.FullName);
            cluster.OnWarning?.Invoke(
                $"Cannot check whether '{image}' accepts the configuration of the servers: "
                    + $"{validationError.TrimEnd('.')}."
            );
            check = check with { ValidationError = null };
        }

        string[] currentImages = ListCurrentImages(workload, pods);
        ImageRules
            .CheckImage(
                workload,
                currentImages,
                image,
                check,
                pods.Any(OperationView.IsStuck),
                pods.Any(static pod => pod.Running)
            )
            ?.Throw(workload.FullName);
        if (checks.FirstOrDefault(static result => result.Version is null) is { } skippedCheck)
        {
            Action<string>? report = skippedCheck.IsForbidden ? cluster.OnPlanNote : cluster.OnWarning;
            report?.Invoke(
                $"Cannot check whether the image '{image}' runs Consul on each node: "
                    + $"{skippedCheck.Problem.TrimEnd('.')}. If the image fails on a node, "
                    + "the update stops at the server on that node."
            );
        }

        return originalCheck;

        Task<ImageCheck> CheckOnNodeAsync(string? node, int index)
        {
            string podName = index == 0 ? name : $"{name}-{index}";
            JsonObject pod = ImageCheckPod.Build(workload, podName, template, image, node, configMap);
            return RunAsync(pod, cancellationToken);
        }

        // An unknown script of the Pod can complete the files. If the present ones pass, it does not.
        async Task<bool> IsCurrentConfigurationValidAsync()
        {
            if (outdatedPods.Length == 0)
            {
                return false;
            }

            ObservedPod server = outdatedPods[0];
            JsonElement currentTemplate = await ReadTemplateAsync(workload, cancellationToken);
            JsonObject pod = ImageCheckPod.Build(workload, name, currentTemplate, server.Image, server.Node, null);
            ImageCheck result = await RunAsync(pod, cancellationToken);
            return result is { Version: not null, ValidationError: null };
        }
    }

    /// <summary>
    /// Refuses a new image that rejects the settings, because it would crash a server that works. Nothing else counts,
    /// so this check also runs with -Force.
    /// </summary>
    /// <exception cref="ConsulPetsException">ImageNotUsable.</exception>
    public async Task RefuseCertainCrashAsync(
        ObservedWorkload workload,
        PreparedTemplate template,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        if (pods.FirstOrDefault(pod => pod.Ready && pod.Image != template.Image) is not { } server)
        {
            return;
        }

        cluster.OnWaiting?.Invoke($"checking the image {template.Image}");
        JsonObject pod = ImageCheckPod.Build(
            workload,
            $"{workload.Name}-image-check",
            template.TrialTemplate,
            template.Image,
            server.Node,
            template.ConfigMap
        );
        ImageCheck check = await RunAsync(pod, cancellationToken);
        if (ImageRules.RefusesFiles(check, IsStartKnown(workload)))
        {
            ImageRules.CheckImage(workload, [server.Image], template.Image, check)?.Throw(workload.FullName);
        }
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
            string? problem = await FindPullProblemAsync(
                workload,
                $"{workload.Name}-init-check",
                template!.Value,
                image,
                cancellationToken
            );
            if (problem is not null)
            {
                throw ImageRules.CreateInitImageRefusal(workload, image, problem).ToException(workload.FullName);
            }
        }
    }

    /// <summary>Returns why a node cannot get an image. Null if it can, or if that is unknown.</summary>
    /// <param name="name">The name of the Pod that tries it.</param>
    public Task<string?> FindPullProblemAsync(
        ObservedWorkload workload,
        string name,
        JsonElement template,
        string image,
        CancellationToken cancellationToken
    ) => FindPullProblemAsync(ImageCheckPod.Build(workload, name, template, image, null, null), cancellationToken);

    /// <summary>Returns the same for a Pod of <see cref="ImageCheckPod"/>.</summary>
    public async Task<string?> FindPullProblemAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        string? image = (string?)pod["spec"]!["containers"]![0]!["image"];
        pod["spec"]!["containers"]![0]!["command"] = new JsonArray("true");
        TemporaryPodResult? result = await cluster.TryAsync(
            $"cannot check the image {image}",
            () => new TemporaryPod(cluster).RunAsync(pod, cancellationToken),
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
        ExpectedObjects.IsFromParameters(workload) || workload.IsFromChart;

    /// <summary>
    /// Runs <c>consul validate</c> on configuration files that have changed since the servers started.
    /// </summary>
    /// <param name="preparedTemplate">The template that the operation writes. Null to check that of the set.</param>
    /// <exception cref="ConsulPetsException">ServerConfigInvalid.</exception>
    public async Task ValidateAsync(
        ObservedWorkload workload,
        PreparedTemplate? preparedTemplate,
        CancellationToken cancellationToken
    )
    {
        cluster.OnWaiting?.Invoke("validating the settings");
        JsonElement template = preparedTemplate?.TrialTemplate ?? await ReadTemplateAsync(workload, cancellationToken);
        JsonElement server = ConsulContainer.Find(template.GetProperty("spec"));
        IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(workload, cancellationToken);
        string? node = pods.FirstOrDefault(static pod => pod.Ready)?.Node;
        JsonObject pod = ImageCheckPod.Build(
            workload,
            $"{workload.Name}-image-check",
            template,
            server.Text("image"),
            node,
            preparedTemplate?.ConfigMap
        );
        ImageCheck check = await RunAsync(pod, cancellationToken);
        ImageRules
            .CheckFiles(workload, check, IsStartKnown(workload), areWritten: preparedTemplate?.ConfigMap is null)
            ?.Throw(workload.FullName);
        if (check is not { Version: not null, ValidationError: null })
        {
            cluster.OnVerbose?.Invoke(
                $"{workload.FullName}: cannot validate the settings: {check.ValidationError ?? check.Problem}"
            );
        }
    }

    private async Task<JsonElement> ReadTemplateAsync(ObservedWorkload workload, CancellationToken cancellationToken) =>
        (await cluster.GetAsync(workload, cancellationToken)).GetProperty("spec").GetProperty("template");

    /// <summary>Runs a Pod of <see cref="ImageCheckPod"/>.</summary>
    public async Task<ImageCheck> RunAsync(JsonObject pod, CancellationToken cancellationToken)
    {
        string? node = (string?)pod["spec"]!["nodeName"];
        try
        {
            TemporaryPodResult result = await new TemporaryPod(cluster).RunAsync(pod, cancellationToken);
            if (result.Output.Contains("\"sh\": executable file not found", StringComparison.Ordinal))
            {
                // Without a shell, only the exit code is available.
                JsonNode container = pod["spec"]!["containers"]![0]!;
                container["command"] = new JsonArray(
                    container["command"]![ImageCheckPod.ProgramIndex]!.DeepClone(),
                    "version"
                );
                result = await new TemporaryPod(cluster).RunAsync(pod, cancellationToken);
                if (result.ExitCode == 0)
                {
                    return new ImageCheck(ImageCheck.UnknownVersion);
                }
            }

            return ParseResult(result, node);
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

    // Lists the images of ready servers first. Unready servers count too, because without a leader, no server is ready.
    private static string[] ListCurrentImages(ObservedWorkload workload, IReadOnlyList<ObservedPod> pods)
    {
        bool isSuspended = pods.Count == 0;
        if (isSuspended)
        {
            return [workload.Image];
        }

        IEnumerable<ObservedPod> readyPods = pods.Where(static pod => pod.Running && pod.Ready);
        IEnumerable<ObservedPod> unreadyPods = pods.Where(static pod => pod.Running && !pod.Ready);
        return [.. readyPods.Concat(unreadyPods).Select(static pod => pod.Image).Distinct()];
    }

    private static ImageCheck ParseResult(TemporaryPodResult result, string? node)
    {
        Match version = Version().Match(result.Output);
        if (result.ExitCode is 0 && version.Success)
        {
            return new ImageCheck(version.Value)
            {
                ValidationError = FindValidationError(result.Output),
                BuildDate = FindBuildDate(result.Output),
            };
        }

        if (result.LacksImage)
        {
            string prefix = node is null ? "no node can" : $"{node} cannot";
            return new ImageCheck(null, $"{prefix} get it: {result.Output}");
        }

        if (result.ExitCode is null)
        {
            return new ImageCheck(null, result.Output, IsConclusive: false);
        }

        string lastLine = result.Output.Split('\n')[^1];
        return new ImageCheck(null, $"it does not run Consul: {lastLine}");
    }

    private static string? FindValidationError(string output)
    {
        if (output.Split(ImageCheckPod.ValidationErrorPrefix) is not [_, var error])
        {
            return null;
        }

        return string.Join(' ', error.Split([' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries));
    }

    private static DateTimeOffset? FindBuildDate(string output)
    {
        string text = BuildDate().Match(output).Value;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out DateTimeOffset date) ? date : null;
    }

    // Consul 1.8 first complains about a read-only /tmp.
    [GeneratedRegex("""(?<=^Consul v)\S+""", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex Version();

    [GeneratedRegex("""(?<=^Build Date )\S+""", RegexOptions.CultureInvariant | RegexOptions.Multiline)]
    private static partial Regex BuildDate();
}
