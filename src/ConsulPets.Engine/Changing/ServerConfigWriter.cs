using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>Writes the <see cref="ServerConfigMaps"/>.</summary>
internal sealed class ServerConfigWriter(KubernetesApi api)
{
    private readonly ServerConfigMaps maps = new(api);

    /// <summary>Changes <c>bootstrap_expect</c> in all of them, for the next server that starts without data.</summary>
    /// <returns>
    /// False if another client changed a ConfigMap at the same time. The next run changes what is left.
    /// </returns>
    public async Task<bool> SetBootstrapExpectAsync(
        ObservedWorkload workload,
        int servers,
        CancellationToken cancellationToken
    )
    {
        bool isWritten = true;
        foreach (
            JsonElement map in (await maps.FindAsync(workload, cancellationToken)).Where(ServerConfigMaps.CanChange)
        )
        {
            var data = new JsonObject(
                from file in map.Map("data")
                where BootstrapSettings.Read(file.Value) is { } current && current != servers
                select new KeyValuePair<string, JsonNode?>(file.Key, BootstrapSettings.Change(file.Value, servers))
            );
            if (map.Is("immutable"))
            {
                await ReplaceAsync(workload.Namespace, map, data, cancellationToken);
            }
            else if (data.Count > 0)
            {
                var patch = new JsonObject
                {
                    ["metadata"] = new JsonObject { ["resourceVersion"] = map.ResourceVersion() },
                    ["data"] = data,
                };
                isWritten &= await api.TryMergeAsync(
                    KubernetesResource.ConfigMaps,
                    workload.Namespace,
                    map.Name(),
                    patch,
                    cancellationToken
                );
            }
        }

        return isWritten;
    }

    /// <summary>Creates the ConfigMap of an update, before any Pod reads it.</summary>
    public async Task CreateAsync(ObservedWorkload workload, JsonObject map, CancellationToken cancellationToken)
    {
        // The set can have been resized since the update was prepared, or since an earlier update created this
        // ConfigMap.
        JsonObject data = map["data"]!.AsObject();
        if (
            ServerConfigMaps.Values(await maps.FindAsync(workload, cancellationToken)).Cast<int?>().Max() is { } servers
        )
        {
            data[ServerConfigMaps.File] = BootstrapSettings.Change((string)data[ServerConfigMaps.File]!, servers);
        }

        if (!await api.TryCreateAsync(KubernetesResource.ConfigMaps, map, cancellationToken))
        {
            var patch = new JsonObject { ["data"] = data.DeepClone() };
            await api.TryMergeAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                map.Name(),
                patch,
                cancellationToken
            );
        }
    }

    // A server reads the new ConfigMap only when its Pod is replaced. That is sufficient, because only a server without
    // data needs the value. If this is interrupted, the copy remains, and the next run continues with it.
    private async Task ReplaceAsync(
        string namespaceName,
        JsonElement map,
        JsonObject changes,
        CancellationToken cancellationToken
    )
    {
        string name = map.Name().Replace(ServerConfigMaps.CopySuffix, string.Empty, StringComparison.Ordinal);
        JsonObject copy = JsonObject.Create(map)!.DeepClone().AsObject();
        copy["metadata"] = new JsonObject
        {
            ["name"] = name + ServerConfigMaps.CopySuffix,
            ["namespace"] = namespaceName,
            ["labels"] = PetSetLabels.Json(map.Labels()),
        };
        await api.TryCreateAsync(KubernetesResource.ConfigMaps, copy, cancellationToken);
        await api.DeleteAsync(KubernetesResource.ConfigMaps, namespaceName, name, null, cancellationToken);
        JsonObject replacement = copy.DeepClone().AsObject();
        replacement.Remove("immutable");
        replacement["metadata"]!["name"] = name;
        foreach ((string file, JsonNode? text) in changes)
        {
            replacement["data"]![file] = text!.DeepClone();
        }

        await api.TryCreateAsync(KubernetesResource.ConfigMaps, replacement, cancellationToken);
        await api.DeleteAsync(
            KubernetesResource.ConfigMaps,
            namespaceName,
            name + ServerConfigMaps.CopySuffix,
            null,
            cancellationToken
        );
    }
}
