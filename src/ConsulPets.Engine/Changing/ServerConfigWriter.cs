using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Changing;

/// <summary>Writes the <see cref="ServerConfigMaps"/>.</summary>
internal sealed class ServerConfigWriter(KubernetesApi api)
{
    private readonly ServerConfigMaps maps = new(api);

    /// <summary>
    /// Changes <c>bootstrap_expect</c> in all server ConfigMaps, for the next server that starts without data.
    /// </summary>
    /// <returns>
    /// False if another client changed a ConfigMap at the same time. The next run changes what is left.
    /// </returns>
    public async Task<bool> SetBootstrapExpectAsync(
        ObservedWorkload workload,
        int serverCount,
        CancellationToken cancellationToken
    )
    {
        bool isWritten = true;
        IEnumerable<JsonElement> configMaps = await maps.FindAsync(workload, cancellationToken);
        foreach (JsonElement map in configMaps.Where(ServerConfigMaps.CanChange))
        {
            var data = new JsonObject();
            foreach ((string file, string text) in map.Map("data"))
            {
                if (BootstrapSettings.Read(text) is { } currentCount && currentCount != serverCount)
                {
                    data[file] = BootstrapSettings.Change(text, serverCount);
                }
            }

            if (map.Is("immutable"))
            {
                await ReplaceImmutableMapAsync(workload.Namespace, map, data, cancellationToken);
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
        IReadOnlyList<JsonElement> configMaps = await maps.FindAsync(workload, cancellationToken);
        int? bootstrapExpect = ServerConfigMaps.GetBootstrapValues(configMaps).Cast<int?>().Max();
        if (bootstrapExpect is { } serverCount)
        {
            data[ServerConfigMaps.File] = BootstrapSettings.Change((string)data[ServerConfigMaps.File]!, serverCount);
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
    private async Task ReplaceImmutableMapAsync(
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
            ["labels"] = PetSetLabels.ToJson(map.Labels()),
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
