using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Compares a running Pod with the one that Kubernetes would create. <see cref="MountedFiles"/> compares what its
/// ConfigMaps contain.
/// </summary>
/// <param name="own">The template of the Pod's revision.</param>
/// <param name="next">The template that the Pod gets.</param>
/// <param name="admitted">The result of a dry run with that template. Null if there is none.</param>
internal sealed class PodComparison(JsonElement pod, JsonElement own, JsonElement next, JsonElement? admitted)
{
    private readonly ObservedPod observed = WorkloadReader.Pod(pod);

    /// <summary>
    /// The names of the ConfigMaps of both templates, if the Pod can get the settings of the next one.
    /// </summary>
    public (string Old, string New)? SwitchedConfigMap { get; init; }

    /// <summary>Returns why Consul cannot restart inside a Pod. Null if it can.</summary>
    public static string? RestartObstacle(JsonElement json)
    {
        ObservedPod pod = WorkloadReader.Pod(json);
        JsonElement spec = json.GetProperty("spec");
        if (spec.Is("hostPID") || spec.Is("shareProcessNamespace"))
        {
            return "its Pod sets 'hostPID' or 'shareProcessNamespace'";
        }

        return pod.DataClaim is not null || DataFolder.Mount(ConsulContainer.Find(spec), pod.DataFolder) is not null
            ? null
            : "its data is not on a volume";
    }

    /// <summary>
    /// Returns whether the templates differ in their resources, and the Pod already has those of the next one.
    /// </summary>
    public bool HasNewResources()
    {
        SetupKey[] changed =
        [
            .. SetupDifference.Between(Amounts(own), Amounts(next)).Select(static difference => difference.Key),
        ];
        return changed.Length > 0
            && !SetupDifference
                .Between(Amounts(pod), Amounts(next))
                .Any(difference => changed.Contains(difference.Key));
    }

    public PodChange Compare() => Admission(Annotations(Resources(Images(OtherFields()))));

    private static JsonElement Container(JsonElement? owner, string list, string name) =>
        (owner ?? default).Items("spec", list).FirstOrDefault(container => container.Text("name") == name);

    private JsonElement Server(JsonElement? owner) => Container(owner, "containers", observed.Container);

    private PodChange OtherFields()
    {
        bool hasLabel = next.Labels().ContainsKey(ServiceLabel.Name);
        var change = new PodChange(new ServerUpdate([]))
        {
            HasServiceLabel = hasLabel == (observed.IsLabeledInside is not null) ? null : hasLabel,
        };
        (JsonObject before, JsonObject after) = (FixedPart(own), FixedPart(next));
        if (JsonNode.DeepEquals(before, after))
        {
            return change;
        }

        if (SettingsOverlay.IsIn(next.GetProperty("spec")) && !SettingsOverlay.IsIn(own.GetProperty("spec")))
        {
            return change.With(
                ChangeWay.NewPod,
                "only Pods of ConsulPets 0.5 or later can get new settings while they run"
            );
        }

        // The names of single values do not show everything, for example not the order of a list.
        return change
            .With(SetupDifference.Between(TemplateSetup.Of(before, null), TemplateSetup.Of(after, null)), null)
            .With(ChangeWay.NewPod, "the Pod template changes");
    }

    // Returns a template without what a running Pod can change.
    private JsonObject FixedPart(JsonElement source)
    {
        JsonObject template = PodTemplateEditor.Apply(JsonObject.Create(source)!, new(), SwitchedConfigMap);

        PodTemplate.SetServiceLabel(template, isPresent: false);

        // A revision is stored as a patch. Kubernetes before 1.34 adds an empty time to it.
        template.Remove("$patch");
        JsonObject metadata = (template["metadata"] ??= new JsonObject()).AsObject();
        metadata.Remove("creationTimestamp");
        JsonObject annotations = (metadata["annotations"] ??= new JsonObject()).AsObject();
        Array.ForEach([.. OwnAnnotations(source)], name => annotations.Remove(name));
        foreach (
            JsonObject server in template
                .ObjectsAt("spec.containers[]")
                .Where(container => (string?)container["name"] == observed.Container)
        )
        {
            server.Remove("image");
            server.Remove("resources");
        }

        foreach (
            JsonObject initial in template
                .ObjectsAt("spec.initContainers[]")
                .Where(static container => container["restartPolicy"] is null)
        )
        {
            initial.Remove("image");
        }

        return template;
    }

