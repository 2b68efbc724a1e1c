using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Kubernetes;

/// <summary>JSON merge patches (RFC 7386).</summary>
internal static class MergePatch
{
    /// <summary>
    /// Returns the patch that changes one object into another. The result must not contain null, which a merge patch
    /// cannot set.
    /// </summary>
    public static JsonObject Between(JsonObject from, JsonObject to)
    {
        var patch = new JsonObject();
        foreach (string removedField in from.Select(static field => field.Key).Where(name => !to.ContainsKey(name)))
        {
            patch[removedField] = null;
        }

        foreach ((string name, JsonNode? value) in to)
        {
            if (from[name] is JsonObject oldObject && value is JsonObject newObject)
            {
                JsonObject nestedPatch = Between(oldObject, newObject);
                if (nestedPatch.Count > 0)
                {
                    patch[name] = nestedPatch;
                }
            }
            else if (!from.ContainsKey(name) || !JsonNode.DeepEquals(from[name], value))
            {
                patch[name] = value?.DeepClone();
            }
        }

        return patch;
    }
}
