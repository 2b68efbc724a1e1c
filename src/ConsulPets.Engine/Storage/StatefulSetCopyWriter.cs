using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Storage;

/// <summary>Saves and deletes a <see cref="StatefulSetCopy"/>, and creates the StatefulSet from it.</summary>
internal sealed class StatefulSetCopyWriter(ClusterConnection cluster, string namespaceName, string setName)
{
    private readonly KubernetesApi api = cluster.Api;

    public StatefulSetCopy Copy { get; } = new(cluster, namespaceName, setName);

    public Task SaveAsync(JsonObject statefulSet, CancellationToken cancellationToken) =>
        api.ApplyAsync(
            KubernetesResource.Secrets,
            new JsonObject
            {
                ["apiVersion"] = KubernetesResource.Secrets.ApiVersion,
                ["kind"] = KubernetesResource.Secrets.Kind,
                ["metadata"] = new JsonObject
                {
                    ["name"] = Copy.Name,
                    ["namespace"] = namespaceName,
                    ["labels"] = new JsonObject { [PetSetLabels.ManagedBy] = PetSetLabels.Manager },
                },
                ["data"] = SecretData.Encode([
                    KeyValuePair.Create(StatefulSetCopy.Entry, (string?)statefulSet.ToJsonString()),
                ]),
            },
            force: true,
            dryRun: false,
            cancellationToken
        );

    /// <summary>Creates the StatefulSet, unless it exists.</summary>
    public async Task CreateStatefulSetAsync(CancellationToken cancellationToken)
    {
        JsonObject manifest = await Copy.FindAsync(cancellationToken)
            ?? throw PetSetObserver.CreateNotFoundError(namespaceName, setName);
        var writer = new WorkloadWriter(cluster, PetSetKind.StatefulSet, namespaceName, setName);
        await writer.CreateWithoutRolloutAsync(manifest, cancellationToken);
        await MoveIdentityAsync(cancellationToken);
    }

    /// <summary>Makes the record of the data valid for the new StatefulSet, which has another UID.</summary>
    public async Task MoveIdentityAsync(CancellationToken cancellationToken)
    {
        JsonObject? savedSet = await Copy.FindAsync(cancellationToken);
        if ((string?)savedSet?["metadata"]!["annotations"]?[DataIdentity.AnnotationName] is not { } savedRecord)
        {
            return;
        }

        ObservedWorkload workload = await cluster.Observer.GetWorkloadAsync(namespaceName, setName, cancellationToken);
        if (workload.RecordedIdentity is null)
        {
            string record = DataIdentity.Move(savedRecord, workload.Uid);
            await cluster.AnnotateAsync(workload, new() { [DataIdentity.AnnotationName] = record }, cancellationToken);
        }
    }

    public Task DeleteAsync(CancellationToken cancellationToken) =>
        api.DeleteAsync(KubernetesResource.Secrets, namespaceName, Copy.Name, null, cancellationToken);
}
