using System.Text.Json.Nodes;

namespace ConsulPets.Cluster.Tests;

/// <summary>
/// A webhook that replaces one image whenever an object is created or updated, as a registry mirror does.
/// </summary>
internal sealed class RegistryMirror : IDisposable
{
    private readonly string image;
    private readonly AdmissionWebhook webhook;

    /// <param name="resources">For example <c>pods</c>, or <c>pods, statefulsets</c>.</param>
    /// <param name="image">By default, the Consul image of the cluster.</param>
    /// <param name="mirroredImage">By default, the other name of that image.</param>
    public RegistryMirror(TestNamespace ns, string resources, string? image = null, string? mirroredImage = null)
    {
        this.image = image ?? ns.Cluster.ConsulImage;
        MirroredImage = mirroredImage ?? ns.Cluster.OtherConsulImage;
        webhook = new AdmissionWebhook(ns, resources, "CREATE, UPDATE", ReplaceImages);
    }

    public string MirroredImage { get; set; }

    /// <summary>Selects the requests that the mirror changes.</summary>
    public Func<JsonNode, bool> AppliesTo { get; set; } = static _ => true;

    public void Dispose() => webhook.Dispose();

    private IEnumerable<PatchOperation> ReplaceImages(JsonNode request)
    {
        if (!AppliesTo(request))
        {
            yield break;
        }

        JsonNode spec = request["object"]!["spec"]!;
        string path = "/spec";
        if (spec["template"] is { } template)
        {
            spec = template["spec"]!;
            path = "/spec/template/spec";
        }

        foreach (string list in (string[])["containers", "initContainers"])
        {
            JsonArray containers = spec[list]?.AsArray() ?? [];
            for (int index = 0; index < containers.Count; index++)
            {
                if ((string?)containers[index]!["image"] == image)
                {
                    yield return new PatchOperation("replace", $"{path}/{list}/{index}/image", MirroredImage);
                }
            }
        }
    }
}
