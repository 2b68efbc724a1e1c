using System.Text.Json;
using ConsulPets.Creation;
using ConsulPets.Engine.Manifests;
using ConsulPets.Engine.Mesh;
using ConsulPets.Mesh;

namespace ConsulPets.Engine.Creation;

/// <summary>Finds what stays when a set is removed. What cannot be read is left out.</summary>
/// <param name="targets">What the removal deletes.</param>
/// <param name="otherSets">The other sets of the namespace. What they use is not a leftover.</param>
internal sealed class RemovalLeftoverReader(
    ClusterConnection cluster,
    ObservedWorkload workload,
    IReadOnlyList<RemovalTarget> targets,
    TemplateReferences[] otherSets
)
{
    public async Task<RemovalLeftovers> ReadAsync(CancellationToken cancellationToken)
    {
        Task<string[]?> objects = cluster.ReadOptionalAsync(ReadObjectsAsync, cancellationToken);
        Task<string[]?> secrets = cluster.ReadOptionalAsync(ReadSecretsAsync, cancellationToken);
        Task<string[]?> resources = cluster.ReadOptionalAsync(ReadCustomResourcesAsync, cancellationToken);
        await Task.WhenAll(objects, secrets, resources);
        return new RemovalLeftovers(workload)
        {
            Objects = await objects ?? [],
            Secrets = await secrets ?? [],
            CustomResources = await resources ?? [],
        };
    }

    private async Task<string[]> ReadObjectsAsync(CancellationToken cancellationToken)
    {
        PetSetObjects set = await new PetSetObjectReader(cluster).ReadAsync(
            workload,
            withSecrets: false,
            cancellationToken
        );
        return
        [
            .. from item in set.Objects
            where !IsDeleted(item.Resource, item.Name) && !PetSetLabels.IsManagedByModule(item.Json)
            where !otherSets.Any(otherSet => otherSet.Includes(item.Json, item.Resource.Kind))
            select $"{item.Resource.Kind} {item.Name}",
        ];
    }

    private async Task<string[]> ReadSecretsAsync(CancellationToken cancellationToken)
    {
        CredentialReferences credentials = workload.Credentials;
        CredentialReference?[] references = [credentials.Token, credentials.GossipKey, credentials.CAKey];
        IEnumerable<string> names = references
            .OfType<CredentialReference>()
            .Select(static reference => reference.Name)
            .Where(name => !IsDeleted(KubernetesResource.Secrets, name))
            .Except(otherSets.SelectMany(static otherSet => otherSet.Secrets));
        JsonElement?[] secrets = await Task.WhenAll(
            names.Select(name =>
                cluster.Api.FindAsync(KubernetesResource.Secrets, workload.Namespace, name, cancellationToken)
            )
        );
        return [.. secrets.OfType<JsonElement>().Select(KubernetesJson.Name)];
    }

    private async Task<string[]> ReadCustomResourcesAsync(CancellationToken cancellationToken)
    {
        if (!await new ChartRelease(cluster, workload).HasInjectorAsync(cancellationToken))
        {
            return [];
        }

        IReadOnlyList<MeshResource> resources = await MeshResourceReader.ListAsync(
            cluster.Api,
            ResourceKind.All,
            cancellationToken
        );
        return [.. resources.Select(static resource => $"{resource}")];
    }

    private bool IsDeleted(KubernetesResource resource, string name) =>
        targets.Any(target => target.Resource.Kind == resource.Kind && target.Name == name);
}
