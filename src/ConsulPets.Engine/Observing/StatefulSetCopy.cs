using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// A copy of a StatefulSet that is replaced. If the command is interrupted before it creates the new StatefulSet, the
/// next run creates it from here. It is a Secret, because a Pod template can contain secrets.
/// </summary>
internal sealed class StatefulSetCopy(ClusterConnection cluster, string namespaceName, string setName)
{
    public const string Entry = "statefulset.json";

    private readonly KubernetesApi api = cluster.Api;

    public string Name => GetName(setName);

    public static string GetName(string setName) => $"{setName}-statefulset";

    public async Task<JsonObject?> FindAsync(CancellationToken cancellationToken)
    {
        JsonElement? secret = await api.FindAsync(KubernetesResource.Secrets, namespaceName, Name, cancellationToken);
        string? text = secret is null ? null : SecretData.FindEntry(secret.Value, Entry);
        return text is null ? null : JsonNode.Parse(text)!.AsObject();
    }

    /// <summary>Returns the error for a set that does not exist. An interrupted command can have deleted it.</summary>
    /// <param name="defaultError">The error to return if no interrupted command has deleted it.</param>
    public async Task<ConsulPetsException> CreateNotFoundErrorAsync(
        ConsulPetsException defaultError,
        CancellationToken cancellationToken
    )
    {
        try
        {
            JsonObject? copy = await FindAsync(cancellationToken);
            if (copy is null)
            {
                return defaultError;
            }

            JsonNode? storageSize = copy.ObjectsAt("spec.volumeClaimTemplates[].spec.resources.requests")[0]["storage"];
            return new ConsulPetsException(
                ErrorId.PetSetNotFound,
                $"An interrupted command has deleted the StatefulSet '{setName}'. "
                    + "Its servers still run, but Kubernetes does not replace them.",
                Advice.Run(
                    "To create the StatefulSet again",
                    $"Update-ConsulPetSet {setName} -StorageSize {storageSize}"
                ),
                $"{namespaceName}/{setName}"
            );
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            return defaultError;
        }
    }
}
