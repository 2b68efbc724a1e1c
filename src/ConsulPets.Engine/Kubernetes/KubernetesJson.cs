using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>The common fields of Kubernetes objects. A missing field is empty.</summary>
internal static class KubernetesJson
{
    public static string Name(this JsonElement item) => item.Text("metadata", "name");

    public static string Name(this JsonObject item) => (string?)item["metadata"]?["name"] ?? string.Empty;

    public static string Namespace(this JsonElement item) => item.Text("metadata", "namespace");

    public static string Uid(this JsonElement item) => item.Text("metadata", "uid");

    public static string ResourceVersion(this JsonElement item) => item.Text("metadata", "resourceVersion");

    public static Dictionary<string, string> Labels(this JsonElement item) => item.Map("metadata", "labels");

    public static Dictionary<string, string> Annotations(this JsonElement item) => item.Map("metadata", "annotations");

    public static IEnumerable<JsonElement> Owners(this JsonElement item) => item.Items("metadata", "ownerReferences");

    public static DateTimeOffset? Created(this JsonElement item) => item.Time("metadata", "creationTimestamp");

    /// <summary>Returns the last time that the API server has recorded for a write.</summary>
    /// <param name="field">A field at the top, such as "spec". Null for a write of any field.</param>
    public static DateTimeOffset? LastWriteTime(this JsonElement item, string? field = null) =>
        item.Items("metadata", "managedFields")
            .Where(entry => field is null || entry.Find("fieldsV1", $"f:{field}") is not null)
            .Max(static entry => entry.Time("time"));

    public static bool IsDeleting(this JsonElement item) => item.Find("metadata", "deletionTimestamp") is not null;

    /// <summary>Returns a condition of the status. It is undefined if there is none.</summary>
    public static JsonElement Condition(this JsonElement item, string type) =>
        item.Items("status", "conditions").FirstOrDefault(condition => condition.Text("type") == type);

    /// <summary>
    /// Returns whether the control plane has marked a Pod as not ready. Unlike the kubelet, it gives no reason.
    /// </summary>
    public static bool IsOnLostNode(this JsonElement pod)
    {
        JsonElement ready = pod.Condition("Ready");
        return ready.Text("status") == "False"
            && ready.Text("reason").Length == 0
            && ContainerStatus.ReadAll(pod).All(static container => container.IsInit || container.IsReady);
    }

    /// <summary>Returns the Pod template of a workload.</summary>
    public static JsonElement Template(this JsonElement workload) => workload.Find("spec", "template") ?? default;

    /// <summary>Returns the specification in the Pod template of a workload.</summary>
    public static JsonElement PodSpec(this JsonElement workload) => workload.Template().Find("spec") ?? default;

    /// <summary>Returns the containers of a Pod or a template, with the init containers first.</summary>
    public static IEnumerable<JsonElement> AllContainers(this JsonElement pod) =>
        pod.Items("spec", "initContainers").Concat(pod.Items("spec", "containers"));

    /// <summary>Returns the container with a name. It is undefined if there is none.</summary>
    public static JsonElement Container(this JsonElement pod, string? name) =>
        pod.AllContainers().FirstOrDefault(container => container.Text("name") == name);

    /// <summary>Returns the command and the arguments of a container as one text.</summary>
    public static string CommandLine(this JsonElement container) =>
        string.Join(' ', container.Texts("command").Concat(container.Texts("args")));

    /// <summary>Returns the specification of a PersistentVolumeClaim for one Pod.</summary>
    public static JsonObject CreateClaimSpec(string size, string? storageClass)
    {
        var spec = new JsonObject
        {
            ["accessModes"] = new JsonArray("ReadWriteOnce"),
            ["resources"] = new JsonObject { ["requests"] = new JsonObject { ["storage"] = size } },
        };
        if (storageClass is not null)
        {
            spec["storageClassName"] = storageClass;
        }

        return spec;
    }
}
