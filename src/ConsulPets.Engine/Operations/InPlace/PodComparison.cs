using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Compares a running Pod with the one that Kubernetes would create. <see cref="MountedFiles"/> compares what its
/// ConfigMaps contain.
/// </summary>
/// <param name="currentTemplate">The template of the Pod's revision.</param>
/// <param name="desiredTemplate">The template that the Pod gets.</param>
/// <param name="dryRunPod">The result of a dry run with that template. Null if there is none.</param>
internal sealed class PodComparison(
    JsonElement pod,
    JsonElement currentTemplate,
    JsonElement desiredTemplate,
    JsonElement? dryRunPod
)
{
    private readonly ObservedPod observedPod = WorkloadReader.ParsePod(pod);

    /// <summary>
    /// The names of the ConfigMaps of both templates, if the Pod can get the settings of the next one.
    /// </summary>
    public (string Old, string New)? SwitchedConfigMap { get; init; }

    /// <summary>Returns why Consul cannot restart inside a Pod. Null if it can.</summary>
    public static string? FindRestartObstacle(JsonElement json)
    {
        ObservedPod pod = WorkloadReader.ParsePod(json);
        JsonElement spec = json.GetProperty("spec");
        if (spec.Is("hostPID") || spec.Is("shareProcessNamespace"))
        {
            return "its Pod sets 'hostPID' or 'shareProcessNamespace'";
        }

        bool hasDataVolume =
            pod.DataClaim is not null || DataFolder.FindMount(ConsulContainer.Find(spec), pod.DataFolder) is not null;
        return hasDataVolume ? null : "its data is not on a volume";
    }

    /// <summary>
    /// Returns whether the templates differ in their resources, and the Pod already has those of the next one.
    /// </summary>
    public bool HasNewResources()
    {
        SetupKey[] changedKeys =
        [
            .. SetupDifference
                .FindBetween(ReadResources(currentTemplate), ReadResources(desiredTemplate))
                .Select(static difference => difference.Key),
        ];
        return changedKeys.Length > 0
            && !SetupDifference
                .FindBetween(ReadOwnResources(), ReadResources(desiredTemplate))
                .Any(difference => changedKeys.Contains(difference.Key));
    }

    public PodChange Compare()
    {
        PodChange change = CompareImmutableFields();
        change = CompareImages(change);
        change = CompareResources(change);
        change = CompareAnnotations(change);
        return CompareWithDryRun(change);
    }

    private static JsonElement FindContainer(JsonElement? owner, string list, string name) =>
        (owner ?? default).Items("spec", list).FirstOrDefault(container => container.Text("name") == name);

    private JsonElement FindConsulContainer(JsonElement? owner) =>
        FindContainer(owner, "containers", observedPod.Container);

    private PodChange CompareImmutableFields()
    {
        bool needsLabel = desiredTemplate.Labels().ContainsKey(ServiceLabel.Name);
        bool podHasLabel = observedPod.HasServingLabel is not null;
        var change = new PodChange(new ServerUpdate([]))
        {
            HasServiceLabel = needsLabel == podHasLabel ? null : needsLabel,
        };
        JsonObject before = CopyImmutableFields(currentTemplate);
        JsonObject after = CopyImmutableFields(desiredTemplate);
        if (JsonNode.DeepEquals(before, after))
        {
            return change;
        }

        if (
            SettingsOverlay.IsIn(desiredTemplate.GetProperty("spec"))
            && !SettingsOverlay.IsIn(currentTemplate.GetProperty("spec"))
        )
        {
            return change.With(
                UpdateMethod.NewPod,
                "only Pods of ConsulPets 0.5 or later can get new settings while they run"
            );
        }

        // A plan names the first reason. The start guard comes last, because an update adds the guard when another
        // change needs new Pods anyway.
        IEnumerable<SetupDifference> differences = SetupDifference
            .FindBetween(TemplateSetup.Flatten(before, null), TemplateSetup.Flatten(after, null))
            .OrderBy(static difference => difference.Key == SetupKey.Guard ? 1 : 0);

        // The names of single values do not show everything, for example not the order of a list.
        return change.With(differences, null).With(UpdateMethod.NewPod, "the Pod template changes");
    }

    // Returns a template without what a running Pod can change.
    private JsonObject CopyImmutableFields(JsonElement source)
    {
        JsonObject template = PodTemplateEditor.Apply(JsonObject.Create(source)!, new(), SwitchedConfigMap);

        PodTemplate.SetServiceLabel(template, isPresent: false);

        // A revision is stored as a patch. Kubernetes before 1.34 adds an empty time to it.
        template.Remove("$patch");
        JsonObject metadata = (template["metadata"] ??= new JsonObject()).AsObject();
        metadata.Remove("creationTimestamp");
        JsonObject annotations = (metadata["annotations"] ??= new JsonObject()).AsObject();
        foreach (string name in ListManagedAnnotations(source))
        {
            annotations.Remove(name);
        }

        foreach (
            JsonObject server in template
                .ObjectsAt("spec.containers[]")
                .Where(container => (string?)container["name"] == observedPod.Container)
        )
        {
            server.Remove("image");
            server.Remove("resources");
        }

        foreach (
            JsonObject initContainer in template
                .ObjectsAt("spec.initContainers[]")
                .Where(static container => container["restartPolicy"] is null)
        )
        {
            initContainer.Remove("image");
        }

        return template;
    }

    private PodChange CompareImages(PodChange change)
    {
        (change, string? image) = CompareImage(change, "containers", observedPod.Container, SetupKey.Image);
        var initImages = new Dictionary<string, string>();
        foreach (JsonElement container in desiredTemplate.Items("spec", "initContainers"))
        {
            bool isSidecar = container.Find("restartPolicy") is not null;
            if (isSidecar)
            {
                continue;
            }

            string name = container.Text("name");
            (change, string? initImage) = CompareImage(
                change,
                "initContainers",
                name,
                new SetupKey(SetupKey.InitImage, name)
            );
            if (initImage is not null)
            {
                initImages[name] = initImage;
            }
        }

        return change with
        {
            Image = image,
            InitImages = initImages,
        };
    }

    // A webhook can change the registry of a new Pod. The dry run of each patch shows what it does to a running Pod.
    private (PodChange Change, string? NewImage) CompareImage(PodChange change, string list, string name, SetupKey key)
    {
        string? runningImage = FindImage(pod);
        string? oldTemplateImage = FindImage(currentTemplate);
        string? newTemplateImage = FindImage(desiredTemplate);
        string? desiredImage = FindImage(dryRunPod) ?? newTemplateImage;
        if (runningImage == desiredImage || runningImage == newTemplateImage)
        {
            return (change, null);
        }

        bool isExplainedByTemplates =
            oldTemplateImage != newTemplateImage && (dryRunPod is not null || oldTemplateImage == runningImage);
        change = isExplainedByTemplates
            ? change.With([new SetupDifference(key, runningImage, desiredImage)], null)
            : change.With(UpdateMethod.NewPod, "its image differs from its template");
        return (change, desiredImage);

        string? FindImage(JsonElement? owner) => FindContainer(owner, list, name).TextOrNull("image");
    }

    // Admission adds defaults, and an autoscaler can have changed the Pod. So the templates decide whether resources
    // change.
    private PodChange CompareResources(PodChange change)
    {
        bool wasInterrupted =
            observedPod.LastInPlaceChange is { IsComplete: false } lastChange
            && lastChange.Methods.Contains(UpdateMethod.Resources);
        if (
            !wasInterrupted
            && !SetupDifference.FindBetween(ReadResources(currentTemplate), ReadResources(desiredTemplate)).Any()
        )
        {
            return change;
        }

        JsonElement desiredPod = dryRunPod ?? desiredTemplate;
        SetupDifference[] differences = [.. SetupDifference.FindBetween(ReadOwnResources(), ReadResources(desiredPod))];
        change = change.With(differences, null);

        // After a resize that the kubelet has refused, the container has other resources than its specification.
        JsonElement status = pod.Items("status", "containerStatuses")
            .FirstOrDefault(container => container.Text("name") == observedPod.Container);
        JsonElement runningContainer =
            wasInterrupted && status.Find("resources") is not null ? status : FindConsulContainer(pod);
        string[] fields = ["requests", "limits"];
        bool canRestore = fields.All(field =>
            FindConsulContainer(desiredPod)
                .Map("resources", field)
                .Keys.All(runningContainer.Map("resources", field).ContainsKey)
        );
        JsonObject runningResources = runningContainer.Copy("resources");
        if (runningResources["resources"] is { } amounts && observedPod.CpuLoan?.RemoveFrom(amounts) is { } ownAmounts)
        {
            runningResources["resources"] = ownAmounts;
        }

        change = change with
        {
            Resources = FindConsulContainer(desiredPod).Copy("resources"),
            RunningResources = canRestore ? runningResources : null,
            Update = change.Update with
            {
                LimitsMemory = LowersMemoryLimit(runningContainer, FindConsulContainer(desiredPod)),
            },
        };
        bool restartsOnResize = FindConsulContainer(pod)
            .Items("resizePolicy")
            .Any(static policy => policy.Text("restartPolicy") == "RestartContainer");
        return restartsOnResize
            ? change.With(UpdateMethod.NewPod, "its resizePolicy would restart the container")
            : change;
    }

    private static bool LowersMemoryLimit(JsonElement runningContainer, JsonElement desiredContainer)
    {
        if (FindMemoryLimit(desiredContainer) is not { } desiredLimit)
        {
            return false;
        }

        decimal? currentLimit = FindMemoryLimit(runningContainer);
        return currentLimit is null || desiredLimit < currentLimit.Value;
    }

    private static decimal? FindMemoryLimit(JsonElement container) =>
        Quantity.Parse(container.TextOrNull("resources", "limits", "memory"));

    private ServerSetup ReadOwnResources() => Flatten(JsonSerializer.Deserialize<JsonElement>(observedPod.Resources));

    private ServerSetup ReadResources(JsonElement owner) =>
        Flatten(FindConsulContainer(owner).Find("resources") ?? default);

    private static ServerSetup Flatten(JsonElement resources)
    {
        var values = new Dictionary<SetupKey, string>();
        foreach ((string field, string text) in resources.Map())
        {
            Dictionary<string, string> amounts = field is "requests" or "limits"
                ? resources.Map(field)
                : new() { [string.Empty] = text };
            foreach ((string name, string amount) in amounts)
            {
                values[new SetupKey(SetupKey.Resources, $"{field}.{name}".TrimEnd('.'))] = amount;
            }
        }

        return new ServerSetup(values);
    }

    private static IEnumerable<string> ListManagedAnnotations(JsonElement template) =>
        template
            .Annotations()
            .Keys.Where(static name => UpdateMethods.IsInternalAnnotation(SetupKey.Checksum with { Name = name }));

    private PodChange CompareAnnotations(PodChange change)
    {
        foreach (string name in ListManagedAnnotations(currentTemplate).Union(ListManagedAnnotations(desiredTemplate)))
        {
            string? before = pod.Annotations().GetValueOrDefault(name);
            string? after = desiredTemplate.Annotations().GetValueOrDefault(name);
            if (before != after)
            {
                change = change
                    .WithAnnotation(name, after)
                    .With([new(SetupKey.Checksum with { Name = name }, before, after)], null);
            }
        }

        return change;
    }

    // Only names count. Values can depend on the name of the Pod, or on the account that sent the dry run.
    private PodChange CompareWithDryRun(PodChange change)
    {
        if (dryRunPod is not { } newPod)
        {
            return change;
        }

        string[] currentParts = DescribeParts(pod);
        string[] desiredParts = DescribeParts(newPod);
        if (desiredParts.Except(currentParts).FirstOrDefault() is { } addedPart)
        {
            return change.With(UpdateMethod.NewPod, $"a new Pod would get the {addedPart}");
        }

        return currentParts.Except(desiredParts).FirstOrDefault() is { } removedPart
            ? change.With(UpdateMethod.NewPod, $"a new Pod would not have the {removedPart}")
            : change;
    }

    private string[] DescribeParts(JsonElement owner) =>
        [
            .. owner
                .Items("spec", "containers")
                .Concat(owner.Items("spec", "initContainers"))
                .Select(static container => $"container {container.Text("name")}"),
            .. FindConsulContainer(owner).Items("env").Select(static variable => $"variable {variable.Text("name")}"),
            .. FindConsulContainer(owner)
                .Items("volumeMounts")
                .Select(static mount => $"volume at {mount.Text("mountPath")}"),
        ];
}
