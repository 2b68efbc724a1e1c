using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>
/// A copy of a StatefulSet that is replaced. If the command is interrupted before it creates the new StatefulSet, the
/// next run creates it from here. It is a Secret, because a Pod template can contain secrets.
/// </summary>
internal sealed class StatefulSetCopy(ClusterConnection cluster, string namespaceName, string set)
{
    private const string Entry = "statefulset.json";

    private readonly KubernetesApi api = cluster.Api;

    private string Name => NameOf(set);

    public static string NameOf(string set) => $"{set}-statefulset";

    public async Task<JsonObject?> FindAsync(CancellationToken cancellationToken)
    {
        JsonElement? secret = await api.FindAsync(KubernetesResource.Secrets, namespaceName, Name, cancellationToken);
        return secret is { } found && SecretData.Entry(found, Entry) is { } text
            ? JsonNode.Parse(text)!.AsObject()
            : null;
    }

    public Task SaveAsync(JsonObject statefulSet, CancellationToken cancellationToken) =>
        api.ApplyAsync(
            KubernetesResource.Secrets,
            new JsonObject
            {
                ["apiVersion"] = KubernetesResource.Secrets.ApiVersion,
                ["kind"] = KubernetesResource.Secrets.Kind,
                ["metadata"] = new JsonObject
                {
                    ["name"] = Name,
                    ["namespace"] = namespaceName,
                    ["labels"] = new JsonObject { [PetSetLabels.ManagedBy] = PetSetLabels.Manager },
                },
                ["data"] = SecretData.Encode([KeyValuePair.Create(Entry, (string?)statefulSet.ToJsonString())]),
            },
            force: true,
            dryRun: false,
            cancellationToken
        );

    /// <summary>Creates the StatefulSet, unless it exists.</summary>
    public async Task CreateStatefulSetAsync(CancellationToken cancellationToken)
    {
        JsonObject manifest = await FindAsync(cancellationToken) ?? throw PetSetObserver.NotFound(namespaceName, set);
        var writer = new WorkloadWriter(cluster, PetSetKind.StatefulSet, namespaceName, set);
        await writer.CreateWithoutRolloutAsync(manifest, cancellationToken);
    }

    /// <summary>Returns the error for a set that does not exist. An interrupted command can have deleted it.</summary>
    /// <param name="notFound">The error to return if no interrupted command has deleted it.</param>
    public async Task<ConsulPetsException> MissingAsync(
        ConsulPetsException notFound,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await FindAsync(cancellationToken) is { } copy
                ? new ConsulPetsException(
                    ErrorId.PetSetNotFound,
                    $"An interrupted command has deleted the StatefulSet '{set}'. "
                        + "Its servers still run, but Kubernetes does not replace them.",
                    Advice.Run(
                        "To create the StatefulSet again",
                        $"Update-ConsulPetSet {set} -StorageSize "
                            + $"{copy.ObjectsAt("spec.volumeClaimTemplates[].spec.resources.requests")[0]["storage"]}"
                    ),
                    $"{namespaceName}/{set}"
                )
                : notFound;
        }
        catch (ConsulPetsException exception) when (exception.ErrorId == ErrorId.KubernetesForbidden)
        {
            return notFound;
        }
    }

    public Task DeleteAsync(CancellationToken cancellationToken) =>
        api.DeleteAsync(KubernetesResource.Secrets, namespaceName, Name, null, cancellationToken);
}