    private PodChange Images(PodChange change)
    {
        string? image = NewImage("containers", observed.Container, SetupKey.Image);
        var initial = new Dictionary<string, string>();
        foreach (
            string name in next.Items("spec", "initContainers")
                .Where(static one => one.Find("restartPolicy") is null)
                .Select(static one => one.Text("name"))
        )
        {
            if (NewImage("initContainers", name, new SetupKey(SetupKey.InitImage, name)) is { } changed)
            {
                initial[name] = changed;
            }
        }

        return change with
        {
            Image = image,
            InitImages = initial,
        };

        // A webhook can change the registry of a new Pod. The dry run of each patch shows what it does to a running
        // one.
        string? NewImage(string list, string name, SetupKey key)
        {
            string? Of(JsonElement? owner) => Container(owner, list, name).TextOrNull("image");
            string? wanted = Of(admitted) ?? Of(next);
            if (Of(pod) == wanted || Of(pod) == Of(next))
            {
                return null;
            }

            bool isExplained = Of(own) != Of(next) && (admitted is not null || Of(own) == Of(pod));
            change = isExplained
                ? change.With([new(key, Of(pod), wanted)], null)
                : change.With(ChangeWay.NewPod, "its image differs from its template");
            return wanted;
        }
    }

    // Admission adds defaults, and an autoscaler can have changed the Pod. So the templates decide whether resources
    // change.
    private PodChange Resources(PodChange change)
    {
        bool wasInterrupted =
            observed.Changed is { IsComplete: false } interrupted && interrupted.Ways.Contains(ChangeWay.Resources);
        if (!wasInterrupted && !SetupDifference.Between(Amounts(own), Amounts(next)).Any())
        {
            return change;
        }

        JsonElement wanted = admitted ?? next;
        SetupDifference[] differences = [.. SetupDifference.Between(Amounts(pod), Amounts(wanted))];
        change = change.With(differences, null);

        // After a resize that the kubelet has refused, the container has other resources than its specification.
        JsonElement status = pod.Items("status", "containerStatuses")
            .FirstOrDefault(one => one.Text("name") == observed.Container);
        JsonElement running = wasInterrupted && status.Find("resources") is not null ? status : Server(pod);
        (decimal? before, decimal? after) = (MemoryLimit(running), MemoryLimit(Server(wanted)));
        bool canReturn = ((string[])["requests", "limits"]).All(part =>
            Server(wanted).Map("resources", part).Keys.All(running.Map("resources", part).ContainsKey)
        );
        change = change with
        {
            Resources = Server(wanted).Copy("resources"),
            RunningResources = canReturn ? running.Copy("resources") : null,
            Update = change.Update with { LimitsMemory = after is not null && !(after >= before) },
        };
        return Server(pod)
            .Items("resizePolicy")
            .Any(static policy => policy.Text("restartPolicy") == "RestartContainer")
            ? change.With(ChangeWay.NewPod, "its resizePolicy would restart the container")
            : change;
    }

    private static decimal? MemoryLimit(JsonElement container) =>
        Quantity.Parse(container.TextOrNull("resources", "limits", "memory"));

    private ServerSetup Amounts(JsonElement owner)
    {
        JsonElement resources = Server(owner).Find("resources") ?? default;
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

    private static IEnumerable<string> OwnAnnotations(JsonElement template) =>
        template.Annotations().Keys.Where(static name => CheapestWay.IsOwn(SetupKey.Checksum with { Name = name }));

    private PodChange Annotations(PodChange change)
    {
        foreach (string name in OwnAnnotations(own).Union(OwnAnnotations(next)))
        {
            (string? before, string? after) = (
                pod.Annotations().GetValueOrDefault(name),
                next.Annotations().GetValueOrDefault(name)
            );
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
    private PodChange Admission(PodChange change)
    {
        if (admitted is not { } created)
        {
            return change;
        }

        (string[] present, string[] wanted) = (Parts(pod), Parts(created));
        if (wanted.Except(present).FirstOrDefault() is { } added)
        {
            return change.With(ChangeWay.NewPod, $"a new Pod would get the {added}");
        }

        return present.Except(wanted).FirstOrDefault() is { } removed
            ? change.With(ChangeWay.NewPod, $"a new Pod would not have the {removed}")
            : change;
    }

    private string[] Parts(JsonElement owner) =>
        [
            .. owner
                .Items("spec", "containers")
                .Concat(owner.Items("spec", "initContainers"))
                .Select(static one => $"container {one.Text("name")}"),
            .. Server(owner).Items("env").Select(static one => $"variable {one.Text("name")}"),
            .. Server(owner).Items("volumeMounts").Select(static one => $"volume at {one.Text("mountPath")}"),
        ];
}
