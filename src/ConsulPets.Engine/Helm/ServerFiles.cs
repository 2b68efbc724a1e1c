using System.Text.Json;
using System.Text.Json.Nodes;
using ConsulPets.Engine.Manifests;

namespace ConsulPets.Engine.Helm;

/// <summary>
/// The ConfigMaps and Secrets of the servers that Helm will write. Pods try them before that, as temporary copies.
/// </summary>
internal sealed class ServerFiles
{
    private readonly ObservedWorkload servers;
    private readonly PlannedObject[] files;
    private readonly PlannedObject[] changedFiles;

    /// <param name="workload">The StatefulSet or DaemonSet as Helm will write it.</param>
    public ServerFiles(ObservedWorkload servers, JsonElement workload, IEnumerable<PlannedObject> objects)
    {
        this.servers = servers;
        var references = new TemplateReferences(workload);
        files =
        [
            .. objects.Where(item => item.Result is not null && item.Namespace == servers.Namespace && IsUsed(item)),
        ];
        changedFiles = [.. files.Where(static file => file.ChangesData)];

        bool IsUsed(PlannedObject item) =>
            item.Kind switch
            {
                "ConfigMap" => references.ConfigMaps.Contains(item.Name),
                "Secret" => references.Secrets.Contains(item.Name),
                _ => false,
            };
    }

    public bool AreChanged => changedFiles.Length > 0;

    /// <summary>The settings of Consul in the ConfigMaps.</summary>
    public ServerSetup Settings =>
        TemplateSetup.Flatten(
            files
                .Where(static file => file.Kind == "ConfigMap")
                .SelectMany(static file => file.Result!.Value.Map("data").Values)
                .Select(ServerConfigText.ParseOrNull)
                .OfType<JsonObject>()
        );

    /// <summary>Returns a connection that reads the files as Helm will write them.</summary>
    public ClusterConnection Preview(ClusterConnection cluster) =>
        cluster with
        {
            Api = new KubernetesApi(cluster.Api.Connection)
            {
                OnRequest = cluster.Api.OnRequest,
                PlannedObjects = changedFiles.ToDictionary(
                    static file => file.Resource.Path(file.Namespace, file.Name),
                    static file => file.Result!.Value
                ),
            },
        };

    /// <summary>
    /// Returns a template that mounts the copies. It also starts without a Secret that only a hook will create.
    /// </summary>
    public JsonElement MountCopies(JsonElement template)
    {
        JsonObject copy = JsonObject.Create(template)!.DeepClone().AsObject();
        foreach (
            JsonObject source in copy.ObjectsAt("spec.volumes[]")
                .Concat(copy.ObjectsAt("spec.volumes[].projected.sources[]"))
        )
        {
            Redirect(source["configMap"], "ConfigMap", "name");
            Redirect(source["secret"], "Secret", source["secret"]?["name"] is null ? "secretName" : "name");
        }

        return JsonSerializer.SerializeToElement(copy);

        void Redirect(JsonNode? reference, string kind, string nameField)
        {
            if (reference is null)
            {
                return;
            }

            int index = Array.FindIndex(changedFiles, file =>
                file.Kind == kind && file.Name == $"{reference[nameField]}"
            );
            if (index >= 0)
            {
                reference[nameField] = GetCopyName(index);
            }
            else
            {
                reference["optional"] = true;
            }
        }
    }

    /// <summary>Does some work while the copies exist. The caller holds the Lease.</summary>
    public async Task<T> WithCopiesAsync<T>(
        ClusterConnection cluster,
        Func<Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await Task.WhenAll(changedFiles.Select(CreateCopyAsync));
            return await work();
        }
        finally
        {
            await Task.WhenAll(changedFiles.Select(DeleteCopyAsync));
        }

        Task CreateCopyAsync(PlannedObject file, int index)
        {
            JsonObject copy = file.Result!.Value.Copy("apiVersion", "kind", "data", "binaryData");
            copy["metadata"] = new JsonObject
            {
                ["name"] = GetCopyName(index),
                ["namespace"] = servers.Namespace,
                ["labels"] = new JsonObject { [PetSetLabels.ManagedBy] = PetSetLabels.Manager },
                ["ownerReferences"] = new JsonArray(HelperPod.CreateOwnerReference(servers)),
            };
            return cluster.Api.ApplyAsync(file.Resource, copy, force: true, dryRun: false, cancellationToken);
        }

        // A canceled command deletes the copies too.
        Task DeleteCopyAsync(PlannedObject file, int index) =>
            cluster.RunOptionalAsync(
                token => cluster.Api.DeleteAsync(file.Resource, servers.Namespace, GetCopyName(index), null, token),
                CancellationToken.None
            );
    }

    private string GetCopyName(int index) => FormattableString.Invariant($"{servers.Name}-trial-{index}");
}
