using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>Finds what admission has added to a write, by comparing its result with what was intended.</summary>
internal static class Mutations
{
    private const string DeadlineField = "activeDeadlineSeconds";

    /// <summary>Returns the additions to a patch that stop a container. Null if there are none.</summary>
    /// <remarks>Of the fields that a patch can change, only an image and the deadline have that effect.</remarks>
    public static PodMutation? FindInPod(JsonElement before, JsonObject patch, JsonElement result)
    {
        Dictionary<string, string> intendedImages = GetImages(before);
        foreach ((string container, string image) in GetImages(JsonSerializer.SerializeToElement(patch)))
        {
            intendedImages[container] = image;
        }

        // An init container that has ended does not run again. One with a restart policy is a sidecar.
        foreach (JsonElement container in before.Items("spec", "initContainers"))
        {
            if (container.Find("restartPolicy") is null)
            {
                intendedImages.Remove(container.Text("name"));
            }
        }

        List<string> changes = DescribeImageChanges(intendedImages, GetImages(result));
        if (before.Number("spec", DeadlineField) != result.Number("spec", DeadlineField))
        {
            changes.Add($"spec.{DeadlineField}");
        }

        return changes.Count == 0 ? null : new PodMutation(before.Name(), Phrases.List(changes));
    }

    /// <summary>Compares the Pod templates of two workloads. Returns null if they are the same.</summary>
    public static TemplateMutation? FindInTemplate(JsonElement intendedWorkload, JsonElement result)
    {
        JsonElement before = intendedWorkload.Template();
        JsonElement after = result.Template();
        string hash = OperationAnnotation.ComputeHash(after);
        if (hash == OperationAnnotation.ComputeHash(before))
        {
            return null;
        }

        // Only images are shown with their values, because other fields can contain secrets.
        List<string> changes = DescribeImageChanges(GetImages(before), GetImages(after));
        JsonObject otherChanges = MergePatch.Between(WithoutImages(before), WithoutImages(after));
        changes.AddRange(ListPaths(otherChanges));
        return new TemplateMutation(intendedWorkload.Name(), Phrases.List(changes), hash, RollsOutChanges(result));
    }

    /// <summary>Returns the containers and the init containers of a Pod or a template.</summary>
    public static IEnumerable<JsonElement> ListContainers(JsonElement pod) =>
        pod.Items("spec", "containers").Concat(pod.Items("spec", "initContainers"));

    /// <summary>Returns the images of a Pod or a template, by container.</summary>
    public static Dictionary<string, string> GetImages(JsonElement pod) =>
        ListContainers(pod)
            .ToDictionary(static container => container.Text("name"), static container => container.Text("image"));

    private static bool RollsOutChanges(JsonElement workload)
    {
        if (PlacementReader.ParseUpdateStrategy(workload).IsOnDelete)
        {
            return false;
        }

        bool isDaemonSet = workload.Find("spec", "replicas") is null;
        int partition = workload.Count("spec", "updateStrategy", "rollingUpdate", "partition");
        return isDaemonSet || partition < workload.Count("spec", "replicas");
    }

    private static List<string> DescribeImageChanges(
        Dictionary<string, string> before,
        Dictionary<string, string> after
    )
    {
        IEnumerable<string> changes =
            from container in before.Keys.Intersect(after.Keys)
            where before[container] != after[container]
            select $"image {before[container]} -> {after[container]}";
        return [.. changes.Distinct()];
    }

    private static JsonObject WithoutImages(JsonElement template)
    {
        JsonObject copy = JsonObject.Create(template)!;
        foreach (
            JsonObject container in copy.ObjectsAt("spec.containers[]").Concat(copy.ObjectsAt("spec.initContainers[]"))
        )
        {
            container.Remove("image");
        }

        return copy;
    }

    private static List<string> ListPaths(JsonObject patch)
    {
        var paths = new List<string>();
        foreach ((string name, JsonNode? value) in patch)
        {
            if (value is JsonObject { Count: > 0 } fields)
            {
                paths.AddRange(ListPaths(fields).Select(path => $"{name}.{path}"));
            }
            else
            {
                paths.Add(name);
            }
        }

        return paths;
    }
}
