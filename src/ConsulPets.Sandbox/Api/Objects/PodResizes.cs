using System.Globalization;
using System.Text.Json.Nodes;
using ConsulPets.Sandbox.Admission;
using ConsulPets.Sandbox.Api.Wire;
using ConsulPets.Sandbox.Patching;
using ConsulPets.Sandbox.Store;

namespace ConsulPets.Sandbox.Api.Objects;

/// <summary>
/// Refuses a resize that exceeds the Pod's node, like the admission of Kubernetes 1.36. The sandbox cannot resize Pods,
/// so it answers all other resizes like a cluster without that subresource.
/// </summary>
internal sealed class PodResizes(ObjectRegistry registry)
{
    public async Task PatchAsync(ApiCall call)
    {
        JsonObject patch = await call.Http.Request.ReadObjectAsync()
            ?? throw ApiException.BadRequest("the body must be a patch");
        StoredObject pod = registry.Find(call.Kind, call.Request.Namespace, call.Request.Name)
            ?? throw ApiException.NotFound(call.Kind, call.Request.Name);
        StoredObject node = registry.Find(ResourceKinds.Nodes, "", pod.Json.GetString("spec", "nodeName") ?? "")
            ?? throw ApiException.UnknownResource();
        JsonObject resizedPod = ObjectPatch.Apply(pod.Copy(), patch, isStrategic: true);
        foreach (string resource in (string[])["cpu", "memory"])
        {
            double requested = resizedPod
                .GetObjects("spec", "containers")
                .Sum(container => Quantities.Parse(container.GetString("resources", "requests", resource)));
            double allocatable = Quantities.Parse(node.Json.GetString("status", "allocatable", resource));
            if (requested > allocatable)
            {
                string reason = string.Create(
                    CultureInfo.InvariantCulture,
                    $"node didn't have enough allocatable resources: {resource}, "
                        + $"requested: {requested}, allocatable: {allocatable}"
                );
                ApiException refusal = ApiException.Forbidden(call.Kind, pod.Name, reason);
                refusal.Details!["causes"] = new JsonArray(new JsonObject { ["reason"] = "NodeCapacity" });
                throw refusal;
            }
        }

        throw ApiException.UnknownResource();
    }
}
