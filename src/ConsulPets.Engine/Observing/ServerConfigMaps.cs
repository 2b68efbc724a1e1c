using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ConsulPets.Engine.Observing;

/// <summary>
/// The ConfigMaps with the configuration of a set's servers. An update of the configuration creates a new one, named
/// after its content. If it changed the current one, a server that restarts early would read the new configuration, and
/// an undo of the Pod template would not restore the old one. Only <see cref="BootstrapSettings"/> are changed in
/// place, and the name does not depend on them.
/// </summary>
internal sealed class ServerConfigMaps(KubernetesApi api)
{
    /// <summary>The entry with the configuration.</summary>
    public const string File = "server.json";

    /// <summary>Marks the copy of an immutable ConfigMap while it is replaced.</summary>
    public const string CopySuffix = "-copy";

    private const int HashLength = 8;

    /// <summary>
    /// Returns the ConfigMap for a changed configuration, or only the name of the current one if nothing changes.
    /// </summary>
    public static JsonObject Change(JsonElement currentMap, ObservedWorkload workload, string settings) =>
        Replace(currentMap, workload, ServerConfiguration.Change(currentMap.Text("data", File), settings));

    /// <inheritdoc cref="Change"/>
    public static JsonObject Replace(JsonElement currentMap, ObservedWorkload workload, string newText)
    {
        JsonObject data = JsonNode.Parse(currentMap.GetProperty("data").GetRawText())!.AsObject();
        string oldText = (string)data[File]!;
        if (JsonNode.DeepEquals(JsonNode.Parse(oldText), JsonNode.Parse(newText)))
        {
            return new JsonObject { ["metadata"] = new JsonObject { ["name"] = currentMap.Name() } };
        }

        data[File] = newText;
        return new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = "ConfigMap",
            ["metadata"] = new JsonObject
            {
                ["name"] = $"{GetInitialName(workload.Name)}-{ComputeHash(data)}",
                ["namespace"] = workload.Namespace,
                ["labels"] = PetSetLabels.ToJson(
                    currentMap.Labels().OrderBy(static label => label.Key, StringComparer.Ordinal)
                ),
            },
            ["data"] = data,
        };
    }

    /// <summary>Returns the name of the ConfigMap of a new set.</summary>
    public static string GetInitialName(string set) => $"{set}-server";

    /// <summary>Returns whether a ConfigMap has a name that the module gives to the configuration of a set.</summary>
    public static bool IsGeneratedName(string name, string set) =>
        name == GetInitialName(set) || IsFromUpdate(name, set);

    /// <summary>Returns whether an update created the ConfigMap of this name.</summary>
    public static bool IsFromUpdate(string name, string set)
    {
        string prefix = $"{GetInitialName(set)}-";
        return name.StartsWith(prefix, StringComparison.Ordinal)
            && name.Length == prefix.Length + HashLength
            && name[prefix.Length..].All(char.IsAsciiHexDigitLower);
    }

    /// <summary>Returns the set's Pod templates, current and previous, from its ControllerRevisions.</summary>
    public async Task<IReadOnlyList<JsonElement>> ReadRevisionsAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> revisions = await api.ListAsync(
            KubernetesResource.ControllerRevisions,
            workload.Namespace,
            workload.Selector,
            null,
            cancellationToken
        );
        return [.. revisions.Where(revision => WorkloadReader.FindOwnerUid(revision) == workload.Uid)];
    }

    /// <summary>Returns <c>bootstrap_expect</c> from these ConfigMaps and from the servers' command line.</summary>
    public async Task<ObservedBootstrap> ReadBootstrapAsync(
        ObservedWorkload workload,
        JsonElement json,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> maps = await FindAsync(workload, cancellationToken);
        int? argument = BootstrapSettings.ReadArgument(ConsulContainer.Find(json.PodSpec()));
        IEnumerable<int> changeableValues = GetBootstrapValues(maps.Where(CanChange));
        IEnumerable<int> immutableValues = GetBootstrapValues(maps.Where(static map => !CanChange(map)));
        int? fixedValue = argument ?? immutableValues.Cast<int?>().Min();
        return new ObservedBootstrap([.. changeableValues], fixedValue);
    }

    /// <summary>
    /// Returns the files in the ConfigMaps of a Pod template. If an update has not created one yet, the earlier ones
    /// stand in for it.
    /// </summary>
    public async Task<IEnumerable<string>> ReadFilesAsync(
        ObservedWorkload workload,
        JsonElement template,
        CancellationToken cancellationToken
    )
    {
        var maps = new List<JsonElement>();
        var references = new TemplateReferences(JsonSerializer.SerializeToElement(new { spec = new { template } }));
        foreach (string name in references.ConfigMaps)
        {
            JsonElement? map = await api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name,
                cancellationToken
            );
            maps.AddRange(map is null ? await FindAsync(workload, cancellationToken) : [map.Value]);
        }

        return maps.SelectMany(static map => map.Map("data").Values);
    }

    /// <summary>
    /// Returns when anyone but this module last changed a configuration file that a Pod template mounts. Null if
    /// nothing shows it.
    /// </summary>
    public async Task<DateTimeOffset?> FindLastExternalChangeAsync(
        ObservedWorkload workload,
        JsonElement template,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string> names = ConsulContainer
            .GetConfigMapReferences(template.GetProperty("spec"))
            .Select(static map => map.Text("name"))
            .Distinct();
        JsonElement?[] maps = await Task.WhenAll(
            names.Select(name =>
                api.FindAsync(KubernetesResource.ConfigMaps, workload.Namespace, name, cancellationToken)
            )
        );
        return maps.OfType<JsonElement>()
            .SelectMany(static map => map.Items("metadata", "managedFields"))
            .Where(static entry =>
                entry.Text("manager") != KubernetesApi.FieldManager && entry.Find("fieldsV1", "f:data") is not null
            )
            .Max(static entry => entry.Time("time"));
    }

    // Version 0.1 created immutable ConfigMaps.
    public static bool CanChange(JsonElement map) => !map.Is("immutable") || PetSetLabels.IsManagedByModule(map);

    /// <summary>Returns the values of <c>bootstrap_expect</c>.</summary>
    public static IEnumerable<int> GetBootstrapValues(IEnumerable<JsonElement> maps) =>
        maps.SelectMany(static map => map.Map("data").Values).Select(BootstrapSettings.Read).OfType<int>();

    private static string ComputeHash(JsonObject data)
    {
        string text = string.Join(
            '\n',
            data.Select(static file => $"{file.Key}\n{BootstrapSettings.Change((string)file.Value!, 0)}")
        );
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashLength / 2).ToLowerInvariant();
    }

    /// <summary>Returns the ConfigMaps of all revisions.</summary>
    public async Task<IReadOnlyList<JsonElement>> FindAsync(
        ObservedWorkload workload,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<JsonElement> revisions = await ReadRevisionsAsync(workload, cancellationToken);
        var maps = new List<JsonElement>();
        IEnumerable<string> names = revisions
            .SelectMany(static revision => new TemplateReferences(revision.GetProperty("data")).ConfigMaps)
            .Distinct();
        foreach (string name in names)
        {
            JsonElement? map = await api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name,
                cancellationToken
            );
            map ??= await api.FindAsync(
                KubernetesResource.ConfigMaps,
                workload.Namespace,
                name + CopySuffix,
                cancellationToken
            );
            if (map is not null)
            {
                maps.Add(map.Value);
            }
        }

        return maps;
    }
}
