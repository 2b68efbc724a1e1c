using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Operations;

namespace ConsulPets.Engine.Operations;

/// <summary>
/// Checks whether the Secrets and ConfigMaps of a Pod template exist. Kubernetes accepts a Pod without them, but the
/// kubelet does not start it.
/// </summary>
/// <param name="createdObjects">The names of the objects that are created together with the template.</param>
internal sealed class ReferenceChecker(ClusterConnection cluster, IReadOnlyList<string> createdObjects)
{
    public async Task<PlanRefusal?> FindRefusalAsync(
        ObservedWorkload workload,
        JsonElement template,
        CancellationToken cancellationToken
    )
    {
        JsonObject owner = new() { ["spec"] = new JsonObject { ["template"] = JsonObject.Create(template) } };
        var templateReferences = new TemplateReferences(JsonSerializer.SerializeToElement(owner));
        IEnumerable<IGrouping<(KubernetesResource, string), RequiredEntry>> references = templateReferences
            .RequiredEntries.Where(reference => !createdObjects.Contains(reference.Name))
            .GroupBy(static reference => (reference.Resource, reference.Name));
        Task<PlanRefusal?>[] checks =
        [
            .. references.Select(reference => CheckObjectAsync(workload, reference, cancellationToken)),
        ];
        Task allChecks = Task.WhenAll(checks);
        await allChecks.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A failed read must not hide an earlier refusal.
        foreach (Task<PlanRefusal?> check in checks)
        {
            if (await check is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    private async Task<PlanRefusal?> CheckObjectAsync(
        ObservedWorkload workload,
        IGrouping<(KubernetesResource Resource, string Name), RequiredEntry> reference,
        CancellationToken cancellationToken
    )
    {
        (KubernetesResource resource, string name) = reference.Key;
        JsonElement? referencedObject;
        try
        {
            referencedObject = await cluster.Api.FindAsync(resource, workload.Namespace, name, cancellationToken);
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            cluster.OnVerbose?.Invoke(
                $"{workload.FullName}: cannot check the {resource.Kind} '{name}' of the Pods: {exception.Message}"
            );
            return null;
        }

        if (referencedObject is not { } json)
        {
            return PodRejection.CreateMissingObjectRefusal(workload, resource.Kind, name, null);
        }

        string[] entries = [.. json.Map("data").Keys, .. json.Map("binaryData").Keys];
        string? missingEntry = reference
            .Select(static entry => entry.Entry)
            .OfType<string>()
            .FirstOrDefault(entry => !entries.Contains(entry));
        return missingEntry is null
            ? null
            : PodRejection.CreateMissingObjectRefusal(workload, resource.Kind, name, missingEntry);
    }
}
